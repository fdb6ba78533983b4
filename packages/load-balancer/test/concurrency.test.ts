import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import {
  CANCELLED,
  createLoadBalancer,
  type LoadBalancer,
  type Outcome,
  type Pick,
  SUCCESS,
} from "../src/index.ts";

const FAILURE: Outcome = { kind: "failure", reason: "reset" };
const LIMITS = { initialLimit: 10, minLimit: 4, maxLimit: 40 };

function adaptive(): { balancer: LoadBalancer; clock: VirtualClock } {
  const clock = new VirtualClock();
  const endpoints = [{ id: "a", host: "127.0.0.1", port: 80 }];
  const options = { endpoints, concurrency: { adaptive: LIMITS }, outlierDetection: false };
  return {
    balancer: createLoadBalancer({ ...options, outlierDetection: false }, { clock }),
    clock,
  };
}

/** Sends as many concurrent requests as the limit allows, and finishes them after `latencyMs`. */
async function round(
  balancer: LoadBalancer,
  clock: VirtualClock,
  latencyMs: number,
  end: (pick: Pick) => void = (pick) => pick.done(SUCCESS),
): Promise<number> {
  const picks: Pick[] = [];
  for (;;) {
    try {
      picks.push(balancer.pick());
    } catch {
      break;
    }
  }
  await clock.advance(latencyMs);
  for (const pick of picks) end(pick);
  return picks.length;
}

describe("the adaptive concurrency limit (gradient2)", () => {
  it("grows to its maximum while latency is stable, and rejects requests beyond it", async () => {
    const { balancer, clock } = adaptive();
    expect(await round(balancer, clock, 10)).toBe(10);
    for (let at = 0; at < 20; at++) await round(balancer, clock, 10);
    expect(await round(balancer, clock, 10)).toBe(40);
    expect(balancer.metrics()).toMatchObject({ concurrencyLimit: 40, inFlight: 0, overloaded: 22 });
  });

  it("shrinks when latency rises, and recovers", async () => {
    const { balancer, clock } = adaptive();
    for (let at = 0; at < 20; at++) await round(balancer, clock, 10);
    let least = Infinity;
    for (let at = 0; at < 12; at++) least = Math.min(least, await round(balancer, clock, 200));
    expect(least).toBeLessThan(15);
    for (let at = 0; at < 60; at++) await round(balancer, clock, 10);
    expect(balancer.metrics().concurrencyLimit).toBe(40);
  });

  it("stays valid when the clock measures 0 ms", () => {
    const { balancer } = adaptive();
    const picks = Array.from({ length: 10 }, () => balancer.pick());
    for (const pick of picks) pick.done(SUCCESS);
    expect(balancer.metrics().concurrencyLimit).toBeGreaterThanOrEqual(10);
  });

  it("does not grow while it is mostly unused", async () => {
    const { balancer, clock } = adaptive();
    for (let at = 0; at < 200; at++) {
      const pick = balancer.pick();
      await clock.advance(10);
      pick.done(SUCCESS);
    }
    expect(balancer.metrics().concurrencyLimit).toBe(10);
  });

  it("ignores failures, cancelled requests and upgrades", async () => {
    for (const outcome of [FAILURE, CANCELLED, { kind: "success", upgraded: true }] as const) {
      const { balancer, clock } = adaptive();
      for (let at = 0; at < 20; at++) {
        await round(balancer, clock, 10, (pick) => pick.done(outcome));
      }
      expect(balancer.metrics().concurrencyLimit).toBe(10);
    }
  });

  it("admits queued requests when others finish or the limit grows", async () => {
    const { balancer, clock } = adaptive();
    const picks = Array.from({ length: 10 }, () => balancer.pick());
    const waiting = [balancer.acquire(), balancer.acquire()];
    expect(balancer.metrics().pending).toBe(2);
    await clock.advance(10);
    for (const pick of picks.splice(0, 2)) pick.done(SUCCESS);
    picks.push(...(await Promise.all(waiting)));
    expect(balancer.metrics()).toMatchObject({ pending: 0, inFlight: 10, concurrencyLimit: 11 });
    picks.push(balancer.pick());
    for (const pick of picks) pick.done(SUCCESS);
    expect(balancer.metrics().inFlight).toBe(0);
  });
});
