import type { CheckpointLayer, StoredLayer } from "../core/state/layer.ts";

/** A stored checkpoint, from which a run resumes after a crash. */
export interface Checkpoint {
  readonly id: number;
  /** The layers of this checkpoint and of the earlier ones, oldest first. */
  readonly layers: readonly CheckpointLayer[];
  /** The prepared transactions, by sink ID. */
  readonly transactions: ReadonlyMap<string, readonly unknown[]>;
}

/** A checkpoint whose rows are read on demand. */
export interface StoredCheckpoint extends Omit<Checkpoint, "layers"> {
  readonly layers: readonly StoredLayer[];
}
