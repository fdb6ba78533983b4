/**
 * Calls `use` for each item, at most `limit` at a time, and returns the results in the items' order.
 * After a failure it starts no further call, and rejects when those in flight have settled.
 */
export async function concurrently<T, R>(
  items: readonly T[],
  limit: number,
  use: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  const failures = new Map<number, unknown>();
  // All loops share this iterator, so each item is taken by exactly one of them.
  const entries = items.entries();
  const work = async (): Promise<void> => {
    for (const [index, item] of entries) {
      if (failures.size > 0) return;
      try {
        results[index] = await use(item);
      } catch (error) {
        failures.set(index, error);
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, work));
  if (failures.size > 0) throw failures.get(Math.min(...failures.keys()));
  return results;
}
