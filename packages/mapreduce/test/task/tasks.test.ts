import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ByteSink } from "../../src/codec/bytes.ts";
import { int } from "../../src/codec/numbers.ts";
import { utf8 } from "../../src/codec/text.ts";
import { textLines } from "../../src/input/text-input.ts";
import { byRanges, rangesOf } from "../../src/job/partitioner.ts";
import { defineJob, sortBy } from "../../src/job/define-job.ts";
import { defineMapJob } from "../../src/job/define-map-job.ts";
import { textFiles } from "../../src/output/text-files.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { linesOf, putFile, runByHand, SMALL } from "./run-by-hand.ts";
import { corpora, plans, textOf, wordCount } from "./word-count.ts";

describe("a job matches an in-memory model for any splits, partitions, memory and task order", () => {
  it("the output is identical for any memory limit", async () => {
    const disk = new MemoryDisk();
    const corpus = Array.from({ length: 500 }, (_, line) => [`word-${(line * 7) % 300}`, "the"]);
    putFile(disk, "/in/a.txt", textOf(corpus));
    const roomy = { ...SMALL, memoryBytes: 10_000_000, splitBytes: 4_000 };
    const { parts, maps } = await runByHand(wordCount(disk, false), disk, roomy);
    expect(maps.every(({ spills }) => spills === 1)).toBe(true);
    disk.remove("/out");
    disk.remove("/scratch");
    const tight = await runByHand(wordCount(disk, false), disk, { ...roomy, memoryBytes: 1 });
    expect(tight.maps.some(({ spills }) => spills > 1)).toBe(true);
    expect(tight.parts).toEqual(parts);
  });

  it("byRanges: the concatenated parts are sorted by key", async () => {
    await fc.assert(
      fc.property(fc.array(fc.integer(), { maxLength: 200 }), plans, async (numbers, plan) => {
        const disk = new MemoryDisk();
        putFile(disk, "/in/a.txt", numbers.map((number) => `${number}\n`).join(""));
        const job = defineJob({
          name: "sort",
          input: textLines("/in", {}, { disk }),
          key: int,
          value: utf8,
          partition: byRanges(),
          map: (record, pairs) => pairs.emit(Number(record.text()), ""),
          reduce: (key, values, write) => {
            for (const _ of values) write(String(key));
          },
          output: textFiles(),
        });
        const sample = numbers.slice(0, 20).map((number) => encodedInt(number));
        const ranges = rangesOf(sample, plan.partitions).map((key) =>
          Buffer.from(key).toString("base64"),
        );
        const { parts } = await runByHand(job, disk, { ...plan, ranges });
        expect(parts.flat().map(Number)).toEqual([...numbers].sort((a, b) => a - b));
      }),
      { numRuns: 100 },
    );
  });

  it("a job without reduce writes one part per split, in input order", async () => {
    await fc.assert(
      fc.property(corpora, plans, async (corpus, plan) => {
        const disk = new MemoryDisk();
        putFile(disk, "/in/a.txt", textOf(corpus));
        const job = defineMapJob({
          name: "long lines",
          input: textLines("/in", {}, { disk }),
          setup: async () => ({ least: 10 }),
          map: (record, write, { side }) => {
            if (record.end - record.start >= side.least) write(record.text().toUpperCase());
          },
          output: textFiles(),
        });
        const { parts } = await runByHand(job, disk, plan);
        const lines = corpus.map((words) => words.join(" "));
        const long = lines.filter((line) => Buffer.byteLength(line) >= 10);
        expect(parts.flat()).toEqual(long.map((line) => line.toUpperCase()));
      }),
      { numRuns: 100 },
    );
  });
});

function encodedInt(number: number): Uint8Array {
  const sink = new ByteSink();
  int.write(number, sink);
  return sink.bytes.slice(0, sink.length);
}

it("a join: each source has its own map", async () => {
  const disk = new MemoryDisk();
  putFile(disk, "/people/a.txt", "1 ann\n2 bo\n");
  putFile(disk, "/orders/a.txt", "1 tea\n2 pie\n1 jam\n");
  const job = defineJob<string, string, string>({
    name: "join",
    input: [
      {
        input: textLines("/people", {}, { disk }),
        map: (record, pairs) => {
          const [id, name] = record.text().split(" ");
          pairs.emit(id!, `0${name}`);
        },
      },
      {
        input: textLines("/orders", {}, { disk }),
        map: (record, pairs) => {
          const [id, what] = record.text().split(" ");
          pairs.emit(id!, `1${what}`);
        },
      },
    ],
    key: utf8,
    value: utf8,
    sort: sortBy((value) => value, utf8),
    reduce: (id, values, write) => {
      const [name, ...orders] = [...values].map((value) => value.slice(1));
      write(`${id} ${name}: ${orders.join(", ")}`);
    },
    output: textFiles(),
  });
  const { parts } = await runByHand(job, disk, SMALL);
  expect(parts.flat().sort()).toEqual(["1 ann: jam, tea", "2 bo: pie"]);
  expect(linesOf(disk, "/people/a.txt")).toEqual(["1 ann", "2 bo"]);
});
