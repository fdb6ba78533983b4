import { describeValue } from "@quorate/runtime/options/internal";
import type { Membership } from "./core/membership.ts";
import type { BucketHistory } from "./core/placement.ts";
import { invalidState } from "./state.ts";

/** The part of a `LocatorState` that assigns buckets to nodes. */
export interface SavedBuckets {
  readonly buckets: readonly (string | null)[];
  readonly removed: readonly number[];
}

/**
 * Validates saved buckets against the members, and replaces node names with slots.
 *
 * @throws {ConsistentHashingError} `invalid-state`
 */
export function bucketHistory(saved: SavedBuckets, members: Membership): BucketHistory {
  if (!Array.isArray(saved.buckets) || !Array.isArray(saved.removed)) {
    throw invalidState("buckets and removed must be arrays");
  }
  const { buckets, removed }: SavedBuckets = saved;
  const counts = new Map<string | null, number>();
  for (const name of buckets) {
    if (name !== null && !members.has(name)) {
      throw invalidState(`a bucket belongs to the unknown node ${describeValue(name)}`);
    }
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  for (const slot of members.byName) {
    const { name, weight } = members.node(slot);
    const count = counts.get(name) ?? 0;
    if (count !== weight) {
      throw invalidState(`node ${describeValue(name)} has weight ${weight} but ${count} buckets`);
    }
  }
  const distinct = new Set(removed);
  if (distinct.size !== removed.length || distinct.size !== (counts.get(null) ?? 0)) {
    throw invalidState("removed must list each empty bucket exactly once");
  }
  for (const bucket of removed) {
    if (!Number.isInteger(bucket) || buckets[bucket] !== null) {
      throw invalidState(`removed lists ${describeValue(bucket)}, which is not an empty bucket`);
    }
  }
  return { buckets: buckets.map((name) => (name === null ? null : members.slot(name))), removed };
}
