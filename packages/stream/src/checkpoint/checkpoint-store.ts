import type { StoredLayer } from "../core/state/layer.ts";
import type { Checkpoint, StoredCheckpoint } from "./checkpoint.ts";

/** A checkpoint to store, as the changes since the checkpoint that it builds on. */
export interface NewCheckpoint {
  readonly id: number;
  /** ID of the stored checkpoint whose layers precede these, or `undefined` if there is none. */
  readonly base: number | undefined;
  /** The new layers, oldest first. */
  readonly layers: readonly StoredLayer[];
  readonly transactions: ReadonlyMap<string, readonly unknown[]>;
}

/**
 * Stores the checkpoints of one run at a time. IDs increase within a run and across runs,
 * and may have gaps.
 */
export interface CheckpointStore {
  /**
   * Where the checkpoints are, such as an absolute path. It must be the same after they are lost.
   * Exactly-once sinks record it, and so can refuse a run that would repeat their output. It is
   * used only if the store has `acquire`.
   */
  readonly location?: string;
  /**
   * Locks the store. A run calls this first and disposes of the result when it ends. Without this
   * method, nothing prevents two runs from using the store concurrently.
   *
   * A store may instead let the new run take over, unless `purpose` is `read`. It then rejects the
   * old run's calls with `fenced`, and aborts that run's `fenced` signal with the same error.
   *
   * @throws {StreamError} `in-use`
   */
  acquire?(purpose?: "read"): Promise<AsyncDisposable & { readonly fenced?: AbortSignal }>;
  /**
   * Returns the newest checkpoint, or `undefined` if there is none. An incomplete or corrupt
   * checkpoint is skipped, unless sinks may have committed its transactions.
   *
   * @throws {StreamError} `damaged-checkpoint`
   */
  latest(): Promise<Checkpoint | undefined>;
  /**
   * Same as `latest`, but reads rows on demand, for state that is larger than memory. The result is
   * valid until the next call.
   *
   * @param verify Reads all rows once, so that a corrupt checkpoint is skipped. Without it,
   * corruption is found when the rows are read, and the caller then calls again with `verify`.
   */
  open?(verify: boolean): Promise<StoredCheckpoint | undefined>;
  /**
   * Same as `open(false)`, but does not take over. Returns `undefined` once this run has.
   *
   * @internal
   */
  openBeforeTakeover?(): Promise<StoredCheckpoint | undefined>;
  /** Stores a checkpoint. Once this resolves, the checkpoint survives a crash of the machine. */
  save(checkpoint: NewCheckpoint): Promise<SavedCheckpoint>;
  /** Records that sinks are about to commit this checkpoint, which rules out all older ones. */
  committing(id: number): Promise<void>;
}

export interface SavedCheckpoint {
  /** Number of bytes that the checkpoint added. */
  readonly bytes: number;
}
