import * as fc from "fast-check";
import { afterEach, describe, expect, it, vi } from "vitest";
import { append, encoded, fail, LONG, ONE_KEY, run, type Program } from "./table-programs.ts";

const LATE_PAIRS = 1_000;
/** These behave well until the engine has stopped copying their long lists for every pair. */
const LATE_PROGRAMS: Readonly<Record<string, Program>> = {
  "changes both arguments and throws to a map that catches": {
    value: (n) => [n],
    combine: (a, b) => (a.push(b.pop()), a.at(-1) > 700 && a.at(-1) % 50 < 2 ? fail() : a),
    catches: true,
  },
  "returns a Date, and calls a method of its text": {
    value: (n) => [n],
    combine(a, b) {
      if (typeof a.at(-1) !== "number") a.push(a.at(-1).slice(0, 4));
      return append(a, b[0] === 700 ? [new Date(0)] : b);
    },
  },
  "returns an undefined field just before the end": {
    value: (n) => ({ ids: [n] }),
    combine(a, b) {
      a.ids.push("mark" in a ? -1 : b.ids[0]);
      if (b.ids[0] === LATE_PAIRS - 3) a.mark = undefined;
      return a;
    },
  },
};

afterEach(() => void vi.restoreAllMocks());

describe("combine on objects", () => {
  it("loses nothing when the objects or the table outgrow their memory", async () => {
    const keys = fc.array(fc.oneof(fc.nat(2), fc.nat(300)), { maxLength: 3_000, size: "max" });
    const memory = fc.integer({ min: 16_384, max: 100_000 });
    const property = fc.property(keys, memory, async (all, memoryBytes) => {
      const { parts } = await run({ value: (n) => [n], combine: append }, all, { memoryBytes });
      const found: number[] = [];
      for (const line of parts[0]!) {
        const [key, ...lists] = JSON.parse(line) as [string, ...number[][]];
        for (const number of lists.flat()) found[number] = number in found ? -1 : Number(key);
      }
      expect(found).toEqual(all);
    });
    await fc.assert(property, { numRuns: 15 });
  });

  it("encodes a growing list once, and copies it a logarithmic number of times", async () => {
    const copies = new Set<unknown>();
    const combine: Program["combine"] = (a, b) => (copies.add(a), append(a, b));
    const { maps } = await run({ value: (n) => [n], combine }, ONE_KEY(5_000), {
      memoryBytes: 2 ** 22,
    });
    expect(maps[0]!.spills).toBe(1);
    expect(copies.size).toBeLessThan(150);
  });

  it.each([
    ["its values", (b: unknown[]) => b],
    ["far more than its values", () => LONG],
  ])("spills a list that grows by %s before it exceeds the size of a pair", async (_, added) => {
    const memoryBytes = 2 ** 18;
    const program: Program = { value: (n) => [n], combine: (a, b) => append(a, added(b)) };
    const keys = ONE_KEY(20_000 / added([0]).length);
    const { maps } = await run(program, keys, { memoryBytes });
    expect(maps[0]!.spills).toBeGreaterThan(1);
    for (const { bytes } of maps[0]!.segments) expect(bytes).toBeLessThan(memoryBytes / 8);
  });

  it("spills long lists that fill the heap, instead of decoding them again", async () => {
    const keys = Array.from({ length: 40_000 }, (_key, index) => index % 20);
    const parse = vi.spyOn(JSON, "parse");
    const { maps } = await run({ value: (n) => [`${n}`], combine: append }, keys, {
      memoryBytes: 2 ** 21,
    });
    const lists = parse.mock.calls.filter(([text]) => text.startsWith('["') && text.includes(","));
    // The reduce task reads each list once.
    expect(lists.length).toBeLessThanOrEqual(20 * maps[0]!.spills);
  });

  it.each(Object.entries(LATE_PROGRAMS))(
    "has the results of encoded values for a combine that, after many pairs, %s",
    async (_, program) => {
      const keys = Array.from({ length: LATE_PAIRS }, (_key, index) => index % 2);
      const options = { memoryBytes: 2 ** 23 };
      expect((await run(program, keys, options)).parts).toEqual(
        (await run(encoded(program), keys, options)).parts,
      );
    },
  );

  it("fails if combine returned an invalid long value, even if map hides the error", async () => {
    const combine: Program["combine"] = (a, b) => append(a, b[0] === 300 ? [1n] : b);
    const outcome = run({ value: (n) => [n], combine, catches: true }, ONE_KEY(400));
    await expect(outcome).rejects.toThrow(/combine.*BigInt/);
  });
});

describe("combine on the lists of many keys", () => {
  /** After these, 4,100 keys have repeated, and one has a long list. */
  const START = [...Array.from({ length: 8_200 }, (_, index) => index >> 1), ...ONE_KEY(300)];
  const LATE = START.length + 20;
  const ALL = [...START, ...Array.from({ length: 90 }, (_, index) => ["the", 1, "new"][index % 3])];
  const options = { memoryBytes: 2 ** 25 };
  const value = (n: number): unknown[] => [n, "a", "b"];

  it.each<[string, boolean, Program["combine"]]>([
    ["waits for the spill if it only appends", true, append],
    ["runs at once if it has absorbed a value", false, (a, b) => (b[0] === 1 ? a : append(a, b))],
  ])("%s", async (_, waits, combine) => {
    let emitted = 0;
    let hasWaited = false;
    const program: Program = {
      value: (n) => value((emitted = n)),
      combine: (a, b) => ((hasWaited ||= b[0] < emitted), combine(a, b)),
    };
    await run(program, ALL, options);
    expect(hasWaited).toBe(waits);
  });

  it("fails the task if it throws during the spill", async () => {
    const combine: Program["combine"] = (a, b) => (b[0] === LATE ? fail() : append(a, b));
    await expect(run({ value, combine }, ALL, options)).rejects.toThrow(/combine failed.*: no/);
  });
});
