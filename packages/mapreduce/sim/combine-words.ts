import { json } from "../src/codec/text.ts";
import { RunWriter } from "../src/sort/run-writer.ts";
import { Merge } from "../src/sort/merge.ts";
import { CombineTable } from "../src/table/combine-table.ts";
import { TaskMemory } from "../src/sort/task-memory.ts";
import { MemoryDisk } from "../src/testing/index.ts";

/** So small that the objects of a few keys outgrow their share of it. */
const TABLE_BYTES = 8_192;
/** `combineWords` is synchronous, so all simulated workers can share this. */
const MEMORY = new TaskMemory();
const LISTS = json<string[]>();

/**
 * Passes words through a real combine table, as lists that `combine` appends to each other. The
 * result has the same words in another order.
 */
export function combineWords(words: readonly string[]): string[] {
  const disk = new MemoryDisk();
  const run = new RunWriter({ disk, file: "/run", blockBytes: 256, isCompressed: false });
  const table = new CombineTable({
    memory: MEMORY.take(TABLE_BYTES),
    memoryBytes: TABLE_BYTES,
    value: LISTS,
    combine: (left, right) => (right.push(...left), right),
    partitions: 1,
    partitionOf: () => 0,
  });
  const reused: string[] = [];
  for (const word of words) {
    const key = Buffer.from(word);
    reused[0] = word;
    if (table.add(key, 0, key.length, reused)) continue;
    while (!table.settle()) table.writeTo(run);
  }
  table.writeTo(run);
  run.close();
  const merge = new Merge(run.segments, disk, MEMORY.take(Merge.memoryBytes(run.segments)));
  const combined: string[] = [];
  while (merge.advance()) combined.push(...LISTS.read(merge.bytes, merge.keyEnd, merge.valueEnd));
  merge.close();
  return combined;
}
