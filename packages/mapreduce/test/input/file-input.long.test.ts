import { execFileSync, spawnSync } from "node:child_process";
import * as zlib from "node:zlib";
import * as fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { customInput } from "../../src/input/custom-input.ts";
import type { Input } from "../../src/input/input.ts";
import { textLines } from "../../src/input/text-input.ts";
import { diskWith, readAll, readSplit } from "./split-readers.ts";

describe("compressed files", () => {
  const text = Array.from({ length: 50_000 }, (_, index) => `line ${index} ${index ** 2 % 977}`);
  const plain = Buffer.from(`${text.join("\n")}\n`);
  const zstd = (input: Uint8Array): Buffer => {
    return execFileSync("zstd", ["-c"], { input, maxBuffer: 1e8 });
  };
  const hasZstd = !spawnSync("zstd", ["--version"]).error;
  const compressions: [string, string, (input: Uint8Array) => Buffer][] = [
    ["gzip", ".gz", (input) => zlib.gzipSync(input)],
    ["zstd", ".zst", zstd],
  ];

  describe.each(compressions)("%s", (name, extension, compress) => {
    beforeEach(({ skip }) => skip(name === "zstd" && !hasZstd, "needs the zstd command"));

    it("fails with invalid-input if one bit is flipped", async () => {
      const compressed = compress(plain);
      const bits = Array.from({ length: 16 }, (__, index) =>
        Math.floor((compressed.length * index) / 16),
      );
      for (const at of bits) {
        const corrupt = Buffer.from(compressed);
        corrupt[at + 20] = (corrupt[at + 20] ?? 0) ^ 4;
        const disk = diskWith({ [`/a${extension}`]: corrupt });
        await expect(readAll(textLines(`/a${extension}`, {}, { disk }))).rejects.toMatchObject({
          code: "invalid-input",
        });
      }
    });
  });
});

describe("customInput", () => {
  const split = { file: "table", start: 0, end: null };
  const inputOf = (records: Iterable<string | Uint8Array>): Input =>
    customInput({
      splits: () => [split],
      // eslint-disable-next-line typescript/require-await
      read: async function* () {
        yield* records;
      },
    });

  it("batches strings and bytes of any number and size", async () => {
    const records = fc.array(
      fc.oneof(
        fc.string({ unit: "grapheme" }),
        fc.nat(2_000_000).map((length) => "y".repeat(length)),
      ),
      { maxLength: 20 },
    );
    await fc.assert(
      fc.property(records, async (texts) => {
        const input = inputOf(texts.map((text, index) => (index % 2 ? Buffer.from(text) : text)));
        expect((await readSplit(input, split, 1e8)).join("|") === texts.join("|")).toBe(true);
      }),
      { numRuns: 30 },
    );
    expect(await readSplit(inputOf(Array(70_000).fill("a")), split)).toHaveLength(70_000);
  });
});
