import { Api, healthRoutes } from "@quorate/cluster/testing/internal";
import { orderRoutes } from "@quorate/food-ordering/internal";
import { startOrderService } from "@quorate/food-ordering/service/internal";
import { startLocalKv } from "@quorate/kv/local";
import { createHash } from "node:crypto";
import { expect, it, onTestFinished, vi } from "vitest";
import { createShardRing } from "../src/routing.ts";
import { memoryGateway } from "./memory-gateway.ts";
import { memoryNodes } from "./memory-nodes.ts";

const sha256 = createHash("sha256").update("secret").digest("hex");

async function setUp() {
  const store = await startLocalKv();
  const coordination = await store.client();
  const stores = new Map([["shard-1", coordination]]);
  const carts = { get: vi.fn<() => never>(), put: vi.fn<() => never>() };
  const service = await startOrderService({
    ring: createShardRing(1),
    stores,
    coordination,
    carts,
  });
  onTestFinished(async () => {
    await service.stop();
    await store[Symbol.asyncDispose]();
  });
  const api = new Api({ ...orderRoutes(() => service), ...healthRoutes(() => true) });
  const localToken = { name: "up", role: "admin", sha256 };
  return memoryGateway({ nodes: memoryNodes(stores), api, localToken });
}

it("a merchant is written only if its precondition holds, and a review rejects one", async () => {
  const { server } = await setUp();
  const put = async (name: string, headers: object) => {
    const payload = { name, district: "Altona", menu: [] };
    return (await server.inject({ method: "PUT", url: "/merchants/m1", headers, payload }))
      .statusCode;
  };
  expect(await put("a", { "if-match": "*" })).toBe(412);
  expect(await put("a", { "if-none-match": "*" })).toBe(200);
  expect(await put("b", { "if-none-match": "*" })).toBe(412);
  const headers = { "if-match": (await server.inject("/merchants/m1")).headers.etag };
  const statuses = await Promise.all(["c", "d"].map((name) => put(name, headers)));
  expect(statuses.toSorted((a, b) => a - b)).toEqual([200, 412]);
  expect((await server.inject("/merchants/m1")).json().name).toBe(statuses[0] === 200 ? "c" : "d");
  const review = { method: "PUT", url: "/orders/o1/review", headers, payload: { stars: 1 } };
  expect((await server.inject(review)).json().detail).toContain("supports no If-Match");
});

it("the gateway counts the services' cache hits and misses for the dashboard", async () => {
  const { server } = await setUp();
  const payload = { name: "Ramen-Ya", district: "Altona", menu: [] };
  await server.inject({ method: "PUT", url: "/merchants/m1", payload });
  let reads = 0;
  await vi.waitFor(
    async () => {
      reads++;
      const response = await server.inject("/merchants/m1");
      expect(response.json()).toEqual({ id: "m1", ...payload });
      expect(response.headers["quorate-cache"]).toBe("hit");
    },
    { timeout: 20_000 },
  );
  const headers = { authorization: "Bearer secret" };
  const state = (await server.inject({ url: "/dashboard", headers })).json();
  expect(reads).toBeGreaterThan(1);
  expect(state.merchantCache).toEqual({ hits: 1, misses: reads - 1 });
});
