/** A set as it is stored, in JSON. */
export interface StoredSet<T> {
  readonly elements: readonly (readonly [id: string, element: T])[];
  /** IDs of recently removed elements. A concurrent sibling may still contain them. */
  readonly removed: readonly string[];
  /** For each ID in `removed`, the time of the update that removed it. Earlier versions omit it. */
  readonly removedAt?: readonly number[];
}

/** A set retains the removals of this many updates. */
const MAX_REMOVING_UPDATES = 100;
/** A set retains at most this many removed IDs, unless its latest update removed more. */
const MAX_REMOVED_IDS = 10_000;

/** Merges siblings. The merge is commutative and idempotent. */
export function mergeSets<T>(sets: readonly StoredSet<T>[]): StoredSet<T> {
  const removals = new Map<string, number>();
  for (const { removed, removedAt } of sets) {
    for (const [at, id] of removed.entries()) {
      removals.set(id, Math.max(removals.get(id) ?? 0, removedAt?.[at] ?? 0));
    }
  }
  // Evidence for dropping an element: an update removed its ID, and IDs are never reused.
  const elements = new Map(sets.flatMap((set) => set.elements));
  for (const id of removals.keys()) elements.delete(id);
  const retained = newestRemovals(removals);
  return {
    elements: [...elements].toSorted(([a], [b]) => (a < b ? -1 : 1)),
    removed: retained.map(([id]) => id),
    removedAt: retained.map(([, time]) => time),
  };
}

/** Applies one update. Its removals count as the newest even if `nowMs` is behind. */
export function updateSet<T>(
  set: StoredSet<T>,
  added: StoredSet<T>["elements"],
  removed: readonly string[],
  nowMs: number,
): StoredSet<T> {
  const time = (set.removedAt ?? []).reduce((newest, each) => Math.max(newest, each + 1), nowMs);
  return mergeSets([set, { elements: added, removed, removedAt: removed.map(() => time) }]);
}

function newestRemovals(removals: ReadonlyMap<string, number>): (readonly [string, number])[] {
  const newestFirst = [...removals].toSorted((a, b) => b[1] - a[1] || (a[0] < b[0] ? 1 : -1));
  // The removals of one update share a time, so the number of times is the number of updates.
  const updates = new Set<number>();
  return newestFirst.filter(([, time], at) => {
    updates.add(time);
    return updates.size === 1 || (updates.size <= MAX_REMOVING_UPDATES && at < MAX_REMOVED_IDS);
  });
}
