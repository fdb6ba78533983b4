import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { float64, json, type MapReduceError, tuple, uint, utf8 } from "../../src/index.ts";
import { type Outcome } from "../task/run-by-hand.ts";
import { append, encoded, fail, LONG, ONE_KEY, run, type Program } from "./table-programs.ts";

function resultOf(outcome: Promise<Outcome>): Promise<unknown> {
  return outcome.then(
    ({ parts, maps }) => ({ parts, badRecords: maps[0]?.badRecords }),
    ({ code, message, place }: MapReduceError) => ({ code, message, place }),
  );
}

class Point {
  x = 1;
}

const CHANGED_BY_JSON = [
  new Date(5),
  undefined,
  -0,
  new Point(),
  { toJSON: () => "replaced" },
  Object.assign([1], { toJSON: () => 2 }),
  Object.create(null),
  Buffer.from("a"),
  Array.from({ length: 2 }),
  () => 1,
  JSON.parse('{"__proto__":{"a":1}}'),
  JSON.parse(`${"[".repeat(100)}${"]".repeat(100)}`),
  "\ud800",
];
const changed = (number: number): unknown => CHANGED_BY_JSON[number % CHANGED_BY_JSON.length];
/** Shows what `combine` received, which the final encoding would hide. */
const typeOf = (value: any): string =>
  `${typeof value} ${value?.constructor?.name} ${Object.is(value, -0)} ${value === "\ud800"}`;

const reused = { inner: { n: 0 }, list: [0] };
const scratch = { ids: [] as number[] };
const shared = { n: 0 };

const PROGRAMS: Readonly<Record<string, Program>> = {
  "appends to left": { value: (n) => [n], combine: append },
  "prepends to right": { value: (n) => [{ n }], combine: (a, b) => append(b, a) },
  "joins strings": { codec: () => utf8, value: (n) => `é${n}`, combine: (a, b) => `${a},${b}` },
  "reuses the emitted object": {
    value: (n) => ((reused.inner.n = reused.list[0] = n), reused),
    combine: (a, b) => ({ inner: a.inner.n % 3 ? b.inner : a.inner, list: append(a.list, b.list) }),
  },
  "mutates an emitted constant in combine": {
    value: () => shared,
    combine: (a, b) => ((b.n += a.n + 1), b),
  },
  "reuses a part of the result": {
    value: (n) => ({ ids: [n, ...LONG.slice(n)] }),
    combine(a, b) {
      const ids = [...a.ids, ...b.ids].slice(-150);
      scratch.ids.splice(0, Infinity, ...ids);
      return { ids: scratch.ids };
    },
  },
  "puts one object into the result twice": {
    value: (n) => ({ one: { n }, other: { n }, ids: LONG }),
    combine: (a, b) => (a.one.n++, { one: b.one, other: b.one, ids: [...LONG, a.other.n] }),
  },
  "emits values that JSON changes": {
    value: (n) => ({ seen: [], value: changed(n) }),
    combine: (a, b) => ({ seen: [...a.seen, typeOf(b.value), "value" in b] }),
  },
  "returns values that JSON changes": {
    value: (n) => ({ seen: LONG, n }),
    combine: (a, b) => ({ seen: [...a.seen, typeOf(a.value)], value: changed(b.n) }),
  },
  "uses a tuple": {
    codec: () => tuple(float64, utf8, json()),
    value: (n) => [n % 2 ? n : -0, `a${n}`, [n]],
    combine: (a, b) => [-b[0], b[1], append(a[2], [typeOf(a[0]), typeOf(b[0]), typeOf(b[1])])],
  },
  "uses a codec derived from json()": {
    codec: () => ({ ...json(), read: (...range) => new Set(json<number[]>().read(...range)) }),
    value: (n) => [n % 7],
    combine: (a, b) => [...a.add(...b)],
  },
  "emits NaN": { value: (n) => [n % 50 === 9 ? Number.NaN : n], combine: append },
  "emits a Map": { value: (n) => [n % 50 === 9 ? new Map() : n], combine: append },
  "emits a bigint": { value: (n) => [n % 50 === 9 ? 1n : n], combine: append },
  "emits undefined": { value: (n) => (n % 50 === 9 ? undefined : [n]), combine: append },
  "emits a number out of range": {
    codec: () => tuple(uint, uint),
    value: (n) => [1, n % 50 === 9 ? 0.5 : n],
    combine: (a, b) => [a[0] + b[0], a[1] + b[1]],
  },
  "returns a number out of range": {
    codec: () => tuple(uint, uint),
    value: (n) => [1, n],
    combine: (a, b) => [a[0] + b[0], 20 - a[0]],
  },
  "throws in combine": {
    value: (n) => [n],
    combine: (a, b) => (b[0] === 299 ? fail() : append(a, b)),
  },
  "catches what combine throws after a mutation": {
    value: (n) => [n],
    combine: (a, b) => (append(a, b), b[0] % 10 === 3 ? fail() : a),
    catches: true,
  },
};

const KEYS = fc.array(fc.nat(2), { maxLength: 400, size: "max" });

describe("combine on objects", () => {
  it.each(Object.entries(PROGRAMS))(
    "has the results and errors of encoded values for a job that %s",
    async (_, program) => {
      const property = fc.property(KEYS, fc.constantFrom(0, 100), async (keys, maxBadRecords) => {
        const options = { maxBadRecords, memoryBytes: 2 ** 23 };
        expect(await resultOf(run(program, keys, options))).toEqual(
          await resultOf(run(encoded(program), keys, options)),
        );
      });
      const rotating = Array.from({ length: 300 }, (_key, index) => index % 2);
      await fc.assert(property, { numRuns: 4, examples: [[rotating, 0]] });
    },
  );

  it("has the results of encoded values for arbitrary values", async () => {
    const anything = fc.anything({
      withDate: true,
      withMap: true,
      withNullPrototype: true,
      withSparseArray: true,
      withBoxedValues: true,
    });
    const property = fc.property(fc.array(anything, { minLength: 2 }), async (values) => {
      const program: Program = {
        value: (n) => [values[n]],
        combine: (a, b) => [values[a.length], fc.stringify([a[0], b]), ...a],
      };
      const keys = ONE_KEY(values.length);
      expect(await resultOf(run(program, keys))).toEqual(
        await resultOf(run(encoded(program), keys)),
      );
    });
    await fc.assert(property, { numRuns: 50 });
  });
});

describe("combine on the lists of many keys", () => {
  /** After these, 4,100 keys have repeated, and one has a long list. */
  const START = [...Array.from({ length: 8_200 }, (_, index) => index >> 1), ...ONE_KEY(300)];
  const LATE = START.length + 20;
  const ALL = [...START, ...Array.from({ length: 90 }, (_, index) => ["the", 1, "new"][index % 3])];
  const options = { memoryBytes: 2 ** 25 };
  const value = (n: number): unknown[] => [n, "a", "b"];

  it.each<[string, Program]>([
    ["prepends", { value, combine: (a, b) => append(b, a) }],
    [
      "emits values that JSON changes",
      {
        value: (n) => (n < LATE ? value(n) : [changed(n)]),
        combine: (a, b) => append(a, [...b, typeOf(b[0])]),
      },
    ],
    [
      "returns values that JSON changes",
      {
        value,
        combine: (a, b) => append(a, b[0] < LATE ? b : [typeOf(a.at(-1)), changed(b[0])]),
      },
    ],
    [
      "calls a method of a Date's text",
      {
        value,
        combine: (a, b) => append(a, b[0] < LATE ? b : [a.at(-1).slice(0, 4), new Date(0)]),
      },
    ],
  ])("has the results of encoded values for a job that %s", async (_, program) => {
    expect((await run(program, ALL, options)).parts).toEqual(
      (await run(encoded(program), ALL, options)).parts,
    );
  });

  it.each([
    ["one key", 150, () => "the"],
    ["many keys", 600, (index: number) => index % 500],
    ["new keys", 2_600, (index: number) => `new${index}`],
  ])("keeps all values in order when those of %s outgrow the memory", async (_, length, keyOf) => {
    const keys = [...START, ...Array.from({ length }, (_key, index) => keyOf(index))];
    const text = "x".repeat(10_000);
    const program = { value: (n: number) => (n < LATE ? value(n) : [n, text]), combine: append };
    const { parts, maps } = await run(program, keys, options);
    const expected: Record<string, number[]> = {};
    for (const [index, key] of keys.entries()) (expected[key] ??= []).push(index);
    const found = parts[0]!.map((line) => {
      const [key, ...lists] = JSON.parse(line) as unknown[];
      return [key, lists.flat().filter((item) => typeof item === "number")];
    });
    expect(Object.fromEntries(found)).toEqual(expected);
    expect(maps[0]!.spills).toBeGreaterThan(1);
  });
});
