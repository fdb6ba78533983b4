import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { createLoadBalancer, httpCheck, type LoadBalancerOptions, SUCCESS } from "../src/index.ts";
import { SCENARIOS, simulate } from "../src/simulation/index.ts";

const check = async (): Promise<void> => undefined;
const A = { id: "a", host: "127.0.0.1", port: 80 };

function invalid(text: string): unknown {
  const message: unknown = expect.stringContaining(text);
  return expect.objectContaining({ code: "invalid-option", message });
}

const INVALID: readonly (readonly [name: string, options: object])[] = [
  ["panicThresholdPercent", { panicThresholdPercent: 101 }],
  ["overprovisioningFactor", { overprovisioningFactor: 0.9 }],
  ["slowStart.windowMs", { slowStart: { windowMs: 0 } }],
  ["slowStart.windowMs", { slowStart: {} }],
  ["healthCheck", { healthCheck: check }],
  ["healthCheck.check", { healthCheck: {} }],
  ["healthCheck.unhealthyThreshold", { healthCheck: { check, unhealthyThreshold: 0 } }],
  ["outlierDetection.consecutiveErrors", { outlierDetection: { consecutiveErrors: 0 } }],
  ["outlierDetection.intervalMs", { outlierDetection: { intervalMs: Number.NaN } }],
  ["circuitBreaker.failures", { circuitBreaker: { failures: 0 } }],
  ["retry", { retry: 3 }],
  ["retry.maxAttempts", { retry: { maxAttempts: 0 } }],
  ["retry.maxFailovers", { retry: { maxFailovers: "3" } }],
  ["retry.budget.minPerSecond", { retry: { budget: { minPerSecond: -1 } } }],
  ["hedge.percentile", { hedge: { percentile: 100 } }],
  ["concurrency", { concurrency: 10 }],
  ["concurrency.limit", { concurrency: { limit: 0 } }],
  ["concurrency.adaptive.maxLimit", { concurrency: { adaptive: { maxLimit: 0 } } }],
  ["pending.max", { pending: { max: Infinity } }],
  ["shedAbove[1]", { shedAbove: [1, 1.1] }],
  ["policy", { policy: "best" }],
  ["policy.kind", { policy: {} }],
  ["policy.loadFactor", { policy: { kind: "bounded-load", loadFactor: 1 } }],
  ["endpoints", { endpoints: undefined }],
  ["endpoints[0]", { endpoints: ["127.0.0.1:80"] }],
  ["endpoints[0].id", { endpoints: [{ host: "127.0.0.1", port: 80 }] }],
  ["host of a", { endpoints: [{ id: "a", port: 80 }] }],
  ["port of a", { endpoints: [{ ...A, port: Number.NaN }] }],
];

describe("options", () => {
  it.each(INVALID)("an invalid %s is rejected by name", (name, options) => {
    expect(() => createLoadBalancer({ endpoints: [], ...options })).toThrow(
      invalid(`${name} must be`),
    );
  });

  it("features can be disabled with false, and enabled with an empty object", () => {
    const off = { outlierDetection: false } as const;
    const on = {
      outlierDetection: {},
      hedge: {},
    } as const;
    for (const options of [off, on]) {
      expect(createLoadBalancer({ endpoints: [], ...options }).explain()).toEqual([
        "the endpoint list is empty",
      ]);
    }
  });

  it("undefined means the default in nested options", async () => {
    const options: object = {
      policy: { kind: "bounded-load", loadFactor: undefined },
      concurrency: { limit: undefined, adaptive: { initialLimit: undefined } },
      healthCheck: { check, intervalMs: undefined },
    };
    const all = { endpoints: [A], ...options } as LoadBalancerOptions;
    await using balancer = createLoadBalancer(all, { clock: new VirtualClock() });
    await balancer.start();
    expect(balancer.metrics().concurrencyLimit).toBe(20);
  });

  it("an endpoint may have properties of the application, and a pick returns them", () => {
    const endpoint = { ...A, version: "2.1" };
    expect(createLoadBalancer({ endpoints: [endpoint] }).pick().endpoint).toBe(endpoint);
  });
});

describe("arguments", () => {
  it("invalid arguments are rejected by name and leave nothing in flight", async () => {
    const balancer = createLoadBalancer({ endpoints: [A] });
    expect(() => balancer.pick("key" as never)).toThrow(invalid("context must be"));
    expect(() => balancer.pick({ exclude: ["a"] } as never)).toThrow(invalid("context.exclude"));
    expect(() => balancer.pick({ priority: -1 })).toThrow(invalid("context.priority"));
    const waiting = balancer.acquire({}, { timeoutMs: Number.NaN });
    await expect(waiting).rejects.toEqual(invalid("timeoutMs"));
    await expect(balancer.execute("/" as never)).rejects.toEqual(invalid("call must be"));
    const executing = balancer.execute(check, { idempotent: "false" } as never);
    await expect(executing).rejects.toEqual(invalid("idempotent"));
    const pick = balancer.pick();
    expect(() => pick.done("failure" as never)).toThrow(invalid("outcome must be"));
    pick.done(SUCCESS);
    expect(balancer.metrics()).toMatchObject({ picks: 1, inFlight: 0 });
  });

  it.each([0.5, 2 ** 31 - 1])(
    "execute accepts an attemptTimeoutMs of %d, as the dispatcher does",
    async (attemptTimeoutMs) => {
      const balancer = createLoadBalancer({ endpoints: [A] });
      expect(await balancer.execute(async () => "done", { attemptTimeoutMs })).toBe("done");
    },
  );

  it("httpCheck and simulate validate their options", () => {
    expect(() => httpCheck("/health" as never)).toThrow(invalid("takes an options object"));
    const scenario = { ...SCENARIOS[0](1), durationMs: Number.NaN };
    expect(() => simulate(scenario, "oracle")).toThrow(invalid("durationMs"));
    expect(() => simulate(SCENARIOS[0](1), "adaptive" as never)).toThrow(invalid("policyOf"));
  });
});
