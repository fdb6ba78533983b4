import { messageOf } from "@quorate/runtime/options/internal";
import type { Segment } from "../sort/run-format.ts";
import type { TaskMemory } from "../sort/task-memory.ts";
import type { Disk } from "../disk/disk.ts";
import type { Split } from "../input/input.ts";
import type { Job, ReduceJob } from "../job/job.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { withBinaryFractions } from "../codec/binary-fractions.ts";
import { type Codec, refuse } from "../codec/codec.ts";
import type { TaskReport } from "../task-report.ts";

/** The resources of a task, whether it runs in a worker thread, in this thread or on a cluster. */
export interface TaskEnvironment {
  readonly disk: Disk;
  /** An existing directory for this attempt alone. The caller removes it. */
  readonly directory: string;
  /** The total memory for the task's buffers, tables and merges, in bytes. */
  readonly memoryBytes: number;
  readonly options: TaskOptions;
  /** Memory shared by consecutive tasks, so that each does not have to reserve its own. */
  readonly memory?: TaskMemory;
  readonly signal?: AbortSignal;
  /** Called periodically with the work done since the previous call. */
  readonly onProgress?: (done: TaskProgress) => void;
  /** Awaited periodically between records, so that the thread can handle other events. */
  readonly yieldToEventLoop?: () => Promise<void>;
  /**
   * Called with a key that has very many values while it is being reduced, and with `undefined`
   * afterward. If the thread runs out of memory in between, the error can name the key.
   */
  readonly onLargeGroup?: (key: string | undefined) => void;
}

/** Options shared by all tasks of a job. Plain data. */
export interface TaskOptions {
  /** A longer record is a bad record. */
  readonly maxRecordBytes: number;
  /** Whether spills are compressed. */
  readonly compressSpills: boolean;
  /** The number of bad records that the whole job may skip. One more fails the task. */
  readonly maxBadRecords: number;
  /** Set if one process runs all tasks, so that no other version of the code reads their runs. */
  readonly isLocal?: boolean;
}

/**
 * Returns the codec of the values in runs. A local job may use a faster encoding, whose format is
 * not stable. A job with `combine` keeps its own codec, because the size of values decides when a
 * task spills, and so how a sum is rounded.
 */
export function shuffleCodec({ value, combine }: ReduceJob, options: TaskOptions): Codec<unknown> {
  return options.isLocal && !combine ? withBinaryFractions(value) : value;
}

/** The work done since the previous report. */
export interface TaskProgress {
  readonly records: number;
  readonly bytes: number;
}

export interface MapWork {
  readonly kind: "map";
  /** The task's number, from 0 in the order of the splits. */
  readonly task: number;
  /** The attempt's number, from 0. It is unique within the task. */
  readonly attempt: number;
  /** The index of the source that the split belongs to. */
  readonly source: number;
  readonly split: Split;
  readonly partitions: number;
  /** For `byRanges`: the first key of each partition after the first, in base64. */
  readonly ranges?: readonly string[];
}

export interface ReduceWork {
  readonly kind: "reduce";
  /** The partition's number. */
  readonly task: number;
  readonly attempt: number;
  /** The partition's segments on the environment's disk, in the order of the map tasks. */
  readonly segments: readonly Segment[];
}

export interface MapReport extends TaskReport {
  /** One segment per spill and non-empty partition. */
  readonly segments: readonly Segment[];
}

/** A job and the side data that its `setup` returned in this worker. */
export interface LoadedJob<J extends Job = Job> {
  readonly job: J;
  readonly side: unknown;
}

/**
 * Runs the job's `setup`.
 *
 * @throws {MapReduceError} `task-failed` if `setup` throws.
 */
export async function setUp<J extends Job>(job: J): Promise<LoadedJob<J>> {
  try {
    return { job, side: await job.setup?.() };
  } catch (error) {
    const message = `setup of job "${job.name}" failed: ${messageOf(error)}`;
    throw new MapReduceError("task-failed", message, { cause: error });
  }
}

/** The counters that the job's code increments in one task. */
export class TaskCounters {
  readonly #counts = new Map<string, number>();
  /** The increments since the last `keep`. */
  readonly #pending: (readonly [name: string, by: number])[] = [];
  readonly #isStaged: boolean;

  /** @param isStaged Whether increments are pending until `keep`, so that `drop` can undo them. */
  constructor(isStaged: boolean) {
    this.#isStaged = isStaged;
  }

  readonly count = (name: string, by = 1): void => {
    if (!Number.isFinite(by)) refuse(`the counter "${name}" takes numbers`, by);
    if (this.#isStaged) this.#pending.push([name, by]);
    else this.#add(name, by);
  };

  keep(): void {
    for (const [name, by] of this.#pending) this.#add(name, by);
    this.#pending.length = 0;
  }

  drop(): void {
    this.#pending.length = 0;
  }

  toJSON(): Record<string, number> {
    return Object.fromEntries(this.#counts);
  }

  #add(name: string, by: number): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + by);
  }
}
