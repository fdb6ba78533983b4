import { Api, createProblemServer, healthRoutes } from "@quorate/cluster/http";
import { BalancedServices } from "@quorate/cluster/services";
import { startLocalKv } from "@quorate/kv/local";
import { MemoryServices } from "@quorate/test-kit/memory-services";
import { expect, it, onTestFinished, vi } from "vitest";
import { OrderGateway } from "../src/gateway.ts";
import { startOrderService } from "../src/service/index.ts";

it("the gateway counts the services' cache hits and misses for the dashboard", async () => {
  await using store = await startLocalKv();
  const coordination = await store.client();
  const stores = new Map([["shard-1", coordination]]);
  const ring = { locate: () => "shard-1", shares: () => new Map([["shard-1", 1]]) };
  const carts = { get: vi.fn<() => never>(), put: vi.fn<() => never>() };
  await using service = await startOrderService({ ring, stores, coordination, carts });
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
  });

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
