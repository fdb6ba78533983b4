import { Api } from "@quorate/cluster/testing/internal";
import { startLocalKv } from "@quorate/kv/local";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MerchantCache } from "../src/service/merchant-cache.ts";
import { MERCHANT_ROUTES } from "../src/service/merchant-routes.ts";
import { Merchants } from "../src/service/merchants.ts";
import { bindRoutes } from "../src/service/route-table.ts";

const RAMEN_YA = {
  name: "Ramen-Ya",
  district: "Altona",
  menu: [{ dish: "Ramen", priceCents: 1_320 }],
};

describe("merchants", () => {
  let stores;
  let services;
  let caches;

  beforeAll(async () => {
    stores = await Promise.all([1, 2, 3].map(() => startLocalKv()));
    const clients = await Promise.all(
      stores.map(async (store, at) => [`shard-${at + 1}`, await store.client()]),
    );
    // Independent services. The third makes its first call later.
    services = [1, 2, 3].map(() => new Merchants(new Map(clients)));
    caches = services.map((merchants) => new MerchantCache(merchants, new Map(clients)));
  });

  afterAll(async () => {
    await Promise.all(caches.map((cache) => cache.stop()));
    await Promise.all(stores.map((store) => store[Symbol.asyncDispose]()));
  });

  async function ask(service, route, { id, body, ...query } = {}) {
    const request = { params: { ...(id && { id }) }, query, headers: {} };
    const sent = body && { body: Buffer.from(JSON.stringify(body)) };
    const parts = { merchants: services[service], cache: caches[service] };
    const answer = await new Api(bindRoutes(MERCHANT_ROUTES, () => parts)).handle(route, {
      ...request,
      ...sent,
    });
    return { status: answer.status, ...JSON.parse(String(answer.body)) };
  }
  const put = (service, id, body = RAMEN_YA) => ask(service, "PUT /merchants/:id", { id, body });

  it("keep their last write across moves, and are listed by ID", async () => {
    const ids = ["a-1", "b-2", "c-3", "d-4", "e-5"];
    // The first calls race to initialize the key space.
    await Promise.all(ids.map((id, at) => put(at % 2, id)));
    const { ranges } = services[0];
    await ranges.split("c");
    await ranges.move("c", { to: "shard-2" });
    expect(await put(1, "d-4", { ...RAMEN_YA, name: "Ramen-Yo" })).toMatchObject({ status: 200 });
    await ranges.drain("shard-1");
    expect((await ranges.ranges()).map(({ group }) => group)).not.toContain("shard-1");

    expect(await ask(1, "GET /merchants/:id", { id: "d-4" })).toEqual({
      ...RAMEN_YA,
      status: 200,
      id: "d-4",
      name: "Ramen-Yo",
    });
    const seen = [];
    for (let from = "b"; from !== undefined;) {
      const { merchants, next } = await ask(1, "GET /merchants", { limit: "2", from });
      seen.push(merchants.map(({ id }) => id));
      from = next;
    }
    expect(seen).toEqual([
      ["b-2", "c-3"],
      ["d-4", "e-5"],
    ]);
    expect((await ask(2, "GET /merchants")).merchants).toHaveLength(5);
  });

  it.each([
    ["an unknown one", () => ask(0, "GET /merchants/:id", { id: "nobody" }), 404],
    ["a dish without a price", () => put(0, "a", { ...RAMEN_YA, menu: [{ dish: "Tea" }] }), 400],
    ["an unknown field", () => put(0, "a", { ...RAMEN_YA, stars: 5 }), 400],
    [
      "an unknown consistency",
      () => ask(0, "GET /merchants/:id", { id: "a", consistency: "x" }),
      400,
    ],
    ["more than a page", () => ask(0, "GET /merchants", { limit: "101" }), 400],
  ])("respond to %s with a problem document", async (_, asked, status) => {
    expect(await asked()).toMatchObject({ status, detail: expect.any(String) });
  });
});
