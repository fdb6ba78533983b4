const ADDITIONS_PER_RENEWAL = 1_024;
/** Limits the cost of renewals to four copied entries for each addition. */
const MAX_RENEWED_SIZE = 4 * ADDITIONS_PER_RENEWAL;

/**
 * Returns `collection`, a Map or Set of short-lived entries, or periodically a copy to replace it.
 *
 * Once V8 has promoted a collection, it allocates each further hash table in the old generation.
 * The discarded tables keep deleted entries alive until a full garbage collection, so that
 * everything they refer to is promoted too. A copy starts in the young generation again.
 *
 * @param additions Counts the entries that were ever added.
 */
export function renewed<T extends Map<unknown, unknown> | Set<unknown>>(
  collection: T,
  additions: number,
): T {
  if (additions % ADDITIONS_PER_RENEWAL !== 0 || collection.size > MAX_RENEWED_SIZE)
    return collection;
  return (collection instanceof Map ? new Map(collection) : new Set(collection)) as T;
}
