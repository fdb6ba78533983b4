import type { TaskError, TaskReport } from "../task-report.ts";
import type { AttemptId, TaskKind } from "./attempt.ts";

/**
 * An event for the tracker. Inputs are plain data without timestamps. The same inputs in the same
 * order produce the same state and effects, so a job can be persisted as its list of inputs.
 *
 * Stale inputs change nothing: results of cancelled attempts or dead workers, and any input after
 * the job has ended.
 */
export type TrackerInput<M extends TaskReport = TaskReport> =
  | WorkerJoined
  | WorkerLost
  | AttemptFinished<M>
  | AttemptFailed
  | FetchFailed
  | Committed
  | CommitFailed
  | BackUp
  | Restarted
  | Aborted;

/** A worker has joined, or has rejoined after the tracker's driver restarted. */
export interface WorkerJoined {
  readonly kind: "worker-joined";
  /** The ID of one incarnation of a worker. A restarted process has a new ID. */
  readonly worker: string;
  /** Matched against the hosts of the splits. */
  readonly host: string;
  /** The number of attempts that the worker runs concurrently, at least 1. */
  readonly slots: number;
  /**
   * The finished map attempts whose output the worker still has. Its other maps are rerun. If this
   * is absent, the worker has all of them.
   */
  readonly holds?: readonly AttemptId[];
}

/** A worker has left or is presumed dead. Its attempts and its finished maps are rerun elsewhere. */
export interface WorkerLost {
  readonly kind: "worker-lost";
  readonly worker: string;
  /** Whether its map output remains readable, as a thread's does. Its maps are then not rerun. */
  readonly keepsOutput?: boolean;
  /** Whether the worker was stopped on purpose. That does not count toward `maxLostWorkers`. */
  readonly isPlanned?: boolean;
}

export interface AttemptFinished<M extends TaskReport = TaskReport> {
  readonly kind: "attempt-finished";
  readonly worker: string;
  readonly attempt: AttemptId;
  readonly report: M | TaskReport;
  /** The attempt's duration in ms, used to detect stragglers. */
  readonly tookMs: number;
}

export interface AttemptFailed {
  readonly kind: "attempt-failed";
  readonly worker: string;
  readonly attempt: AttemptId;
  readonly error: TaskError;
  /** Whether a retry could succeed. If not, the job fails immediately with this error. */
  readonly retry: boolean;
}

/** A reduce attempt ended because it could not fetch the output of these map attempts. */
export interface FetchFailed {
  readonly kind: "fetch-failed";
  readonly worker: string;
  readonly attempt: AttemptId;
  readonly maps: readonly AttemptId[];
}

/** The attempt's output has been committed durably. */
export interface Committed {
  readonly kind: "committed";
  readonly attempt: AttemptId;
}

/** The attempt's output is not committed and never will be, so another attempt may commit. */
export interface CommitFailed {
  readonly kind: "commit-failed";
  readonly attempt: AttemptId;
  readonly error: TaskError;
}

/** Starts a backup attempt of a slow task (MapReduce paper, §3.6). Returned by `Tracker.due`. */
export interface BackUp {
  readonly kind: "back-up";
  readonly task: { readonly kind: TaskKind; readonly task: number };
}

/**
 * The tracker's driver has restarted. Pending commits are requested again, and workers get no new
 * attempts until they rejoin.
 */
export interface Restarted {
  readonly kind: "restarted";
}

/** Fails the job, for example at the caller's request or because no workers remain. */
export interface Aborted {
  readonly kind: "aborted";
  readonly error: TaskError;
}
