/** Every way to read a text gives the same records, in every encoding and with every line end. */
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import * as records from "@quorate/records";
import { VirtualClock } from "@quorate/runtime/testing";
import type { Batch, Source } from "@quorate/stream";
import { filesSource } from "@quorate/stream/files";
import { linesSource } from "@quorate/stream/lines";
import { afterAll, describe, expect, it } from "vitest";
import * as mapreduce from "../src/index.ts";
import { RecordView } from "../src/job/record-view.ts";
import { streamingMap } from "../src/streaming/index.ts";
import { runPart, viaHadoop } from "./streaming/run-part.ts";

const root = mkdtempSync(join(tmpdir(), "quorate-reading-paths-"));
afterAll(() => rmSync(root, { recursive: true }));

const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, "utf16le");
const bytewise = (bytes: string) => (text: string) =>
  Buffer.from(text.replaceAll(/[上€]/g, bytes), "latin1");

/** In UTF-16, 上 contains the byte of LF. */
const ENCODINGS = [
  { name: "UTF-8", letter: "上", encode: (text: string) => Buffer.from(text) },
  {
    name: "UTF-8 with a BOM",
    letter: "上",
    encode: (text: string) => Buffer.from(`\ufeff${text}`),
  },
  { name: "UTF-16LE", letter: "上", encode: utf16 },
  { name: "UTF-16BE", letter: "上", encode: (text: string) => utf16(text).swap16() },
  { name: "GB18030", letter: "上", encode: bytewise("\xc9\xcf"), encoding: "gb18030" },
  { name: "Windows-1252", letter: "€", encode: bytewise("\x80"), encoding: "windows-1252" },
];

const fields = { city: "text", id: "text" } as const;
const ID = "1234567890123456789";
const ROWS = [
  { city: "@", id: "1" },
  { city: "two\nlines", id: ID },
  { city: "Oslo", id: "@" },
];
const OBJECTS = [
  '{"city":"@","id":1}',
  `{"city":"two\\nlines","id":${ID}}`,
  '{"city":"Oslo","id":"@"}',
];
const delimited = (delimiter: string): string =>
  `Report\n\ncity,id\n@,1\n"two\nlines",${ID}\n\nOslo,@`.replaceAll(",", delimiter);

/** `@` stands for the encoding's letter. */
const FORMATS = [
  {
    kind: "text",
    text: "a @\n\nb\n@",
    expected: ["a @", "", "b", "@"],
    format: records.textLines,
    input: mapreduce.textLines,
  },
  { kind: "CSV", text: delimited(";"), format: records.csvRows, input: mapreduce.csvFiles },
  { kind: "TSV", text: delimited("\t"), format: records.csvRows, input: mapreduce.csvFiles },
  {
    kind: "JSON lines",
    text: OBJECTS.join("\n"),
    format: records.jsonLines,
    input: mapreduce.jsonLines,
  },
  {
    kind: "JSON array",
    text: `[\n  ${OBJECTS.join(",\n  ")}\n]`,
    format: records.jsonArray,
    input: mapreduce.jsonArrays,
  },
];

interface Sample {
  readonly bytes: Buffer;
  readonly format: records.RecordFormat<unknown>;
  readonly input: (path: string) => mapreduce.Input;
  readonly value: (record: mapreduce.InputRecord) => unknown;
}

const PATHS: Readonly<Record<string, (sample: Sample) => Promise<unknown[]>>> = {
  readRecords: ({ bytes, format }) =>
    Readable.from(records.readRecords(pipe(bytes), format)).toArray(),
  "MapReduce, whole file": (sample) => readSplits(sample, save(sample.bytes), 2 ** 30),
  "MapReduce, splits": (sample) => readSplits(sample, save(sample.bytes), 7),
  "MapReduce, standard input": (sample) => readSplits(sample, "-", 7),
  "Hadoop task, pipe": (sample) => runMapper(sample, sample.bytes, {}),
  "Hadoop task, splits of a local file": async (sample) => {
    const file = `file:${save(sample.bytes)}`;
    const split = (start: number, end: number) =>
      runMapper(sample, Buffer.from("ignored\n"), taskSettings(file, start, end));
    const { length } = sample.bytes;
    const middle = Math.ceil(length / 2);
    return [...(await split(0, middle)), ...(middle < length ? await split(middle, length) : [])];
  },
  "stream, file": ({ bytes, format }) => collect(filesSource({ directory: save(bytes), format })),
  "stream, standard input": ({ bytes, format }) => collect(linesSource(pipe(bytes), { format })),
};

const CASES = ENCODINGS.flatMap((encoding) =>
  FORMATS.map((format) => ({ ...encoding, ...format })),
);

describe.each(CASES)("$kind in $name", (row) => {
  const options = row.encoding ? { encoding: row.encoding } : {};
  const isText = row.kind === "text";
  const isDelimited = row.format === records.csvRows;
  const sampleOf = (text: string): Sample => ({
    bytes: row.encode(text.replaceAll("@", row.letter)),
    format: (row.format as typeof records.csvRows)(isText ? options : { ...options, fields }),
    input: (path) => row.input(path, options),
    value: (record) =>
      isText ? record.text() : { city: record.field("city"), id: record.field("id") },
  });
  /** A line break in a quoted field is part of the value. */
  const expectedWith = (lineEnd: string): unknown[] => {
    const json = JSON.stringify(row.expected ?? ROWS).replaceAll("@", row.letter);
    return JSON.parse(
      isDelimited ? json.replace("\\n", JSON.stringify(lineEnd).slice(1, -1)) : json,
    );
  };

  async function expectOnAllPaths(text: string, expected: unknown[]): Promise<void> {
    const sample = sampleOf(text);
    for (const [path, read] of Object.entries(PATHS))
      expect(await read(sample), path).toEqual(expected);
    // Hadoop can pass only lines.
    if (row.kind === "JSON array") return;
    for (const file of ["hdfs://nn/file", "hdfs://nn/file.gz"]) {
      const settings = taskSettings(file, 0, sample.bytes.length);
      expect(await runMapper(sample, viaHadoop(sample.bytes), settings), file).toEqual(expected);
    }
  }

  it("has no records in an empty file", async () => {
    await expectOnAllPaths("", []);
  });

  it.each(["\n", "\r\n", "\r"])("has the same records with %j line ends", async (end) => {
    for (const text of [row.text, `${row.text}\n`]) {
      await expectOnAllPaths(text.replaceAll("\n", end), expectedWith(end));
    }
  });

  it("has the same records in a log that is followed while it grows", async () => {
    for (const end of ["\n", "\r\n", "\r"]) {
      const sample = sampleOf(`${row.text}\n`.replaceAll("\n", end));
      const expected = expectedWith(end);
      expect(await follow(sample, expected.length), JSON.stringify(end)).toEqual(expected);
    }
  });
});

/** Delivers three bytes at a time, which splits characters and CR LF. */
async function* pipe(bytes: Buffer): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 3) yield bytes.subarray(at, at + 3);
}

function save(bytes: Buffer): string {
  const path = join(mkdtempSync(join(root, "input-")), "a file");
  writeFileSync(path, bytes);
  return path;
}

async function readSplits(sample: Sample, path: string, splitBytes: number): Promise<unknown[]> {
  const input = sample.input(path);
  const record = new RecordView(path);
  const options = { maxRecordBytes: 1_000, ...(path === "-" && { stream: pipe(sample.bytes) }) };
  const values: unknown[] = [];
  for (const split of await input.splits({ splitBytes })) {
    for await (const batch of input.read(split, options)) {
      record.useBatch(batch);
      for (let index = 0; index < batch.count; index++) {
        record.moveTo(index);
        values.push(sample.value(record));
      }
    }
  }
  return values;
}

function taskSettings(file: string, start: number, end: number): Record<string, string> {
  return {
    mapreduce_map_input_file: file,
    mapreduce_map_input_start: String(start),
    mapreduce_map_input_length: String(end - start),
    mapreduce_input_fileinputformat_split_minsize: "9223372036854775807",
    textinputformat_record_delimiter: "\n",
  };
}

async function runMapper(
  sample: Sample,
  stdin: Buffer,
  settings: Record<string, string>,
): Promise<unknown[]> {
  const job = mapreduce.defineMapJob({
    name: "echo",
    input: sample.input("unused"),
    map: (record, write) => write(sample.value(record)),
    output: mapreduce.jsonLinesFiles(),
  });
  const { code, out, error } = await runPart(streamingMap, job, stdin, settings);
  if (code !== 0) throw new Error(error);
  return out
    .toString()
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line) as unknown);
}

/** Reads a source until it ends, or until it has delivered `count` records. */
async function collect(source: Source<unknown>, count = Infinity): Promise<unknown[]> {
  const { signal } = new AbortController();
  const reader = await source.open({
    id: "in",
    subtask: 0,
    subtasks: 1,
    positions: new Map(),
    signal,
  });
  const values: unknown[] = [];
  for await (const batch of reader as AsyncIterable<Batch<unknown>>) {
    if (values.push(...batch.records) >= count) break;
  }
  return values;
}

/** Follows a log that gets its last bytes while the source waits for the first time. */
function follow({ bytes, format }: Sample, count: number): Promise<unknown[]> {
  const path = save(bytes.subarray(0, -5));
  const clock = new VirtualClock();
  const setTimer = clock.setTimer.bind(clock);
  let rest = bytes.subarray(-5);
  clock.setTimer = (delayMs, callback) => {
    appendFileSync(path, rest);
    rest = Buffer.alloc(0);
    setImmediate(() => void clock.advance(delayMs));
    return setTimer(delayMs, callback);
  };
  const options = { directory: dirname(path), format, follow: true, pollMs: 500 };
  return collect(filesSource(options, { clock }), count);
}
