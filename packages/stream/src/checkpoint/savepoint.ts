import type { CheckpointLayer, StoredLayer } from "../core/state/layer.ts";

/** A pipeline's complete state at one moment. Another run or program version can start from it. */
export interface Savepoint {
  /** @throws {StreamError} `damaged-checkpoint` */
  read(): Promise<readonly CheckpointLayer[]>;
  /** Same as `read`, but verifies all rows and then reads them on demand, for large state. */
  open?(): Promise<readonly StoredLayer[]>;
}
