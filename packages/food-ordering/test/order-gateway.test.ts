import { Api, createProblemServer, healthRoutes } from "@quorate/cluster/http/internal";
import { BalancedServices } from "@quorate/cluster/gateway/internal";
import { startLocalKv } from "@quorate/kv/local";
import { MemoryServices } from "@quorate/test-kit/memory-services";
import { expect, it, onTestFinished, vi } from "vitest";
import { OrderGateway } from "../src/gateway.ts";
import { startOrderService } from "../src/service/index.ts";

async function setUp() {
  const store = await startLocalKv();
  const coordination = await store.client();
  const stores = new Map([["shard-1", coordination]]);
  const ring = { locate: () => "shard-1", shares: () => new Map([["shard-1", 1]]) };
  const carts = { get: vi.fn<() => never>(), put: vi.fn<() => never>() };
  const service = await startOrderService({ ring, stores, coordination, carts });
  const network = new MemoryServices();
  network.add("s1", new Api({ ...service.api, ...healthRoutes(() => true) }));
  const endpoint = { id: "s1", host: "127.0.0.1", port: 1, metadata: { transportPort: "1" } };
  const services = new BalancedServices([endpoint], network);
  const nodes = { stores, coordination, status: vi.fn<() => never>() };
  const gateway = new OrderGateway({ nodes, ring, services, rank: async () => [] });
  const server = createProblemServer();
  gateway.addRoutes(server, { seen: undefined });
  onTestFinished(async () => {
    await server.close();
    await services.stop();
    await service.stop();
    await store[Symbol.asyncDispose]();
  });
  return { gateway, server };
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
  const { gateway, server } = await setUp();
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
  const state = await gateway.administrationOptions().page.state();
  expect(reads).toBeGreaterThan(1);
  expect(state.merchantCache).toEqual({ hits: 1, misses: reads - 1 });
});
