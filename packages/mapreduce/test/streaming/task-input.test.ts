import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { csvFiles, customInput, defineMapJob, fixedRecords, type Input } from "../../src/index.ts";
import { type Job, jsonLines, textFiles, textLines } from "../../src/index.ts";
import { averageByKey, distinct, wordCount } from "../../src/jobs/index.ts";
import { streamingMap } from "../../src/streaming/index.ts";
import { echo } from "./jobs/catalog.ts";
import { runPart } from "./run-part.ts";

const directory = mkdtempSync(join(tmpdir(), "quorate-task-input-"));
afterAll(() => rmSync(directory, { recursive: true }));
const PATH = join(directory, "a file");

const REMOTE = {
  mapreduce_map_input_file: "hdfs://nn/file",
  mapreduce_map_input_start: "0",
  textinputformat_record_delimiter: "\n",
};
const WHOLE = { ...REMOTE, mapreduce_input_fileinputformat_split_minsize: "9223372036854775807" };

async function output(job: Job, stdin: Buffer | string, env = {}): Promise<string> {
  const { code, out, error } = await runPart(streamingMap, job, stdin, env);
  return code === 0 ? out.toString() : error;
}

describe("a mapper reads the same records as a local run", () => {
  it("skips blank JSON lines in every split", async () => {
    const job = echo(jsonLines("unused"));
    for (const env of [{}, REMOTE, { ...REMOTE, mapreduce_map_input_start: "99" }]) {
      expect(await output(job, "1\n\n  \r\n2\n", env)).toBe('"1"\n"2"\n');
    }
  });

  it("reads fixed-size records from a local file", async () => {
    writeFileSync(PATH, "ab\ncd\r");
    const env = { mapreduce_map_input_file: `file:${PATH}`, mapreduce_map_input_length: "6" };
    const job = echo(fixedRecords("unused", { recordBytes: 2 }));
    expect(await output(job, "", env)).toBe('"ab"\n"\\nc"\n"d\\r"\n');
  });
});

describe("a mapper fails if Hadoop's lines could give other records", () => {
  const text = textLines("unused");
  const singleLine = csvFiles("unused", { multiline: false });
  const large = { ...REMOTE, mapreduce_input_fileinputformat_split_minsize: "2000000" };
  const marked = { ...WHOLE, mapreduce_map_input_length: "7" };
  it.each<[string, Input, string | Buffer, object]>([
    ["record.delimiter", text, "a\n", { mapreduce_map_input_file: "s3a://b/file" }],
    ["utf-16le; use --whole-files", text, Buffer.from("\ufeffa", "utf16le"), REMOTE],
    ["end with CR; use --whole-files", text, "a\rb\rc\rd\n", REMOTE],
    ["its encoding is gbk", textLines("unused", { encoding: "gbk" }), "a\n", REMOTE],
    ["remove the option", textLines("unused", { encoding: "gbk" }), "éa\n", marked],
    ["quoted fields may contain newlines", csvFiles("unused"), "city\n", large],
    ["minsize is below", singleLine, "city\n", REMOTE],
    ["set the delimiter option", singleLine, "city;total\nRome;1\n", large],
    ["must be UTF-8", textLines("-", { encoding: "gbk" }), "a\n", { map_input_start: "9" }],
    ["file: URI", fixedRecords("unused", { recordBytes: 2 }), "a\n", WHOLE],
    ["a custom input", customInput({ splits: () => [], async *read() {} }), "a\n", {}],
    ["-inputformat", singleLine, "city\n", { mapred_input_format_class: "CombineTextInputFormat" }],
  ])("%s", async (message, input, stdin, env) => {
    const result = await runPart(streamingMap, echo(input), stdin, { ...env });
    expect(result).toMatchObject({ code: 1, error: expect.stringContaining(message) });
  });
});

describe("a mapper's output", () => {
  const input = textLines("unused");

  it("has nothing from a skipped record, which is counted", async () => {
    const job = defineMapJob<string>({
      name: "picky",
      input,
      map(record, write, context) {
        write(record.text());
        context.count("seen");
        if (record.text() === "bad") throw new Error("rejected");
      },
      output: textFiles(),
    });
    const env = { quorate_skip_bad: "1" };
    const { out, error } = await runPart(streamingMap, job, "a\nbad\nb\n", env);
    expect(out.toString()).toBe("a\nb\n");
    expect(error).toContain("reporter:counter:picky,seen,2\n");
    expect(error).toContain("reporter:counter:Quorate,Bad records skipped,1\n");
    expect(await output(job, "bad\nbad\n", env)).toContain("more than 1 bad records");
    const key = (): string => "all";
    const average = averageByKey({ input, key, value: (record) => Number(record.text()) });
    expect(await output(average, "1\nbad\n", env)).toBe(await output(average, "1\n"));
  });

  it("has no bytes that the encoding rejects, even if the job does not decode them", async () => {
    const job = distinct({ input: textLines("unused", { encoding: "gb18030" }) });
    expect(await output(job, Buffer.of(0x61, 0x81, 0x20, 0x0a))).toContain("bad-record");
  });

  it("is combined with quorate.map.combine", async () => {
    const env = { quorate_map_combine: "true" };
    expect(await output(wordCount({ input }), "b a b\nb\n", env)).toBe("b\t3\na\t1\n");
    expect(await output(distinct({ input }), "a\t\n\na\t\n", env)).toBe("a\x0e)\t\n\t\n");
  });

  it("is rejected if Hadoop would change its line ends", async () => {
    const job = defineMapJob<string>({
      name: "return",
      input,
      map: (_, write) => write("a\rb"),
      output: textFiles(),
    });
    const env = { ...REMOTE, stream_map_streamprocessor: "map" };
    expect(await output(job, "a\n", env)).toContain("contains a CR");
  });
});

it("combines more distinct keys than its table holds, and loses no count", async () => {
  const words = Array.from({ length: 200_000 }, (_, at) => `w${at}`);
  const job = wordCount({ input: textLines("unused") });
  const lines = await output(job, `a a ${words.join(" ")}\na a a\n`, {
    quorate_map_combine: "true",
  });
  expect(lines === `a\t2\n${words.join("\t1\n")}\t1\na\t3\n`).toBe(true);
});
