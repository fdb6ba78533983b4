import { createProblemServer } from "@quorate/cluster/administration";
import { Api, healthRoutes } from "@quorate/cluster/testing/internal";
import { createHash } from "node:crypto";
import type { FastifyInstance } from "fastify";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { firstOrders } from "@quorate/food-ordering/load/internal";
import type { Gateway } from "../src/gateway.ts";
import type { ClusterStatus } from "../src/index.ts";
import { rankInMemory } from "@quorate/food-ordering/ranking/internal";
import { orderRoutes } from "@quorate/food-ordering/internal";
import { memoryGateway } from "./memory-gateway.ts";
import { memoryNodes } from "./memory-nodes.ts";
import { MemoryShards } from "./memory-shards.ts";
import type { Order } from "@quorate/food-ordering";

const TOKEN = "secret";
const localToken = {
  name: "up",
  role: "admin",
  sha256: createHash("sha256").update(TOKEN).digest("hex"),
} as const;
const ADMIN = { headers: { authorization: `Bearer ${TOKEN}` } };
const [ORDER] = firstOrders("gateway", 1);
describe("the gateway and an order service", () => {
  let kv: MemoryShards;
  let isReady: boolean;
  let service: FastifyInstance;
  let whole: Gateway;
  let gateway: FastifyInstance;

  beforeEach(async () => {
    kv = new MemoryShards(3);
    isReady = true;
    const api = new Api({ ...orderRoutes(() => kv), ...healthRoutes(() => isReady) });
    service = createProblemServer();
    api.serveHttp(service);
    const rank = async () => rankInMemory(kv.reviews.all());
    whole = await memoryGateway({ nodes: memoryNodes(kv.stores), api, rank, localToken });
    gateway = whole.server;
  });

  afterEach(() => service.close());

  const place = (order: unknown, headers: Record<string, string> = {}) =>
    gateway.inject({ method: "POST", url: "/orders", payload: order as object, headers });

  it("places an order, which can be read, and is in its merchant's list", async () => {
    const placed = await place({ ...ORDER, reference: "mine" });
    expect(placed.statusCode).toBe(201);
    const order = placed.json<Order>();
    expect(order).toMatchObject({ ...ORDER, reference: "mine" });
    expect(placed.headers["location"]).toBe(`/orders/${order.id}`);

    const read = await gateway.inject(`/orders/${order.id}`);
    expect(read.json()).toEqual(order);
    const list = await gateway.inject(`/merchants/${ORDER!.merchantId}/orders`);
    const { id, placedAt, totalCents } = order;
    expect(list.json()).toEqual({ orders: [{ id, placedAt, totalCents }] });
  });

  it("lists only that merchant's orders, in pages, newest first", async () => {
    const ids = [];
    for (let at = 0; at < 5; at++) ids.push((await place(ORDER)).json<Order>().id);
    await place({ ...ORDER, merchantId: `${ORDER!.merchantId}0` });
    const seen = [];
    let before: string | undefined;
    do {
      const url = `/merchants/${ORDER!.merchantId}/orders?limit=2${before ? `&before=${before}` : ""}`;
      const page = (await gateway.inject(url)).json<{ orders: Order[]; next?: string }>();
      seen.push(...page.orders.map(({ id }) => id));
      before = page.next;
    } while (before !== undefined);
    expect(seen).toEqual(ids.toReversed());
  });

  it("places an order at most once under one Idempotency-Key", async () => {
    const headers = { "idempotency-key": "k1" };
    const first = await place(ORDER, headers);
    const again = await place(ORDER, headers);
    expect([first.statusCode, again.statusCode]).toEqual([201, 200]);
    expect(again.json()).toEqual(first.json());
    expect((await place({ ...ORDER, customerId: "c0" }, headers)).statusCode).toBe(422);
    const list = await gateway.inject(`/merchants/${ORDER!.merchantId}/orders`);
    expect(list.json<{ orders: unknown[] }>().orders).toHaveLength(1);
  });

  it("treats a quoted Idempotency-Key, the standard's form, as the same key", async () => {
    const placed = await place(ORDER, { "idempotency-key": "a-1" });
    const repeated = await place(ORDER, { "idempotency-key": '"a-1"' });
    expect([placed.statusCode, repeated.statusCode]).toEqual([201, 200]);
    expect(repeated.json()).toEqual(placed.json());
  });

  it("HEAD returns the content length of the GET response", async () => {
    const { location } = (await place(ORDER)).headers;
    const [get, head] = await Promise.all(
      (["GET", "HEAD"] as const).map((method) =>
        gateway.inject({ method, url: location as string }),
      ),
    );
    expect(head!.headers["content-length"]).toBe(get!.headers["content-length"]);
    expect(head!.body).toBe("");
  });

  it("a retry with the same Idempotency-Key resolves an unknown outcome", async () => {
    kv.trouble = "timeout"; // after it was applied
    const headers = { "idempotency-key": "k2" };
    const first = await place(ORDER, headers);
    kv.trouble = undefined;
    const again = await place(ORDER, headers);
    expect([first.statusCode, again.statusCode]).toEqual([504, 200]);
    expect(again.json<Order>().id).toBe(first.json<{ orderId: string }>().orderId);
  });

  describe("a review", () => {
    const reviewed = async () => {
      const order = (await place(ORDER)).json<Order>();
      const url = `/orders/${order.id}/review`;
      const put = (payload: object) => gateway.inject({ method: "PUT", url, payload });
      return { order, put, get: () => gateway.inject(url) };
    };

    it("belongs to an order and its merchant, and is replaced by a later one", async () => {
      const { order, put, get } = await reviewed();
      expectProblem(await get(), 404);
      const first = await put({ stars: 2, text: "late" });
      expect(first.statusCode).toBe(200);
      const { id: orderId, merchantId } = order;
      expect(first.json()).toEqual({ orderId, merchantId, stars: 2, text: "late" });
      const second = await put({ stars: 4, text: "better today" });
      expect((await get()).json()).toEqual(second.json());
    });

    it("ranks its merchant, with the most frequent words", async () => {
      const reviews = [
        { merchantId: "good", stars: 5, text: "hot, hot and on time" },
        { merchantId: "good", stars: 4, text: "hot" },
        { merchantId: "bad", stars: 1, text: "late" },
      ];
      for (const { merchantId, ...payload } of reviews) {
        const { id } = (await place({ ...ORDER, merchantId })).json<Order>();
        await gateway.inject({ method: "PUT", url: `/orders/${id}/review`, payload });
      }
      const answer = await gateway.inject({ method: "POST", url: "/rankings" });
      expect(answer.json()).toEqual({
        merchants: [
          {
            merchantId: "good",
            reviews: 2,
            meanStars: 4.5,
            score: 24 / 7,
            words: ["hot", "and", "on", "time"],
          },
          { merchantId: "bad", reviews: 1, meanStars: 1, score: 16 / 6, words: ["late"] },
        ],
      });
    });

    it("is rejected for an unknown order, or with stars outside 1 to 5", async () => {
      const url = "/orders/nobody/review";
      const payload = { stars: 3, text: "" };
      expectProblem(await gateway.inject({ method: "PUT", url, payload }), 404);
      const { put, get } = await reviewed();
      for (const stars of [0, 6, 2.5, "5"]) expectProblem(await put({ stars, text: "" }), 400);
      expectProblem(await get(), 404);
    });

    it("reports an unknown outcome, and can be retried", async () => {
      const { order, put, get } = await reviewed();
      const payload = { stars: 5, text: "hot" };
      // The fault starts after the order is read: the review is applied, but the reply is lost.
      for (const store of kv.stores.values()) store.troubleOfWrites = "timeout";
      const first = await put(payload);
      expectProblem(first, 504);
      expect(first.json()).toMatchObject({ outcome: "unknown", orderId: order.id });
      for (const store of kv.stores.values()) store.troubleOfWrites = undefined;
      expect((await put(payload)).statusCode).toBe(200);
      expect((await get()).json()).toMatchObject(payload);
    });
  });

  it("stores an order under the caller's ID once, and never changes it", async () => {
    const url = "/orders/01a1fdf9-2f10-7163-b412-c8428a3e2123";
    const put = (payload: object) => gateway.inject({ method: "PUT", url, payload });
    const first = await put(ORDER!);
    const again = await put(ORDER!);
    expect([first.statusCode, again.statusCode]).toEqual([201, 200]);
    expect(again.json()).toEqual(first.json());
    expect([first.headers["location"], again.headers["idempotent-replayed"]]).toEqual([
      url,
      "true",
    ]);
    expectProblem(await put({ ...ORDER, customerId: "c0" }), 409);
    expect((await gateway.inject(url)).json()).toEqual(first.json());
    const list = await gateway.inject(`/merchants/${ORDER!.merchantId}/orders`);
    expect(list.json<{ orders: unknown[] }>().orders).toHaveLength(1);
  });

  it("a repeated PUT resolves an unknown outcome", async () => {
    const put = () => gateway.inject({ method: "PUT", url: "/orders/o1", payload: ORDER! });
    kv.trouble = "timeout"; // after it was applied
    expect((await put()).statusCode).toBe(504);
    kv.trouble = undefined;
    expect((await put()).statusCode).toBe(200);
  });

  it("returns the order ID of a plain POST if the service dies while handling it", async () => {
    const api = new Api(orderRoutes(() => kv));
    const nodes = memoryNodes(kv.stores);
    const dying = await memoryGateway({ nodes, api, failure: "connection-lost" });
    const headers = { "quorate-order-id": "mine", connection: "quorate-order-id" };
    const request = { method: "POST", url: "/orders", payload: ORDER!, headers } as const;
    const answer = await dying.server.inject(request);
    expectProblem(answer, 504);
    const { orderId, detail } = answer.json<Record<string, string>>();
    expect(detail).toContain(`GET /orders/${orderId}`);
    expect((await gateway.inject(`/orders/${orderId}`)).statusCode).toBe(200);
    expect((await gateway.inject("/orders/mine")).statusCode).toBe(404);
  });

  it("returns the order ID of a review if the service dies while handling it", async () => {
    const { id } = (await place(ORDER)).json<Order>();
    const api = new Api(orderRoutes(() => kv));
    const dying = await memoryGateway({
      nodes: memoryNodes(kv.stores),
      api,
      failure: "connection-lost",
    });
    const payload = { stars: 5, text: "hot" };
    const answer = await dying.server.inject({
      method: "PUT",
      url: `/orders/${id}/review`,
      payload,
    });
    expect(answer.json()).toMatchObject({ status: 504, outcome: "unknown", orderId: id });
  });

  it("ignores an order ID that the client sends with an Idempotency-Key", async () => {
    const placed = await place(ORDER, { "idempotency-key": "k", "quorate-order-id": "not an ID" });
    expect(placed.statusCode).toBe(201);
  });

  it("places a plain POST under the ID that the gateway generated", async () => {
    kv.trouble = "timeout";
    const { orderId } = (await place(ORDER)).json<{ orderId: string }>();
    kv.trouble = undefined;
    expect((await gateway.inject(`/orders/${orderId}`)).statusCode).toBe(200);
  });

  it("the service is ready until it shuts down, and always live", async () => {
    const statusOf = async (url: string) => (await service.inject(url)).statusCode;
    expect([await statusOf("/health"), await statusOf("/health/ready")]).toEqual([200, 200]);
    isReady = false;
    expectProblem(await service.inject("/health/ready"), 503);
    expect([await statusOf("/health"), await statusOf("/health/live")]).toEqual([503, 200]);
  });

  const json = { "content-type": "application/json" };
  const body = JSON.stringify(ORDER);
  it.each([
    ["bad JSON", 400, { method: "POST", url: "/orders", headers: json, payload: "{" }],
    ["no body", 400, { method: "POST", url: "/orders", headers: json }],
    ["a missing field", 400, { method: "POST", url: "/orders", payload: { merchantId: "m1" } }],
    ["an unknown field", 400, { method: "POST", url: "/orders", payload: { ...ORDER, tip: 1 } }],
    ["text for a number", 400, { method: "POST", url: "/orders", payload: quantity("2") }],
    [
      "an oversized body",
      413,
      { method: "POST", url: "/orders", payload: { a: "x".repeat(65_536) } },
    ],
    [
      "another media type",
      415,
      { method: "POST", url: "/orders", headers: { "content-type": "text/csv" }, payload: body },
    ],
    ["an unknown path", 404, { method: "GET", url: "/nothing" }],
    ["another method", 405, { method: "DELETE", url: "/orders" }],
    ["an unknown order", 404, { method: "GET", url: "/orders/none" }],
    ["an id that is none", 400, { method: "GET", url: "/orders/a%2Fb" }],
    ["a limit that is none", 400, { method: "GET", url: "/merchants/m1/orders?limit=0" }],
  ] as const)("responds to %s with %i and a problem document", async (_, statusCode, request) => {
    const answer = await gateway.inject(request as never);
    expectProblem(answer, statusCode);
  });

  it("responds 503 with Retry-After if no leader accepts the order, which is then not placed", async () => {
    kv.trouble = "no-leader";
    const answer = await place(ORDER);
    expectProblem(answer, 503);
    expect(answer.headers["retry-after"]).toBe("1");
    kv.trouble = undefined;
    const list = await gateway.inject(`/merchants/${ORDER!.merchantId}/orders`);
    expect(list.json()).toEqual({ orders: [] });
  });

  it("responds 503 with Retry-After if a read cannot be confirmed", async () => {
    kv.trouble = "no-leader";
    for (const url of ["/orders/x", "/merchants/m1/orders"]) {
      const answer = await gateway.inject(url);
      expectProblem(answer, 503);
      expect(answer.headers["retry-after"]).toBe("1");
    }
  });

  it("responds 504 with the order ID if the outcome is unknown", async () => {
    kv.trouble = "timeout";
    const answer = await place(ORDER);
    expectProblem(answer, 504);
    const { detail, outcome, orderId } = answer.json<Record<string, string>>();
    expect(detail).toContain("outcome is unknown");
    expect(outcome).toBe("unknown");
    kv.trouble = undefined;
    expect((await gateway.inject(`/orders/${orderId}`)).statusCode).toBe(200);
  });

  it("rejects new orders but serves reads while features.acceptOrders is false", async () => {
    await whole.start();
    const { id } = (await place(ORDER)).json<Order>();
    const payload = { name: "features.acceptOrders", value: "false" };
    await gateway.inject({ method: "PATCH", url: "/config", payload, ...ADMIN });
    await expect.poll(async () => (await place(ORDER)).statusCode).toBe(503);
    const refused = await place(ORDER);
    expect([refused.statusCode, refused.headers["retry-after"]]).toEqual([503, "1"]);
    expect(refused.body).toContain("features.acceptOrders is false");
    expect(whole.administration.traffic.totals.failed).toBe(0);
    expect((await gateway.inject(`/orders/${id}`)).statusCode).toBe(200);
  });

  it("reports each shard's order count and share in the status", async () => {
    const { leader, shards, services } = (
      await gateway.inject({ url: "/status", ...ADMIN })
    ).json<ClusterStatus>();
    expect([leader, services.map(({ id }) => id)]).toEqual(["n1", ["s1"]]);
    const third = expect.closeTo(1 / 3) as number;
    const counts = { orders: 2, keys: 5, shareOfOrders: third, shareOfRing: expect.any(Number) };
    expect(shards[0]).toEqual({
      name: "shard-1",
      leader: "n1",
      term: 3,
      commitIndex: 9,
      ...counts,
    });
  });

  it("exposes metrics by route, not by path", async () => {
    const { id } = (await place(ORDER)).json<Order>();
    await gateway.inject(`/orders/${id}`);
    expect((await gateway.inject({ url: "/metrics", ...ADMIN })).body).toContain(
      '_duration_seconds_count{method="GET",route="/orders/:id",status="200"} 1',
    );
  });
});

function quantity(value: unknown): object {
  return { ...ORDER, items: [{ dish: "Soup", quantity: value, priceCents: 1 }] };
}

function expectProblem(
  answer: { statusCode: number; headers: Record<string, unknown>; json: () => unknown },
  status: number,
): void {
  expect(answer.statusCode).toBe(status);
  expect(answer.headers["content-type"]).toContain("application/problem+json");
  expect(answer.json()).toMatchObject({
    status,
    title: expect.any(String),
    detail: expect.any(String),
  });
}
