import { type PartitionKey, type QueueState, stableOf } from "../core/state.ts";

/** Time that a backup has for its export before compaction may overtake it. */
const HOLD_MS = 900_000;
/** Captures within this time share a hold, which bounds the number of holds. */
const SHARE_MS = 60_000;

interface Hold {
  readonly createdMs: number;
  readonly offsets: Map<PartitionKey, number>;
}

/**
 * Stops compaction at the offsets of recent captures. Otherwise a message written after a capture
 * could remove the value that its key had at the capture. Holds exist only in this node's memory,
 * so the export also detects when it was overtaken.
 */
export class CompactionHolds {
  #holds: Hold[] = [];

  add(state: QueueState, nowMs: number): void {
    this.#expire(nowMs);
    let hold = this.#holds.at(-1);
    if (!hold || nowMs - hold.createdMs >= SHARE_MS) {
      hold = { createdMs: nowMs, offsets: new Map() };
      this.#holds.push(hold);
    }
    for (const [key, partition] of state.partitions)
      if (!hold.offsets.has(key)) hold.offsets.set(key, stableOf(partition));
  }

  /** Returns the offset at which a compaction of the partition must stop. */
  limitOf(key: PartitionKey, nowMs: number): number {
    this.#expire(nowMs);
    return Math.min(...this.#holds.map(({ offsets }) => offsets.get(key) ?? Infinity));
  }

  #expire(nowMs: number): void {
    this.#holds = this.#holds.filter(({ createdMs }) => nowMs - createdMs < SHARE_MS + HOLD_MS);
  }
}
