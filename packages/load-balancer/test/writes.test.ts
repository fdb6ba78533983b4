import type { RequestListener, ServerResponse } from "node:http";
import { type Clock, seededRandom, systemClock } from "@quorate/runtime";
import * as fc from "fast-check";
import { Agent, type Dispatcher, fetch } from "undici";
import { expect, it, onTestFinished } from "vitest";
import { createProxyHandler } from "../src/http/index.ts";
import { createLoadBalancer, type LoadBalancer } from "../src/index.ts";
import { balance, createBalancedDispatcher } from "../src/undici/index.ts";
import { deadPort, serve } from "./undici/test-server.ts";

const RUNS = Number(process.env.WRITE_SEEDS ?? 40);
/** Never elapses: a server that hangs fires the timers with this delay. */
const attemptTimeoutMs = 3_600_000;
const origins = ["http://orders"];

/** Each server except a refusing one applies the write first. */
const BEHAVIORS = [
  "refuses",
  "succeeds",
  "fails",
  "is busy",
  "resets",
  "hangs",
  "redirects",
] as const;

/** Three servers, two ports that refuse connections, and a proxy's server. */
async function startWorld() {
  const timeouts = new Set<() => void>();
  const clock: Clock = Object.create(systemClock, {
    now: { value: () => systemClock.now() },
    setTimer: {
      value: (delayMs: number, fire: () => void) => {
        if (delayMs !== attemptTimeoutMs) return systemClock.setTimer(delayMs, fire);
        timeouts.add(fire);
        return { cancel: () => timeouts.delete(fire) };
      },
    },
  });
  const agent = new Agent();
  onTestFinished(() => agent.destroy());
  const state = {
    behaviors: [] as string[],
    applied: 0,
    dead: "",
    receipts: "",
    proxy: (() => {}) as RequestListener,
  };
  const respond: Record<string, (response: ServerResponse) => unknown> = {
    succeeds: (response) => response.end(),
    fails: (response) => response.writeHead(500).end(),
    "is busy": (response) => response.writeHead(503).end(),
    resets: (response) => response.destroy(),
    hangs: () => timeouts.forEach((fire) => fire()),
    redirects: (response) => response.writeHead(303, { location: state.receipts }).end(),
  };
  const urls: string[] = [];
  for (const at of [0, 1, 2]) {
    const { port } = await serve((request, response) => {
      state.applied++;
      request.resume().once("end", () => respond[state.behaviors[at]!]!(response));
    });
    urls.push(`http://127.0.0.1:${port}`);
  }
  const front = await serve((request, response) => state.proxy(request, response));
  state.dead = `http://127.0.0.1:${await deadPort()}`;
  do state.receipts = `http://127.0.0.1:${await deadPort()}`;
  while (state.receipts === state.dead);
  return { clock, agent, state, urls, front: `http://127.0.0.1:${front.port}` };
}

type World = Awaited<ReturnType<typeof startWorld>>;
type Send = (url: string, dispatcher: Dispatcher, signal?: AbortSignal) => Promise<unknown>;

/** The ways to send a write, and whether each fails over after a refused connection. */
const CLIENTS: [
  string,
  boolean,
  (balancer: LoadBalancer, send: Send, world: World) => Promise<unknown>,
][] = [
  [
    "execute",
    false,
    (balancer, send, { agent }) =>
      balancer.execute(({ endpoint }, { signal }) => send(endpoint.url!, agent, signal), {
        attemptTimeoutMs,
      }),
  ],
  [
    "execute with singleRequest",
    true,
    (balancer, send, { agent }) =>
      balancer.execute(({ endpoint }, { signal }) => send(endpoint.url!, agent, signal), {
        attemptTimeoutMs,
        singleRequest: true,
      }),
  ],
  [
    "execute with a second request",
    false,
    (balancer, send, { agent, state }) =>
      balancer.execute(
        async ({ endpoint }, { signal }) => {
          await send(endpoint.url!, agent, signal);
          await fetch(state.receipts, { signal });
        },
        { attemptTimeoutMs },
      ),
  ],
  [
    "the dispatcher",
    true,
    async (balancer, send, { clock }) => {
      const dispatcher = createBalancedDispatcher(
        balancer,
        { origins, attemptTimeoutMs },
        { clock },
      );
      await send("http://orders", dispatcher).catch(() => {});
      await dispatcher.destroy();
    },
  ],
  [
    "balance",
    true,
    (balancer, send, { clock, agent }) =>
      send(
        "http://orders",
        agent.compose(balance(balancer, { origins, attemptTimeoutMs }, { clock })),
      ),
  ],
  [
    "the proxy",
    true,
    async (balancer, send, { clock, agent, state, front }) => {
      await using proxy = createProxyHandler(
        balancer,
        { attemptTimeoutMs, drainTimeoutMs: 0 },
        { clock },
      );
      state.proxy = proxy;
      await send(front, agent);
    },
  ],
];

it.each(CLIENTS)(
  "%s applies a write at most once",
  { timeout: 5_000 + 100 * RUNS },
  async (_, failsOver, client) => {
    const world = await startWorld();
    const { clock, state, urls } = world;
    const methods = fc.constantFrom("POST", "PUT", "PATCH", "DELETE");
    const fleet = fc.array(fc.constantFrom(...BEHAVIORS, "refuses"), {
      minLength: 3,
      maxLength: 3,
    });
    await fc.assert(
      fc.property(methods, fleet, fc.nat(), async (method, behaviors, seed) => {
        Object.assign(state, { behaviors, applied: 0 });
        const endpoints = urls.map((url, at) => ({
          id: `e${at}`,
          url: behaviors[at] === "refuses" ? state.dead : url,
        }));
        await using balancer = createLoadBalancer(
          { endpoints, hedge: {} },
          { clock, random: seededRandom(seed) },
        );
        const send: Send = async (url, dispatcher, signal) => {
          const response = await fetch(url, { method, body: "500", dispatcher, signal });
          await response.text();
          if (!response.ok) throw new Error(`status ${response.status}`);
        };
        await client(balancer, send, world).catch(() => {});
        const mustArrive = failsOver && behaviors.some((behavior) => behavior !== "refuses");
        expect(mustArrive ? [1] : [0, 1]).toContain(state.applied);
      }),
      { numRuns: RUNS },
    );
  },
);

const refused = (fields: object) => ({ code: "ECONNREFUSED", ...fields });
const timedOut = (address: string) => ({
  code: "UND_ERR_CONNECT_TIMEOUT",
  message: `Connect Timeout Error (attempted address: ${address}, timeout: 10000ms)`,
});

it.each([
  ["10.0.0.1", refused({ address: "10.0.0.1", port: 80 }), 2],
  ["10.0.0.1", refused({ address: "10.0.0.2", port: 80 }), 1],
  ["10.0.0.1", refused({ cause: refused({ address: "10.0.0.1", port: 81 }) }), 1],
  ["orders", refused({ errors: [refused({ address: "::1", port: 80 })] }), 2],
  ["orders", refused({ errors: [refused({ address: "::1", port: 81 })] }), 1],
  ["orders", { code: "ENOTFOUND", hostname: "orders" }, 2],
  ["orders", { code: "ENOTFOUND", hostname: "receipts" }, 1],
  ["10.0.0.1", timedOut("10.0.0.1:80"), 2],
  ["10.0.0.1", timedOut("10.0.0.2:80"), 1],
  ["orders", { code: "unreachable", cause: refused({ port: 81 }) }, 2],
])(
  "a single request to port 80 of %s that fails with %j has %i attempts",
  async (host, cause, attempts) => {
    const endpoints = ["a", "b"].map((id) => ({ id, host, port: 80 }));
    const balancer = createLoadBalancer({ endpoints, retry: { maxAttempts: 2 } });
    const call = () => Promise.reject(new TypeError("fetch failed", { cause }));
    await expect(balancer.execute(call, { singleRequest: true })).rejects.toThrow("fetch failed");
    expect(balancer.metrics().picks).toBe(attempts);
  },
);
