import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Codec } from "../../src/codec/codec.ts";
import { float64 } from "../../src/codec/numbers.ts";
import { json } from "../../src/codec/text.ts";
import { RunWriter } from "../../src/sort/run-writer.ts";
import { CombineTable } from "../../src/table/combine-table.ts";
import { max, min, sum } from "../../src/job/folds.ts";
import { hashBytes, partitionOf } from "../../src/job/hash.ts";
import type { Combine } from "../../src/table/table-pairs.ts";
import { TaskMemory } from "../../src/sort/task-memory.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { openSegment, someKeys } from "../sort/pairs.ts";

/** Some are too long to be staged. */
const longKeys = fc.integer({ min: 40, max: 400 }).map((length) => new Uint8Array(length).fill(1));
const KEYS = fc.array(fc.oneof(someKeys, fc.uint8Array({ maxLength: 30 }), longKeys), {
  maxLength: 200,
});
const BINS = fc.constantFrom(1, 2, 8);
const PARTITIONS = 3;
const MEMORY = new TaskMemory();

/** Adds the pairs to a table, and returns the contents and partition of each spilled segment. */
function combined<V>(
  pairs: readonly (readonly [Uint8Array, V])[],
  value: Codec<V>,
  combine: Combine<V>,
  memoryBytes: number,
  bins: number,
): { readonly segments: [string, V][][]; readonly partitions: number[] } {
  const disk = new MemoryDisk();
  // A task inherits the previous task's memory, so it must not rely on zeros.
  const memory = MEMORY.take(65_536);
  new Uint8Array(memory.buffer).fill(255);
  const table = new CombineTable<V>({
    memory,
    memoryBytes,
    value,
    combine,
    partitions: PARTITIONS,
    partitionOf: (...key) => partitionOf(hashBytes(...key), PARTITIONS),
    bins,
  });
  const found: { segments: [string, V][][]; partitions: number[] } = {
    segments: [],
    partitions: [],
  };
  const spill = (): void => {
    const file = `/run-${found.segments.length}`;
    const run = new RunWriter({ disk, file, blockBytes: 64, isCompressed: false });
    table.writeTo(run);
    run.close();
    for (const segment of run.segments) {
      const reader = openSegment(disk, segment);
      const entries: [string, V][] = [];
      while (reader.advance()) {
        const key = hex(reader.bytes.subarray(reader.keyStart, reader.keyEnd));
        entries.push([key, value.read(reader.bytes, reader.keyEnd, reader.valueEnd)]);
      }
      found.segments.push(entries);
      found.partitions.push(segment.partition);
    }
  };
  const settle = (settles: () => boolean): void => {
    while (!settles()) {
      expect(table.count).toBeGreaterThan(0);
      spill();
    }
  };
  for (const [key, one] of pairs) {
    if (!table.add(key, 0, key.length, one)) settle(() => table.settle());
  }
  settle(() => table.settleAll());
  if (table.count > 0) spill();
  return found;
}

function folded<V>(pairs: Iterable<readonly [string, V]>, combine: Combine<V>): Map<string, V> {
  const map = new Map<string, V>();
  for (const [key, value] of pairs) {
    map.set(key, map.has(key) ? combine(map.get(key)!, value) : value);
  }
  return map;
}

function hex(key: Uint8Array): string {
  return Buffer.from(key).toString("hex");
}

describe("CombineTable", () => {
  it("writes sorted, distinct keys per segment, and matches a Map for any memory size", async () => {
    const memory = fc.integer({ min: 4_096, max: 65_536 });
    await fc.assert(
      fc.property(
        KEYS,
        memory,
        BINS,
        fc.constantFrom(sum, max, min),
        (keys, memoryBytes, bins, combine) => {
          const pairs = keys.map((key, index) => [key, (index * 37) % 101] as const);
          const { segments, partitions } = combined(pairs, float64, combine, memoryBytes, bins);
          for (const [index, segment] of segments.entries()) {
            const own = segment.map(([key]) => key);
            expect(own).toEqual([...new Set(own)].sort());
            for (const key of own) {
              const bytes = Buffer.from(key, "hex");
              const hash = hashBytes(bytes, 0, bytes.length);
              expect(partitionOf(hash, PARTITIONS)).toBe(partitions[index]);
            }
          }
          const expected = folded(
            pairs.map(([key, value]) => [hex(key), value] as const),
            combine,
          );
          expect(folded(segments.flat(), combine)).toEqual(expected);
        },
      ),
      { numRuns: 300 },
    );
  });

  it("combines the values of a key in the order in which they were added", async () => {
    const inOrder: Combine<number> = (left, right) => (31 * left + right) % 1_000_003;
    const words = fc.constantFrom("a", "b", "pear", "orange", "a key of more than sixteen bytes");
    const pairs = fc.array(fc.tuple(words, fc.nat(1_000)), { size: "max", maxLength: 2_000 });
    await fc.assert(
      fc.property(pairs, BINS, (made, bins) => {
        const encoded = made.map(([key, value]) => [Buffer.from(key), value] as const);
        const { segments } = combined(encoded, float64, inOrder, 65_536, bins);
        const expected = folded(
          made.map(([key, value]) => [hex(Buffer.from(key)), value] as const),
          inOrder,
        );
        expect(new Map(segments.flat())).toEqual(expected);
      }),
    );
  });

  it("stores growing values of any codec, and spills instead of exceeding its memory", async () => {
    const concat: Combine<number[]> = (left, right) => [...left, ...right];
    await fc.assert(
      fc.property(
        KEYS,
        fc.integer({ min: 16_384, max: 65_536 }),
        BINS,
        (keys, memoryBytes, bins) => {
          const pairs = keys.map((key, index): [Uint8Array, number[]] => [key, [index]]);
          const { segments } = combined(pairs, json<number[]>(), concat, memoryBytes, bins);
          const expected = folded(
            pairs.map(([key, value]): [string, number[]] => [hex(key), value]),
            concat,
          );
          expect(folded(segments.flat(), concat)).toEqual(expected);
        },
      ),
    );
  });

  it("hashes like the reference MurmurHash3, so keys never change their partition", () => {
    const hashes = ["", "a", "hello", "The quick brown fox jumps over the lazy dog"].map((text) => {
      const bytes = Buffer.from(`x${text}`);
      return hashBytes(bytes, 1, bytes.length) >>> 0;
    });
    expect(hashes).toEqual([0, 0x3c2569b2, 0x248bfa47, 0x2e4ff723]);
    expect(partitionOf(-1, 7)).toBe(6);
    expect(partitionOf(0, 7)).toBe(0);
  });
});
