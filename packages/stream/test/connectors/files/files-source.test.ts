import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { FileSystemError } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ARCHIVES_SPLIT } from "../../../src/connectors/files/log-archives.ts";
import { csvRows, filesSink, filesSource, jsonLines, textLines } from "../../../src/files.ts";
import {
  type Batch,
  createPipeline,
  memoryCheckpoints,
  MemorySink,
  runPipeline,
  type Source,
} from "../../../src/index.ts";
import {
  append,
  batchesOf,
  diskWith,
  Follower,
  lines,
  opened,
  positionsOf,
  recordsOf,
} from "./reading.ts";

describe("filesSource", () => {
  it("announces all files, reads them in name order, and ends each with its last batch", async () => {
    const disk = await diskWith({ a: "1\n2\n3\n", b: "4\n", ".hidden": "no\n" });
    const source = filesSource({ ...lines, readBytes: 4 }, { fileSystem: disk });
    const batches = await batchesOf(source);
    const seen = batches.map(({ split, records, isLast }) => [split, records, isLast ?? false]);
    expect(seen).toEqual([
      [ARCHIVES_SPLIT, [], true],
      ["a", [], false],
      ["b", [], false],
      ["a", ["1", "2"], false],
      ["a", ["3"], false],
      ["a", [], true],
      ["b", ["4"], false],
      ["b", [], true],
    ]);
  });

  it("resumes exactly after any batch, whatever the read size", async () => {
    const line = fc
      .string({ unit: "grapheme", maxLength: 8 })
      .filter((text) => !/[\r\n]/.test(text));
    const content = fc.record({
      all: fc.array(fc.tuple(line, fc.constantFrom("\n", "\r\n")), {
        minLength: 1,
        maxLength: 12,
      }),
      hasEnd: fc.boolean(),
      readBytes: fc.integer({ min: 1, max: 20 }),
    });
    await fc.assert(
      fc.property(content, async ({ all, hasEnd, readBytes }) => {
        const text = all.map(([one, end]) => one + end).join("") + (hasEnd ? "" : "last é");
        const expected = [...all.map(([one]) => one), ...(hasEnd ? [] : ["last é"])];
        const disk = await diskWith({ a: text });
        const options = { ...lines, readBytes };
        const batches = await batchesOf(filesSource(options, { fileSystem: disk }));
        expect(batches.flatMap(({ records }) => records)).toEqual(expected);
        let before = 0;
        for (const { records, position } of batches.filter(({ split }) => split === "a")) {
          before += records.length;
          const after = await recordsOf(disk, options, new Map([["a", position]]));
          expect(after).toEqual(expected.slice(before));
        }
      }),
      { numRuns: 40 },
    );
  });

  it("follows files that grow, reads a line once it is complete, and finds new files", async () => {
    const disk = await diskWith({ a: "1\nhal" });
    const clock = new VirtualClock();
    const stop = new AbortController();
    const source = filesSource({ ...lines, follow: true }, { fileSystem: disk, clock });
    const iterator = await opened(source, new Map(), stop.signal);
    const next = async (): Promise<readonly string[]> => (await iterator.next()).value.records;
    expect([await next(), await next(), await next()]).toEqual([[], [], ["1"]]);
    const waiting = next();
    await append(disk, "a", "f\n");
    await append(disk, "b", "new\n");
    await clock.advance(1_000);
    const read = [...(await waiting)];
    while (read.length < 2) {
      const more = next();
      await clock.advance(1_000);
      read.push(...(await more));
    }
    expect(read.toSorted()).toEqual(["half", "new"]);
    const done = iterator.next();
    stop.abort();
    await clock.advance(1_000);
    expect((await consumed(iterator, done)).done).toBe(true);
  });

  it("reads a finished file from its start once it no longer starts with what was read", async () => {
    const disk = await diskWith({ a: "one\ntwo\n" });
    const positions = new Map([
      ["a", (await batchesOf(filesSource(lines, { fileSystem: disk }))).at(-1)?.position],
    ]);
    disk.file("/in/a").truncate(4);
    expect(await recordsOf(disk, lines, positions)).toEqual(["one"]);
  });

  it.each([
    ["renamed", (text: string) => text],
    ["renamed and compressed", (text: string) => gzipSync(text)],
  ])("resumes a log that was %s, and reads the new log from its start", async (_, pack) => {
    const log = Array.from({ length: 200 }, (__, at) => `record ${at}\n`).join("");
    const disk = await diskWith({ "app.log": log.slice(0, 1_000) });
    const batches = await batchesOf(
      filesSource({ ...lines, lastLine: "wait" }, { fileSystem: disk }),
    );
    const positions = new Map(batches.map(({ split, position }) => [split as string, position]));
    await disk.remove("/in/app.log");
    await append(disk, "app.log.1", pack(log));
    await append(disk, "app.log", "record of today\n");
    const first = batches.flatMap(({ records }) => records);
    const rest = await recordsOf(disk, lines, positions);
    expect([...first, ...rest.filter((one) => one !== "record of today")].join("\n")).toBe(
      log.trim(),
    );
    expect(rest.filter((one) => one === "record of today")).toHaveLength(1);
  });

  it("reads the rest of a rotated log whose new name does not match, and no other file", async () => {
    const disk = await diskWith({ "app.log": "one\n", "app.log.1": "old\n", "db.log": "no\n" });
    const options = { ...lines, matches: (name: string) => name === "app.log" };
    const batches = await batchesOf(filesSource(options, { fileSystem: disk }));
    expect(batches.flatMap(({ records }) => records)).toEqual(["one"]);
    const positions = new Map(batches.map(({ split, position }) => [split as string, position]));
    await append(disk, "app.log", "two\n");
    await disk.rename("/in/app.log.1", "/in/app.log.2");
    await disk.rename("/in/app.log", "/in/app.log.1");
    await append(disk, "app.log", "three\n");
    expect((await recordsOf(disk, options, positions)).toSorted()).toEqual(["three", "two"]);
  });

  it("a log that is rotated while it is followed loses and repeats nothing", async () => {
    const disk = await diskWith({ "app.log": "one\n" });
    const clock = new VirtualClock();
    const source = filesSource({ ...lines, follow: true }, { fileSystem: disk, clock });
    const iterator = await opened(source);
    const read: string[] = [];
    const until = async (record: string): Promise<void> => {
      while (!read.includes(record)) {
        const next = iterator.next();
        await clock.advance(1_000);
        read.push(...(await next).value.records);
      }
    };
    await until("one");
    await append(disk, "app.log", "two, before\n");
    await disk.rename("/in/app.log", "/in/app.log.1");
    await append(disk, "app.log", "three, of a new file\n");
    await until("three, of a new file");
    await append(disk, "app.log", "four\n");
    await until("four");
    expect(read).toEqual(["one", "two, before", "three, of a new file", "four"]);
  });

  it("reads an unterminated last line, and reports it and reads it whole if it grows", async () => {
    const disk = await diskWith({ a: "login ann\nlogin bo" });
    const batches = await batchesOf(filesSource(lines, { fileSystem: disk }));
    expect(batches.flatMap(({ records }) => records)).toEqual(["login ann", "login bo"]);
    const positions = new Map([["a", batches.at(-1)?.position]]);
    expect(await recordsOf(disk, lines, positions)).toEqual([]);
    await append(disk, "a", "b\nlogin cy\n");
    using warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    for (const options of [lines, { ...lines, lastLine: "read" as const }])
      expect(await recordsOf(disk, options, positions)).toEqual(["login bob", "login cy"]);
    expect(warnings).toHaveBeenCalledOnce();
  });

  it.each([
    ["UTF-8", (text: string) => Buffer.from(text)],
    ["UTF-16", (text: string) => Buffer.from(text, "utf16le")],
    ["gzip", (text: string) => gzipSync(text)],
  ])("continues after the line end of a last line that was read, in %s", async (_, encode) => {
    const read = async (...pieces: string[]): Promise<string[]> => {
      const disk = await diskWith({});
      const batches: Batch<string>[] = [];
      for (const piece of pieces) {
        await append(disk, "a", encode(piece));
        const source = filesSource(lines, { fileSystem: disk });
        batches.push(...(await batchesOf(source, positionsOf(batches))));
      }
      return batches.flatMap(({ records }) => records);
    };
    expect(await read("\ufeffa\nb", "\nc\n")).toEqual(["a", "b", "c"]);
    expect(await read("\ufeffa\r\nb", "\r", "\n", "c")).toEqual(["a", "b", "c"]);
    expect(await read("\ufeffa\rb", "\rc\r")).toEqual(["a", "b", "c"]);
    expect(await read("\ufeffa\nb", "c\n")).toEqual(["a", "b", "bc"]);
  });

  it("continues after a last line that got its line end before the log was compressed", async () => {
    const disk = await diskWith({ "app.log": "\ufeffa\nb" });
    const positions = positionsOf(await batchesOf(filesSource(lines, { fileSystem: disk })));
    await disk.remove("/in/app.log");
    await append(disk, "app.log.1.gz", gzipSync("\ufeffa\nb\nc\n"));
    expect(await recordsOf(disk, lines, positions)).toEqual(["c"]);
  });

  it.each([
    ["gets only its line end", "1\n2", "\n3\n", [3]],
    ["gets only a CRLF", "1\r\n2", "\r\n3\r\n", [3]],
    ["was invalid", "1\n[2", "]\n3\n", [[2], 3]],
  ])("continues after a last line that %s", async (_, first, second, expected) => {
    const disk = await diskWith({ a: first });
    const options = { directory: "/in", format: jsonLines(), onInvalid() {} };
    const positions = positionsOf(await batchesOf(filesSource(options, { fileSystem: disk })));
    await append(disk, "a", second);
    expect(await recordsOf(disk, options, positions)).toEqual(expected);
  });

  it("follows a file that is larger than a read", async () => {
    const numbers = Array.from({ length: 100 }, (_, at) => `${at}`);
    const disk = await diskWith({ a: `${numbers.join("\n")}\n` });
    const iterator = await opened(
      filesSource({ ...lines, follow: true, readBytes: 10 }, { fileSystem: disk }),
    );
    const read: string[] = [];
    while (read.length < 100) read.push(...(await iterator.next()).value.records);
    expect(read).toEqual(numbers);
  });

  it("a followed file stops holding the watermark back until it grows again", async () => {
    const disk = await diskWith({ monday: "1\n", tuesday: "2\n" });
    const clock = new VirtualClock();
    const source = filesSource({ ...lines, follow: true }, { fileSystem: disk, clock });
    const iterator = await opened(source);
    const batches: Batch<string>[] = [];
    const until = async (isFound: (batch: Batch<string>) => boolean): Promise<void> => {
      while (!batches.some(isFound)) {
        const next = iterator.next();
        const there = next.then(() => true);
        const polled = (): Promise<boolean> => clock.advance(1_000).then(() => false);
        while (!(await Promise.race([there, polled()])));
        batches.push((await next).value);
      }
    };
    await until(({ isIdle }) => isIdle === true);
    const settled = batches
      .filter(({ split, isLast }) => isLast && split !== ARCHIVES_SPLIT)
      .map(({ split, isIdle }) => [split, isIdle]);
    expect(settled).toEqual([
      ["monday", false],
      ["tuesday", true],
    ]);
    await append(disk, "tuesday", "3\n");
    await until(({ records }) => records.includes("3"));
    expect(batches.at(-1)).toMatchObject({ split: "tuesday", isLast: false });
  });

  it("reads a followed compressed file once it is complete", async () => {
    const disk = await diskWith({});
    const packed = gzipSync("one\ntwo\n");
    await append(disk, "a.gz", packed.subarray(0, 15));
    const clock = new VirtualClock();
    const source = filesSource({ ...lines, follow: true }, { fileSystem: disk, clock });
    const iterator = await opened(source);
    const read: string[] = [];
    expect((await iterator.next()).value.records).toEqual([]);
    await append(disk, "a.gz", packed.subarray(15));
    while (read.length < 2) {
      const next = iterator.next();
      for (let polls = 0; polls < 5; polls++) await clock.advance(1_000);
      read.push(...(await next).value.records);
    }
    expect(read).toEqual(["one", "two"]);
    await append(disk, "b", "three\n");
    while (read.length < 3) {
      const next = iterator.next();
      await clock.advance(1_000);
      read.push(...(await next).value.records);
    }
    expect(read).toEqual(["one", "two", "three"]);
  });

  it("reads a grown last line of a UTF-16 file again in full", async () => {
    const utf16 = (text: string): Buffer => Buffer.from(text, "utf16le");
    const disk = await diskWith({});
    await append(disk, "a", utf16("\ufefflogin ann\nlogin bo"));
    const batches = await batchesOf(filesSource(lines, { fileSystem: disk }));
    const positions = new Map([["a", batches.at(-1)?.position]]);
    expect(await recordsOf(disk, lines, positions)).toEqual([]);
    await append(disk, "a", utf16("b\nlogin cy\n"));
    expect(await recordsOf(disk, { ...lines, lastLine: "read" }, positions)).toEqual([
      "login bob",
      "login cy",
    ]);
  });

  it("reads a single file with a byte-order mark and CR line ends", async () => {
    const disk = await diskWith({ "other.csv": "no,CSV\nof ours\n" });
    await append(disk, "mac.csv", "\ufeffcity;n\rZ\u00fcrich;1,5\r");
    const list = disk.list.bind(disk);
    disk.list = async (path) => {
      if (path !== "/in/mac.csv") return list(path);
      const cause = Object.assign(new Error("not a directory"), { code: "ENOTDIR" });
      throw new FileSystemError("io-error", path, "not a directory", { cause });
    };
    const format = csvRows({ fields: { city: "text", N: "number" }, decimal: "," });
    const rows = await recordsOf(disk, { directory: "/in/mac.csv", format });
    expect(rows).toEqual([{ city: "Z\u00fcrich", N: 1.5 }]);
  });

  it("a removed file is position-lost only if it was not read to its end", async () => {
    const disk = await diskWith({ a: "one\n", b: "two\n" });
    const batches = await batchesOf(filesSource(lines, { fileSystem: disk }));
    const ends = new Map(batches.map(({ split, position }) => [split as string, position]));
    await disk.remove("/in/a");
    await append(disk, "b", "three\n");
    expect(await recordsOf(disk, lines, ends)).toEqual(["three"]);
    const halfway = new Map([["a", { at: 0, head: "", isEnd: false }]]);
    await expect(recordsOf(disk, lines, halfway)).rejects.toMatchObject({ code: "position-lost" });
  });

  it("skips subdirectories by default, so a sink can write to one", async () => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-files-"));
    try {
      await writeFile(join(directory, "in"), "a\nb\n");
      const out = join(directory, "out");
      for (let round = 0; round < 2; round++) {
        const pipeline = createPipeline();
        pipeline
          .from(filesSource({ directory, format: textLines() }))
          .to(filesSink({ directory: out, encode: (line) => line }), "out");
        await runPipeline(pipeline).done;
      }
      const texts = (await readdir(out)).map((name) => readFile(join(out, name), "utf8"));
      expect(await Promise.all(texts)).toEqual(["a\nb\n", "a\nb\n"]);
    } finally {
      await rm(directory, { recursive: true });
    }
  });

  it("rejects a line above maxRecordBytes with its file and line number", async () => {
    const disk = await diskWith({ a: `ok\n${"x".repeat(1_000)}` });
    const options = { ...lines, maxRecordBytes: 100, readBytes: 50 };
    await expect(recordsOf(disk, options)).rejects.toMatchObject({
      code: "invalid-record",
      message: expect.stringContaining("a, line 2"),
    });
  });

  it("skips blank JSON lines, and fails on invalid ones unless onInvalid is set", async () => {
    const disk = await diskWith({ a: '{"a":1}\n\n{"a":\n{"a":3}\n' });
    const options = { directory: "/in", format: jsonLines<{ a: number }>() };
    await expect(recordsOf(disk, options)).rejects.toMatchObject({ code: "invalid-record" });
    const dead: string[] = [];
    const onInvalid = (_: unknown, line: string): void => void dead.push(line);
    expect(await recordsOf(disk, { ...options, onInvalid })).toEqual([{ a: 1 }, { a: 3 }]);
    expect(dead).toEqual(['{"a":']);
  });

  it("resumes CSV with quotes, delimiters and line feeds in fields from any position", async () => {
    const rows = [
      { name: "a", note: "plain" },
      { name: "b, c", note: 'says "hi"' },
      { name: "two\nlines", note: "" },
      { name: "é", note: "end" },
    ];
    const quoted = (field: string): string =>
      /[",\n]/.test(field) ? `"${field.replaceAll('"', '""')}"` : field;
    const text = rows.map(({ name, note }) => `${quoted(name)},${quoted(note)}\r\n`).join("");
    const disk = await diskWith({ a: `name,note\r\n${text}` });
    const options = { directory: "/in", format: csvRows(), readBytes: 7 };
    const batches = await batchesOf(filesSource(options, { fileSystem: disk }));
    expect(batches.flatMap(({ records }) => records)).toEqual(rows);
    let before = 0;
    for (const { records, position } of batches.filter(({ split }) => split === "a")) {
      before += records.length;
      const after = await recordsOf(disk, options, new Map([["a", position]]));
      expect(after).toEqual(rows.slice(before));
    }
  });

  it("resumes from the positions that earlier versions stored", async () => {
    const stored = {
      _SUCCESS: {
        at: 3,
        head: "7b7d0a",
        sum: { bytes: 3, crc32: 3718361094 },
        isEnd: true,
        line: 1,
      },
      empty: { at: 0, head: "", sum: { bytes: 0, crc32: 0 }, isEnd: true, line: 0 },
      "packed.gz": {
        at: 2,
        head: "640a",
        sum: { bytes: 2, crc32: 2694665538 },
        isEnd: true,
        line: 1,
        decodedBytes: 22,
      },
      plain: {
        at: 6,
        head: "efbbbf610a62",
        sum: { bytes: 6, crc32: 1687168724 },
        isEnd: true,
        line: 2,
        last: { at: 5, line: 1 },
      },
      utf16: {
        at: 6,
        head: "fffe17530d00",
        sum: { bytes: 6, crc32: 3029886417 },
        isEnd: true,
        line: 2,
        decodedBytes: 10,
        last: { at: 5, line: 1 },
      },
    };
    const disk = await diskWith({
      _SUCCESS: "{}\n",
      empty: "first\n",
      "packed.gz": Buffer.concat([gzipSync("d\n"), gzipSync("e\n")]),
      plain: "\ufeffa\nb grown\n",
      utf16: Buffer.from("\ufeff北\r\nc grown\r\n", "utf16le"),
    });
    const records = await recordsOf(
      disk,
      { ...lines, lastLine: "read" },
      new Map(Object.entries(stored)),
    );
    expect(records.toSorted()).toEqual(["b grown", "c grown", "e", "first"]);
  });

  it("assigns each file to exactly one subtask", async () => {
    const names = Array.from({ length: 20 }, (_, at) => `file ${at}`);
    const disk = await diskWith(Object.fromEntries(names.map((name) => [name, `${name}\n`])));
    const read: string[] = [];
    for (const subtask of [0, 1, 2]) {
      const { signal } = new AbortController();
      const place = { id: "in", subtask, subtasks: 3, positions: new Map(), signal };
      const reader = await filesSource(lines, { fileSystem: disk }).open(place);
      for await (const { records } of reader) read.push(...records);
    }
    expect(read.toSorted()).toEqual(names.toSorted());
  });
});

describe("filesSource selects files:", () => {
  async function directoryWith(files: Readonly<Record<string, string>>): Promise<string> {
    const directory = await mkdtemp(join(tmpdir(), "quorate-files-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    for (const [name, text] of Object.entries(files)) {
      await mkdir(join(directory, name, ".."), { recursive: true });
      await writeFile(join(directory, name), text, { mode: 0o400 });
    }
    return directory;
  }

  async function sorted(source: Source<string>): Promise<readonly string[]> {
    return (await batchesOf(source)).flatMap(({ records }) => records).toSorted();
  }

  it("skips the bookkeeping files of jobs and sinks, unless one is named", async () => {
    const disk = await diskWith({
      "part-00000.jsonl": "result\n",
      "_type=order": "partition\n",
      _SUCCESS: "marker\n",
      "_bad-records.jsonl": "bad\n",
      ".part-00000.crc": "checksum\n",
      ".out~part-0123456789ab-0-0.jsonl": "uncommitted\n",
    });
    const read = (matches: (name: string) => boolean) => recordsOf(disk, { ...lines, matches });
    expect(await recordsOf(disk, lines)).toEqual(["partition", "result"]);
    expect(await read((name) => name.endsWith(".jsonl"))).toEqual(["result"]);
    expect(await read((name) => name === "_bad-records.jsonl")).toEqual(["bad"]);
    expect(await recordsOf(disk, { ...lines, directory: "/in/_bad-records.jsonl" })).toEqual([
      "bad",
    ]);
  });

  it("reads each subdirectory once, and by default only partitions", async () => {
    const directory = await directoryWith({
      "day=1/part-00000": "a\n",
      "day=2/hour=3/part-00000": "b\n",
      "other/part-00000": "c\n",
      "2026/05/01/app.log": "d\n",
      "_temporary/part-00000": "no\n",
    });
    await symlink(directory, join(directory, "day=2", "cycle"));
    expect(await sorted(filesSource({ ...lines, directory, recursive: true }))).toEqual([
      "a",
      "b",
      "c",
      "d",
    ]);
    expect(await sorted(filesSource({ ...lines, directory }))).toEqual(["a", "b"]);
    expect(await sorted(filesSource({ ...lines, directory, recursive: false }))).toEqual([]);
  });

  it("needs the recursive option if all files are in dated subdirectories", async () => {
    const directory = await directoryWith({ "2026/05/01/app.log": "d\n", "other/a": "no\n" });
    await expect(sorted(filesSource({ ...lines, directory }))).rejects.toMatchObject({
      code: "invalid-option",
      message: expect.stringMatching(/recursive: true.*recursive: false/),
    });
    expect(await sorted(filesSource({ ...lines, directory, recursive: false }))).toEqual([]);
    expect(await sorted(filesSource({ ...lines, directory, matches: () => false }))).toEqual([]);
  });

  it("names the subdirectories and old rotations that it skips, which can be selected later", async () => {
    const warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warnings.mockRestore());
    const directory = await directoryWith({ "a.log": "a\n", "a.log.1": "b\n", "db/c.log": "c\n" });
    const matches = (name: string): boolean => name.endsWith(".log");
    const first = await batchesOf(filesSource({ ...lines, directory, matches }));
    expect(warnings.mock.calls.map(([message]) => message)).toEqual([
      expect.stringMatching(/a\.log\.1.*matches/),
      expect.stringMatching(/db.*recursive/),
    ]);
    const all = filesSource({ ...lines, directory, recursive: true });
    const second = await batchesOf(all, positionsOf(first));
    expect(second.flatMap(({ records }) => records)).toEqual(["b", "c"]);
  });

  it("fails without a restart if the directory is missing", async () => {
    const directory = join(await directoryWith({}), "missing");
    for (const follow of [false, true]) {
      const pipeline = createPipeline();
      pipeline.from(filesSource({ ...lines, directory, follow })).to(new MemorySink(), "out");
      const run = runPipeline(pipeline, { checkpoints: memoryCheckpoints() });
      await expect(run.done).rejects.toThrow(`${directory} does not exist`);
    }
  });

  it("rejects a URL", () => {
    const directory = "s3://key:secret@bucket/logs";
    const message = "directory must be a local path, not the URL s3://bucket/logs";
    expect(() => filesSource({ ...lines, directory })).toThrow(message);
    expect(() => filesSink({ directory, encode: String })).toThrow(message);
  });
});

describe("filesSource with dropped records", () => {
  it("counts the rows above a CSV header once, also across a restart", async () => {
    const disk = await diskWith({ a: "Report\ncity,n\nOslo,1\n" });
    const source = filesSource(
      { directory: "/in", format: csvRows({ skipRows: 1 }) },
      { fileSystem: disk },
    );
    const first = await batchesOf(source);
    const both = [...first, ...(await batchesOf(source, positionsOf(first)))];
    expect(both.flatMap(({ dropped }) => dropped?.skipped ?? [])).toEqual([1]);
  });

  it("passes an oversized record to onInvalid, counts it and continues", async () => {
    const disk = await diskWith({ a: `first\n${"x".repeat(1_000)}\nlast\n` });
    const onInvalid = vi.fn<() => void>();
    const options = { ...lines, maxRecordBytes: 100, readBytes: 50, onInvalid };
    const batches = await batchesOf(filesSource(options, { fileSystem: disk }));
    expect(batches.flatMap(({ records }) => records)).toEqual(["first", "last"]);
    expect(onInvalid).toHaveBeenCalledOnce();
    expect(batches.flatMap(({ dropped }) => dropped ?? [])).toEqual([
      { invalid: 1, reason: expect.stringContaining("a, line 2") },
    ]);
  });
});

describe("filesSource during log rotation", () => {
  it("does not tear a line that the writer completes after the rename", async () => {
    const disk = await diskWith({ "app.log": "one\ntw" });
    const follower = await Follower.start(disk, lines);
    await disk.rename("/in/app.log", "/in/app.log.1");
    await append(disk, "app.log", "new\n");
    await follower.poll();
    await append(disk, "app.log.1", "o\nunterminated");
    await follower.poll(12);
    expect(follower.records).toEqual(["one", "new", "two", "unterminated"]);
  });

  it("reads the last records of an open log that is removed", async () => {
    const disk = await diskWith({ "app.log": "one\n" });
    const follower = await Follower.start(disk, lines);
    await append(disk, "app.log", "two\nthree");
    await disk.remove("/in/app.log");
    await follower.poll();
    expect(follower.records).toEqual(["one", "two", "three"]);
  });

  it("does not repeat a log while it is being compressed", async () => {
    const disk = await diskWith({ "app.log.1": "one\ntwo\n" });
    const follower = await Follower.start(disk, lines);
    const compressed = gzipSync("one\ntwo\n");
    await append(disk, "app.log.1.gz", compressed.subarray(0, 15));
    await follower.poll(3);
    await append(disk, "app.log.1.gz", compressed.subarray(15));
    await follower.poll(3);
    await disk.remove("/in/app.log.1");
    await follower.poll(3);
    expect(follower.records).toEqual(["one", "two"]);
  });

  it("resumes exactly from a checkpoint after any batch of a rotation", async () => {
    const disk = await diskWith({ "app.log": "b1\n", "app.log.1": "a1\n" });
    const before = await batchesOf(filesSource(lines, { fileSystem: disk }));
    await append(disk, "app.log", "b2\n");
    await disk.rename("/in/app.log.1", "/in/app.log.2");
    await disk.rename("/in/app.log", "/in/app.log.1");
    await append(disk, "app.log", "c1\n");
    const after = await batchesOf(filesSource(lines, { fileSystem: disk }), positionsOf(before));
    for (let count = 0; count <= after.length; count++) {
      const done = [...before, ...after.slice(0, count)];
      const rest = await recordsOf(disk, lines, positionsOf(done));
      const all = [...done.flatMap(({ records }) => records), ...rest];
      expect(all.toSorted()).toEqual(["a1", "b1", "b2", "c1"]);
    }
  });

  it("finds a file that is renamed while it waits to be opened", async () => {
    const disk = await diskWith({ a: "1\n", "b.log": "2\n" });
    const options = { ...lines, maxOpenFiles: 1 };
    const read: string[] = [];
    const batches = await opened(filesSource(options, { fileSystem: disk }));
    for (let next = await batches.next(); !next.done; next = await batches.next()) {
      read.push(...next.value.records);
      if (next.value.records[0] === "1") await disk.rename("/in/b.log", "/in/b.log.1");
    }
    expect(read).toEqual(["1", "2"]);
  });
});

async function consumed<T>(
  iterator: AsyncIterator<T>,
  first: Promise<IteratorResult<T>>,
): Promise<IteratorResult<T>> {
  let next = await first;
  while (!next.done) next = await iterator.next();
  return next;
}
