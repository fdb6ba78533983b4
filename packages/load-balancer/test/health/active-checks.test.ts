import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import type { Endpoint, HealthCheck } from "../../src/index.ts";
import { ActiveChecks } from "../../src/health/active-checks.ts";
import { fixedRandom } from "../fixed-random.ts";

function checking(check: HealthCheck): {
  checks: ActiveChecks;
  clock: VirtualClock;
  verdicts: string[];
} {
  const clock = new VirtualClock();
  const verdicts: string[] = [];
  const options = { check, intervalMs: 100, timeoutMs: 50 };
  const thresholds = { unhealthyThreshold: 2, healthyThreshold: 1 };
  const checks = new ActiveChecks(
    { ...options, ...thresholds },
    clock,
    fixedRandom(0), // The first check starts immediately, and intervals are exact.
    ({ id, port }, healthy, reason) => verdicts.push(`${id}:${port} ${healthy}: ${reason}`),
  );
  return { checks, clock, verdicts };
}

const a: Endpoint = { id: "a", host: "127.0.0.1", port: 1 };

describe("active checks", () => {
  it("a check that ignores its signal fails at its timeout, and the next one runs", async () => {
    let hangs = true;
    let started = 0;
    const { checks, clock, verdicts } = checking(() => {
      started++;
      return hangs ? new Promise(() => undefined) : Promise.resolve();
    });
    checks.watch([a]);
    await clock.advance(50 + 100 + 50);
    expect(started).toBe(2);
    expect(verdicts).toEqual(["a:1 false: 2 checks failed, the last one: timed out after 50 ms"]);
    hangs = false;
    await clock.advance(100);
    expect(verdicts.at(-1)).toBe("a:1 true: 1 checks succeeded");
    checks.stop();
  });

  it("a late result causes neither a verdict nor an unhandled rejection", async () => {
    const late: ((error: Error) => void)[] = [];
    const { checks, clock, verdicts } = checking(
      () => new Promise((_resolve, reject) => late.push(reject)),
    );
    checks.watch([a]);
    await clock.advance(60);
    for (const reject of late) reject(new Error("at last"));
    await clock.advance(1);
    expect(verdicts).toEqual([]);
    checks.stop();
  });

  it("a check that throws a string synchronously fails with that string", async () => {
    const { checks, clock, verdicts } = checking(() => {
      throw "not even an Error";
    });
    checks.watch([a]);
    await clock.advance(250);
    expect(verdicts[0]).toBe("a:1 false: 2 checks failed, the last one: not even an Error");
    checks.stop();
  });

  it("an endpoint whose address changed is checked at the new address", async () => {
    const ports: number[] = [];
    const { checks, clock } = checking(async ({ port }) => void ports.push(port));
    checks.watch([a]);
    await clock.advance(99);
    checks.watch([{ ...a, port: 2 }]);
    await clock.advance(99);
    expect(ports).toEqual([1, 2]);
    checks.stop();
  });

  it("the check of a removed endpoint is aborted and gives no verdict", async () => {
    const signals: AbortSignal[] = [];
    const { checks, clock, verdicts } = checking((_endpoint, given) => {
      signals.push(given);
      return new Promise(() => undefined);
    });
    checks.watch([a]);
    while (signals.length === 0) await clock.advance(1);
    expect(signals[0]?.aborted).toBe(false);
    checks.watch([]);
    expect(signals[0]?.aborted).toBe(true);
    await clock.advance(1_000);
    expect(verdicts).toEqual([]);
  });
});
