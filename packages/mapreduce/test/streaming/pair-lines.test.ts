import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ByteSink } from "../../src/codec/bytes.ts";
import { escapeField, unescapeField } from "../../src/streaming/line-escape.ts";

const bytes = fc.uint8Array({ maxLength: 12 }).chain((some) =>
  // Favors bytes that need escaping, and fields that are prefixes of each other.
  fc.constantFrom(
    some,
    some.map((byte) => byte % 0x12),
    some.subarray(0, 2),
  ),
);

function field(of: Uint8Array): Buffer {
  const sink = new ByteSink();
  escapeField(of, 0, of.length, sink);
  return Buffer.from(sink.bytes.subarray(0, sink.length));
}

describe("escaped fields", () => {
  it("round-trip any bytes, and contain no tab, LF, CR or NUL", async () => {
    await fc.assert(
      fc.property(bytes, (some) => {
        const escaped = field(some);
        for (const byte of [0, 0x09, 0x0a, 0x0d]) expect(escaped.includes(byte)).toBe(false);
        const sink = new ByteSink();
        unescapeField(escaped, 0, escaped.length, sink);
        expect([...sink.bytes.subarray(0, sink.length)]).toEqual([...some]);
      }),
      { numRuns: 2_000 },
    );
  });

  it("sort like the original bytes, also when other fields follow", async () => {
    await fc.assert(
      fc.property(bytes, bytes, bytes, (one, other, rest) => {
        const order = Math.sign(Buffer.compare(one, other));
        expect(Math.sign(Buffer.compare(field(one), field(other)))).toBe(order);
        const line = (of: Uint8Array): Buffer =>
          Buffer.concat([field(of), Buffer.from("\t"), rest]);
        expect(Math.sign(Buffer.compare(line(one), line(other)))).toBe(order);
      }),
      { numRuns: 2_000 },
    );
  });

  it("leave ordinary text unchanged", () => {
    expect(field(Buffer.from("Köln, am Rhein \\t 🎈")).toString()).toBe("Köln, am Rhein \\t 🎈");
  });
});
