import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { bytes, ByteSink } from "../../src/codec/bytes.ts";
import type { Codec, OrderedCodec } from "../../src/codec/codec.ts";
import { descending, tuple } from "../../src/codec/tuple.ts";
import { float64, int, uint } from "../../src/codec/numbers.ts";
import { json, utf8 } from "../../src/codec/text.ts";

function encoded<T>(codec: Codec<T>, value: T): Uint8Array {
  const sink = new ByteSink(1);
  sink.append(Uint8Array.of(9, 9, 9), 0, 3); // a codec must not touch earlier bytes
  codec.write(value, sink);
  expect(sink.bytes.subarray(0, 3)).toEqual(Uint8Array.of(9, 9, 9));
  return sink.bytes.slice(3, sink.length);
}

function decoded<T>(codec: Codec<T>, of: Uint8Array): T {
  const padded = Uint8Array.of(7, ...of, 7);
  return codec.read(padded, 1, padded.length - 1);
}

type Order<T> = (left: T, right: T) => number;

const byNumber: Order<number> = (left, right) => left - right || 0; // two infinities differ by NaN
const byCodePoint: Order<string> = (left, right) => {
  const [a, b] = [left, right].map((text) => Array.from(text, (one) => one.codePointAt(0)!));
  return byItems<number>(byNumber)(a!, b!);
};
function byItems<T>(order: Order<T>): Order<readonly T[]> {
  return (left, right) => {
    for (let index = 0; index < Math.min(left.length, right.length); index++) {
      const difference = order(left[index]!, right[index]!);
      if (difference !== 0) return difference;
    }
    return left.length - right.length;
  };
}

const anyText = fc.string({ unit: "binary" });
const anyNumber = fc.double({ noNaN: true }).map((value) => value + 0);
const anyInt = fc.oneof(fc.maxSafeInteger(), fc.integer({ min: -300, max: 300 }));
const anyUint = fc.oneof(fc.maxSafeNat(), fc.integer({ min: 0, max: 600 }));
const anyBytes = fc.uint8Array({ maxLength: 12 });
const manyZeros = fc.array(fc.constantFrom(0, 1, 2, 254, 255)).map((some) => Uint8Array.from(some));

function prove<T>(codec: OrderedCodec<T>, values: fc.Arbitrary<T>, order: Order<T>): Promise<void> {
  return fc.assert(
    fc.property(values, values, (left, right) => {
      const a = encoded(codec, left);
      const b = encoded(codec, right);
      expect(decoded(codec, a)).toEqual(left);
      expect(Math.sign(Buffer.compare(a, b))).toBe(Math.sign(order(left, right)));
      if (codec.fixedBytes !== undefined) expect(a.length).toBe(codec.fixedBytes);
    }),
    { numRuns: 500 },
  );
}

describe("an ordered codec round-trips its values, and its bytes sort in the same order", () => {
  it("utf8, by code point", () => prove(utf8, anyText, byCodePoint));
  it("bytes", () => prove(bytes, anyBytes, (left, right) => Buffer.compare(left, right)));
  it("float64, with infinities", () => prove(float64, anyNumber, byNumber));
  it("int", () => prove(int, anyInt, byNumber));
  it("uint", () => prove(uint, anyUint, byNumber));
  it("descending, with a fixed-size codec", () =>
    prove(descending(float64), anyNumber, (left, right) => byNumber(right, left)));
  it("descending, with a variable-size codec", () =>
    prove(descending(bytes), manyZeros, (left, right) => byItems(byNumber)([...right], [...left])));
  it("a tuple, by its first part, then its second and so on", () => {
    const parts = fc.tuple(manyZeros, anyNumber, anyText, manyZeros);
    return prove(tuple(bytes, float64, utf8, bytes), parts, (left, right) => {
      return (
        Buffer.compare(left[0], right[0]) ||
        byNumber(left[1], right[1]) ||
        byCodePoint(left[2], right[2]) ||
        Buffer.compare(left[3], right[3])
      );
    });
  });
  it("a tuple in a tuple, one part descending", () => {
    const parts = fc.tuple(fc.tuple(manyZeros, anyInt), anyUint);
    const codec = tuple(tuple(bytes, descending(int)), uint);
    return prove<[[Uint8Array, number], number]>(codec, parts, (left, right) => {
      return (
        Buffer.compare(left[0][0], right[0][0]) ||
        byNumber(right[0][1], left[0][1]) ||
        byNumber(left[1], right[1])
      );
    });
  });
});

describe("codecs", () => {
  it("utf8 rejects half of a surrogate pair in a string of any length", () => {
    for (const text of ["a\ud800b", "\udc00", `${"x".repeat(100)}\ud800`]) {
      expect(() => encoded(utf8, text)).toThrow("half of a surrogate pair");
    }
  });

  it("utf8 produces the same bytes as TextEncoder", async () => {
    await fc.assert(
      fc.property(fc.string({ unit: "binary", maxLength: 200 }), (text) => {
        expect(encoded(utf8, text)).toEqual(new TextEncoder().encode(text));
      }),
    );
  });

  it("json round-trips JSON values and rejects undefined", async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        const copy: unknown = JSON.parse(JSON.stringify(value));
        expect(decoded(json(), encoded(json(), value))).toEqual(copy);
      }),
    );
    expect(() => encoded(json<unknown>(), undefined)).toThrow("JSON cannot represent");
  });

  it("int and uint reject numbers that they cannot represent", () => {
    expect(() => encoded(int, 1.5)).toThrow("not 1.5");
    expect(() => encoded(int, 2 ** 53)).toThrow("up to 2^53 - 1");
    expect(() => encoded(uint, -1)).toThrow("not -1");
    expect(encoded(int, -0)).toEqual(encoded(int, 0));
    expect(encoded(float64, -0)).toEqual(encoded(float64, 0));
  });

  it("float64 decodes a NaN that is already stored in a run", () => {
    expect(decoded(float64, Uint8Array.of(0xff, 0xf8, 0, 0, 0, 0, 0, 0))).toBeNaN();
  });

  it("a tuple rejects a value of another length, which would merge different keys", () => {
    for (const value of [["a"], ["a", "b", "c"], "ab", null]) {
      expect(() => encoded(tuple(utf8, utf8), value as never)).toThrow("arrays of 2 elements");
    }
  });

  it("bytes rejects other typed arrays, whose elements it would truncate", () => {
    expect(() => encoded(bytes, Float64Array.of(0.5) as never)).toThrow("takes a Uint8Array");
  });

  it("tuple and descending validate their codecs", () => {
    expect(() => tuple(utf8, json as never)).toThrow("must be a codec");
    expect(() => descending(json() as never)).toThrow("must be an ordered codec");
  });

  it("json writes a list of numbers as JSON.stringify does", async () => {
    const near = fc.constantFrom(0, -0, 9, 10, 999_999_999, 1e9, 2 ** 31, -1, 0.5, "1", [1]);
    const lists = fc.array(fc.oneof(fc.nat(200), fc.nat(), near), { maxLength: 4 });
    const property = fc.property(lists, (list) => {
      expect(Buffer.from(encoded(json(), list)).toString()).toBe(JSON.stringify(list));
    });
    await fc.assert(property, {
      numRuns: 500,
      examples: [[Object.assign([1], { toJSON: () => 2 })]],
    });
  });

  it.each(["[0,10,999999999]", "[]", "[1, 2]", "[1.5]", "[1e3]", "[-1]", "[12345678901234567890]"])(
    "json reads %s as JSON.parse does",
    (text) => expect(decoded(json(), Buffer.from(text))).toEqual(JSON.parse(text)),
  );

  it.each(["", "[", "[1", "[1,]", "[,1]", "[01]", "[1]2]", "[1 2]"])("json rejects %j", (text) => {
    expect(() => decoded(json(), Buffer.from(text))).toThrow(SyntaxError);
  });

  it("a tuple with an unordered element is unordered, and round-trips its values", () => {
    const codec: Codec<[number, { a: string }]> = tuple(float64, json<{ a: string }>());
    expect("isOrdered" in codec).toBe(false);
    expect(decoded(codec, encoded(codec, [1, { a: "\0" }]))).toEqual([1, { a: "\0" }]);
  });
});
