import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type AlertRule, AlertRules } from "../src/gateway/core/alert-rules.ts";
import { type ClusterHealth, healthRules } from "../src/gateway/health-rules.ts";

/** A rule that reports each name in a sample as a problem. */
const rule = (forMs: number, resolveAfterMs: number): AlertRule<readonly string[] | undefined> => ({
  name: "wrong",
  forMs,
  resolveAfterMs,
  find: (sample) => sample && new Map(sample.map((name) => [name, `${name} is wrong`])),
});

describe("alert rules", () => {
  it("fire once after forMs, and resolve after resolveAfterMs", () => {
    const rules = new AlertRules([rule(10, 20)]);
    const seen = [
      [0, ["a"]] as const,
      [9, ["a"]] as const,
      [10, ["a"]] as const,
      [15, ["a"]] as const,
      [20, []] as const,
      [30, ["a"]] as const,
      [49, []] as const,
      [50, []] as const,
    ].map(([nowMs, wrong]) => rules.look(wrong, { nowMs, time: "1970-01-01T00:00:05.000Z" }));
    const alert = {
      rule: "wrong",
      subject: "a",
      text: "a is wrong",
      since: "1970-01-01T00:00:05.000Z",
    };
    const [begins, ends] = [
      { ...alert, status: "firing" },
      { ...alert, status: "resolved" },
    ];
    expect(seen).toEqual([[], [], [begins], [], [], [], [], [ends]]);
  });

  it("leave alerts unchanged while a sample has no data", () => {
    const rules = new AlertRules([rule(0, 0)]);
    rules.look(["a"], { nowMs: 0, time: "" });
    expect(rules.look(undefined, { nowMs: 1_000, time: "" })).toEqual([]);
    expect(rules.firing).toHaveLength(1);
  });

  it("agree with a naive evaluation of the whole history", async () => {
    const samples = fc.array(fc.record({ afterMs: fc.nat(8), isWrong: fc.boolean() }));
    await fc.assert(
      fc.property(fc.nat(20), fc.nat(20), samples, (forMs, resolveAfterMs, steps) => {
        const rules = new AlertRules([rule(forMs, resolveAfterMs)]);
        const past: { readonly atMs: number; readonly isWrong: boolean }[] = [];
        let nowMs = 0;
        let wasFiring = false;
        for (const { afterMs, isWrong } of steps) {
          nowMs += afterMs;
          past.push({ atMs: nowMs, isWrong });
          rules.look(isWrong ? ["a"] : [], { nowMs, time: "" });
          const lastWell = past.findLastIndex((look) => !look.isWrong);
          const lastWrong = past.findLast((look) => look.isWrong);
          const wrongSince = past[lastWell + 1]?.atMs ?? Infinity;
          const isOver = !isWrong && nowMs - (lastWrong?.atMs ?? 0) >= resolveAfterMs;
          wasFiring = wasFiring ? !isOver : nowMs - wrongSince >= forMs;
          expect(rules.firing.length === 1).toBe(wasFiring);
        }
      }),
      { seed: 21 },
    );
  });
});

describe("the standard rules", () => {
  /** Returns the alerts after each sample has been seen for a minute. */
  function alertsAfter(...samples: readonly ClusterHealth[]): string[] {
    const rules = new AlertRules(healthRules());
    for (const [at, sample] of samples.entries()) {
      for (let second = 0; second < 60; second++) {
        rules.look(sample, { nowMs: (at * 60 + second) * 1_000, time: "" });
      }
    }
    return rules.firing.map(({ rule: name, text }) => `${name}: ${text}`);
  }

  it("find a shard without a leader, a replica that lags, a full disk and a process that is down", () => {
    const sick = {
      groups: [{ name: "shard-1", leader: "n1" }, { name: "shard-2" }],
      replicas: [
        { node: "n2", group: "shard-1", behind: 10_001 },
        { node: "n1", group: "shard-1", behind: 10_000 },
      ],
      disks: [
        { node: "n1", freeBytes: 9, totalBytes: 100 },
        { node: "n2", freeBytes: 10, totalBytes: 100 },
      ],
      processes: [{ id: "n3", isUp: false, restarts: 0, reason: "it hangs" }],
    };
    expect(alertsAfter(sick).toSorted()).toEqual([
      "disk: the disk of n1 is nearly full: 9.0 % is free",
      "down: n3 is down: it hangs",
      "lag: n2 is 10001 entries behind in shard-1",
      "no-leader: shard-2 has no leader and cannot accept writes",
    ]);
    expect(alertsAfter(sick, {})).toHaveLength(4);
  });

  it("find a process that restarts repeatedly, and a high error rate in the last minute", () => {
    const healthy = {
      processes: [{ id: "s1", isUp: true, restarts: 7 }],
      requests: { answered: 1_000, failed: 900 },
    };
    expect(alertsAfter(healthy, healthy)).toEqual([]);
    const dying = {
      processes: [{ id: "s1", isUp: true, restarts: 10 }],
      requests: { answered: 1_100, failed: 906 },
    };
    expect(alertsAfter(healthy, dying)).toEqual([
      "keeps-dying: s1 was restarted 3 times within 5 minutes",
      "errors: 6.0 % of the requests of the last minute failed",
    ]);
  });
});
