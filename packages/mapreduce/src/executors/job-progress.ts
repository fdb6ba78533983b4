import type { Clock } from "@quorate/runtime";
import type { MapReport, TaskProgress } from "../task/task.ts";
import type { Tracker } from "../tracker/tracker.ts";
import type { JobPlan } from "./job-plan.ts";

/** The progress of a running job. */
export interface JobProgress {
  readonly phase: "map" | "reduce";
  /** The index of the job in its chain, from 0. */
  readonly step: number;
  /** The number of completed tasks in this phase. */
  readonly done: number;
  /** The total number of tasks in this phase. */
  readonly tasks: number;
  /** Records processed in this phase, including those of failed attempts. */
  readonly records: number;
  /** Bytes read in this phase, including those of failed attempts. */
  readonly bytes: number;
  /** The size of the input. `undefined` if it is unknown, and in the reduce phase. */
  readonly totalBytes: number | undefined;
  /** The number of pairs to reduce. `undefined` in the map phase. */
  readonly totalRecords: number | undefined;
  /** Milliseconds since the job's first task started. */
  readonly elapsedMs: number;
}

/** Returns a function that adds up the progress of tasks and reports it to `onProgress`. */
export function progressReporter(
  plan: JobPlan,
  step: number,
  onProgress: ((progress: JobProgress) => void) | undefined,
  clock: Clock,
): (done: TaskProgress, tracker: Tracker<MapReport>) => void {
  if (!onProgress) return () => {};
  const startedAtMs = clock.now();
  let phase: JobProgress["phase"] = "map";
  let records = 0;
  let bytes = 0;
  let totalRecords: number | undefined;
  const report = (done: number, tasks: number): void => {
    const totalBytes = phase === "map" ? plan.totalBytes : undefined;
    const elapsedMs = clock.now() - startedAtMs;
    onProgress({ phase, step, done, tasks, records, bytes, totalBytes, totalRecords, elapsedMs });
  };
  return (done, tracker) => {
    const { maps, reduces } = tracker.state;
    if (phase === "map" && maps.completed === maps.tasks.length && reduces.tasks.length > 0) {
      report(maps.tasks.length, maps.tasks.length);
      phase = "reduce";
      records = bytes = 0;
      totalRecords = pairsOf(tracker.mapOutputs() ?? []);
    }
    records += done.records;
    bytes += done.bytes;
    const { completed, tasks } = phase === "map" ? maps : reduces;
    report(completed, tasks.length);
  };
}

function pairsOf(outputs: readonly { readonly report: MapReport }[]): number {
  let pairs = 0;
  for (const { report } of outputs) for (const { records } of report.segments) pairs += records;
  return pairs;
}
