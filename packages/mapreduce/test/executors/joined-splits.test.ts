import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { joinedSplits, type SourceSplit } from "../../src/executors/joined-splits.ts";

const MIB = 2 ** 20;

function file(name: string, bytes?: number): SourceSplit {
  const split = { file: name, start: 0, end: null, ...(bytes !== undefined && { bytes }) };
  return { source: 0, split };
}

const filesOf = ({ split: { file: first, more = [] } }: SourceSplit): string[] => [
  first,
  ...more.map((one) => one.file),
];

const sumOf = (splits: readonly { readonly bytes?: number }[]): number =>
  splits.reduce((sum, { bytes = Infinity }) => sum + bytes, 0);

describe("joinedSplits", () => {
  it("joins thousands of small files into one or two tasks per worker", () => {
    const files = Array.from({ length: 5_000 }, (_, at) => file(`f${at}`, 10));
    const tasks = joinedSplits(files, 4, 128 * MIB);
    expect(tasks.map((task) => filesOf(task).length)).toEqual([1_250, 1_250, 1_250, 1_250]);
  });

  it("preserves every split with its order and source, and limits each task to its share", async () => {
    const splits = fc.array(
      fc.record({
        source: fc.nat(1),
        bytes: fc.option(fc.nat(3 * MIB), { nil: undefined }),
      }),
      { maxLength: 60 },
    );
    await fc.assert(
      fc.property(splits, fc.integer({ min: 1, max: 9 }), (given, wanted) => {
        const all = given.map(({ source, bytes }, at) => ({ ...file(String(at), bytes), source }));
        const tasks = joinedSplits(all, wanted, 2 * MIB);
        expect(tasks.flatMap(filesOf)).toEqual(given.map((_, at) => String(at)));
        const known = sumOf(given.map(({ bytes = 0 }) => ({ bytes })));
        for (const { source, split } of tasks) {
          const { more = [] } = split;
          if (more.length === 0) continue;
          const bytes = sumOf([split, ...more]);
          expect(bytes).toBeLessThanOrEqual(2 * MIB);
          expect(bytes).toBeLessThanOrEqual((known + 64 * 1_024 * given.length) / wanted);
          for (const one of [split, ...more]) expect(given[Number(one.file)]!.source).toBe(source);
        }
      }),
    );
  });
});
