import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { EXCUSED } from "../src/evidence.ts";
import {
  createLoadBalancer,
  type Endpoint,
  type LoadBalancer,
  type LoadBalancerOptions,
  type Outcome,
  SUCCESS,
} from "../src/index.ts";

const HOUR_MS = 3_600_000;
const UPGRADED: Outcome = { kind: "success", upgraded: true };

function setUp(options: Partial<LoadBalancerOptions> = {}): {
  balancer: LoadBalancer;
  clock: VirtualClock;
} {
  const clock = new VirtualClock();
  const endpoints = ["a", "b"].map((id): Endpoint => ({ id, host: "127.0.0.1", port: 80 }));
  const random = seededRandom(5);
  return { balancer: createLoadBalancer({ endpoints, ...options }, { clock, random }), clock };
}

/** The policy's latency estimates, by endpoint ID. */
function estimates(balancer: LoadBalancer): Record<string, number | undefined> {
  return Object.fromEntries(
    balancer.endpoints.map(({ endpoint, latencyMs }) => [endpoint.id, latencyMs]),
  );
}

describe("latency samples from long responses", () => {
  it.each(["adaptive", "peak-ewma", "least-response-time"] as const)(
    "%s: a WebSocket counts as in flight until it closes, and yields no sample",
    async (policy) => {
      const { balancer, clock } = setUp({ policy });
      const socket = balancer.pick();
      await clock.advance(20);
      socket.firstByte?.();
      await clock.advance(HOUR_MS);
      const { id } = socket.endpoint;
      expect(balancer.endpoints.find(({ endpoint }) => endpoint.id === id)?.inFlight).toBe(1);
      socket.done(UPGRADED);
      expect(estimates(balancer)).toEqual({ a: undefined, b: undefined });
      const metrics = balancer.metrics().endpoints.find((one) => one.id === id);
      expect(metrics).toMatchObject({ successes: 1, latency: { maxMs: 20 } });
    },
  );

  it.each(["adaptive", "peak-ewma", "least-response-time"] as const)(
    "%s: the sample of a stream is its time to first byte; metrics have its length",
    async (policy) => {
      const { balancer, clock } = setUp({ policy });
      const stream = balancer.pick();
      await clock.advance(20);
      stream.firstByte?.();
      await clock.advance(1_000);
      stream.done(SUCCESS);
      const { id } = stream.endpoint;
      expect(estimates(balancer)[id]).toBe(20);
      const metrics = balancer.metrics().endpoints.find((one) => one.id === id);
      expect(metrics?.transmission.maxMs).toBe(1_000);
    },
  );

  it("idle WebSockets are spread, and do not send all requests to a new, slow server", async () => {
    const { balancer, clock } = setUp();
    const warmUps = [balancer.pick(), balancer.pick()];
    await clock.advance(10);
    for (const pick of warmUps) pick.done(SUCCESS);
    for (let sockets = 0; sockets < 200; sockets++) balancer.pick().firstByte();
    expect(balancer.endpoints.map(({ inFlight }) => inFlight)).toEqual([100, 100]);
    balancer.update(["a", "b", "new"].map((id) => ({ id, host: "127.0.0.1", port: 80 })));
    let toNew = 0;
    for (let request = 0; request < 50; request++) {
      const pick = balancer.pick();
      if (pick.endpoint.id === "new") toNew++;
      await clock.advance(pick.endpoint.id === "new" ? 50 : 10);
      pick.done(SUCCESS);
    }
    expect(toNew).toBeLessThan(5);
  });

  it("a wait that the caller's own upload caused does not count against the endpoint", async () => {
    const { balancer, clock } = setUp();
    const pick = balancer.pick();
    await clock.advance(5_000);
    pick.done(EXCUSED);
    expect(balancer.explain()).toEqual([]);
  });

  it("timeouts that all endpoints share eject none of them", () => {
    const { balancer } = setUp();
    for (let request = 0; request < 20; request++) {
      balancer.pick().done({ kind: "failure", reason: "timeout" });
    }
    expect(balancer.endpoints.map(({ state }) => state)).toEqual(["healthy", "healthy"]);
  });

  it("a failure never lowers an estimate, and raises it only until the next success", async () => {
    const { balancer, clock } = setUp();
    const { id } = balancer.endpoints[0].endpoint;
    const estimateAfter = async (ms, outcome) => {
      const pick = balancer.pick({ affinity: id });
      await clock.advance(ms);
      pick.done(outcome);
      return estimates(balancer)[id];
    };
    await estimateAfter(20, { kind: "success" });
    expect(await estimateAfter(1, { kind: "success", status: 404 })).toBeGreaterThan(20);
    expect(await estimateAfter(1, { kind: "failure", reason: "reset" })).toBeGreaterThan(20);
    expect(await estimateAfter(5_000, { kind: "cancelled" })).toBeGreaterThan(40);
    expect(await estimateAfter(20, { kind: "success" })).toBeCloseTo(20);
  });

  it("execute does not hedge once the response has started", async () => {
    const { balancer, clock } = setUp({ hedge: { percentile: 50 } });
    for (let at = 0; at < 30; at++) {
      const pick = balancer.pick();
      await clock.advance(10);
      pick.done(SUCCESS);
    }
    let calls = 0;
    let finish: (value: string) => void = () => undefined;
    const running = balancer.execute(
      (pick) => {
        calls++;
        pick.firstByte?.();
        return new Promise<string>((resolve) => (finish = resolve));
      },
      { idempotent: true },
    );
    await clock.advance(1_000);
    finish("long, but here");
    expect(await running).toBe("long, but here");
    expect({ calls, hedges: balancer.metrics().hedges }).toEqual({ calls: 1, hedges: 0 });
  });
});

describe("errors in snapshots", () => {
  const a: Endpoint = { id: "a", host: "127.0.0.1", port: 80 };

  it("an invalid snapshot or a failed source changes nothing, and explain() reports it", async () => {
    let next: (give: () => readonly Endpoint[]) => void = () => undefined;
    async function* snapshots(): AsyncGenerator<readonly Endpoint[]> {
      yield [a];
      for (;;)
        yield (await new Promise<() => readonly Endpoint[]>((resolve) => (next = resolve)))();
    }
    const { balancer, clock } = setUp({ endpoints: snapshots() });
    await balancer.start();
    await clock.advance(1);
    next(() => [a, a]);
    await clock.advance(1);
    expect(balancer.explain()[0]).toMatch(/^the latest snapshot was ignored: .*must be unique/);
    next(() => [a]);
    await clock.advance(1);
    expect(balancer.explain()).toEqual([]);
    next(() => {
      throw new Error("the registry is gone");
    });
    await clock.advance(1);
    expect(balancer.explain()).toEqual(["the source of endpoints failed: the registry is gone"]);
    expect(balancer.pick().endpoint.id).toBe("a");
    await balancer.stop();
  });
});
