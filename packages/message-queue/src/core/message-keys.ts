// Records whether a partition's messages have keys. Without keys, ordered workers have no order to
// keep, so the leader need not read their waiting jobs, and partitions can be added at any time.
import { hasKeys } from "./record-batch.ts";
import type { Partition } from "./state.ts";

/** Called for each stored batch, from command version 7 on. */
export function recordKeys(partition: Partition, offset: number, batch: Buffer): void {
  partition.keysKnownFrom ??= offset;
  if (!partition.hasKeys && hasKeys(batch)) partition.hasKeys = true;
}

/** False if it is known that no message from `offset` on has a key. */
export function mayHaveKeys(partition: Partition, offset: number): boolean {
  return partition.hasKeys ?? offset < (partition.keysKnownFrom ?? partition.end);
}
