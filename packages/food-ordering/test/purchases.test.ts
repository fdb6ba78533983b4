import { remove } from "@quorate/kv";
import { pick, seededRandom } from "@quorate/runtime";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { firstOrders } from "../src/load/order-generator.ts";
import { PURCHASE_ROUTES } from "../src/service/purchase-routes.ts";
import { Purchases } from "../src/service/purchases.ts";
import { MemoryKv } from "./memory-kv.ts";
import { MemoryShards } from "./memory-shards.ts";

const [ORDER] = firstOrders("purchases", 1);
const CUSTOMERS = ["ada", "ben", "cem"];

/** A bowl of soup for 10 euros. */
const soupFor = (customerId) => ({
  ...ORDER,
  merchantId: "ramen-ya",
  customerId,
  district: "Altona",
  delivery: true,
  items: [{ dish: "Ramen", quantity: 1, priceCents: 1_000 }],
});

describe("purchases", () => {
  let shards;
  let services;

  beforeEach(async () => {
    shards = new MemoryShards(3);
    const coordination = new MemoryKv();
    services = [1, 2].map(() => new Purchases(shards, coordination));
  });

  afterEach(() => Promise.all(services.map((service) => service.stop())));

  const supply = (more = {}) =>
    services[0].supply({
      ...Object.fromEntries(CUSTOMERS.map((customer) => [`money/${customer}`, 5_000])),
      "portions/ramen-ya/Ramen": 12,
      "couriers/Altona": 100,
      ...more,
    });

  it("conserve money and never oversell, across concurrent services", async () => {
    await supply();
    const random = seededRandom("buyers");
    const buyers = Array.from({ length: 20 }, (_, at) => {
      const request = soupFor(pick(random, CUSTOMERS));
      return pick(random, services).buy(`soup-${at}`, request);
    });
    const kinds = (await Promise.all(buyers)).map(({ kind }) => kind);
    const placed = kinds.filter((kind) => kind === "placed").length;
    expect(placed).toBeGreaterThan(0);
    expect(kinds.filter((kind) => kind === "unknown")).toEqual([]);

    const left = await services[1].supplies();
    expect(left).toMatchObject({
      "money/ramen-ya": placed * 1_000,
      "portions/ramen-ya/Ramen": 12 - placed,
      "couriers/Altona": 100 - placed,
    });
    const money = Object.entries(left).filter(([name]) => name.startsWith("money/"));
    expect(money.reduce((sum, [, cents]) => sum + cents, 0)).toBe(15_000);
    const { orders } = await shards.orders.ofMerchant("ramen-ya", 100);
    expect(orders).toHaveLength(placed);
  });

  it("change nothing if a supply is short", async () => {
    await supply({ "couriers/Altona": 0 });
    const before = await services[0].supplies();
    expect(await services[0].buy("soup", soupFor("ada"))).toEqual({
      kind: "not-enough",
      reason: "couriers/Altona has 0 left, but the order needs 1",
    });
    expect(await services[0].supplies()).toEqual(before);
    expect(await shards.orders.find("soup")).toBeUndefined();
    const request = { params: { id: "soup" }, query: {}, headers: {}, body: soupFor("ada") };
    const answer = await PURCHASE_ROUTES["PUT /purchases/:id"].handle(request, {
      purchases: services[1],
    });
    expect(answer).toMatchObject({ status: 409, body: expect.stringContaining("has 0 left") });
  });

  it("do not report an identical order without payment as paid", async () => {
    await shards.orders.put("soup", soupFor("ada"));
    expect(await services[0].buy("soup", soupFor("ada"))).toEqual({ kind: "id-taken" });
  });

  it("never replace an order that is placed just after the check for one", async () => {
    await supply();
    const before = await services[0].supplies();
    await shards.orders.put("soup", soupFor("ben"));
    vi.spyOn(shards.orders, "repeated").mockResolvedValueOnce(undefined);
    expect(await services[0].buy("soup", soupFor("ada"))).toEqual({ kind: "id-taken" });
    expect(await shards.orders.find("soup")).toMatchObject({ customerId: "ben" });
    expect(await services[0].supplies()).toEqual(before);
  });

  it("are recognized by their marker alone, or by their commit decision alone", async () => {
    await supply();
    await services[0].buy("soup", soupFor("ada"));
    services.push(new Purchases(shards, new MemoryKv()));
    expect((await services[2].buy("soup", soupFor("ada"))).kind).toBe("repeated");
    const shard = shards.stores.get(shards.orders.shardOf("soup"));
    await shard.transaction({ compares: [], success: [remove("paid/soup")], failure: [] });
    expect((await services[1].buy("soup", soupFor("ada"))).kind).toBe("repeated");
  });

  it("are idempotent per ID, and never replace another order", async () => {
    await supply();
    const [first, again] = [
      await services[0].buy("soup", soupFor("ada")),
      await services[1].buy("soup", soupFor("ada")),
    ];
    expect([first.kind, again.kind]).toEqual(["placed", "repeated"]);
    expect((await services[1].buy("soup", soupFor("ben"))).kind).toBe("id-taken");
    await shards.orders.put("plain", ORDER);
    expect((await services[0].buy("plain", soupFor("ada"))).kind).toBe("id-taken");
    expect((await services[0].supplies())["money/ada"]).toBe(4_000);
  });
});
