import zlib from "node:zlib";
import { decompressPage } from "hyparquet/src/datapage.js";
import { describe, expect, it, vi } from "vitest";
import { DECOMPRESSORS } from "../src/parquet/decompressors.ts";

function textOf(codec: "LZ4" | "LZ4_RAW" | "ZSTD", hex: string, length: number): string {
  const page = decompressPage(Buffer.from(hex, "hex"), length, codec, DECOMPRESSORS);
  return Buffer.from(page).toString();
}

describe("a zstd page", () => {
  const FRAME = "28b52ffd2003190000616263";
  const SKIPPABLE = "502a4d1802000000ffff";

  it.each([
    ["one frame", FRAME, "abc"],
    ["several frames", FRAME.repeat(3), "abcabcabc"],
    ["a skippable frame", SKIPPABLE + FRAME, "abc"],
  ])("is read in full if it has %s", (_, hex, text) => {
    expect(textOf("ZSTD", hex, text.length)).toBe(text);
  });

  it("is read in full by a decoder that stops after one frame, as Deno's does", () => {
    const { zstdDecompressSync } = zlib;
    using _ = vi
      .spyOn(zlib, "zstdDecompressSync")
      .mockImplementation((bytes, options) =>
        zstdDecompressSync(bytes.subarray(0, FRAME.length / 2), options),
      );
    expect(textOf("ZSTD", FRAME.repeat(3), 9)).toBe("abcabcabc");
  });

  it.each([
    ["truncated", FRAME.slice(0, -2), 3, /unexpected/],
    ["shorter than its header says", FRAME, 4, /does not match/],
    ["longer than its header says", FRAME, 2, /larger|longer/],
  ])("is rejected if it is %s", (_, hex, length, message) => {
    expect(() => textOf("ZSTD", hex, length)).toThrow(message);
  });
});

it("reads LZ4 pages with and without Hadoop's framing", () => {
  const [block, text] = ["2461620200506364656667", "abababababcdefg"];
  expect(textOf("LZ4_RAW", block, 15)).toBe(text);
  expect(textOf("LZ4", block, 15)).toBe(text);
  expect(textOf("LZ4", `0000000f0000000b${block}`.repeat(2), 30)).toBe(text + text);
});

it.each([
  ["LZ4_RAW", "2461620200506364656667", 16],
  ["LZ4_RAW", "2461620200506364656667", 14],
  ["LZ4_RAW", "2461620200", 15],
  ["LZ4", "2461620200506364656667", 16],
  ["LZ4", "0000000f0000000b2461620200506364656667", 30],
] as const)("rejects the %s page %s, which does not have %i bytes", (codec, hex, length) => {
  expect(() => textOf(codec, hex, length)).toThrow(/lz4|out of bounds/);
});
