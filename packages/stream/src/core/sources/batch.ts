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
   * The ID of the store that the split's positions refer to from this batch on. Set it on a batch
   * without records. Checkpoints store it next to the position, where 0.3.0 ignores it.
   *
   * @internal
   */
  readonly storeId?: string | undefined;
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
