import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import {
  decodeParsedValue,
  decodeValue,
  encodeValue,
  MAX_VALUE_BYTES,
} from "../src/stored-value.ts";

const encode = (value: unknown): string => encodeValue(value, "the input");

/** Rejects what `jsonb` rejects, and reorders keys as it does. */
function throughJsonb(text: string): unknown {
  return JSON.parse(text, (key, value: unknown) => {
    expect(key + (typeof value === "string" ? value : "")).not.toMatch(/[\0\p{Surrogate}]/u);
    if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
    return Object.fromEntries(Object.entries(value).toReversed());
  });
}

const STRINGS = ["", "a\0", "\uD800", "😀", "__proto__", "$quorate:types", "$quorate:value"];
const NUMBERS = [0.1, -0, NaN, -Infinity, 2n ** 70n];
const BYTES = [Buffer.from("ab"), new Uint8Array([0, 255]), new ArrayBuffer(2)];
const LEAVES = [
  ...STRINGS,
  ...NUMBERS,
  ...BYTES,
  undefined,
  null,
  true,
  new Date(1),
  new Date(NaN),
];

function randomValue(random: Random, depth: number): unknown {
  if (depth === 0 || random.next() < 0.2) return pick(random, LEAVES);
  const child = () => randomValue(random, depth - 1);
  const items = Array.from({ length: integerBetween(random, 0, 3) }, child);
  return pick<() => unknown>(random, [
    () => items,
    () => new Set(items),
    () => new Map(items.map((item) => [child(), item])),
    () => Object.fromEntries(items.map((item) => [pick(random, STRINGS), item])),
  ])();
}

describe("a stored value", () => {
  it("round-trips, also through a jsonb column", () => {
    const random = seededRandom("values");
    for (let round = 0; round < 300; round++) {
      const original = randomValue(random, 3);
      expect(decodeValue(encode(original))).toStrictEqual(original);
      expect(decodeParsedValue(throughJsonb(encode(original)))).toStrictEqual(original);
    }
  });

  it("is the text of JSON.stringify for plain JSON", () => {
    const plain = { a: [1, "é😀", null, { b: false }], type: "Buffer", date: "2020-01-01" };
    expect(encode(plain)).toBe(JSON.stringify(plain));
    expect(decodeValue(JSON.stringify(plain))).toEqual(plain);
  });

  it("shows a reader of plain JSON the dates and buffers that it has always seen", () => {
    const value = { at: new Date(0), bytes: Buffer.from("a"), list: [undefined, NaN] };
    expect(JSON.parse(encode(value))).toMatchObject(JSON.parse(JSON.stringify(value)));
  });

  it("is rejected with the path of a cycle, function, symbol or getter that throws", () => {
    const cycle = { items: [{}] };
    cycle.items.push(cycle);
    const getter = Object.defineProperty({}, "a", { enumerable: true, get: () => BigInt("x") });
    expect(() => encode(cycle)).toThrow("the input cannot be stored: value.items[1] is a circular");
    expect(() => encode({ "a b": () => {} })).toThrow('value["a b"] is a function');
    expect(() => encode([Symbol("s")])).toThrow("value[0] is a symbol");
    expect(() => encode(getter)).toThrow("threw when it was read");
  });

  it("is accepted at the size limit, and rejected beyond it or when nested too deeply", () => {
    expect(encode("x".repeat(MAX_VALUE_BYTES - 2))).toHaveLength(MAX_VALUE_BYTES);
    expect(() => encode("x".repeat(MAX_VALUE_BYTES - 1))).toThrow("larger than 16777216 bytes");
    const nested = (depth: number): unknown => JSON.parse("[".repeat(depth) + "]".repeat(depth));
    expect(encode(nested(500))).toHaveLength(1_000);
    expect(() => encode(nested(501))).toThrow("nested 500 levels deep");
  });

  it.each([new Error("failed"), /a/, new Float32Array(1), new (class Tags extends Set {})([1])])(
    "is rejected with %o, whose data are not in its properties",
    (part) => expect(() => encode({ part })).toThrow(/value.part is an instance .* would be lost/),
  );

  it("retains the data of an instance, without its class", () => {
    class Price {
      toJSON = () => "1.50";
    }
    class Result {
      rows = [{ at: new Date(0) }];
      parsers = [() => {}];
    }
    const value = { price: new Price(), results: [new Result(), new Result()] };
    const result = { rows: [{ at: new Date(0) }], parsers: [null] };
    expect(decodeValue(encode(value))).toStrictEqual({ price: "1.50", results: [result, result] });
  });

  it.each([
    [[[["__proto__", "polluted"], "undefined"]]],
    [[[["list", "length"], "number", "1e9"]]],
    [[[["list"], "Function"]]],
    [7],
  ])("with the malformed types %j is rejected", (types) => {
    expect(() => decodeParsedValue({ list: [], "$quorate:types": types })).toThrow("malformed");
  });
});
