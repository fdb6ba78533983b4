/** Facts about the objects of a state that would take a scan to establish. They are not stored. */

/**
 * The number of references to each object that has ever had several. All others have one. An entry
 * is never removed, and removed objects in a cycle still count, so replicas may differ.
 */
export const referenceCounts: WeakMap<object, number> = new WeakMap();

/** Most entries of an object that is cheap enough to be copied as a whole. */
export const MAX_SMALL_ENTRIES = 64;
/** Most keys of a plain object that V8 stores as fields. */
export const MAX_RECORD_KEYS = 16;

/** The number of keys of each plain object that was once found to have more than a record. */
const keyCounts = new WeakMap<object, number>();

/** The keys of a large object are counted only once. */
export function keyCountOf(object: object): number {
  let count = keyCounts.get(object);
  if (count === undefined) {
    count = 0;
    for (const _ in object) count++;
    if (count > MAX_RECORD_KEYS) keyCounts.set(object, count);
  }
  return count;
}

export function adjustKeyCount(object: object, growth: number): void {
  const count = keyCounts.get(object);
  if (count !== undefined) keyCounts.set(object, count + growth);
}
