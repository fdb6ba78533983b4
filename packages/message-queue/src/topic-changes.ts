import { keysOf, type PartitionKey, type QueueState, splitKey, stableOf } from "./core/state.ts";

/** The point up to which a client has seen a topic's changes. */
export interface WatchCursor {
  /** Identifies the tracker. Sequence numbers of different trackers are unrelated. */
  readonly tracker: string;
  readonly sequence: number;
}

export interface WatchRequest {
  readonly cursor?: WatchCursor | undefined;
  readonly waitMs: number;
}

export interface TopicChanges {
  readonly cursor: WatchCursor;
  /** The stable offsets of the partitions that have changed, or of all for an unknown cursor. */
  readonly ends: readonly (readonly [partition: number, end: number])[];
}

/**
 * Tracks which partitions of a topic have changed, so that a member can wait for all of them
 * without listing them. It exists only in the leader's memory.
 */
export class ChangeTracker {
  readonly #id: string;
  readonly #topicId: string;
  readonly #changedAt = new Map<PartitionKey, number>();
  #sequence = 0;

  /** @param id Random, so that a cursor from another node or term is never taken for current. */
  constructor(id: string, topicId: string) {
    this.#id = id;
    this.#topicId = topicId;
  }

  record(key: PartitionKey): void {
    this.#changedAt.set(key, ++this.#sequence);
  }

  isCurrent(cursor: WatchCursor | undefined): boolean {
    return cursor?.tracker === this.#id && cursor.sequence === this.#sequence;
  }

  changesSince(cursor: WatchCursor | undefined, state: QueueState): TopicChanges {
    const ends: [number, number][] = [];
    for (const key of this.#keysSince(cursor, state)) {
      const partition = state.partitions.get(key);
      if (partition) ends.push([splitKey(key)[1], stableOf(partition)]);
    }
    return { cursor: { tracker: this.#id, sequence: this.#sequence }, ends };
  }

  #keysSince(cursor: WatchCursor | undefined, state: QueueState): PartitionKey[] {
    if (cursor?.tracker !== this.#id) {
      const topic = state.topics.get(state.names.get(this.#topicId) ?? "");
      return topic ? keysOf(topic) : [];
    }
    const keys: PartitionKey[] = [];
    if (this.isCurrent(cursor)) return keys;
    for (const [key, sequence] of this.#changedAt) if (sequence > cursor.sequence) keys.push(key);
    return keys;
  }
}
