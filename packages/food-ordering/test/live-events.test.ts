import { put } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { systemClock } from "@quorate/runtime";
import { expect, it } from "vitest";
import { firstOrders } from "../src/load/order-generator.ts";
import { placedOrder, sentCourier } from "../src/live/pipeline.ts";
import { OrderStore } from "../src/orders.ts";

it("the live counts decode what the cluster writes", async () => {
  await using store = await startLocalKv();
  const kv = await store.client();
  const [request] = firstOrders("live", 1);
  const clock = { ...systemClock, wallTime: () => 1_234 };
  const orders = new OrderStore({ locate: () => "shard-1" }, new Map([["shard-1", kv]]), clock);
  const placed = await orders.put("o1", { ...request!, delivery: true });
  if (placed.kind !== "placed") throw new Error(placed.kind);
  expect(placedOrder((await kv.get("orders/o1"))!)).toMatchObject({
    id: "o1",
    district: request!.district,
    placedAtMs: 1_234,
    revenueCents: placed.order.totalCents,
    isDelivered: true,
  });
  const delivery = { courier: "c", token: "1", dispatchedAt: new Date(5_000).toISOString() };
  await kv.transaction({
    compares: [],
    success: [
      put("deliveries/o1", JSON.stringify(delivery)),
      put("deliveries/o2", JSON.stringify({ courier: "c", token: "1" })),
    ],
    failure: [],
  });
  expect(sentCourier((await kv.get("deliveries/o1"))!)).toEqual({
    orderId: "o1",
    sentAtMs: 5_000,
  });
  expect(sentCourier((await kv.get("deliveries/o2"))!)).toBeUndefined();
});
