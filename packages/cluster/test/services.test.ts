import { type Failure, MemoryServices } from "@quorate/test-kit/memory-services";
import type { FastifyInstance } from "fastify";
import { afterEach, describe, expect, it } from "vitest";
import { Api, type ApiRequest } from "../src/gateway/http/api.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";
import { respond } from "../src/gateway/http/answers.ts";
import { MetricsSnapshot } from "../src/gateway/metrics.ts";
import { BalancedServices } from "../src/gateway/balanced-services.ts";
import { forwardRoutes } from "../src/gateway/forward-routes.ts";
import type { ServiceStatus } from "../src/gateway/service-balancer.ts";

const ROUTES = ["POST /orders", "PUT /orders/:id", "GET /orders/:id"];
const ORDER = { dish: "Ramen" };

/** The status that a service responds with, or the way it fails. */
type Behavior = number | Failure;

/** A request that a service received, other than a health check. */
interface Received {
  readonly service: string;
  readonly route: string;
  readonly order: string | undefined;
}

describe("a gateway over its services", () => {
  const received: Received[] = [];
  const cleanUps: (() => Promise<unknown>)[] = [];

  afterEach(async () => {
    received.length = 0;
    for (const cleanUp of cleanUps.splice(0)) await cleanUp();
  });

  /** Creates a gateway over services s1, s2 and so on, one for each behavior. */
  async function gatewayOver(...behaviors: readonly Behavior[]) {
    const memory = new MemoryServices();
    const endpoints = behaviors.map((behavior, at) => {
      const id = `s${at + 1}`;
      const routes = ROUTES.map((route) => {
        const handle = async ({ params }: Pick<ApiRequest, "params">) => {
          received.push({ service: id, route, order: params["id"] });
          return respond(typeof behavior === "number" ? behavior : 200, {});
        };
        return [route, { schemas: {}, handle }];
      });
      const failure = typeof behavior === "number" ? undefined : behavior;
      memory.add(id, new Api(Object.fromEntries(routes)), failure);
      return { id, host: "127.0.0.1", port: 1, metadata: { transportPort: "1" } };
    });
    const services = new BalancedServices(endpoints, memory);
    const gateway = createProblemServer();
    void gateway.register(
      forwardRoutes(services, ROUTES, {
        idempotencyKeyRoutes: ["POST /orders"],
        repeatableRoutes: ["PUT /orders/:id"],
      }),
    );
    cleanUps.unshift(
      () => gateway.close(),
      () => services.stop(),
    );
    return { gateway, services };
  }

  const put = (gateway: FastifyInstance) =>
    gateway.inject({ method: "PUT", url: "/orders/o1", payload: ORDER });
  const post = (gateway: FastifyInstance, headers: Record<string, string> = {}) =>
    gateway.inject({ method: "POST", url: "/orders", payload: ORDER, headers });

  it.each([
    ["a PUT", put],
    ["a GET", (gateway: FastifyInstance) => gateway.inject("/orders/o1")],
    ["a HEAD", (gateway: FastifyInstance) => gateway.inject({ method: "HEAD", url: "/orders/o1" })],
    [
      "a POST with an Idempotency-Key",
      (gateway: FastifyInstance) => post(gateway, { "idempotency-key": "k" }),
    ],
  ])("%s is retried on another service when the first one dies", async (_, send) => {
    const { gateway, services } = await gatewayOver("connection-lost", "connection-lost", 200);
    // Concurrent requests, so that each service is the first pick of some.
    const answers = await Promise.all(Array.from({ length: 12 }, () => send(gateway)));
    expect(answers.map(({ statusCode }) => statusCode)).toEqual(Array(12).fill(200));
    expect(received.some(({ service }) => service !== "s3")).toBe(true);
    const [one, two, three] = services.status();
    expect(one!.failures + two!.failures).toBe(received.length - 12);
    expect(one!.retries + two!.retries + three!.retries).toBe(received.length - 12);
  });

  it("splits latency into queue, processing and transmission times that add up", async () => {
    const { gateway, services } = await gatewayOver(200);
    for (let at = 0; at < 5; at++) await put(gateway);
    const [{ latency }] = services.status() as [ServiceStatus];
    const { queueMs, processingMs, transmissionMs, meanMs } = latency;
    expect(processingMs).toBeGreaterThan(0);
    expect(transmissionMs).toBeGreaterThan(0);
    expect(queueMs + processingMs + transmissionMs).toBeCloseTo(meanMs);
  });

  it("does not retry a POST without a key when its service dies, and reports unknown", async () => {
    const { gateway } = await gatewayOver("connection-lost", "connection-lost");
    const answer = await post(gateway);
    expect(answer.statusCode).toBe(504);
    expect(answer.json()).toMatchObject({ outcome: "unknown" });
    expect(received).toHaveLength(1);
  });

  it("retries a POST without a key if it was never delivered", async () => {
    const { gateway } = await gatewayOver("unreachable", "unreachable", 201);
    for (let at = 0; at < 6; at++) expect((await post(gateway)).statusCode).toBe(201);
    expect(received).toHaveLength(6);
  });

  it("responds 503 when no service received the write", async () => {
    const { gateway } = await gatewayOver("unreachable", "unreachable");
    for (const answer of [await put(gateway), await post(gateway)]) {
      expect(answer.statusCode).toBe(503);
      expect(answer.json<{ detail: string }>().detail).toContain("will not be");
      expect(answer.headers["retry-after"]).toBe("1");
    }
  });

  it("reports unknown when a retry returns 503 after the first attempt was delivered", async () => {
    const { gateway } = await gatewayOver("connection-lost", 503);
    const answers = await Promise.all(
      Array.from({ length: 12 }, (_, at) =>
        gateway.inject({ method: "PUT", url: `/orders/o${at}`, payload: ORDER }),
      ),
    );
    const metDying = received.filter(({ service }) => service === "s1").map(({ order }) => order);
    expect(metDying).not.toHaveLength(0);
    for (const [at, { statusCode }] of answers.entries()) {
      expect(statusCode).toBe(metDying.includes(`o${at}`) ? 504 : 503);
    }
  });

  it.each([503, 504])(
    "does not count a %i from an unavailable store as a failure of the service",
    async (status) => {
      const { gateway, services } = await gatewayOver(status, status);
      for (let at = 0; at < 10; at++) expect((await put(gateway)).statusCode).toBe(status);
      expect(received).toHaveLength(10);
      for (const service of services.status()) {
        expect(service).toMatchObject({ state: "healthy", failures: 0, retries: 0, ejections: 0 });
      }
    },
  );

  it("ejects a service that fails, and reports it in the status and the metrics", async () => {
    const { gateway, services } = await gatewayOver(500, 200);
    // Concurrent requests, because the policy avoids a service after its first failure.
    const answers = await Promise.all(Array.from({ length: 20 }, () => put(gateway)));
    expect(answers.map(({ statusCode }) => statusCode)).toEqual(Array(20).fill(200));
    const { failures } = services.status()[0]!;
    expect(failures).toBeGreaterThanOrEqual(5);
    const status = services.status();
    expect(status).toMatchObject([
      { id: "s1", state: "ejected", ejections: 1 },
      { id: "s2", state: "healthy", failures: 0, retries: failures },
    ]);
    const snapshot = new MetricsSnapshot();
    for (const service of status) snapshot.service(service);
    const metrics = await snapshot.text();
    expect(metrics).toContain('quorate_service_ejections_total{service="s1"} 1');
    expect(metrics).toContain('quorate_service_healthy{service="s1"} 0');
    expect((await put(gateway)).headers["quorate-served-by"]).toBe("s2");
  });

  it("reports the picks, share and latency phases of each service", async () => {
    const { gateway, services } = await gatewayOver(200, 200);
    for (let at = 0; at < 20; at++) await put(gateway);
    const statuses = services.status();
    expect(statuses.reduce((sum, { picks }) => sum + picks, 0)).toBe(20);
    expect(statuses.reduce((sum, { share }) => sum + share, 0)).toBeCloseTo(1);
    for (const { latency } of statuses) {
      const { queueMs, processingMs, transmissionMs, meanMs } = latency;
      expect(queueMs + processingMs + transmissionMs).toBeCloseTo(meanMs);
    }
  });

  it("continues the counters of an instance that leaves the registry and returns", async () => {
    const memory = new MemoryServices();
    memory.add("s1", new Api({ "GET /a": { schemas: {}, handle: async () => respond(200, {}) } }));
    const endpoint = { id: "s1", host: "127.0.0.1", port: 1, metadata: { transportPort: "1" } };
    const services = new BalancedServices([endpoint], memory, [{ id: "s1" }]);
    cleanUps.push(() => services.stop());
    for (const picks of [1, 2, 3]) {
      services.balancer.update([endpoint]);
      await services.forward("GET /a", { params: {}, query: {}, headers: {} }, true);
      expect(services.status()).toMatchObject([{ state: "healthy", picks }]);
      services.balancer.update([]);
      expect(services.status()).toMatchObject([{ state: "unregistered", picks }]);
    }
  });
});
