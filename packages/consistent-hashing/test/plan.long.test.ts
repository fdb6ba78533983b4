import { describe, expect, it } from "vitest";
import { createMaglev, fromJSON, type Locator, plan } from "../src/index.ts";
import { ALL, keys, names } from "./all-algorithms.ts";

const EXACT = ["ring", "maglev", "ketama"];
const KEYS = keys(5_000);

function copy(locator: Locator): Locator {
  return fromJSON(structuredClone(locator.toJSON()));
}

describe.each(Object.entries(ALL))("plan of %s", (name, create) => {
  it("predicts the share of keys that moves to a new node", () => {
    const before = create(names(9));
    const after = copy(before);
    after.add("new");
    const { exact, movedShare, moves, ranges } = plan(before, after);
    expect(exact).toBe(EXACT.includes(name));
    expect(ranges.length > 0).toBe(exact);
    const moved = KEYS.filter((key) => before.locate(key) !== after.locate(key)).length;
    expect(Math.abs(movedShare - moved / KEYS.length)).toBeLessThan(0.03);
    const toNew = moves.filter(({ to }) => to === "new");
    expect(toNew.reduce((sum, { share }) => sum + share, 0)).toBeCloseTo(
      after.shares().get("new") ?? 0,
      9,
    );
    expect(moves.map(({ share }) => share)).toEqual(
      moves.map(({ share }) => share).toSorted((a, b) => b - a),
    );
  });

  it("moves nothing between equal locators, and everything from or to an empty one", () => {
    const some = create(names(3));
    expect(plan(some, copy(some))).toMatchObject({ movedShare: 0, moves: [], ranges: [] });
    const none = create([]);
    expect(plan(none, some).movedShare).toBeCloseTo(1, 9);
    expect(plan(none, some).moves.every(({ from }) => from === undefined)).toBe(true);
    expect(plan(some, none).moves.every(({ to }) => to === undefined)).toBe(true);
    expect(plan(none, copy(none)).moves).toEqual([]);
  });
});

describe("plan", () => {
  it("range boundaries are exact for a Maglev table large enough to cause rounding", () => {
    const maglev = createMaglev({ nodes: names(3), tableSize: 2_097_169 });
    const { ranges } = plan(createMaglev({ tableSize: 2_097_169 }), maglev);
    expect(ranges[0]?.start).toBe(0);
    expect(ranges.at(-1)?.end).toBe(2 ** 32);
    const wrong = ranges.filter(
      ({ start, end, to }) => maglev.locateHash(start) !== to || maglev.locateHash(end - 1) !== to,
    );
    expect(wrong).toEqual([]);
  });
});
