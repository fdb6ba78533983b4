import fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  type Codec,
  defineJob,
  float64,
  json,
  jsonLinesFiles,
  type MapReduceError,
  textLines,
  tuple,
  uint,
  utf8,
} from "../../src/index.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { type Outcome, putFile, runByHand, SMALL } from "../task/run-by-hand.ts";

interface Program {
  readonly codec?: () => Codec<any>;
  readonly value: (number: number) => unknown;
  readonly combine: (left: any, right: any) => unknown;
  /** Whether `map` catches the errors of `emit`. */
  readonly catches?: boolean;
}

/** Runs one map task, which emits a value for each line. The result lists all values of each key. */
function run(
  { codec = json, value, combine, catches }: Program,
  keys: readonly unknown[],
  { memoryBytes = 2 ** 20, maxBadRecords = 0 } = {},
): Promise<Outcome> {
  const disk = new MemoryDisk();
  putFile(disk, "/in/a", keys.map((key, number) => `${String(key)} ${number}\n`).join(""));
  const job = defineJob({
    name: "values",
    input: textLines("/in/a", {}, { disk }),
    key: utf8,
    value: codec(),
    map(record, pairs) {
      const [key, number] = record.text().split(" ");
      try {
        pairs.emit(key!, value(Number(number)));
      } catch (error) {
        if (!catches) throw error;
      }
    },
    combine,
    reduce: (key, values, write) => write([key, ...values]),
    output: jsonLinesFiles(),
  });
  return runByHand(job, disk, {
    ...SMALL,
    partitions: 1,
    splitBytes: 2 ** 30,
    memoryBytes,
    maxBadRecords,
  });
}

/** The engine knows nothing about a custom codec, so it encodes every value and every result. */
function encoded(program: Program): Program {
  const codec = (program.codec ?? json)();
  const custom: Codec<unknown> = {
    name: codec.name,
    write: (value, into) => codec.write(value, into),
    read: (...range) => codec.read(...range),
  };
  return { ...program, codec: () => custom };
}

function resultOf(outcome: Promise<Outcome>): Promise<unknown> {
  return outcome.then(
    ({ parts, maps }) => ({ parts, badRecords: maps[0]?.badRecords }),
    ({ code, message, place }: MapReduceError) => ({ code, message, place }),
  );
}

function append(left: unknown[], right: unknown[]): unknown[] {
  for (const item of right) left.push(item);
  return left;
}

function fail(): never {
  throw new Error("no");
}

class Point {
  x = 1;
}

const CHANGED_BY_JSON = [
  new Date(5),
  undefined,
  Number.NaN,
  Infinity,
  -0,
  new Map([[1, 2]]),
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
/** Long enough that the engine does not copy it for every pair. */
const LONG = Array.from({ length: 100 }, (_, index) => index);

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

const KEYS = fc.array(fc.nat(2), { maxLength: 400, size: "max" });
const ONE_KEY = (count: number): string[] => Array.from({ length: count }, () => "the");

beforeEach(() => void vi.spyOn(process, "emitWarning").mockImplementation(() => {}));
afterEach(() => void vi.restoreAllMocks());

describe("combine on objects", () => {
  it.each(Object.entries(PROGRAMS))(
    "has the results and errors of encoded values for a job that %s",
    async (_, program) => {
      const property = fc.asyncProperty(
        KEYS,
        fc.constantFrom(0, 100),
        async (keys, maxBadRecords) => {
          const options = { maxBadRecords, memoryBytes: 2 ** 23 };
          expect(await resultOf(run(program, keys, options))).toEqual(
            await resultOf(run(encoded(program), keys, options)),
          );
        },
      );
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
    const property = fc.asyncProperty(fc.array(anything, { minLength: 2 }), async (values) => {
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

  it("loses nothing when the objects or the table outgrow their memory", async () => {
    const keys = fc.array(fc.oneof(fc.nat(2), fc.nat(300)), { maxLength: 3_000, size: "max" });
    const memory = fc.integer({ min: 16_384, max: 100_000 });
    const property = fc.asyncProperty(keys, memory, async (all, memoryBytes) => {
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

  it("fails the task if it throws during the spill", async () => {
    const combine: Program["combine"] = (a, b) => (b[0] === LATE ? fail() : append(a, b));
    await expect(run({ value, combine }, ALL, options)).rejects.toThrow(/combine failed.*: no/);
  });
});
