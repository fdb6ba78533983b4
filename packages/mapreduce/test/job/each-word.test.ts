import { gzipSync } from "node:zlib";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { uint } from "../../src/codec/numbers.ts";
import { bytes } from "../../src/codec/bytes.ts";
import { customInput } from "../../src/input/custom-input.ts";
import type { Input } from "../../src/input/input.ts";
import { textLines } from "../../src/input/text-input.ts";
import { defineJob } from "../../src/job/define-job.ts";
import { eachWord } from "../../src/job/each-word.ts";
import { textFiles } from "../../src/output/text-files.ts";
import { sum } from "../../src/job/folds.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { putFile, runByHand, SMALL } from "../task/run-by-hand.ts";

/** Encoded as Latin-1, so that each character is one byte. */
const character = fc.constantFrom(
  "a",
  "b",
  "\u00e9",
  "\0",
  "\b",
  "\u000e",
  "!",
  " ",
  "\t",
  "\f",
  "\r",
);
const records = fc.array(fc.string({ unit: character, maxLength: 200 }), { maxLength: 100 });
/** One limit that is too small for the fast path, and one that is large enough. */
const memory = fc.constantFrom(16_384, 16_000_000);
const combines = fc.constantFrom(undefined, sum, (left: number, right: number) => left + right);

async function counted(
  disk: MemoryDisk,
  input: Input,
  memoryBytes: number,
  combine: typeof sum | undefined,
): Promise<Map<string, number>> {
  const job = defineJob<Uint8Array, number, string>({
    name: "words",
    input,
    key: bytes,
    value: uint,
    map: eachWord(2),
    ...(combine && { combine }),
    reduce: (word, counts, write) => {
      write(`${Buffer.from(word).toString("hex")} ${[...counts].reduce(sum)}`);
    },
    output: textFiles(),
  });
  const plan = { ...SMALL, splitBytes: 1_000, memoryBytes };
  const { parts } = await runByHand(job, disk, plan);
  return new Map(parts.flat().map((line) => [line.split(" ")[0]!, Number(line.split(" ")[1])]));
}

function expected(texts: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const word of texts.flatMap((text) => text.split(/[ \t\n\v\f\r]+/))) {
    if (word === "") continue;
    const hex = Buffer.from(word, "latin1").toString("hex");
    counts.set(hex, (counts.get(hex) ?? 0) + 2);
  }
  return counts;
}

it("emits every whitespace-separated run of bytes", () =>
  fc.assert(
    fc.property(records, memory, combines, async (lines, memoryBytes, combine) => {
      const disk = new MemoryDisk();
      putFile(disk, "/in/a", Buffer.from(lines.map((line) => `${line}\n`).join(""), "latin1"));
      // These options turn off the detection of binary data and of UTF-16.
      const input = textLines("/in", { compression: "none", encoding: "utf-8" }, { disk });
      expect(await counted(disk, input, memoryBytes, combine)).toEqual(expected(lines));
    }),
  ));

it("a word ends with its record, even if the next record is adjacent", () =>
  fc.assert(
    fc.property(records, memory, combines, async (texts, memoryBytes, combine) => {
      const input = customInput({
        splits: () => [{ file: "memory", start: 0, end: null }],
        async *read() {
          for (const text of texts) yield Buffer.from(text, "latin1");
        },
      });
      const found = await counted(new MemoryDisk(), input, memoryBytes, combine);
      expect(found).toEqual(expected(texts));
    }),
  ));

it("counts each word once in a batch that is scanned in several runs", async () => {
  const lines = Array.from({ length: 5_000 }, (_, at) => `word ${at % 97}`);
  const disk = new MemoryDisk();
  putFile(disk, "/in/a.gz", gzipSync(lines.join("\n"))); // A compressed file is one split.
  expect(await counted(disk, textLines("/in", {}, { disk }), 16_000_000, sum)).toEqual(
    expected(lines),
  );
});
