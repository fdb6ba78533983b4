import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { descending } from "../../src/codec/tuple.ts";
import { int } from "../../src/codec/numbers.ts";
import { json, utf8 } from "../../src/codec/text.ts";
import { textLines } from "../../src/input/text-input.ts";
import { defineJob, sortBy } from "../../src/job/define-job.ts";
import { textFiles } from "../../src/output/text-files.ts";
import { sum } from "../../src/job/folds.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { putFile, runByHand } from "./run-by-hand.ts";
import { corpora, plans, textOf, wordCount } from "./word-count.ts";

describe("a job matches an in-memory model for any splits, partitions, memory and task order", () => {
  it("counting words, with and without combine", async () => {
    await fc.assert(
      fc.property(corpora, plans, fc.boolean(), async (corpus, plan, isCombined) => {
        const disk = new MemoryDisk();
        putFile(disk, "/in/a.txt", textOf(corpus));
        putFile(disk, "/in/b.txt", textOf(corpus.slice(0, 3)));
        const { parts, maps } = await runByHand(wordCount(disk, isCombined), disk, plan);
        const words = [...corpus, ...corpus.slice(0, 3)].flat();
        const counts = new Map<string, number>();
        for (const word of words) counts.set(word, (counts.get(word) ?? 0) + 1);
        const expected = [...counts].map(([word, count]) => `${word} ${count}`);
        expect(parts.flat().sort()).toEqual(expected.sort());
        for (const part of parts) {
          const keys = part.map((line) => Buffer.from(line.slice(0, line.lastIndexOf(" "))));
          expect(keys).toEqual([...keys].sort((left, right) => Buffer.compare(left, right)));
        }
        const counted = maps.map(({ counters }) => counters["words"] ?? 0);
        expect(counted.reduce(sum, 0)).toBe(words.length);
      }),
      { numRuns: 150 },
    );
  });

  it("secondary sort: reduce receives values in sortBy order, and ties in input order", async () => {
    interface Visit {
      readonly who: string;
      readonly at: number;
      readonly line: number;
    }
    const visits = fc.array(
      fc.record({
        who: fc.constantFrom("ann", "bo", "b", ""),
        at: fc.integer({ min: -3, max: 3 }),
      }),
      { maxLength: 120 },
    );
    await fc.assert(
      fc.property(visits, plans, fc.boolean(), async (some, plan, isDescending) => {
        const disk = new MemoryDisk();
        const all = some.map((visit, line): Visit => ({ ...visit, line }));
        putFile(disk, "/in/a.txt", all.map((visit) => `${JSON.stringify(visit)}\n`).join(""));
        const job = defineJob({
          name: "visits",
          input: textLines("/in", {}, { disk }),
          key: utf8,
          value: json<Visit>(),
          map: (record, pairs) => {
            const visit = record.json() as Visit;
            pairs.emit(visit.who, visit);
          },
          sort: sortBy((visit: Visit) => visit.at, isDescending ? descending(int) : int),
          reduce: (who, values, write) => {
            write(`${who}:${[...values].map(({ at, line }) => `${at}/${line}`).join(" ")}`);
          },
          output: textFiles(),
        });
        const { parts } = await runByHand(job, disk, plan);
        const expected = [...new Set(all.map(({ who }) => who))].map((who) => {
          const own = all.filter((visit) => visit.who === who);
          own.sort((left, right) => (isDescending ? right.at - left.at : left.at - right.at));
          return `${who}:${own.map(({ at, line }) => `${at}/${line}`).join(" ")}`;
        });
        expect(parts.flat().sort()).toEqual(expected.sort());
      }),
      { numRuns: 100 },
    );
  });
});
