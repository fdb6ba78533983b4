import { availableParallelism } from "node:os";

/** Starts the items in order, one per core at a time. Returns the results in the same order. */
export async function mapPerCore<Item, Result>(
  items: readonly Item[],
  run: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const pending = items.entries();
  const work = async (): Promise<void> => {
    for (const [index, item] of pending) results[index] = await run(item);
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  return results;
}
