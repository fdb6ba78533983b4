import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";
import { type PhaseTotals, totalsOf } from "../tracker/totals.ts";
import { newPhase, type TrackerState } from "../tracker/tracker-state.ts";

/** The progress of a job. For a chain, it describes the current step. */
export interface JobMetrics {
  /** False once the job has finished or failed, or its master has stopped. */
  readonly isRunning: boolean;
  /** The index of the job in its chain, from 0. */
  readonly step: number;
  /** The workers or threads that can get tasks. */
  readonly workers: number;
  readonly failedAttempts: number;
  readonly maps: PhaseTotals;
  readonly reduces: PhaseTotals;
}

/** The result of a cluster worker's `metrics`. Counters start with the worker. */
export interface WorkerMetrics {
  /** Whether a master with an unfinished job responded to the last heartbeat. */
  readonly hasMaster: boolean;
  readonly slots: number;
  readonly runningAttempts: number;
  readonly completedAttempts: number;
  /** Includes attempts that could not fetch their input, but not cancelled ones. */
  readonly failedAttempts: number;
}

// These are all gauges, because they start again with each step of a chain.
const JOB: MetricTable<JobMetrics> = {
  isRunning: ["gauge", "Whether the job is running."],
  step: ["gauge", "Index of the current job in its chain."],
  workers: ["gauge", "Workers or threads that can get tasks."],
  failedAttempts: ["gauge", "Failed attempts in the current step."],
};
const PHASE = {
  tasks: ["gauge", "Tasks of the phase."],
  completedTasks: ["gauge", "Completed tasks."],
  runningAttempts: ["gauge", "Running attempts, including backups."],
  recordsIn: ["gauge", "Records that completed tasks have read."],
  recordsOut: ["gauge", "Records that completed tasks have written."],
  readBytes: ["gauge", "Bytes that completed tasks have read."],
  writtenBytes: ["gauge", "Bytes that completed tasks have written."],
  badRecords: ["gauge", "Records that completed tasks have skipped."],
} as const;
const WORKER: MetricTable<WorkerMetrics> = {
  hasMaster: ["gauge", "Whether a master with an unfinished job responded to the last heartbeat."],
  slots: ["gauge", "Maximum number of running attempts."],
  runningAttempts: ["gauge", "Attempts that this worker is running."],
  completedAttempts: ["counter", "Attempts that succeeded."],
  failedAttempts: ["counter", "Attempts that failed."],
};

/** @param state Undefined until the job is planned. */
export function jobMetrics(
  isRunning: boolean,
  step: number,
  state: TrackerState = { maps: newPhase("map", []), reduces: newPhase("reduce", []), workers: [] },
): JobMetrics {
  const { maps, reduces } = totalsOf(state);
  const tasks = [...state.maps.tasks, ...state.reduces.tasks];
  const failedAttempts = tasks.reduce((sum, { failures }) => sum + failures, 0);
  const workers = state.workers.filter(({ isMissing }) => !isMissing).length;
  const metrics = { isRunning, step, workers, failedAttempts, maps, reduces };
  return describeMetrics(metrics, (writer) => {
    writer.table("quorate_mapreduce", JOB, metrics);
    writer.table("quorate_mapreduce", PHASE, phaseSeries(maps), { phase: "map" });
    writer.table("quorate_mapreduce", PHASE, phaseSeries(reduces), { phase: "reduce" });
  });
}

export function workerMetrics(metrics: WorkerMetrics): WorkerMetrics {
  return describeMetrics(metrics, (writer) => {
    writer.table("quorate_mapreduce_worker", WORKER, metrics);
  });
}

function phaseSeries(totals: PhaseTotals): Record<keyof typeof PHASE, number> {
  return {
    tasks: totals.tasks,
    completedTasks: totals.completed,
    runningAttempts: totals.running,
    recordsIn: totals.recordsIn,
    recordsOut: totals.recordsOut,
    readBytes: totals.bytesIn,
    writtenBytes: totals.bytesOut,
    badRecords: totals.skipped,
  };
}
