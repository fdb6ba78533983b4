import type { OptionalParts } from "./optional-parts.ts";

/** The parts that a declaration asks for, or that a node runs. */
export interface PartList extends OptionalParts {
  readonly shards: readonly string[];
}

export const QUEUE = "queue";
/**
 * The queue's key among the added stores. A release that takes every key for a key-value store
 * must not open the queue's directory, so it differs from `QUEUE`.
 */
export const ADDED_QUEUE = "added_queue";

/** Returns the parts that are in either list. */
export function mergeParts(one: PartList, other: PartList): PartList {
  const leaderless = new Set([...(one.leaderless ?? []), ...(other.leaderless ?? [])]);
  return {
    shards: [...new Set([...one.shards, ...other.shards])],
    queue: Boolean(one.queue || other.queue),
    files: Boolean(one.files || other.files),
    ...((one.leaderless ?? other.leaderless) && { leaderless: [...leaderless] }),
  };
}

/** Returns the parts that these keys of the added stores stand for. */
export function addedParts(keys: readonly string[]): PartList {
  return { shards: keys.filter((key) => key !== ADDED_QUEUE), queue: keys.includes(ADDED_QUEUE) };
}
