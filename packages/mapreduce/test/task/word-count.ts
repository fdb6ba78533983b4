import * as fc from "fast-check";
import { float64 } from "../../src/codec/numbers.ts";
import { utf8 } from "../../src/codec/text.ts";
import { textLines } from "../../src/input/text-input.ts";
import { defineJob } from "../../src/job/define-job.ts";
import type { Job } from "../../src/job/job.ts";
import { textFiles } from "../../src/output/text-files.ts";
import { sum } from "../../src/job/folds.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { type Plan } from "./run-by-hand.ts";

const WORDS = ["a", "b", "ab", "é", "z\u{10000}", "the", "of", "a-rather-long-word"];
export const corpora = fc.array(
  fc.array(fc.oneof(fc.constantFrom(...WORDS), fc.stringMatching(/^[a-f]{1,3}$/)), {
    maxLength: 8,
  }),
  { maxLength: 60 },
);
export const plans: fc.Arbitrary<Plan> = fc
  .record({
    splitBytes: fc.integer({ min: 1, max: 2_000 }),
    partitions: fc.integer({ min: 1, max: 5 }),
    memoryBytes: fc.constantFrom(1, 20_000, 10_000_000),
    compressSpills: fc.boolean(),
    seed: fc.integer(),
  })
  .map(({ seed, ...plan }) => ({ ...plan, order: (tasks) => shuffledBy(seed, tasks) }));

function shuffledBy(seed: number, count: number): number[] {
  const order = Array.from({ length: count }, (_, index) => index);
  return order.sort((a, b) => Math.imul(seed ^ a, 0x9e3779b1) - Math.imul(seed ^ b, 0x9e3779b1));
}

export function wordCount(disk: MemoryDisk, isCombined: boolean): Job {
  return defineJob({
    name: "words",
    input: textLines("/in", {}, { disk }),
    key: utf8,
    value: float64,
    map(record, pairs, context) {
      for (const word of record.text().split(" ")) {
        if (word === "") continue;
        pairs.emit(word, 1);
        context.count("words");
      }
    },
    ...(isCombined && { combine: sum }),
    reduce(word, counts, write) {
      let total = 0;
      for (const count of counts) total += count;
      write(`${word} ${total}`);
    },
    output: textFiles(),
  });
}

export function textOf(corpus: readonly (readonly string[])[]): string {
  return corpus.map((words) => `${words.join(" ")}\n`).join("");
}
