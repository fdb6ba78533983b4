import { seededRandom } from "@quorate/runtime";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { uint } from "../../src/codec/numbers.ts";
import { GroupFold } from "../../src/sort/group-fold.ts";
import { GroupedMerge } from "../../src/sort/grouped-merge.ts";
import { mergeRuns } from "../../src/sort/merge-runs.ts";
import type { Segment } from "../../src/sort/run-format.ts";
import { RunWriter } from "../../src/sort/run-writer.ts";
import { SortBuffer } from "../../src/sort/sort-buffer.ts";
import { sum } from "../../src/job/folds.ts";
import { TaskMemory } from "../../src/sort/task-memory.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { byKey, keyed, type Pair, pairsOf, readSegment, someKeys } from "./pairs.ts";

interface Plan {
  readonly memoryBytes: number;
  readonly partitions: number;
  readonly blockBytes: number;
  readonly isCompressed: boolean;
}

const MEMORY = new TaskMemory();

const plans: fc.Arbitrary<Plan> = fc.record({
  memoryBytes: fc.integer({ min: 256, max: 4_096 }),
  partitions: fc.integer({ min: 1, max: 4 }),
  blockBytes: fc.integer({ min: 1, max: 200 }),
  isCompressed: fc.boolean(),
});

/** Spills whenever the buffer is full, as a map task does. Returns all segments in order. */
function spilled(pairs: readonly Pair[], plan: Plan, disk: MemoryDisk): Segment[] {
  const buffer = new SortBuffer(MEMORY.take(plan.memoryBytes), plan.memoryBytes, plan.partitions);
  const segments: Segment[] = [];
  const spill = (): void => {
    const run = new RunWriter({ ...plan, disk, file: `/run-${segments.length}` });
    buffer.writeTo(run);
    run.close();
    segments.push(...run.segments);
  };
  for (const { key, value } of pairs) {
    const add = (): boolean =>
      buffer.add(partition(key, plan), key, 0, key.length, value, 0, value.length);
    if (add()) continue;
    spill();
    expect(add()).toBe(true);
  }
  if (buffer.count > 0) spill();
  return segments;
}

function partition(key: Uint8Array, { partitions }: Plan): number {
  return key.length % partitions;
}

describe("sorting within memory, and merging", () => {
  it("sorts each partition by key, and keeps equal keys in input order", async () => {
    await fc.assert(
      fc.property(
        pairsOf(someKeys),
        plans,
        fc.integer({ min: 8_000, max: 12_000 }),
        (pairs, plan, memory) => {
          const disk = new MemoryDisk();
          const segments = spilled(pairs, plan, disk);
          for (let number = 0; number < plan.partitions; number++) {
            const own = segments.filter((segment) => segment.partition === number);
            const directory = `/reduce-${number}`;
            disk.makeDirectory(directory);
            const merge = mergeRuns(own, {
              ...plan,
              disk,
              memory: MEMORY,
              directory,
              memoryBytes: memory,
            });
            const merged: string[] = [];
            while (merge.advance()) merged.push(keyed(merge));
            const expected = pairs.filter(({ key }) => partition(key, plan) === number).sort(byKey);
            expect(merged).toEqual(expected.map(({ text }) => text));
          }
        },
      ),
      { numRuns: 300 },
    );
  });

  it("sorts and groups thousands of keys with long common prefixes, across batches", () => {
    const random = seededRandom("prefixes");
    const pick = (limit: number): number => Math.floor(limit * random.next());
    const pairs = Array.from({ length: 5_000 }, (_, index) => {
      const tail = Array.from({ length: pick(5) }, () => [0, 97, 255][pick(3)]!);
      const key = Buffer.concat([Buffer.alloc(pick(4) * 67, "a"), Buffer.from(tail)]);
      return { key, value: Buffer.from(String(index)), text: `${key.toString("hex")}=${index}` };
    });
    const disk = new MemoryDisk();
    const plan = { memoryBytes: 200_000, partitions: 1, blockBytes: 1e6, isCompressed: false };
    const options = { ...plan, disk, memory: MEMORY, directory: "/", memoryBytes: 1e7 };
    const groups = new GroupedMerge(mergeRuns(spilled(pairs, plan, disk), options));
    const merged: string[] = [];
    let groupCount = 0;
    for (; groups.nextGroup(); groupCount++) while (groups.next()) merged.push(keyed(groups.merge));
    expect(merged).toEqual(pairs.toSorted(byKey).map(({ text }) => text));
    expect(groupCount).toBe(new Set(pairs.map(({ key }) => key.toString("hex"))).size);
  });

  it("reports a pair that extends past its block as corrupt", () => {
    const disk = new MemoryDisk();
    const run = new RunWriter({ disk, file: "/run", blockBytes: 64, isCompressed: false });
    run.begin(0);
    run.appendEncoded(Uint8Array.of(1, 0, 97, 100, 0, 98), 2);
    run.end();
    run.close();
    expect(() => readSegment(disk, run.segments[0]!)).toThrow("corrupt");
  });

  it("merges many runs in several passes, and removes the intermediate runs", () => {
    const disk = new MemoryDisk();
    const plan = { memoryBytes: 256, partitions: 1, blockBytes: 16, isCompressed: false };
    const pairs = Array.from({ length: 200 }, (_, index) => ({
      key: Buffer.from(String((index * 7) % 50)),
      value: Uint8Array.of(index),
      text: `${(index * 7) % 50}=${index}`,
    }));
    const segments = spilled(pairs, plan, disk);
    expect(segments.length).toBeGreaterThan(20);
    const merge = mergeRuns(segments, {
      ...plan,
      disk,
      memory: MEMORY,
      directory: "/",
      memoryBytes: 64,
    });
    expect(disk.list("/").filter((name) => name.startsWith("merged-")).length).toBeLessThan(5);
    let count = 0;
    while (merge.advance()) count++;
    expect(count).toBe(200);
  });

  it("combines values in intermediate runs", () => {
    const disk = new MemoryDisk();
    const plan = { memoryBytes: 256, partitions: 1, blockBytes: 64, isCompressed: true };
    const ones = Array.from({ length: 300 }, () => ({
      key: Buffer.from("a"),
      value: Uint8Array.of(1),
      text: "",
    }));
    const segments = spilled(ones, plan, disk);
    const fold = new GroupFold(uint, sum) as unknown as GroupFold;
    const merge = mergeRuns(segments, {
      ...plan,
      disk,
      memory: MEMORY,
      directory: "/",
      memoryBytes: 128,
      fold,
    });
    const counts: number[] = [];
    while (merge.advance()) {
      const { bytes, keyEnd, valueEnd } = merge;
      counts.push(uint.read(bytes, keyEnd, valueEnd));
    }
    expect(counts.length).toBeLessThan(segments.length);
    expect(counts.reduce(sum)).toBe(300);
  });

  it("visits every group, however much of the previous group was read", async () => {
    await fc.assert(
      fc.property(
        pairsOf(someKeys),
        fc.iterator(fc.nat(3), { minLength: Infinity }),
        (pairs, taken) => {
          const disk = new MemoryDisk();
          const plan = { memoryBytes: 512, partitions: 1, blockBytes: 40, isCompressed: false };
          const segments = spilled(pairs, plan, disk);
          const merge = mergeRuns(segments, {
            ...plan,
            disk,
            memory: MEMORY,
            directory: "/",
            memoryBytes: 4_096,
          });
          const groups = new GroupedMerge(merge);
          const keys: string[] = [];
          while (groups.nextGroup()) {
            keys.push(Buffer.from(groups.key.bytes.subarray(0, groups.key.length)).toString("hex"));
            for (let left = taken.next().value; left > 0 && groups.next(); left--);
          }
          const expected = new Set(pairs.map(({ key }) => Buffer.from(key).toString("hex")));
          expect(keys).toEqual([...expected].sort());
        },
      ),
    );
  });

  it("reports each segment's number of records", () => {
    const disk = new MemoryDisk();
    const plan = { memoryBytes: 4_096, partitions: 2, blockBytes: 30, isCompressed: false };
    const pairs = ["a", "bb", "c", "dd"].map((key) => ({
      key: Buffer.from(key),
      value: Buffer.alloc(50),
      text: key,
    }));
    const segments = spilled(pairs, plan, disk);
    expect(segments.map(({ records }) => records)).toEqual([2, 2]);
    for (const segment of segments) expect(readSegment(disk, segment).length).toBe(2);
  });

  it("reports a truncated run as corrupt", () => {
    const disk = new MemoryDisk();
    const plan = { memoryBytes: 4_096, partitions: 1, blockBytes: 30, isCompressed: false };
    const [segment] = spilled(
      [{ key: Buffer.from("a"), value: Buffer.alloc(50), text: "" }],
      plan,
      disk,
    );
    expect(() => readSegment(disk, { ...segment!, bytes: segment!.bytes + 1 })).toThrow("corrupt");
  });
});
