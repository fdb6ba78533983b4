import {
  checkEffects,
  checkLinearizability,
  History,
  type KeyValueInput,
  keyValueModel,
  type KeyValueOutput,
} from "@quorate/simulation/checker";
import { describe, expect, it } from "vitest";
import { formatTable } from "../src/report-table.ts";
import { isValid, buildReport } from "../src/report.ts";
import type { ChaosResult } from "../src/run-chaos.ts";
import type { HttpResult } from "../src/workloads/http-workload.ts";
import type { KvResult } from "../src/workloads/kv-workload.ts";
import type { LiveResult } from "../src/workloads/live-workload.ts";
import type { LockResult } from "../src/workloads/lock-workload.ts";

const WATCH = { told: 2, resumed: 1, violations: [] };
const LEASES = { granted: 4, unrenewed: 1, violations: [] };
const LOCK: LockResult = {
  acquisitions: 9,
  timeouts: 1,
  losses: { unreachable: 2, expired: 0, revoked: 0 },
  accepted: 30,
  refused: 3,
  unknown: 1,
  history: [],
  check: { kind: "linearizable", order: new Map() },
  freeAgainMs: 40,
  violations: [],
};

const LIVE: LiveResult = {
  acknowledged: 9,
  unknown: 1,
  killed: 2,
  paused: 3,
  verdict: {
    killed: 2,
    restarts: 2,
    orders: 10,
    revenueCents: 1,
    late: 0,
    isSame: true,
    differences: [],
  },
};
const HTTP: HttpResult = {
  history: [],
  check: { kind: "linearizable", order: new Map() },
  puts: { done: 5, failed: 1, unknown: 2 },
  killed: 1,
  paused: 4,
  violations: [],
};
const MISMATCH = { ...LIVE.verdict!, isSame: false, differences: ["Altona: 2 orders, not 1"] };

/** A run with `once/a` and `once/b` acknowledged, `once/c` indeterminate and `once/d` rejected. */
function resultWith(
  found: readonly string[],
  changes: Partial<Omit<ChaosResult, "kv">> & { readonly kv?: Partial<KvResult> } = {},
  read: string | null = "1",
): ChaosResult {
  const history = new History<KeyValueInput, KeyValueOutput>();
  history.complete(history.invoke("c1", { op: "put", key: "k", value: "1" }));
  history.invoke("c2", { op: "put", key: "other", value: "2" });
  history.complete(history.invoke("c1", { op: "get", key: "k" }), read);
  const { operations } = history;
  const kv: KvResult = {
    history: operations,
    check: checkLinearizability(operations, keyValueModel()),
    effects: checkEffects({
      acknowledged: ["once/a", "once/b"],
      unknown: ["once/c"],
      rejected: ["once/d"],
      found,
    }),
    watch: WATCH,
    leases: LEASES,
  };
  return {
    faults: { kill: 2 },
    skipped: { clock: "faketime is not installed: apt-get install faketime" },
    crashes: [],
    lock: undefined,
    live: undefined,
    ...changes,
    kv: { ...kv, ...changes.kv },
  };
}

describe("the report of a chaos run", () => {
  it("a run is valid when no acknowledged write is lost and the history is linearizable", () => {
    const result = resultWith(["once/a", "once/b", "once/c"]);
    expect(isValid(result)).toBe(true);
    expect(buildReport(7, result)).toEqual({
      seed: 7,
      operations: 3,
      acknowledged: 2,
      unknown: 1,
      faults: { kill: 2 },
      linearizable: true,
      lost: 0,
      duplicated: 0,
      unexpected: 0,
      watch: WATCH,
      leases: LEASES,
      crashes: [],
      skipped: { clock: "faketime is not installed: apt-get install faketime" },
    });
  });

  it.each<[string, ChaosResult, object]>([
    ["an acknowledged write is lost", resultWith(["once/a"]), { lost: 1 }],
    [
      "a write took effect twice",
      resultWith(["once/a", "once/b", "once/b"]),
      { lost: 0, duplicated: 1 },
    ],
    [
      "a rejected write took effect",
      resultWith(["once/a", "once/b", "once/d"]),
      { lost: 0, unexpected: 1 },
    ],
    [
      "a read is stale",
      resultWith(["once/a", "once/b"], {}, null),
      { lost: 0, linearizable: false },
    ],
    [
      "a node crashed unexpectedly",
      resultWith(["once/a", "once/b"], { crashes: [{ node: "n1", reason: "exit 1: oops" }] }),
      { lost: 0, linearizable: true },
    ],
    [
      "the healed cluster could not be read",
      resultWith([], { kv: { effects: undefined, watch: undefined } }),
      { lost: null, duplicated: null, unexpected: null },
    ],
    [
      "the checker reached a search limit",
      resultWith(["once/a", "once/b"], {
        kv: { check: { kind: "undecided" } as KvResult["check"] },
      }),
      { linearizable: null },
    ],
    [
      "the watch delivered a duplicate",
      resultWith(["once/a", "once/b"], {
        kv: { watch: { ...WATCH, violations: ["delivered twice"] } },
      }),
      { watch: { violations: ["delivered twice"] } },
    ],
    [
      "a lease expired too early",
      resultWith(["once/a", "once/b"], { kv: { leases: { ...LEASES, violations: ["gone"] } } }),
      { leases: { violations: ["gone"] } },
    ],
    [
      "a lock was held twice",
      resultWith(["once/a", "once/b"], { lock: { ...LOCK, violations: ["m"] } }),
      { lock: { violations: ["m"] } },
    ],
    [
      "the counts do not match the acknowledged orders",
      resultWith(["once/a", "once/b"], { live: { ...LIVE, verdict: MISMATCH } }),
      { live: { isSame: false, violations: ["Altona: 2 orders, not 1"] } },
    ],
    [
      "the counts could not be read",
      resultWith(["once/a", "once/b"], { live: { ...LIVE, verdict: undefined } }),
      { live: { isSame: null, counted: 0 } },
    ],
    [
      "locks could not be reacquired",
      resultWith(["once/a", "once/b"], { lock: { ...LOCK, freeAgainMs: undefined } }),
      { lock: { freeAgainMs: null } },
    ],
    [
      "an HTTP response is stale",
      resultWith(["once/a", "once/b"], {
        http: { ...HTTP, check: resultWith([], {}, null).kv!.check },
      }),
      { linearizable: true, http: { linearizable: false } },
    ],
    [
      "a service does not recover",
      resultWith(["once/a", "once/b"], { http: { ...HTTP, violations: ["down"] } }),
      { http: { linearizable: true, violations: ["down"] } },
    ],
  ])("a run is invalid when %s", (_, result, expected) => {
    expect(buildReport(7, result)).toMatchObject(expected);
    expect(isValid(result)).toBe(false);
  });

  it("omits workloads that were not selected", () => {
    const result: ChaosResult = { ...resultWith([]), kv: undefined, lock: LOCK, live: LIVE };
    expect(isValid(result)).toBe(true);
    expect(buildReport(7, result)).toEqual({
      seed: 7,
      lock: {
        acquisitions: 9,
        timeouts: 1,
        losses: { unreachable: 2, expired: 0, revoked: 0 },
        writes: 30,
        refusedLateWrites: 3,
        unknownWrites: 1,
        linearizable: true,
        freeAgainMs: 40,
        violations: [],
      },
      live: {
        acknowledged: 9,
        unknown: 1,
        killed: 2,
        paused: 3,
        restarts: 2,
        counted: 10,
        late: 0,
        isSame: true,
        violations: [],
      },
      faults: { kill: 2 },
      crashes: [],
      skipped: { clock: "faketime is not installed: apt-get install faketime" },
    });
  });

  it("the table lists faults, skipped faults with reasons, violations and the seed", () => {
    const result = resultWith(["once/a", "once/b"], {
      lock: { ...LOCK, violations: ["m: two"] },
      live: { ...LIVE, verdict: MISMATCH },
      http: HTTP,
    });
    const table = formatTable(buildReport(1_234, result));
    for (const text of [
      "m: two",
      "Altona: 2 orders, not 1",
      "killed 2 times, paused 3, restarted 2",
      "5 acknowledged, 1 rejected, 2 unknown",
      "fault: kill",
      "skipped: clock",
      "apt-get install faketime",
      "1234",
    ]) {
      expect(table).toContain(text);
    }
  });
});
