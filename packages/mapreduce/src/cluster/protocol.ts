import type { Split } from "../input/input.ts";
import type { TaskError, TaskReport } from "../task-report.ts";
import type { AttemptId } from "../tracker/index.ts";
import type { MapSource } from "./map-source.ts";
import type { CheckedSegment } from "./run-task.ts";

/** The request type that workers send to the master. */
export const SYNC = "mapreduce/sync";
/** The message type with which the master asks a worker to sync immediately. */
export const NUDGE = "mapreduce/nudge";
/** The stream type for map output between workers. */
export const SEGMENTS = "mapreduce/segments";

/**
 * A worker's state, sent at every heartbeat and after every change. The response describes the
 * desired state, so a lost, late or duplicated message cannot leave the two in disagreement.
 */
export interface Sync {
  /** The ID of this incarnation of the worker: its node ID, `#` and a random suffix. */
  readonly worker: string;
  readonly host: string;
  readonly slots: number;
  /**
   * The worker's current job. `step` is its step, and `epoch` the highest master epoch it knows.
   */
  readonly job?: string;
  readonly step: number;
  readonly epoch: number;
  /** The `runId` that the master of `job` sent. */
  readonly runId?: string | undefined;
  /** The finished map attempts whose output the worker has. Sent only when joining. */
  readonly holds?: readonly AttemptId[];
  readonly running: readonly AttemptId[];
  /** The running attempts that made progress since the previous sync. */
  readonly progressed: readonly AttemptId[];
  /** The worker is stopping, so the master can reassign its tasks immediately. */
  readonly leaves?: true;
  /**
   * The master fails the sync after waiting this long for its journal. The worker waits longer for
   * a master that replies to pings, because it cannot tell a stalled journal from a slow link.
   */
  readonly journalTimeoutMs?: number;
  /** Attempts that have ended. They are resent until the master responds. */
  readonly ended: readonly Ended[];
}

export type Ended =
  | {
      readonly kind: "attempt-finished";
      readonly attempt: AttemptId;
      readonly report: TaskReport;
      readonly tookMs: number;
    }
  | {
      readonly kind: "attempt-failed";
      readonly attempt: AttemptId;
      readonly error: TaskError;
      readonly retry: boolean;
    }
  | {
      readonly kind: "fetch-failed";
      readonly attempt: AttemptId;
      readonly maps: readonly AttemptId[];
    };

export type SyncResponse =
  /**
   * The master does not know the worker, which must sync again with `holds`. A master that sends its
   * `deadAfterMs` obeys `journalTimeoutMs`.
   */
  | ({ readonly kind: "join"; readonly deadAfterMs?: number } & Run)
  | ({ readonly kind: "work" } & Run & Work)
  | { readonly kind: "over"; readonly job: string };

/** The scope of attempt IDs: every job, and every step of a chain, starts again at `map-0-0`. */
export interface JobStep {
  readonly job: string;
  /** The step of a chain, or 0 for a single job. */
  readonly step: number;
}

/** A step, and the epoch of the master that runs it. */
export interface Run extends JobStep {
  readonly epoch: number;
  /** See `JobPlan.runId`. */
  readonly runId?: string | undefined;
}

export interface Work {
  readonly start: readonly Assignment[];
  readonly cancel: readonly AttemptId[];
  /** Ended attempts whose output can be deleted. */
  readonly forget: readonly AttemptId[];
  /** All workers that are considered alive. Fetches from any other worker are abandoned. */
  readonly alive: readonly string[];
}

/** An attempt, with everything needed to run it. */
export type Assignment = MapAssignment | ReduceAssignment;

export interface MapAssignment {
  readonly kind: "map";
  readonly attempt: AttemptId;
  /** The job's `spec`. */
  readonly spec: unknown;
  readonly source: number;
  readonly split: Split;
  readonly partitions: number;
  readonly ranges?: readonly string[];
}

export interface ReduceAssignment {
  readonly kind: "reduce";
  readonly attempt: AttemptId;
  readonly spec: unknown;
  /** The location of each map task's output, in task order. */
  readonly sources: readonly MapSource[];
}

/** Requests one partition of the output of some map attempts. */
export interface SegmentsRequest extends JobStep {
  readonly worker: string;
  readonly partition: number;
  readonly maps: readonly AttemptId[];
}

/** Precedes the bytes of each requested map attempt. */
export interface SegmentsHeader {
  readonly attempt: AttemptId;
  /** Absent if the worker does not have the attempt's output. */
  readonly segments?: readonly SentSegment[];
}

/** A segment without its location on the sender's disk. */
export type SentSegment = Omit<CheckedSegment, "file" | "position">;

/** Returns the node ID in a worker ID. */
export function nodeOf(worker: string): string {
  return worker.slice(0, worker.lastIndexOf("#"));
}
