import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  createKetama,
  createMaglev,
  createRing,
  fromJSON,
  type Locator,
  type MovedRange,
  plan,
} from "../src/index.ts";
import { ALL, keys, names } from "./all-algorithms.ts";

const EXACT = ["ring", "maglev", "ketama"];
const KEYS = keys(5_000);

function copy(locator: Locator): Locator {
  return fromJSON(structuredClone(locator.toJSON()));
}

function rangeOf(ranges: readonly MovedRange[], hash: number): MovedRange | undefined {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ranges[middle]?.end as number) <= hash) low = middle + 1;
    else high = middle;
  }
  const range = ranges[low];
  return range !== undefined && range.start <= hash ? range : undefined;
}

describe.each(EXACT)("plan of %s", (name) => {
  const create = ALL[name] as (typeof ALL)[string];

  it("a key moves exactly when its hash is in a listed range, and to that range's node", async () => {
    const change = fc.record({
      join: fc.nat(3),
      leave: fc.nat(4),
      weight: fc.integer({ min: 1, max: 4 }),
    });
    await fc.assert(
      fc.property(change, ({ join, leave, weight }) => {
        const before = create(names(6));
        const after = copy(before);
        for (let index = 0; index < join; index++) after.add(`new-${index}`);
        for (let index = 0; index < leave; index++) after.remove(`node-${index}`);
        after.setWeight("node-5", weight);
        const { exact, ranges, movedShare, moves } = plan(before, after);
        expect(exact).toBe(true);
        const wrong = KEYS.slice(0, 1_000).filter((key) => {
          const hash = before.hashOf(key) as number;
          const range = rangeOf(ranges, hash);
          const from = before.locate(key);
          const to = after.locate(key);
          return (range?.from ?? from) !== from || (range?.to ?? from) !== to;
        });
        expect(wrong).toEqual([]);
        const length = ranges.reduce((sum, { start, end }) => sum + end - start, 0);
        expect(movedShare).toBeCloseTo(length / 2 ** 32, 12);
        expect(moves.reduce((sum, { share }) => sum + share, 0)).toBeCloseTo(movedShare, 12);
      }),
      { numRuns: 12 },
    );
  });

  it("ranges are ordered, disjoint, merged and correct at both ends", () => {
    const before = create(names(5));
    const after = copy(before);
    after.remove("node-2");
    const ranges = plan(before, after).ranges.slice(0, 2_000);
    expect(ranges.length).toBeGreaterThan(0);
    let last = { end: -1, from: "" as string | undefined, to: "" as string | undefined };
    for (const range of ranges) {
      for (const hash of [range.start, range.end - 1]) {
        expect(before.locateHash(hash)).toBe(range.from);
        expect(after.locateHash(hash)).toBe(range.to);
      }
      expect(range.start).toBeGreaterThanOrEqual(last.end);
      if (range.start === last.end)
        expect([range.from, range.to]).not.toEqual([last.from, last.to]);
      last = range;
    }
  });
});

describe("plan", () => {
  it("compares different algorithms that use the same hash", () => {
    const nodes = names(4);
    const { exact, movedShare } = plan(createRing({ nodes }), createMaglev({ nodes }));
    expect(exact).toBe(true);
    expect(movedShare).toBeGreaterThan(0.5);
  });

  it("rejects locators that hash keys differently", () => {
    const nodes = names(4);
    const others = [createRing({ nodes, seed: 1 }), createRing({ nodes, hash: "xxh32" })];
    for (const other of [...others, createKetama({ nodes })]) {
      expect(() => plan(createRing({ nodes }), other)).toThrow(
        expect.objectContaining({ code: "incompatible" }),
      );
    }
    expect(() => plan(createRing({ nodes }), {} as Locator)).toThrow(
      expect.objectContaining({ code: "incompatible" }),
    );
  });
});
