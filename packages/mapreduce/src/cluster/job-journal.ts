/**
 * A durable, ordered log of a job's events, from which a new master resumes the job.
 *
 * The master that opened the journal last owns it. An implementation that can detect appends from
 * an earlier owner must reject them.
 */
export interface JobJournal {
  /** Takes ownership of the journal. Call it once, before any other method. */
  open(): Promise<OpenedJournal>;
  /**
   * Resolves when the record is durable, in the order of the calls. After one append rejects, all
   * later ones do. The owner must then stop, and must not act on the records that failed.
   */
  append(record: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

/** The result of `JobJournal.open`. */
export interface OpenedJournal {
  /** Starts at 1 and increases each time the journal is opened. */
  readonly epoch: number;
  /** The records appended so far, in order. */
  readonly records: readonly Uint8Array[];
}
