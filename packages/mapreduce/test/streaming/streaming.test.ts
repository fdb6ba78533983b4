import { PassThrough, Readable, Writable } from "node:stream";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { descending } from "../../src/codec/tuple.ts";
import { float64, uint } from "../../src/codec/numbers.ts";
import { json, utf8 } from "../../src/codec/text.ts";
import { textLines } from "../../src/input/text-input.ts";
import { grep, join, wordCount } from "../../src/jobs/index.ts";
import { defineJob, sortBy } from "../../src/job/define-job.ts";
import { defineMapJob } from "../../src/job/define-map-job.ts";
import { partitionedDirectories } from "../../src/output/partitioned-directories.ts";
import { jsonLinesFiles, textFiles } from "../../src/output/text-files.ts";
import { streamingCombine, streamingMap, streamingReduce } from "../../src/streaming/index.ts";
import { runPart } from "./run-part.ts";

const input = textLines("/never/read");

/** Sorts lines like `LC_ALL=C sort`. */
function sorted(lines: Buffer): Buffer {
  const all = lines.toString("latin1").split("\n").slice(0, -1);
  return Buffer.from(
    all
      .sort()
      .map((line) => `${line}\n`)
      .join(""),
    "latin1",
  );
}

const linesOf = (text: string): string[] => text.split("\n").slice(0, -1);

function useFakeClock(): void {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
}

describe("a job on Hadoop Streaming", () => {
  it("map writes lines of key, TAB and value that other programs can read", async () => {
    const { code, out } = await runPart(streamingMap, wordCount({ input }), "the Öl of\nthe\n");
    expect([code, out.toString()]).toEqual([0, "the\t1\nÖl\t1\nof\t1\nthe\t1\n"]);
  });

  it("map, sort, combine and reduce count words", async () => {
    const job = wordCount({ input });
    const text = "the end of the beginning of the end\n".repeat(500);
    const { out: mapped } = await runPart(streamingMap, job, text);
    const { out: combined } = await runPart(streamingCombine, job, sorted(mapped));
    expect(combined.toString()).toBe("beginning\t500\nend\t1000\nof\t1000\nthe\t1500\n");
    for (const lines of [sorted(mapped), combined]) {
      const { code, out } = await runPart(streamingReduce, job, lines);
      expect([code, out.toString()]).toEqual([0, combined.toString()]);
    }
  });

  it("keys and values with tabs and newlines survive the shuffle, in key order", async () => {
    const text = fc.oneof(
      fc.string({ unit: "grapheme" }),
      fc.constantFrom("", "a\tb", "a", "a\nb", "\r", "\ufeff", "a\u0000", "\u000e", "a\u000eb"),
    );
    const codecs = fc.constantFrom(utf8, descending(utf8));
    await fc.assert(
      fc.property(fc.array(fc.tuple(text, fc.jsonValue())), codecs, async (pairs, key) => {
        const job = defineJob<string, unknown, unknown>({
          name: "group",
          input,
          key,
          value: json(),
          map: (record, out) => {
            const [name, value] = record.json() as [string, unknown];
            out.emit(name, value);
          },
          reduce: (name, values, write) => write([name, [...values]]),
          output: jsonLinesFiles(),
        });
        const records = pairs.map((pair) => `${JSON.stringify(pair)}\n`).join("");
        const { out: mapped } = await runPart(streamingMap, job, records);
        const { code, out } = await runPart(streamingReduce, job, sorted(mapped));
        expect(code).toBe(0);
        const groups = new Map<string, string[]>();
        for (const [name, value] of pairs) {
          groups.set(name, [...(groups.get(name) ?? []), JSON.stringify(value)]);
        }
        const direction = key === utf8 ? 1 : -1;
        const expected = [...groups].sort(
          ([one], [other]) => direction * Buffer.compare(Buffer.from(one), Buffer.from(other)),
        );
        const found = linesOf(out.toString()).map(
          (line) => JSON.parse(line) as [string, unknown[]],
        );
        expect(
          found.map(([name, values]) => [name, values.map((each) => JSON.stringify(each)).sort()]),
        ).toEqual(expected.map(([name, values]) => [name, values.sort()]));
      }),
    );
  });

  it("numeric keys sort numerically, and numeric values are exact", async () => {
    await fc.assert(
      fc.property(fc.array(fc.double({ noNaN: true })), async (numbers) => {
        const job = defineJob<number, number, string>({
          name: "numbers",
          input,
          key: float64,
          value: float64,
          map: (record, pairs) => pairs.emit(Number(record.text()), Number(record.text())),
          reduce: (key, values, write) => {
            for (const value of values) write(`${key} ${value}`);
          },
          output: textFiles(),
        });
        const { out: mapped } = await runPart(
          streamingMap,
          job,
          numbers.map((each) => `${each}\n`).join(""),
        );
        const { code, out } = await runPart(streamingReduce, job, sorted(mapped));
        const expected = numbers.map((each) => each + 0).sort((one, other) => one - other);
        expect([code, linesOf(out.toString())]).toEqual([
          0,
          expected.map((each) => `${each} ${each}`),
        ]);
      }),
    );
  });

  it("with a secondary sort, lines sorted by two fields give the values in their order", async () => {
    const job = defineJob<string, number, unknown>({
      name: "latest",
      input,
      key: utf8,
      value: uint,
      map: (record, pairs) => {
        const [key = "", value] = record.text().split(" ");
        pairs.emit(key, Number(value));
      },
      sort: sortBy((value) => value, descending(uint)),
      reduce: (key, values, write) => write({ key, values: [...values] }),
      output: jsonLinesFiles(),
    });
    const { out: mapped } = await runPart(streamingMap, job, "b 1\na 7\na 1000\nb 300\na 9\n");
    const { out } = await runPart(streamingReduce, job, sorted(mapped));
    expect(out.toString()).toBe('{"key":"a","values":[1000,9,7]}\n{"key":"b","values":[300,1]}\n');
  });

  it("a group larger than the buffer is spilled to disk", async () => {
    const job = defineJob<string, string, string>({
      name: "large",
      input,
      key: utf8,
      value: utf8,
      map: () => undefined,
      reduce: (key, values, write) => {
        let count = 0;
        let bytes = 0;
        for (const value of values) {
          count += 1;
          bytes += value.length;
        }
        write(`${key} ${count} ${bytes}`);
      },
      output: textFiles(),
    });
    const line = `key\t${"v".repeat(100_000)}\n`;
    async function* lines(): AsyncIterable<Buffer> {
      for (let index = 0; index < 800; index += 1) yield Buffer.from(line);
    }
    const stdout = new PassThrough();
    const collected = stdout.toArray();
    const code = await streamingReduce(job, Readable.from(lines()), stdout, new PassThrough(), {});
    stdout.end();
    expect([code, Buffer.concat(await collected).toString()]).toEqual([0, "key 800 80000000\n"]);
  });

  it("a job without a reduce writes its records as lines", async () => {
    const { code, out } = await runPart(streamingMap, grep({ input, pattern: "b" }), "ab\nc\nb\n");
    expect([code, out.toString()]).toEqual([0, "ab\nb\n"]);
    const reduced = await runPart(streamingReduce, grep({ input, pattern: "b" }), "");
    expect(reduced).toMatchObject({ code: 1, error: expect.stringContaining("-numReduceTasks 0") });
  });

  it("settings assign each input file to a source of a join", async () => {
    const side = { input, key: (record: { text(): string }) => record.text(), value: () => 1 };
    const job = join({ left: side, right: side });
    const settings = { quorate_source_0: "/orders/", quorate_source_1: "/users/" };
    const env = { ...settings, mapreduce_map_input_file: "/data/users/part-0" };
    expect((await runPart(streamingMap, job, "x\n", env)).out.toString()).toMatch(/\[1,1\]\n$/);
    const other = await runPart(streamingMap, job, "x\n", {
      mapreduce_map_input_file: "/elsewhere",
    });
    expect(other).toMatchObject({ code: 1, error: expect.stringContaining("quorate.source.0=") });
  });

  it("counters and status are reported on stderr, and nothing is counted twice", async () => {
    useFakeClock();
    const job = defineMapJob<string>({
      name: "a, job",
      input,
      map: (record, write, context) => {
        vi.advanceTimersByTime(10);
        context.count("seen");
        if (record.text() === "b") context.count("b, c", 5);
        write("");
      },
      output: textFiles(),
    });
    const { error } = await runPart(streamingMap, job, "a\nb\n".repeat(600));
    const counters = new Map<string, number>();
    for (const line of linesOf(error)) {
      if (line.startsWith("reporter:status:")) continue;
      const [, name = "", by] = /^reporter:counter:(a  job,[^,]+),(\d+)$/.exec(line) ?? [];
      counters.set(name, (counters.get(name) ?? 0) + Number(by));
    }
    expect(Object.fromEntries(counters)).toEqual({
      "a  job,seen": 1_200,
      "a  job,b  c": 3_000,
    });
    expect(error.match(/^reporter:status:\d+ records$/gm)).toHaveLength(11);
  });

  it.each([
    ["one key", "a\na\na\na\n"],
    ["several keys", "a\nb\nc\nd\n"],
  ])("a slow reducer of %s reports its status", async (_, text) => {
    useFakeClock();
    const job = defineJob({
      name: "slow",
      input,
      key: utf8,
      value: utf8,
      map: (record, pairs) => pairs.emit(record.text(), "x"),
      reduce(_key, values, write) {
        for (const value of values) {
          vi.advanceTimersByTime(1_000);
          write(value);
        }
      },
      output: textFiles(),
    });
    const { error } = await runPart(
      streamingReduce,
      job,
      (await runPart(streamingMap, job, text)).out,
    );
    expect(error.match(/^reporter:status:/gm)).toHaveLength(3);
  });

  it("a failure is exit code 1, with the record's place on stderr", async () => {
    const job = defineMapJob<string>({
      name: "failing",
      input,
      map: (record) => {
        if (record.text() === "bad") throw new RangeError("no such thing");
      },
      output: textFiles(),
    });
    const env = { mapreduce_map_input_file: "/data/a" };
    const { code, error } = await runPart(streamingMap, job, "good\nbad\n", env);
    expect(code).toBe(1);
    expect(error).toContain(
      "bad-record: map threw RangeError: no such thing (/data/a, line 2, byte 5)",
    );
  });

  it.each([
    [
      "compressed",
      defineMapJob({ name: "x", input, map: () => undefined, output: textFiles({ gzip: true }) }),
      "is compressed",
    ],
    [
      "partitioned",
      defineMapJob<string>({
        name: "x",
        input,
        map: (record, write) => write(record.text()),
        output: partitionedDirectories<string>((of) => ({ of }), textFiles()),
      }),
      "creates directories",
    ],
  ])("a %s output is rejected", async (_, job, reason) => {
    const { code, error } = await runPart(streamingMap, job, "a\n");
    expect([code, error]).toEqual([
      1,
      expect.stringContaining(
        `invalid-job: the job cannot run on Hadoop Streaming: its output ${reason}`,
      ),
    ]);
  });

  it("a value that is not a number fails the task", async () => {
    const { code, error } = await runPart(streamingReduce, wordCount({ input }), "the\tone\n");
    expect([code, error]).toEqual([1, expect.stringContaining('a value is not a number: "one"')]);
  });

  it("a slow reader of stdout applies backpressure", async () => {
    let most = 0;
    let written = 0;
    const slow = new Writable({
      highWaterMark: 1_000,
      write: (chunk: Buffer, _, done) => {
        written += chunk.length;
        setImmediate(done);
      },
    });
    async function* lines(): AsyncIterable<Buffer> {
      for (let index = 0; index < 40; index += 1) {
        most = Math.max(most, index * 100_000 - written);
        yield Buffer.from("x".repeat(99_999) + "\n");
      }
    }
    const job = grep({ input, pattern: "x" });
    expect(await streamingMap(job, Readable.from(lines()), slow, new PassThrough(), {})).toBe(0);
    expect(written).toBe(4_000_000);
    expect(most).toBeLessThan(3_000_000);
  });

  it("a closed stdout (EPIPE) stops the task without a message", async () => {
    const gone = new Writable({
      write: (_, __, done) => done(Object.assign(new Error("write EPIPE"), { code: "EPIPE" })),
    });
    const stderr = new PassThrough();
    const job = grep({ input, pattern: "x" });
    const code = await streamingMap(job, Readable.from([Buffer.from("x\n")]), gone, stderr, {});
    expect([code, stderr.read()]).toEqual([141, null]);
  });
});
