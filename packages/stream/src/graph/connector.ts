import type { Batch } from "../core/sources/batch.ts";
import type { WatermarkStrategy } from "../core/time/watermarks.ts";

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
  /**
   * The checkpointed `Batch.storeId` of each split that has one.
   *
   * @internal
   */
  readonly storeIds?: ReadonlyMap<string, string | undefined>;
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
   * Whether the source resumes from a checkpoint, even one without positions.
   *
   * @internal
   */
  readonly isResumed?: boolean;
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
  /**
   * What the source reads, such as its directory or topics. It tells sources without a name apart.
   *
   * @internal
   */
  readonly identity?: string;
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
   * Returns the number of records that were taken in this thread, are in no checkpoint, and cannot
   * be read again.
   *
   * @internal
   */
  unsavedRecords?(): number;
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
  /**
   * Called with the current positions when the run stops. A reader that has taken input which
   * cannot be read again returns true, takes no more, and ends after it has yielded that input.
   * The last checkpoint waits for this end, which does not count as the end of the input.
   *
   * @internal
   */
  drain?(positions: ReadonlyMap<string, unknown>): boolean;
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
  /**
   * The `location` of the run's checkpoint store. A sink records it with each commit.
   *
   * @internal
   */
  readonly checkpointLocation?: string | undefined;
  /**
   * A random ID that each checkpoint passes on to the next, if there is a location and a sink with
   * receipts. It distinguishes machines whose checkpoints have the same location.
   *
   * @internal
   */
  readonly checkpointStoreId?: string | undefined;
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
   *
   * The run restarts after most errors. To end it, throw a `StreamError` with the code
   * `incompatible-state` or `transaction-lost`.
   */
  recover(
    context: Pick<SinkContext, "id"> & {
      /**
       * See `SinkContext.checkpointLocation`.
       *
       * @internal
       */
      readonly checkpointLocation?: string | undefined;
      /**
       * See `SinkContext.checkpointStoreId`. Undefined unless the run resumes from a checkpoint.
       *
       * @internal
       */
      readonly checkpointStoreId?: string | undefined;
      /**
       * The receipts of the sink's last commit before `transactions`. A store that does not have
       * that commit is behind the checkpoint.
       *
       * @internal
       */
      readonly receipts?: readonly unknown[];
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
  /**
   * Returns a small plain value by which `recover` can verify that the store has a transaction, or
   * `undefined` if it cannot. Checkpoints store it until the sink's next commit.
   *
   * @internal
   */
  readonly receiptOf?: ((transaction: unknown) => unknown) | undefined;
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
