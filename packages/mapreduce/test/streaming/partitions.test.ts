import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ByteSink } from "../../src/codec/bytes.ts";
import { utf8 } from "../../src/codec/text.ts";
import { uint } from "../../src/codec/numbers.ts";
import { textLines } from "../../src/input/text-input.ts";
import { defineJob } from "../../src/job/define-job.ts";
import { textFiles } from "../../src/output/text-files.ts";
import {
  streamingCombine,
  streamingMap,
  streamingRanges,
  streamingReduce,
} from "../../src/streaming/index.ts";
import { PartitionField } from "../../src/streaming/partition-field.ts";
import { sum } from "../../src/job/folds.ts";
import { hadoopPartition, shuffled } from "./hadoop-shuffle.ts";
import byCents from "./jobs/by-cents.ts";
import { runPart } from "./run-part.ts";

const HADOOP = {
  mapred_partitioner_class: "org.apache.hadoop.mapred.lib.KeyFieldBasedPartitioner",
  mapreduce_partition_keypartitioner_options: "-k1.1,1.4",
};

const SORTED = { ...HADOOP, stream_num_map_output_key_fields: "2" };

function fieldOf(partition: number, partitions: number): Buffer {
  const sink = new ByteSink();
  new PartitionField(partitions).write(partition, sink);
  return Buffer.from(sink.bytes.subarray(0, sink.length));
}

describe("the partition prefix of a key", () => {
  const cases = fc
    .integer({ min: 1, max: 65_536 })
    .chain((partitions) =>
      fc.tuple(fc.constant(partitions), fc.integer({ min: 0, max: partitions - 1 })),
    );

  it("hashes to the reducer's number in Hadoop's partitioner", async () => {
    await fc.assert(
      fc.property(cases, ([partitions, partition]) => {
        const field = fieldOf(partition, partitions);
        expect(field.toString()).toMatch(/^[A-_]{4}$/);
        expect(hadoopPartition(field, partitions)).toBe(partition);
        expect(new PartitionField(partitions).read(field, 0)).toBe(partition);
      }),
    );
  });

  it.each([2, 3, 31, 961, 65_536])("sorts in the order of %i partitions", (partitions) => {
    const fields = Array.from({ length: partitions }, (_, partition) =>
      fieldOf(partition, partitions).toString(),
    );
    expect(fields.toSorted()).toEqual(fields);
    expect(new Set(fields).size).toBe(partitions);
  });

  it.each([0, 65_537, 1.5, Number.NaN])("rejects %s partitions", (partitions) => {
    expect(() => new PartitionField(partitions)).toThrow("needs 1 to 65536 reducers");
  });
});

describe("a job's own partition on Hadoop", () => {
  const job = defineJob<string, number, string>({
    name: "by length",
    input: textLines("/never/read"),
    key: utf8,
    value: uint,
    partition: (word, partitions) => word.length % partitions,
    map: (record, pairs) => {
      for (const word of record.text().split(" ")) pairs.emit(word, 1);
    },
    combine: sum,
    reduce: (word, counts, write) => {
      let total = 0;
      for (const count of counts) total += count;
      write(`${word} ${total}`);
    },
    output: textFiles(),
  });

  it("sends each key to the chosen reducer, in key order, also with a combiner", async () => {
    const word = fc.string({
      minLength: 1,
      maxLength: 12,
      unit: fc.constantFrom("a", "é", "\t"),
    });
    await fc.assert(
      fc.property(
        fc.array(word, { minLength: 1, size: "max", maxLength: 40 }),
        fc.integer({ min: 1, max: 9 }),
        async (words, reduces) => {
          const env = { ...HADOOP, mapreduce_job_reduces: String(reduces) };
          const mapped = await runPart(streamingMap, job, `${words.join(" ")}\n`, env);
          expect(mapped).toMatchObject({ code: 0, error: "" });
          const parts = shuffled(mapped.out, reduces);
          for (const [part, lines] of parts.entries()) {
            const { out: combined } = await runPart(streamingCombine, job, lines, env);
            const own = { ...env, mapreduce_task_partition: String(part) };
            const { code, out } = await runPart(streamingReduce, job, combined, own);
            const counts = new Map<string, number>();
            for (const each of words.filter(({ length }) => length % reduces === part)) {
              counts.set(each, (counts.get(each) ?? 0) + 1);
            }
            const expected = [...counts].sort(([one], [other]) =>
              Buffer.compare(Buffer.from(one), Buffer.from(other)),
            );
            const text = expected.map(([each, count]) => `${each} ${count}\n`).join("");
            expect([code, out.toString()]).toEqual([0, text]);
          }
        },
      ),
      { numRuns: 50 },
    );
  });

  it("in a shell, one reducer gets the partitions in their order", async () => {
    const mapped = await runPart(streamingMap, job, "aaa bb a bb\n", { quorate_partitions: "3" });
    const sorted = Buffer.from(
      mapped.out.toString().split("\n").slice(0, -1).toSorted().join("\n") + "\n",
    );
    const { code, out } = await runPart(streamingReduce, job, sorted);
    expect([code, out.toString()]).toEqual([0, "aaa 1\na 1\nbb 2\n"]);
  });

  it.each([
    ["no partitioner", { mapreduce_partition_keypartitioner_options: "-k1.1,1.4" }],
    ["other options", { ...HADOOP, mapreduce_partition_keypartitioner_options: "-k1,1" }],
  ])("with %s, the mapper fails and names the setting", async (_, settings) => {
    const env = { mapreduce_job_reduces: "2", ...settings };
    const { code, error } = await runPart(streamingMap, job, "a\n", env);
    expect([code, error]).toEqual([
      1,
      expect.stringMatching(/keypartitioner.options=-k1.1,1.4|-partitioner org/),
    ]);
    expect(await runPart(streamingMap, job, "a\n", { mapreduce_job_reduces: "1" })).toMatchObject({
      code: 0,
    });
  });

  it.each([
    ["another reducer's", fieldOf(1, 2).toString()],
    ["no", "w"],
  ])("the reducer rejects a line with %s partition", async (_, field) => {
    const env = { ...HADOOP, mapreduce_job_reduces: "2", mapreduce_task_partition: "0" };
    const { code, error } = await runPart(streamingReduce, job, `${field}\t1\n`, env);
    expect([code, error]).toEqual([1, expect.stringContaining("not belong to partition 0")]);
  });
});

describe("a job that is partitioned by ranges on Hadoop", () => {
  const rows = Array.from({ length: 500 }, (_, row) => `m${row % 7},${(row * 7_919) % 1_000}\n`);
  const csv = `merchant,cents\n${rows.join("")}`;

  it("uses the sampled ranges, so the concatenated parts are sorted", async () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-ranges-"));
    try {
      const sampled = await runPart(streamingRanges, byCents, csv, { quorate_partitions: "4" });
      const ranges = join(directory, "ranges.json");
      writeFileSync(ranges, sampled.out);
      const env = { ...SORTED, mapreduce_job_reduces: "4", quorate_ranges: ranges };
      const { out: mapped } = await runPart(streamingMap, byCents, csv, env);
      const outputs: string[] = [];
      for (const [part, lines] of shuffled(mapped, 4).entries()) {
        const own = { ...env, mapreduce_task_partition: String(part) };
        outputs.push((await runPart(streamingReduce, byCents, lines, own)).out.toString());
      }
      expect(outputs.every((each) => each.length > 500)).toBe(true);
      const expected = rows
        .map((row) => row.trim().split(","))
        .toSorted(
          ([one, few], [other, many]) => Number(few) - Number(many) || (one! < other! ? -1 : 1),
        );
      expect(outputs.join("")).toBe(
        expected.map(([merchant, cents]) => `${cents}\t${merchant}\n`).join(""),
      );
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  it("fails without ranges, and explains how to sample them", async () => {
    const env = { ...SORTED, mapreduce_job_reduces: "2" };
    const { code, error } = await runPart(streamingMap, byCents, csv, env);
    expect([code, error]).toEqual([1, expect.stringContaining("quorate.ranges=ranges.json")]);
    const gone = { ...env, quorate_ranges: "/nowhere" };
    const { error: other } = await runPart(streamingMap, byCents, csv, gone);
    expect(other).toContain("cannot read the key ranges from /nowhere");
    const one = await runPart(streamingMap, byCents, csv, {
      ...SORTED,
      mapreduce_job_reduces: "1",
    });
    expect(one.code).toBe(0); // A single partition needs no ranges.
  });
});
