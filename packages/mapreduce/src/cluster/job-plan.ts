import type { Split } from "../input/input.ts";
import type { BadRecord } from "../task-report.ts";
import type { AttemptId } from "../tracker/index.ts";

/**
 * The tasks of a job, or of one step of a chain. It must be serializable as JSON, because it is
 * journaled and sent to workers.
 */
export interface JobPlan {
  /** The input splits, one per map task. */
  readonly splits: readonly PlannedSplit[];
  /** The number of reduce tasks. With 0, the output of the map tasks is committed directly. */
  readonly partitions: number;
  /**
   * For a chain, its total number of steps. This is a lower bound, which grows each time a step
   * repeats.
   *
   * @default 1
   */
  readonly steps?: number;
  /** The partition boundaries of a `byRanges` job. See `MapWork`. */
  readonly ranges?: readonly string[];
  /**
   * The number of bad records that all tasks together may skip. One more fails the
   * job with `bad-record`.
   *
   * @default no limit
   */
  readonly maxBadRecords?: number;
  /**
   * Whether the master emits the process warning `QUORATE_BAD_RECORDS` if the job skipped any
   * records. For a chain, the last step's plan decides.
   *
   * @default true
   */
  readonly warnsOfBadRecords?: boolean;
  /** Distinguishes runs that have the same job ID. For a chain, the first step's plan decides. */
  readonly runId?: string;
  /** Passed to the workers' `runTask`, for example the job's module and arguments. */
  readonly spec: unknown;
}

/** The step of a chain that has just finished. */
export interface FinishedStep {
  readonly plan: JobPlan;
  readonly counters: Readonly<Record<string, number>>;
}

export interface PlannedSplit {
  /** The index of the job's source that the split belongs to. */
  readonly source: number;
  readonly split: Split;
}

/** Returns the output of one step of a chain. `step` counts from 0, and `steps` is the total. */
export type StepOutputs = (step: number, steps: number) => JobOutput;

/**
 * The master's interface to a job's output, which is in storage that all workers share. Every
 * method must be idempotent, because a new master may repeat its predecessor's calls.
 */
export interface JobOutput {
  /**
   * Prepares the storage for attempts, and preserves what is already committed. Called first, each
   * time a master starts.
   *
   * @param newRunId The plan's `runId`, if the journal shows that no task has started. The first
   * call with this ID removes what an unfinished run with the same job ID has left.
   * @param resumedRunId The plan's `runId` otherwise.
   * @throws {MapReduceError} `output-exists`, also if a later run has removed the resumed one's work.
   */
  begin(newRunId?: string, resumedRunId?: string): Promise<void>;
  /** Commits the attempt's output atomically and durably. If it rejects, nothing was committed. */
  commit(attempt: AttemptId): Promise<void>;
  /**
   * Removes the attempt's output, so that no master can commit it later. Called after a failed
   * commit, before another attempt may commit.
   */
  discard(attempt: AttemptId): Promise<void>;
  /**
   * Publishes the result, together with the skipped records. Called when tasks 0 to `tasks - 1`
   * are all committed.
   */
  finish(tasks: number, badRecords: readonly BadRecord[]): Promise<void>;
  /** Removes the output of a failed job. For a chain, this includes all its steps. */
  abort(): Promise<void>;
}
