import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ByteReader } from "../src/core/byte-reader.ts";
import { ByteWriter } from "../src/core/byte-writer.ts";

const text = fc.string({ maxLength: 80, unit: "grapheme" });
const field = fc.oneof(
  fc.record({ kind: fc.constant("byte" as const), value: fc.nat(255) }),
  fc.record({ kind: fc.constant("number" as const), value: fc.maxSafeNat() }),
  fc.record({ kind: fc.constant("name" as const), value: text }),
  fc.record({ kind: fc.constant("text" as const), value: text }),
  fc.record({ kind: fc.constant("bytes" as const), value: fc.uint8Array({ maxLength: 99 }) }),
);

describe("the byte codec", () => {
  it("round-trips fields, wherever the buffer has to grow", async () => {
    await fc.assert(
      fc.property(fc.array(field, { maxLength: 200 }), fc.nat(300), (fields, firstBytes) => {
        const writer = new ByteWriter(firstBytes);
        for (const { kind, value } of fields) writer[kind](value as never);
        const reader = new ByteReader(writer.raw(Uint8Array.of(1, 2, 3)).finish());
        for (const { kind, value } of fields) expect(reader[kind]()).toEqual(value);
        expect(reader.raw(1)).toEqual(Uint8Array.of(1));
        expect(reader.isAtEnd).toBe(false);
        expect(reader.rest()).toEqual(Uint8Array.of(2, 3));
        reader.end();
      }),
    );
  });

  it("keeps the output of interleaved pooled writers apart, even when they grow", async () => {
    const sizes = fc.array(fc.nat(1_100), { minLength: 1, maxLength: 30, size: "max" });
    const writes = fc.array(fc.tuple(fc.nat(), field), { maxLength: 100, size: "max" });
    await fc.assert(
      fc.property(sizes, writes, (firstBytes, fields) => {
        const pairs = firstBytes.map((bytes) => [ByteWriter.pooled(bytes), new ByteWriter()]);
        for (const [at, { kind, value }] of fields) {
          for (const writer of pairs[at % pairs.length]!) writer[kind](value as never);
        }
        for (const [pooled, separate] of pairs)
          expect(pooled!.finish()).toEqual(separate!.finish());
      }),
    );
  });

  it("produces the bytes that existing disks and peers use", () => {
    const writer = new ByteWriter()
      .byte(7)
      .number(1.5)
      .name("é")
      .text("ab")
      .bytes(Buffer.from("c"));
    expect(Buffer.from(writer.finish()).toString("hex")).toBe(
      "07000000000000f83f02c3a90200000061620100000063",
    );
  });

  it("throws the caller's error for missing bytes, extra bytes and non-integers", () => {
    const failure = (reason: string): Error => new RangeError(reason);
    expect(() => new ByteReader(Uint8Array.of(9, 0, 0, 0)).bytes()).toThrow(
      expect.objectContaining({ code: "corrupt" }),
    );
    expect(() => new ByteReader(Uint8Array.of(1), failure).end()).toThrow(RangeError);
    for (const number of [-1, 0.5, 2 ** 53, Number.NaN]) {
      const bytes = new ByteWriter().number(number).finish();
      expect(() => new ByteReader(bytes, failure).number()).toThrow(RangeError);
      expect(new ByteReader(bytes).float()).toBe(number);
    }
  });
});
