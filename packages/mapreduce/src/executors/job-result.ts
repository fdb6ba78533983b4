import { existsSync, readFileSync } from "node:fs";
import type { Job } from "../job/job.ts";
import type { JobDriver } from "./job-driver.ts";
import type { RunSettings } from "./run-options.ts";

/** Statistics of a finished job. For a chain, they describe its last job; see `total`. */
export interface JobResult {
  readonly job: string;
  /** The output directory. */
  readonly output: string;
  readonly counters: Readonly<Record<string, number>>;
  /** The number of map tasks. */
  readonly splits: number;
  /** The number of reduce tasks. */
  readonly partitions: number;
  /** The number of attempts that failed and were retried. */
  readonly failedAttempts: number;
  readonly recordsIn: number;
  /** The size of the records, or for Parquet of their row groups in the file. */
  readonly bytesIn: number;
  /** The number of pairs that `map` emitted, before combining. */
  readonly pairs: number;
  /** Bytes passed from the map tasks to the reduce tasks. */
  readonly shuffledBytes: number;
  /** The number of sorted runs that the map tasks wrote to disk. */
  readonly spills: number;
  readonly recordsOut: number;
  readonly bytesOut: number;
  /**
   * The number of records skipped because they were invalid or too large, or because `map` threw.
   * `_bad-records.jsonl` in the output lists them. `total.badRecords` covers a whole chain.
   */
  readonly badRecords: number;
  /** The largest partition's number of pairs divided by the average. 1 means perfectly even. */
  readonly skew: number;
  /** The duration of each phase and of the whole job, in ms. */
  readonly times: {
    readonly plan: number;
    readonly map: number;
    readonly reduce: number;
    readonly commit: number;
    readonly total: number;
  };
  /** Input bytes divided by the total time. */
  readonly bytesPerSecond: number;
  /** The peak resident memory of the whole process, including work unrelated to the job. */
  readonly peakRssBytes: number;
  /** For a chain, the results of its earlier jobs. */
  readonly previous?: readonly JobResult[];
  /** Sums over all jobs of the run. Always set, except in the elements of `previous`. */
  readonly total?: {
    readonly badRecords: number;
    readonly failedAttempts: number;
    readonly shuffledBytes: number;
    readonly spills: number;
    readonly times: JobResult["times"];
  };
}

export function totalOf(last: JobResult): NonNullable<JobResult["total"]> {
  const steps = [...(last.previous ?? []), last];
  const sum = (read: (step: JobResult) => number): number =>
    steps.reduce((total, step) => total + read(step), 0);
  return {
    badRecords: sum((step) => step.badRecords),
    failedAttempts: sum((step) => step.failedAttempts),
    shuffledBytes: sum((step) => step.shuffledBytes),
    spills: sum((step) => step.spills),
    times: {
      plan: sum(({ times }) => times.plan),
      map: sum(({ times }) => times.map),
      reduce: sum(({ times }) => times.reduce),
      commit: sum(({ times }) => times.commit),
      total: sum(({ times }) => times.total),
    },
  };
}

/** The time at which a job reached each stage, in ms. */
export interface JobTimes {
  readonly startedAtMs: number;
  readonly plannedAtMs: number;
  readonly doneAtMs: number;
  readonly committedAtMs: number;
}

export function resultOf(
  { name }: Job,
  { output }: RunSettings,
  { plan, tracker, failedAttempts, mappedAtMs }: JobDriver,
  { startedAtMs, plannedAtMs, doneAtMs, committedAtMs }: JobTimes,
): JobResult {
  const { counters, maps, reduces } = tracker.totals();
  const last = plan.reduces > 0 ? reduces : maps;
  const mapped = mappedAtMs ?? doneAtMs;
  const total = committedAtMs - startedAtMs;
  return {
    job: name,
    output,
    counters,
    splits: plan.maps.length,
    partitions: plan.reduces,
    failedAttempts,
    recordsIn: maps.recordsIn,
    bytesIn: maps.bytesIn,
    pairs: plan.reduces > 0 ? maps.recordsOut : 0,
    shuffledBytes: reduces.bytesIn,
    spills: maps.spills,
    recordsOut: last.recordsOut,
    bytesOut: last.bytesOut,
    badRecords: maps.skipped,
    skew: skewOf(tracker.state.reduces.tasks.map(({ result }) => result?.report.recordsIn ?? 0)),
    times: {
      plan: plannedAtMs - startedAtMs,
      map: mapped - plannedAtMs,
      reduce: doneAtMs - mapped,
      commit: committedAtMs - doneAtMs,
      total,
    },
    bytesPerSecond: total > 0 ? (1_000 * maps.bytesIn) / total : 0,
    peakRssBytes: peakRssBytes(),
  };
}

function skewOf(pairs: readonly number[]): number {
  const all = pairs.reduce((total, count) => total + count, 0);
  return all === 0 ? 1 : (Math.max(...pairs) * pairs.length) / all;
}

/**
 * The peak resident memory of this process. On Linux, `ru_maxrss` inherits the value of the parent
 * process even across `exec`, so this reads the high-water mark from /proc instead.
 */
export function peakRssBytes(): number {
  const path = "/proc/self/status";
  const status = existsSync(path) ? readFileSync(path, "utf8") : "";
  const mark = /^VmHWM:\s*(\d+) kB$/m.exec(status)?.[1];
  return 1_024 * (mark === undefined ? process.resourceUsage().maxRSS : Number(mark));
}
