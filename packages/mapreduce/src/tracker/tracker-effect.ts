import type { TaskError } from "../task-report.ts";
import type { AttemptId } from "./attempt.ts";

/** An action that the tracker's driver must execute. Effects are executed in order. */
export type TrackerEffect =
  | StartAttempt
  | CancelAttempt
  | CommitAttempt
  | ForgetAttempt
  | JobFinished
  | JobFailed;

/**
 * Run the attempt, and report `attempt-finished` or `attempt-failed`. A reduce attempt reads
 * the current `Tracker.mapOutputs`.
 */
export interface StartAttempt {
  readonly kind: "start";
  readonly worker: string;
  readonly attempt: AttemptId;
}

/** Stop the attempt and delete its files. Its slot is free immediately; no reply is expected. */
export interface CancelAttempt {
  readonly kind: "cancel";
  readonly worker: string;
  readonly attempt: AttemptId;
}

/**
 * Commit the attempt's output, and report `committed` or `commit-failed`. Only one attempt of a
 * task gets this effect, unless its commit fails. The effect is repeated after a restart, so the
 * commit must be idempotent.
 */
export interface CommitAttempt {
  readonly kind: "commit";
  readonly worker: string;
  readonly attempt: AttemptId;
}

/** Delete the files of a finished attempt that is not needed. */
export interface ForgetAttempt {
  readonly kind: "forget";
  readonly worker: string;
  readonly attempt: AttemptId;
}

/** Every task is committed, so the job can be committed. This is the last effect. */
export interface JobFinished {
  readonly kind: "job-finished";
}

/** The job has failed and must be aborted. This is the last effect, after the cancellations. */
export interface JobFailed {
  readonly kind: "job-failed";
  /** `task-failed` if a task used all its attempts. `cause` then has its last error. */
  readonly error: TaskError;
  readonly cause?: TaskError;
}
