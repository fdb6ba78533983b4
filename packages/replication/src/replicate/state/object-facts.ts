/** Facts about the objects of a state that would take a scan to establish. They are not stored. */

/**
 * Includes every object to which the state has several references. An object remains in the set
 * when a reference goes away, so the set differs between replicas.
 */
export const possiblyShared: WeakSet<object> = new WeakSet();

/** Most entries of an object that is cheap enough to be copied as a whole. */
export const MAX_SMALL_ENTRIES = 64;

/** The number of keys of each plain object that was once found to be large. */
const keyCounts = new WeakMap<object, number>();

/** Whether a plain object is small. The keys of a large one are counted only once. */
export function hasFewKeys(object: object): boolean {
  let count = keyCounts.get(object);
  if (count === undefined) {
    count = 0;
    for (const _ in object) count++;
    if (count > MAX_SMALL_ENTRIES) keyCounts.set(object, count);
  }
  return count <= MAX_SMALL_ENTRIES;
}

export function adjustKeyCount(object: object, growth: number): void {
  const count = keyCounts.get(object);
  if (count !== undefined) keyCounts.set(object, count + growth);
}
