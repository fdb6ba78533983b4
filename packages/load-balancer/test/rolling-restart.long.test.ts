import { once } from "node:events";
import { fetch } from "undici";
import { describe, expect, it, onTestFinished } from "vitest";
import { createProxyHandler } from "../src/http/index.ts";
import { createLoadBalancer, type LoadBalancer } from "../src/index.ts";
import { createBalancedDispatcher } from "../src/undici/index.ts";
import { serve, type TestServer } from "./undici/test-server.ts";

type Send = () => Promise<{ text(): Promise<string> }>;

const CALLERS = 16;
/** Number of requests that finish between two steps of the deployment. */
const REQUESTS_PER_STEP = 100;

const CLIENTS: Record<string, (balancer: LoadBalancer) => Promise<Send>> = {
  execute: async (balancer) => () =>
    balancer.execute(
      async ({ endpoint }, { signal }) => {
        const response = await fetch(`http://127.0.0.1:${endpoint.port}/`, { signal });
        return new Response(await response.text());
      },
      { idempotent: true },
    ),
  "the dispatcher": async (balancer) => {
    const dispatcher = createBalancedDispatcher(balancer, { origins: ["http://orders"] });
    onTestFinished(() => dispatcher.destroy());
    return () => fetch("http://orders/", { dispatcher });
  },
  "the proxy": async (balancer) => {
    const proxy = createProxyHandler(balancer);
    onTestFinished(() => proxy.close());
    const { port } = await serve(proxy);
    return () => fetch(`http://127.0.0.1:${port}/`);
  },
};

/** Sends requests continuously, and collects every result other than "ok". */
function startLoad(send: Send) {
  const failures: string[] = [];
  let isRunning = true;
  let remaining = 0;
  let wake = (): void => {};
  const callers = Array.from({ length: CALLERS }, async () => {
    for (;;) {
      const text = await send()
        .then((response) => response.text())
        .catch(String);
      if (text !== "ok") failures.push(text);
      if (--remaining === 0) wake();
      if (!isRunning) return;
    }
  });
  return {
    step: (): Promise<void> => {
      remaining = REQUESTS_PER_STEP;
      return new Promise((resolve) => (wake = resolve));
    },
    stop: async (): Promise<readonly string[]> => {
      isRunning = false;
      await Promise.all(callers);
      return failures;
    },
  };
}

describe.each(Object.entries(CLIENTS))("a rolling restart on loopback, through %s", (_, client) => {
  it.each([
    [2, 1, "adaptive"],
    [3, 1, "round-robin"],
    [10, 1, "two-choices"],
    [10, 9, "adaptive"],
    [10, 9, "round-robin"],
  ] as const)("of %i servers, %i at a time, with %s fails no GET", async (count, batch, policy) => {
    const servers: TestServer[] = [];
    while (servers.length < count) {
      servers.push(await serve((_request, response) => setImmediate(() => response.end("ok"))));
    }
    const endpoints = servers.map(({ port }) => ({ id: `s${port}`, host: "127.0.0.1", port }));
    await using balancer = createLoadBalancer({ endpoints, policy });
    const load = startLoad(await client(balancer));
    await load.step();
    for (let first = 0; first < count; first += batch) {
      const restarting = servers.slice(first, first + batch);
      await Promise.all(restarting.map((server) => server.close()));
      await load.step();
      for (const { server, port } of restarting) {
        await once(server.listen(port, "127.0.0.1"), "listening");
      }
      await load.step();
    }
    expect(await load.stop()).toEqual([]);
    expect(balancer.metrics().retries).toBeGreaterThan(0);
  });
});
