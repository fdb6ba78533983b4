import { Api } from "@quorate/cluster/testing/internal";
import { createLeaderlessClient, startLeaderlessNode } from "@quorate/leaderless-store";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { CART_ROUTES } from "../src/service/cart-routes.ts";
import { Carts } from "../src/service/carts.ts";
import { bindRoutes } from "../src/service/route-table.ts";
import { MemoryShards } from "./memory-shards.ts";

const NODES = ["n1", "n2", "n3"];
const TEA = { dish: "Tea", quantity: 2, priceCents: 300 };
const SOUP = { dish: "Soup/hot", quantity: 1, priceCents: 900 };
const ORDER = { merchantId: "ramen-ya", district: "Altona" };

describe("a customer's cart", () => {
  let network;
  let shards;
  let nodes;
  /** One service per node. */
  let apis;

  beforeEach(async () => {
    network = createMemoryNetwork();
    shards = new MemoryShards(3);
    nodes = [];
    apis = {};
    for (const id of NODES) {
      const transport = network.transport(id);
      await transport.start();
      const own = { directory: "/carts", nodes: NODES, syncEveryMs: 10 };
      const node = await startLeaderlessNode(own, {
        transport,
        fileSystem: new MemoryFileSystem(),
      });
      nodes.push({ node, transport });
      const nearest = [id, ...NODES.filter((other) => other !== id)];
      const client = createLeaderlessClient({ nodes: nearest, timeoutMs: 100 }, { transport });
      const carts = new Carts(client, shards.orders);
      apis[id] = new Api(bindRoutes(CART_ROUTES, () => ({ carts })));
    }
  });

  afterEach(async () => {
    for (const { node, transport } of nodes) {
      await node.stop();
      await transport.stop();
    }
  });

  async function ask(service, route, { dish, body, key } = {}) {
    const answer = await apis[service].handle(route, {
      params: { customerId: "ada", ...(dish && { dish }) },
      query: {},
      headers: key ? { "idempotency-key": key } : {},
      body: body && Buffer.from(JSON.stringify(body)),
    });
    return { status: answer.status, ...JSON.parse(String(answer.body)) };
  }
  const put = (service, { dish, ...body }) =>
    ask(service, "PUT /carts/:customerId/items/:dish", { dish, body });
  const remove = (service, dish) => ask(service, "DELETE /carts/:customerId/items/:dish", { dish });
  const cart = (service) => ask(service, "GET /carts/:customerId");
  const order = (service, key, body = ORDER) =>
    ask(service, "POST /carts/:customerId/order", { body, key });
  const cutOff = (id) => {
    for (const other of NODES) if (other !== id) network.partition(id, other);
  };

  it("has the last write of each dish, through any service", async () => {
    expect(await cart("n1")).toEqual({ status: 200, customerId: "ada", items: [], totalCents: 0 });
    await put("n1", TEA);
    await put("n2", { ...TEA, quantity: 3 });
    expect(await put("n3", SOUP)).toMatchObject({
      items: [{ ...TEA, quantity: 3 }, SOUP],
      totalCents: 1_800,
    });
    await remove("n1", SOUP.dish);
    expect(await remove("n1", "nothing")).toMatchObject({ status: 200 });
    expect((await cart("n2")).items).toEqual([{ ...TEA, quantity: 3 }]);
  });

  it("keeps both sides' additions and removals after a partition", async () => {
    await put("n1", TEA);
    await put("n1", SOUP);
    cutOff("n3");
    await put("n1", { ...TEA, dish: "Rice" });
    await remove("n3", SOUP.dish);
    expect(await put("n3", { ...TEA, quantity: 5 })).toMatchObject({ status: 200 });
    network.heal();
    for (const id of NODES) {
      await expect
        .poll(async () => (await cart(id)).items)
        .toEqual([
          { ...TEA, dish: "Rice" },
          { ...TEA, quantity: 5 },
        ]);
    }
  });

  it("is emptied by an order, except for concurrent additions", async () => {
    await put("n1", TEA);
    const { place } = shards.orders;
    shards.orders.place = async (...args) => {
      await put("n2", SOUP);
      return place.apply(shards.orders, args);
    };
    const placed = await order("n1");
    expect(placed).toMatchObject({ status: 201, customerId: "ada", items: [TEA], totalCents: 600 });
    expect(await shards.orders.find(placed.id)).toMatchObject({ ...ORDER, items: [TEA] });
    expect((await cart("n3")).items).toEqual([SOUP]);
  });

  it("is ordered at most once per Idempotency-Key, even if the service crashed before emptying it", async () => {
    await put("n1", TEA);
    await put("n1", SOUP);
    cutOff("n1"); // n1 places the order, but no other node sees it empty the cart.
    const first = await order("n1", "k1");
    expect((await cart("n2")).items).toHaveLength(2);
    await put("n2", { ...TEA, quantity: 9 });
    expect(await order("n2", "k1")).toEqual({ ...first, status: 200 });
    expect((await cart("n2")).items).toEqual([{ ...TEA, quantity: 9 }]);
    expect(await order("n2", "k1", { ...ORDER, district: "Wedding" })).toMatchObject({
      status: 422,
    });
    const { orders } = await shards.orders.ofMerchant("ramen-ya", 10);
    expect(orders).toHaveLength(1);
  });

  it("yields one order for two concurrent identical requests", async () => {
    await put("n1", TEA);
    const answers = await Promise.all(["n1", "n2", "n3"].map((service) => order(service, "k2")));
    expect(new Set(answers.map(({ id }) => id)).size).toBe(1);
    expect(answers.filter(({ status }) => status === 201)).toHaveLength(1);
  });

  it("is unchanged if the order is rejected", async () => {
    await put("n1", TEA);
    shards.trouble = "no-leader";
    expect(await order("n1")).toMatchObject({ status: 503 });
    expect((await cart("n1")).items).toEqual([TEA]);
  });

  it.each([
    ["an order without items", () => order("n1"), 409],
    ["an order without a district", () => order("n1", "k", { merchantId: "ramen-ya" }), 400],
    ["an item without a price", () => put("n1", { dish: "Tea", quantity: 1 }), 400],
    ["a dish name that is too long", () => put("n1", { ...TEA, dish: "x".repeat(129) }), 400],
  ])("rejects %s", async (_, asked, status) => {
    expect(await asked()).toMatchObject({ status });
  });

  it("holds at most 50 dishes, which can still be updated", async () => {
    for (let at = 0; at < 50; at++) await put("n1", { ...TEA, dish: `Tea ${at}` });
    expect(await put("n1", SOUP)).toMatchObject({ status: 409 });
    expect(await put("n1", { ...TEA, dish: "Tea 7", quantity: 7 })).toMatchObject({ status: 200 });
  });
});
