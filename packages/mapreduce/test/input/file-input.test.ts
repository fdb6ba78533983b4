import { execFileSync, spawnSync } from "node:child_process";
import { Readable } from "node:stream";
import * as zlib from "node:zlib";
import * as fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { customInput } from "../../src/input/custom-input.ts";
import { fixedRecords } from "../../src/input/fixed-records.ts";
import type { Input } from "../../src/input/input.ts";
import { csvFiles, jsonLines, textLines } from "../../src/input/text-input.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { diskWith, readAll, readSplit, textsOf } from "./split-readers.ts";

const filesOf = async (input: Input): Promise<string[]> =>
  (await input.splits({ splitBytes: 1e6 })).map(({ file }) => file);

it("a merged split reports each oversized record with its own file", async () => {
  const disk = diskWith({ "/a": "one\ntoo long\n", "/b": "two\nthree\nalso too long\n" });
  const input = textLines(["/a", "/b"], {}, { disk });
  const [first, second] = await input.splits({ splitBytes: 1e6 });
  const reported: unknown[] = [];
  const onTooLarge = (...of: unknown[]): void => void reported.push(of);
  const batches = input.read({ ...first!, more: [second!] }, { maxRecordBytes: 5, onTooLarge });
  const records: string[] = [];
  for await (const batch of batches) records.push(...textsOf(batch));
  expect(records).toEqual(["one", "two", "three"]);
  expect(reported).toEqual([
    [4, 8],
    [10, 13, "/b"],
  ]);
});

describe("paths of inputs", () => {
  const disk = diskWith({
    "/logs/b.log": "b",
    "/logs/a.log": "a",
    "/logs/deep/c.log": "c",
    "/logs/deep/d.txt": "d",
    "/logs/_SUCCESS": "{}",
    "/logs/.hidden/e.log": "e",
    "/logs/[odd].log": "odd",
    "/empty/.hidden": "",
    "/empty-result/_SUCCESS": "{}",
  });
  const lines = (paths: string | string[]): Input => textLines(paths, {}, { disk });

  it("a directory expands recursively to its sorted files, except _ and . names", async () => {
    expect(await filesOf(lines("/logs"))).toEqual([
      "/logs/[odd].log",
      "/logs/a.log",
      "/logs/b.log",
      "/logs/deep/c.log",
      "/logs/deep/d.txt",
    ]);
  });

  it("globs match below their base, and an existing path is taken literally", async () => {
    expect(await filesOf(lines("/logs/*.log"))).toEqual([
      "/logs/[odd].log",
      "/logs/a.log",
      "/logs/b.log",
    ]);
    expect(await filesOf(lines("/logs/**/{c,d}.*"))).toEqual([
      "/logs/deep/c.log",
      "/logs/deep/d.txt",
    ]);
    expect(await filesOf(lines(["/logs/[odd].log", "/logs/[ab].log"]))).toEqual([
      "/logs/[odd].log",
      "/logs/a.log",
      "/logs/b.log",
    ]);
  });

  it("standard input is one split that can be read once", async () => {
    expect(await lines("-").splits({ splitBytes: 1 })).toEqual([
      { file: "-", start: 0, end: null, once: true },
    ]);
  });

  it.each([
    ["/logs/none.log", "cannot read /logs/none.log: no such file or directory"],
    ["/none/*.log", "cannot read /none/*.log: no such file or directory"],
    ["/logs/*.csv", "no file matches /logs/*.csv; check the pattern"],
    ["/empty", "the directory /empty has no files to read"],
    ["s3://bucket/logs", "the input is a URL (s3://...)"],
    ["hdfs://name-node/logs", "QUORATE_DFS"],
    ["file:///logs", "fileURLToPath"],
  ])("explains why %s cannot be read", async (path, message) => {
    const splitting = lines(path).splits({ splitBytes: 1e6 });
    await expect(splitting).rejects.toMatchObject({
      code: "invalid-input",
      message: expect.stringContaining(message),
    });
  });

  it("a job's result without any part is an empty input", async () => {
    expect(await readAll(lines("/empty-result"))).toEqual([]);
  });

  it.each(["list", "open"])("reports a missing permission to %s", async (kind) => {
    const forbidding = diskWith({ "/logs/a.log": "a" });
    forbidding.fail((operation) => operation.kind === kind, "not-permitted");
    await expect(
      textLines("/logs", {}, { disk: forbidding }).splits({ splitBytes: 1 }),
    ).rejects.toMatchObject({
      code: "invalid-input",
      message: expect.stringMatching(/cannot read \/logs.*: permission denied/),
    });
  });

  it("an interrupted replacement is completed before the directory is read", async () => {
    const half = diskWith({
      "/.out.new.old/part-00000": "old",
      "/.out.new.new/part-00000": "new",
      "/.out.new.new/_SUCCESS": '{"job":"new"}',
      "/.out.replacing": '{"job":"new"}',
    });
    expect(await readAll(textLines("/out", {}, { disk: half }))).toEqual(["new"]);
    expect(half.list("/")).toEqual(["out"]);
  });

  it.each([[[]], [""], [undefined], [["/logs", 1]]])("rejects the paths %j", (paths) => {
    expect(() => lines(paths as never)).toThrow(expect.objectContaining({ code: "invalid-job" }));
  });
});

describe("splits of files", () => {
  it("cover a file in order, and the last one absorbs a remainder of up to a tenth", async () => {
    const disk = diskWith({ "/a": "x".repeat(211), "/b": "", "/c": "x".repeat(109) });
    const splits = await textLines(["/a", "/b", "/c"], {}, { disk }).splits({ splitBytes: 100 });
    expect(splits).toEqual([
      { file: "/a", start: 0, end: 100, bytes: 100 },
      { file: "/a", start: 100, end: 200, bytes: 100 },
      { file: "/a", start: 200, end: 211, bytes: 11 },
      { file: "/c", start: 0, end: 109, bytes: 109 },
    ]);
  });

  it("a file that is deleted before it is read is named in the error", async () => {
    const disk = diskWith({ "/a": "a" });
    const input = textLines("/a", {}, { disk });
    const [split] = await input.splits({ splitBytes: 1 });
    disk.remove("/a");
    await expect(readSplit(input, split!)).rejects.toMatchObject({
      code: "invalid-input",
      place: { file: "/a", offset: 0 },
    });
  });
});

it("each line is in exactly one split, with every kind of line end", async () => {
  const piece = fc.constantFrom("a", "\u00e4", "long line", "");
  const lineEnd = fc.constantFrom("\n", "\r\n", "\r");
  await fc.assert(
    fc.property(
      fc.array(piece),
      lineEnd,
      fc.integer({ min: 1, max: 40 }),
      async (lines, end, bytes) => {
        const text = ["\ufefffirst", ...lines].map((line) => line + end).join("");
        const input = textLines("/a", {}, { disk: diskWith({ "/a": text }) });
        expect(await readAll(input, bytes)).toEqual(["first", ...lines]);
      },
    ),
    { numRuns: 300 },
  );
});

describe("jsonLines", () => {
  it("skips empty lines", async () => {
    const disk = diskWith({ "/a": '\ufeff{"a":1}\r\n\r\n\n[2]\n' });
    expect(await readAll(jsonLines("/a", {}, { disk }))).toEqual(['{"a":1}', "[2]"]);
  });
});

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

    it("is detected by name or content, and read as one split", async () => {
      const disk = diskWith({ [`/a${extension}`]: compress(plain), "/b": compress(plain) });
      const input = textLines([`/a${extension}`, "/b"], {}, { disk });
      const splits = await input.splits({ splitBytes: 1_000 });
      expect(splits.map(({ file, end }) => [file, end])).toEqual([
        [`/a${extension}`, null],
        ["/b", null],
      ]);
      expect(await readAll(input)).toEqual([...text, ...text]);
    });

    it("may consist of several concatenated streams", async () => {
      const half = plain.length >> 1;
      const parts = [plain.subarray(0, half), plain.subarray(half)].map((part) => compress(part));
      const disk = diskWith({ "/a": Buffer.concat(parts) });
      expect(await readAll(textLines("/a", {}, { disk }))).toEqual(text);
    });

    it("fails with invalid-input and a location if truncated or not compressed", async () => {
      const compressed = compress(plain);
      for (const length of [
        0,
        3,
        10,
        compressed.length >> 1,
        compressed.length - 9,
        compressed.length - 1,
      ]) {
        const disk = diskWith({ [`/a${extension}`]: compressed.subarray(0, length) });
        await expect(readAll(textLines(`/a${extension}`, {}, { disk }))).rejects.toMatchObject({
          code: "invalid-input",
          message: expect.stringContaining("truncated or corrupt"),
          place: { file: `/a${extension}` },
        });
      }
      const disk = diskWith({ [`/a${extension}`]: "not packed at all\n" });
      await expect(readAll(textLines(`/a${extension}`, {}, { disk }))).rejects.toMatchObject({
        code: "invalid-input",
        place: { file: `/a${extension}`, offset: 0 },
      });
    });
  });

  it("a reader that stops early closes the file", async () => {
    const disk = diskWith({ "/a.gz": zlib.gzipSync(plain) });
    const input = textLines("/a.gz", {}, { disk });
    const [split] = await input.splits({ splitBytes: 1 });
    for await (const batch of input.read(split!, { maxRecordBytes: 100 })) {
      expect(batch.count).toBeGreaterThan(0);
      break;
    }
  });
});

describe("fixedRecords", () => {
  it("yields each record once for every split size", async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 9 }),
        fc.nat(50),
        fc.integer({ min: 1, max: 60 }),
        async (recordBytes, count, splitBytes) => {
          const records = Array.from({ length: count }, (_, index) =>
            String(index).padStart(recordBytes, "0").slice(-recordBytes),
          );
          const disk = diskWith({ "/a": records.join("") });
          const input = fixedRecords("/a", { recordBytes }, { disk });
          expect(await readAll(input, splitBytes)).toEqual(records);
        },
      ),
    );
  });

  it("an incomplete last record fails with invalid-input at its offset", async () => {
    const disk = diskWith({ "/a": "aaabbbcc" });
    await expect(readAll(fixedRecords("/a", { recordBytes: 3 }, { disk }))).rejects.toMatchObject({
      code: "invalid-input",
      place: { file: "/a", offset: 6 },
    });
  });

  it("detects compression from the file name only", async () => {
    const compressed = zlib.gzipSync("abcdef");
    const disk = diskWith({ "/a": compressed, "/b.gz": compressed });
    const [found] = await readAll(fixedRecords("/a", { recordBytes: compressed.length }, { disk }));
    expect(found).toBe(compressed.toString());
    expect(await readAll(fixedRecords("/b.gz", { recordBytes: 2 }, { disk }))).toEqual([
      "ab",
      "cd",
      "ef",
    ]);
  });

  it.each([0, 1.5, -1, 1e9])("rejects records of %s bytes", (recordBytes) => {
    expect(() => fixedRecords("/a", { recordBytes })).toThrow("recordBytes must be an integer");
  });
});

describe("csvFiles", () => {
  async function fieldsOf(input: Input, splitBytes: number): Promise<(readonly string[])[]> {
    const found: (readonly string[])[] = [];
    for (const split of await input.splits({ splitBytes })) {
      for await (const batch of input.read(split, { maxRecordBytes: 1_000 })) {
        for (const text of textsOf(batch)) {
          found.push(batch.csv?.columns ?? [], batch.csv?.fields(text) ?? []);
        }
      }
    }
    return found;
  }

  it("every split knows the columns, and none yields the header as a record", async () => {
    const text = '\ufeff\r\nid,"full name"\r\n1,Ada\r\n2,"Hopper, Grace"\r\n\r\n3,"say ""hi"""\r\n';
    const disk = diskWith({ "/a.csv": text });
    for (let splitBytes = 1; splitBytes <= text.length; splitBytes += 1) {
      const found = await fieldsOf(csvFiles("/a.csv", {}, { disk }), splitBytes);
      const columns = ["id", "full name"];
      const records = [
        ["1", "Ada"],
        ["2", "Hopper, Grace"],
        ["3", 'say "hi"'],
      ];
      expect(found).toEqual(records.flatMap((record) => [columns, record]));
    }
  });

  it("fields may contain line breaks, wherever the file is split", async () => {
    const text = 'a;b\n"one\ntwo";3\n"\r\n";4\n';
    const input = csvFiles("/a.csv", {}, { disk: diskWith({ "/a.csv": text }) });
    const columns = ["a", "b"];
    for (let splitBytes = 1; splitBytes <= text.length; splitBytes++) {
      const found = await fieldsOf(input, splitBytes);
      expect(found).toEqual([columns, ["one\ntwo", "3"], columns, ["\r\n", "4"]]);
    }
  });

  it("without a header every line is a record", async () => {
    const disk = diskWith({ "/a.csv": "1,2\n3,4\n" });
    const found = await fieldsOf(csvFiles("/a.csv", { header: false }, { disk }), 3);
    expect(found).toEqual([[], ["1", "2"], [], ["3", "4"]]);
  });

  it("an unclosed quote is reported with its location", async () => {
    const disk = diskWith({ "/a.csv": 'a,b\n\n1,"2\n3,4\n' });
    await expect(fieldsOf(csvFiles("/a.csv", {}, { disk }), 99)).rejects.toMatchObject({
      code: "invalid-input",
      place: { file: "/a.csv", offset: 5 },
    });
    const lines = csvFiles("/a.csv", { multiline: false }, { disk });
    await expect(fieldsOf(lines, 99)).rejects.toThrow("has no closing quote");
  });

  it("compressed files have headers too, and a header may exceed maxRecordBytes", async () => {
    const disk = diskWith({
      "/a.csv.gz": zlib.gzipSync("x,y\n1,2\n"),
      "/b.csv": `${"x".repeat(50)}\n1\n`,
    });
    expect(await fieldsOf(csvFiles("/a.csv.gz", {}, { disk }), 99)).toEqual([
      ["x", "y"],
      ["1", "2"],
    ]);
    const short = { maxRecordBytes: 10, onTooLarge: () => expect.unreachable() };
    const input = csvFiles("/b.csv", {}, { disk });
    const [split] = await input.splits({ splitBytes: 99 });
    for await (const batch of input.read(split!, short)) expect(textsOf(batch)).toEqual(["1"]);
  });
});

describe("a file that changes while it is read", () => {
  const input = (disk: MemoryDisk): Input => textLines("/a", {}, { disk });
  const write = (disk: MemoryDisk, text: string): void => {
    disk.remove("/a");
    const file = disk.create("/a");
    file.append(Buffer.from(text));
    file.close();
  };

  it("fails with invalid-input if it shrinks", async () => {
    const disk = diskWith({ "/a": "one\ntwo\nthree\n" });
    const splits = await input(disk).splits({ splitBytes: 4 });
    write(disk, "one\n");
    expect(await readSplit(input(disk), splits[0]!)).toEqual(["one"]);
    await expect(readSplit(input(disk), splits[1]!)).rejects.toMatchObject({
      code: "invalid-input",
      message: expect.stringContaining("was truncated while it was being read"),
    });
  });

  it("yields its original lines if it grows, and completes the last one", async () => {
    const disk = diskWith({ "/a": "one\ntw" });
    const [split] = await input(disk).splits({ splitBytes: 99 });
    write(disk, "one\ntwo\nthree\n");
    expect(await readSplit(input(disk), split!)).toEqual(["one", "two"]);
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

  it("an oversized record fails with its location, or is skipped without shifting offsets", async () => {
    const input = inputOf(["ab", "too large", "cd"]);
    const place = { file: "table", offset: 2 };
    await expect(readSplit(input, split, 5)).rejects.toMatchObject({
      code: "record-too-large",
      place,
    });
    const skipped: number[][] = [];
    const places: number[] = [];
    const options = {
      maxRecordBytes: 5,
      onTooLarge: (offset: number, bytes: number) => void skipped.push([offset, bytes]),
    };
    for await (const batch of input.read(split, options))
      places.push(batch.offset + batch.starts[0]!);
    expect(skipped).toEqual([[2, 9]]);
    expect(places).toEqual([0, 11]);
  });

  it("reads every split that the engine merged into one task", async () => {
    const input = customInput({
      splits: () => [],
      read: ({ file }) => Readable.from([file]),
    });
    const more = [{ ...split, file: "other", bytes: 1 }];
    expect(await readSplit(input, { ...split, bytes: 1, more })).toEqual(["table", "other"]);
  });

  it("rejects a record that is neither a string nor bytes", async () => {
    await expect(readSplit(inputOf([{ id: 1 } as never]), split)).rejects.toThrow("JSON.stringify");
  });

  it("an error from the reader becomes the cause of an invalid-input", async () => {
    const cause = new Error("the table is gone");
    const input = customInput({
      splits: () => Promise.reject(cause),
      read: () => {
        throw cause;
      },
    });
    await expect(input.splits({ splitBytes: 1 })).rejects.toMatchObject({
      code: "invalid-input",
      cause,
    });
    await expect(readSplit(input, split)).rejects.toMatchObject({ code: "invalid-input", cause });
  });
});

it("numbers the lines of a split that starts megabytes into its file", async () => {
  const disk = diskWith({ "/a": `${"x".repeat(999)}\n`.repeat(3_000) });
  const input = textLines("/a", {}, { disk });
  const split = (await input.splits({ splitBytes: 2_500_000 })).at(-1)!;
  const lines: number[] = [];
  for await (const batch of input.read(split, { maxRecordBytes: 1e6 }))
    lines.push(batch.lineOf!(batch.count - 1));
  expect(split.start).toBeGreaterThan(2 ** 20);
  expect(lines.at(-1)).toBe(3_000);
});
