import type { WatermarkStrategy } from "../core/time/watermarks.ts";

/** Records that were read together, with the position that follows them. */
export interface Batch<T> {
  readonly records: readonly T[];
  /**
   * The split (partition or file) that the records came from. Each split has its own position and
   * watermark.
   *
   * @default ""
   */
  readonly split?: string;
  /** Where to resume the split after these records: any plain value. Checkpoints store it. */
  readonly position: unknown;
  /**
   * Returns the position from which the split resumes at `records[index]`, so that a checkpoint can
   * fall inside the batch. Without it, the checkpoint waits for the end of the batch, or stores the
   * remaining records if the source has no splits.
   *
   * `dropped` is counted at the end of the batch, so reading from this position must report all of
   * it again. A source that resumes exactly at the record ends its batch after dropped input.
   */
  positionBefore?(index: number): unknown;
  /** Raises the split's watermark, for example to `watermarkBefore` of its next record. */
  readonly watermarkMs?: number | undefined;
  /**
   * Older records may follow, so these do not advance the split's watermark until one of its
   * batches arrives without this flag.
   *
   * @internal
   */
  readonly isUnsorted?: boolean;
  /**
   * Set for a split that can have more records after an earlier run has ended it: its name in that
   * run. The run then fails if the split's records are late only because of that end.
   *
   * @internal
   */
  readonly continuesSplit?: string;
  /**
   * Marks the last batch of the split, which then no longer holds the watermark back.
   *
   * @default false
   */
  readonly isLast?: boolean;
  /**
   * With `isLast`, removes the split and its position from later checkpoints.
   *
   * @internal
   */
  readonly isRemoved?: boolean;
  /**
   * Set on an empty batch when this reader currently has no split. The reader then does not hold
   * the watermark back until it announces one.
   *
   * @default false
   */
  readonly isIdle?: boolean;
  /**
   * The split has records that have not been read yet. It does not become idle by `idleAfterMs`
   * until one of its batches arrives without this flag. Sources that are joined with this one and
   * are ahead of it wait until then. For the table of a `tableJoin`, an explicit `false` reports
   * that the split is loaded. A named split must have been announced by an earlier batch.
   *
   * @default false
   */
  readonly hasMore?: boolean;
  /**
   * The source has verified that, with this batch, it has delivered everything that the split held
   * at this wall time. Read this process's clock before sending the request that proves it: silence
   * proves nothing. Only watermarks with `followClock` use it. Announce all splits first.
   */
  readonly caughtUpAtMs?: number | undefined;
  /**
   * The position after this batch cannot be resumed, as in a table snapshot. No checkpoint is taken
   * from the start of this batch to the end of the reader's next batch without the flag.
   *
   * @internal
   */
  readonly defersCheckpoints?: boolean;
  /**
   * A later run could not reconstruct this position, so the next periodic checkpoint starts now.
   *
   * @internal
   */
  readonly needsCheckpoint?: boolean;
  /**
   * Input that the source left out between the split's previous position and `position`. The run
   * counts and reports it, so a source should not emit warnings of its own for single records.
   */
  readonly dropped?: DroppedInput | undefined;
}

/** The records that a source left out of one batch. */
export interface DroppedInput {
  /** Number of records that could not be decoded. @default 0 */
  readonly invalid?: number;
  /** Number of records that were left out for any other reason. @default 0 */
  readonly skipped?: number;
  /** Location and cause of the first one. The run's warning quotes it. */
  readonly reason?: string | undefined;
}

/** The argument of `Source.open`. */
export interface SourceContext {
  /** The source's ID in the pipeline. */
  readonly id: string;
  /** Index of the subtask that opens the source, from 0. */
  readonly subtask: number;
  /** Total number of subtasks. */
  readonly subtasks: number;
  /**
   * The checkpointed position of each split, including the splits of other subtasks. Read a split
   * that has no entry from its start.
   */
  readonly positions: ReadonlyMap<string, unknown>;
  /** Aborted when the reader is no longer needed. A pending read should then return. */
  readonly signal: AbortSignal;
  /**
   * Returns the watermark of a split whose next record is `record`, or `-Infinity` if that is
   * unknown. Use it to read the oldest split first. `undefined` if the source has no event time.
   */
  readonly watermarkBefore?: ((record: unknown) => number) | undefined;
  /** Whether the pipeline needs `Batch.caughtUpAtMs` repeatedly while a split is quiet. */
  readonly followsClock?: boolean;
  /**
   * Whether the run's checkpoints outlive its process.
   *
   * @internal
   */
  readonly hasDurableCheckpoints?: boolean;
  /**
   * Whether a split without `hasMore` can become idle.
   *
   * @internal
   */
  readonly hasIdleTimeout?: boolean;
  /**
   * Whether windows wait until this source reports that it is caught up.
   *
   * @internal
   */
  readonly isTable?: boolean;
  /**
   * The source's watermark strategy, or `undefined` if it has no event time.
   *
   * @internal
   */
  readonly watermarks?: WatermarkStrategy<unknown> | undefined;
}

/**
 * An input of a pipeline. It must be replayable: the same records always follow a given position.
 *
 * A split affects the watermark from its first batch on, even an empty one. Announce all known
 * splits with empty batches first, so that the watermark does not pass a split that has not been
 * read yet. A split that is announced later holds the watermark in place until the split catches
 * up or becomes idle; the watermark never goes back. The source chooses which subtask reads each
 * split, and must not change that choice while it is open.
 */
export interface Source<T> {
  /**
   * Whether the source normally never ends. Windows then stop waiting for the pipeline's other
   * sources when those end. See `RunOptions.closeWindowsAtEnd`.
   *
   * @default false
   */
  readonly isEndless?: boolean;
  /** Called once per subtask, at the start and at each restart. */
  open(context: SourceContext): SourceReader<T> | Promise<SourceReader<T>>;
  /**
   * Throws if `open` would reject these positions. Called before a run takes over from another.
   *
   * @internal
   */
  checkPositions?(context: Pick<SourceContext, "id" | "positions">): void;
  /**
   * Rejects if the source could not start. Called after `checkPositions`, while the other run is
   * still reading, so it must change nothing.
   *
   * @internal
   */
  checkSetup?(context: SourceContext): Promise<void>;
  /**
   * Releases an input that outlives restarts. Called when the run has ended, with any outcome.
   *
   * @internal
   */
  release?(): void;
}

/** A sequence of batches. The run closes it by calling the iterator's `return()`. */
export type SourceReader<T> = (Iterable<Batch<T>> | AsyncIterable<Batch<T>>) & {
  /**
   * Called with the positions of this reader's splits once a checkpoint has stored them. Use it to
   * commit offsets or acknowledge messages.
   */
  checkpointed?(positions: ReadonlyMap<string, unknown>): void | Promise<void>;
  /** Bytes that the server currently retains for this reader. The run reports them as a metric. */
  readonly retainedBytes?: number | undefined;
};

/** The argument of `Sink.open`. */
export interface SinkContext {
  /** The sink's ID in the pipeline. */
  readonly id: string;
  /** Index of the subtask that opens the sink, from 0. */
  readonly subtask: number;
  /** Total number of subtasks. */
  readonly subtasks: number;
}

/**
 * An output of a pipeline, written with two-phase commit: a transaction is committed once the
 * checkpoint that lists it is stored. An idempotent sink can write immediately in `write` and do
 * nothing in the other methods.
 */
export interface Sink<T> {
  /**
   * Called once before any writer is opened, even on a first start. It must commit `transactions`,
   * some of which may already be committed, and abort every other transaction that this sink left
   * prepared or open.
   */
  recover(
    context: Pick<SinkContext, "id"> & {
      /**
       * The run has a checkpoint store with a lock, but found no checkpoint, and has no savepoint.
       *
       * @internal
       */
      readonly isFirstStart?: boolean;
      /**
       * The checkpoint or savepoint that the run resumes from, if its store has a lock.
       *
       * @internal
       */
      readonly checkpointId?: number;
    },
    transactions: readonly unknown[],
  ): void | Promise<void>;
  /** Called once per subtask, at the start and at each restart. */
  open(context: SinkContext): SinkWriter<T> | Promise<SinkWriter<T>>;
}

/** Writes the output of one subtask. */
export interface SinkWriter<T> {
  /** Adds records to the open transaction. */
  write(records: readonly T[]): void | Promise<void>;
  /**
   * Prepares the open transaction, so that a later commit is certain to be possible.
   *
   * @returns A plain value that identifies the transaction, or `undefined` if nothing was written.
   * It may be wrapped in a promise.
   */
  prepare(checkpointId: number): unknown;
  /** Makes a prepared transaction visible. It must have no effect on a committed transaction. */
  commit(transaction: unknown): void | Promise<void>;
  /** Releases the writer's resources and aborts the open transaction. */
  close?(): void | Promise<void>;
}
