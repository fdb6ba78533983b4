import type { LossCause } from "@quorate/distributed-lock";
import type { CheckResult } from "@quorate/simulation/checker";
import type { ChaosResult } from "./run-chaos.ts";
import type { HttpResult } from "./workloads/http-workload.ts";
import type { KvResult, WatchResult } from "./workloads/kv-workload.ts";
import type { LeasesResult } from "./workloads/lease-holders.ts";
import type { LiveResult } from "./workloads/live-workload.ts";
import type { LockResult } from "./workloads/lock-workload.ts";
import type { QueueResult } from "./workloads/queue-workload.ts";

/** The report of the `kv` workload. */
export interface KvReport {
  readonly operations: number;
  readonly acknowledged: number;
  /** Operations that never returned: they may have taken effect. */
  readonly unknown: number;
  /** `null` if the checker reached a search limit before it could decide. */
  readonly linearizable: boolean | null;
  /** Acknowledged writes missing from the final state, or `null` if it could not be read. */
  readonly lost: number | null;
  /** Writes that took effect more than once. */
  readonly duplicated: number | null;
  /** Keys that exist although their write was rejected. */
  readonly unexpected: number | null;
  /** `null` if the cluster did not recover after healing. */
  readonly watch: WatchResult | null;
  readonly leases: LeasesResult;
}

/** The report of the `lock` workload. */
export interface LockReport {
  readonly acquisitions: number;
  /** Acquisition attempts that timed out. */
  readonly timeouts: number;
  readonly losses: Readonly<Record<LossCause, number>>;
  /** Accepted writes made under a lock. */
  readonly writes: number;
  /** Writes rejected because the writer had lost the lock and a newer holder had written. */
  readonly refusedLateWrites: number;
  readonly unknownWrites: number;
  /** Same as `KvReport.linearizable`, but checked against a mutex with fencing tokens. */
  readonly linearizable: boolean | null;
  /**
   * Time to reacquire all locks at the end of the run, in ms. `null` if the cluster did not recover
   * after healing.
   */
  readonly freeAgainMs: number | null;
  readonly violations: readonly string[];
}

/** The report of the `live` workload. */
export interface LiveCountsReport {
  /** The number of acknowledged orders. `unknown` counts those with an unknown outcome. */
  readonly acknowledged: number;
  readonly unknown: number;
  /** How often the streaming process that counts orders was killed, paused and restarted. */
  readonly killed: number;
  readonly paused: number;
  readonly restarts: number;
  /** The final order count. `late` is how many of them missed their one-minute window. */
  readonly counted: number;
  readonly late: number;
  /**
   * Whether the live counts match the acknowledged and stored orders, by the same check as in the
   * acceptance run. `null` if the cluster did not recover after healing.
   */
  readonly isSame: boolean | null;
  readonly violations: readonly string[];
}

/** The report of the `http` workload. */
export interface HttpReport {
  /** The number of `GET` requests that returned a value. */
  readonly reads: number;
  /** The numbers of `PUT` requests that got 2xx, got 503, and have an unknown outcome. */
  readonly acknowledged: number;
  readonly rejected: number;
  readonly unknown: number;
  /** How often an instance of a service was killed and paused. */
  readonly killed: number;
  readonly paused: number;
  /** Same as `KvReport.linearizable`. */
  readonly linearizable: boolean | null;
  readonly violations: readonly string[];
}

/** The report of a run. The `kv` fields are at the top level; other workloads are nested. */
export interface Report extends Partial<KvReport> {
  readonly seed: number;
  readonly faults: ChaosResult["faults"];
  readonly lock?: LockReport;
  readonly live?: LiveCountsReport;
  readonly queue?: QueueResult;
  readonly http?: HttpReport;
  readonly crashes: ChaosResult["crashes"];
  readonly skipped: ChaosResult["skipped"];
}

export function buildReport(seed: number, result: ChaosResult): Report {
  const { faults, kv, lock, live, queue, http, crashes, skipped } = result;
  return {
    seed,
    ...(kv && kvReport(kv)),
    ...(lock && { lock: lockReport(lock) }),
    ...(live && { live: liveReport(live) }),
    ...(queue && { queue }),
    ...(http && { http: httpReport(http) }),
    faults,
    crashes,
    skipped,
  };
}

/** Whether the run passed every check. An undecided check counts as a failure. */
export function isValid(result: ChaosResult): boolean {
  const { kv, lock, live, queue, http, crashes } = result;
  const verdicts = [
    kv && isValidKv(kvReport(kv)),
    lock && isValidLock(lockReport(lock)),
    live && liveReport(live).isSame === true,
    queue && queue.violations.length === 0,
    http && isLinearizable(http.check) === true && http.violations.length === 0,
  ];
  return crashes.length === 0 && verdicts.every((each) => each !== false);
}

function kvReport({ history, check, effects, watch, leases }: KvResult): KvReport {
  const unknown = history.filter((operation) => operation.return === null).length;
  return {
    operations: history.length,
    acknowledged: history.length - unknown,
    unknown,
    linearizable: isLinearizable(check),
    lost: effects?.lost.length ?? null,
    duplicated: effects?.duplicated.length ?? null,
    unexpected: effects?.unexpected.length ?? null,
    watch: watch ?? null,
    leases,
  };
}

function lockReport(result: LockResult): LockReport {
  const { acquisitions, timeouts, losses, accepted, refused, unknown, violations } = result;
  return {
    acquisitions,
    timeouts,
    losses,
    writes: accepted,
    refusedLateWrites: refused,
    unknownWrites: unknown,
    linearizable: isLinearizable(result.check),
    freeAgainMs: result.freeAgainMs ?? null,
    violations,
  };
}

function liveReport({ verdict, ...counts }: LiveResult): LiveCountsReport {
  const { restarts = 0, orders: counted = 0, late = 0, differences = [] } = verdict ?? {};
  const isSame = verdict?.isSame ?? null;
  return { ...counts, restarts, counted, late, isSame, violations: differences };
}

function httpReport({ history, check, puts, killed, paused, violations }: HttpResult): HttpReport {
  const reads = history.filter(({ input }) => input.op === "get").length;
  const { done: acknowledged, failed: rejected, unknown } = puts;
  const linearizable = isLinearizable(check);
  return { reads, acknowledged, rejected, unknown, killed, paused, linearizable, violations };
}

function isValidKv(report: KvReport): boolean {
  const { linearizable, lost, duplicated, unexpected, watch, leases } = report;
  const isWatchValid = watch !== null && watch.violations.length === 0;
  const hasNoAnomalies = [lost, duplicated, unexpected].every((count) => count === 0);
  return linearizable === true && hasNoAnomalies && isWatchValid && leases.violations.length === 0;
}

function isValidLock({ linearizable, freeAgainMs, violations }: LockReport): boolean {
  return linearizable === true && freeAgainMs !== null && violations.length === 0;
}

function isLinearizable({ kind }: Pick<CheckResult, "kind">): boolean | null {
  return kind === "undecided" ? null : kind === "linearizable";
}
