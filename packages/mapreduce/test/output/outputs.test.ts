import { gunzipSync } from "node:zlib";
import { execFileSync, spawnSync } from "node:child_process";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { csvOutput, type CsvOutputOptions, type CsvValue } from "../../src/output/csv-output.ts";
import type { Output } from "../../src/output/output.ts";
import { partitionedDirectories } from "../../src/output/partitioned-directories.ts";
import { jsonLinesFiles, textFiles } from "../../src/output/text-files.ts";
import { MemoryDisk } from "../../src/testing/index.ts";

function bytesOf(disk: MemoryDisk, path: string): Buffer {
  const file = disk.open(path);
  const bytes = Buffer.alloc(file.size);
  file.read(bytes, 0);
  return bytes;
}

/** Writes `records` as part 7, crashes the disk, and returns the durable contents of the file. */
function written<R>(output: Output<R>, records: readonly R[], name: string): Buffer {
  const disk = new MemoryDisk();
  const writer = output.open({ disk, folder: "/", part: 7 });
  for (const record of records) writer.write(record);
  writer.close();
  disk.syncDirectory("/");
  disk.crash();
  expect(disk.list("/")).toEqual([name]);
  return bytesOf(disk, name);
}

const text = fc.oneof(
  fc.string({ unit: "grapheme" }),
  fc.string({ unit: "binary-ascii" }),
  fc.nat(300_000).map((length) => "ö".repeat(length)),
);

describe("textFiles", () => {
  it("writes strings and bytes of any size as lines that are durable after close", async () => {
    await fc.assert(
      fc.property(fc.array(text, { maxLength: 20 }), (records) => {
        const expected = Buffer.from(records.map((record) => `${record}\n`).join(""));
        expect(written(textFiles(), records, "part-00007").equals(expected)).toBe(true);
        const asBytes = records.map((record) => Buffer.from(record));
        expect(written(textFiles(), asBytes, "part-00007").equals(expected)).toBe(true);
      }),
    );
  });

  it("writes gzip members that both zlib and the gzip command read as one stream", ({ skip }) => {
    const records = Array.from({ length: 300_000 }, (_, index) => `record ${index}`);
    const packed = written(textFiles({ gzip: true }), records, "part-00007.gz");
    const expected = Buffer.from(`${records.join("\n")}\n`);
    expect(gunzipSync(packed).equals(expected)).toBe(true);
    skip(spawnSync("gzip", ["--version"]).error !== undefined, "needs the gzip command");
    const options = { input: packed, maxBuffer: 1e8 };
    expect(execFileSync("gzip", ["-dc"], options).equals(expected)).toBe(true);
  });

  it("an empty compressed part is a valid gzip file", () => {
    const compressed = written(textFiles({ gzip: true }), [], "part-00007.gz");
    expect(compressed.length).toBeGreaterThan(0);
    expect(gunzipSync(compressed)).toHaveLength(0);
  });

  it.each([[5], [{ a: 1 }], [[1, 2]], [undefined]])("rejects the record %j", (record) => {
    expect(() => written(textFiles(), [record as never], "")).toThrow("takes strings or bytes");
  });

  it("counts uncompressed bytes, and buffers its writes", () => {
    const disk = new MemoryDisk();
    const writer = textFiles({ gzip: true }).open({ disk, folder: "/", part: 0 });
    for (let index = 0; index < 100_000; index += 1) writer.write("0123456789");
    expect(writer.bytes).toBe(1_100_000);
    writer.close();
    expect(writer.bytes).toBe(1_100_000);
    expect(disk.operations).toBeLessThan(6);
  });

  it("a full disk is no-space, other errors are output-failed, and abandon still works", () => {
    const disk = new MemoryDisk({ capacityBytes: 100 });
    const writer = textFiles().open({ disk, folder: "/", part: 0 });
    writer.write("x".repeat(100));
    expect(() => writer.close()).toThrow(expect.objectContaining({ code: "no-space" }));
    writer.abandon();
    const other = textFiles().open({ disk: new MemoryDisk(), folder: "/", part: 0 });
    other.close();
    expect(() => other.close()).toThrow(expect.objectContaining({ code: "output-failed" }));
  });
});

describe("jsonLinesFiles", () => {
  it("writes one line of JSON per record", async () => {
    await fc.assert(
      fc.property(fc.array(fc.jsonValue()), (records) => {
        const lines = written(jsonLinesFiles(), records, "part-00007.jsonl").toString().split("\n");
        expect(lines.pop()).toBe("");
        expect(lines).toEqual(records.map((record) => JSON.stringify(record)));
      }),
    );
  });
});

it("outputs validate their arguments when the job is defined", () => {
  const invalidJob = (message: string): unknown =>
    expect.objectContaining({ code: "invalid-job", message: expect.stringContaining(message) });
  expect(() => csvOutput(undefined as never)).toThrow(invalidJob("columns"));
  expect(() => csvOutput({ columns: [] })).toThrow(invalidJob("columns"));
  expect(() => partitionedDirectories(undefined as never, jsonLinesFiles())).toThrow(
    invalidJob("fields"),
  );
  expect(() => partitionedDirectories(() => ({}), undefined as never)).toThrow(
    invalidJob("an output"),
  );
});

describe("csvOutput", () => {
  const output = csvOutput<object>({ columns: ["a", "b c"] });

  it("writes a header and fields, quoted where they must be (RFC 4180)", () => {
    const records = [
      { a: 1, "b c": "plain", other: 1 },
      { a: "with, comma", "b c": 'and "quotes"' },
      ["line\nbreak", null],
      { a: false },
    ];
    expect(written(output, records, "part-00007.csv").toString()).toBe(
      'a,b c\n1,plain\n"with, comma","and ""quotes"""\n"line\nbreak",\nfalse,\n',
    );
  });

  it("a row of one empty field is quoted, so that readers do not skip it", () => {
    const single = csvOutput<object>({ columns: ["a"], header: false });
    expect(written(single, [{ a: "" }, {}], "part-00007.csv").toString()).toBe('""\n""\n');
  });

  it("writes nested values as JSON and dates in ISO format", () => {
    const records = [{ a: { city: "Rome" }, "b c": new Date(0) }];
    expect(written(output, records, "part-00007.csv").toString()).toBe(
      'a,b c\n"{""city"":""Rome""}",1970-01-01T00:00:00.000Z\n',
    );
    expect(() => written(output, [{ a: new Set() }], "")).toThrow("cannot write a record as CSV");
  });

  it("with byteOrderMark, each file starts with the mark, with or without a header", () => {
    const file = (header: boolean): string => {
      const marked = csvOutput({ columns: ["城市"], header, byteOrderMark: true });
      return written(marked, [["北京"]], "part-00007.csv").toString();
    };
    expect(file(true)).toBe("\ufeff城市\n北京\n");
    expect(file(false)).toBe("\ufeff北京\n");
  });

  it.each([["a,b"], [5], [null], [new Map([["a", 1]])]])("rejects the record %o", (record) => {
    expect(() => written(output, [record as never], "")).toThrow("takes plain objects or arrays");
  });

  const cells = (value: CsvValue, options: Partial<CsvOutputOptions> = {}): string => {
    const single = csvOutput<object>({ columns: ["a", "b"], header: false, ...options });
    return written(single, [[value, 0]], "part-00007.csv").toString();
  };

  it("with escapeFormulas, formulas become text and numbers are unchanged", () => {
    const escaped = (value: CsvValue): string => cells(value, { escapeFormulas: true });
    for (const sign of ["=", "+", "-", "@", "\t", "\r", "\n", "\0", "＝", "＋", "－", "＠"]) {
      expect(escaped(`${sign}SUM(A1)`)).toBe(`"'${sign}SUM(A1)",0\n`);
      expect(escaped(sign)).toBe(`"'${sign}",0\n`);
    }
    expect(escaped('=HYPERLINK("http://x";"y")')).toBe(`"'=HYPERLINK(""http://x"";""y"")",0\n`);
    expect(escaped("=1\nmore lines")).toBe(`"'=1\nmore lines",0\n`);
    expect(escaped("+39 06 1234")).toBe(`"'+39 06 1234",0\n`);
    expect(escaped("-5+cmd|' /C calc'!A0")).toBe(`"'-5+cmd|' /C calc'!A0",0\n`);
    expect(escaped("a;=1+1")).toBe('"a;=1+1",0\n'); // a spreadsheet may split cells at ;
    for (const number of [-5, -0.25, -1e-9, -7n, "-5", "-1.5e3", 5, "5"]) {
      expect(escaped(number)).toBe(`${number},0\n`);
    }
    expect(escaped("-1,5")).toBe('"-1,5",0\n');
    for (const plain of ["a=b", "", "x-1", " plain", null]) {
      expect(escaped(plain)).toBe(cells(plain));
    }
  });

  it("without escapeFormulas, cells are unchanged", async () => {
    await fc.assert(
      fc.property(fc.constantFrom("=", "+", "-", "@", ""), fc.nat(), (sign, number) => {
        expect(cells(`${sign}${number}`)).toBe(`${sign}${number},0\n`);
      }),
    );
  });

  it("rejects an array of the wrong length, and invalid delimiters", () => {
    const writer = output.open({ disk: new MemoryDisk(), folder: "/", part: 0 });
    expect(() => writer.write([1])).toThrow("1 fields, but csvOutput has 2 columns");
    for (const delimiter of ['"', "\n", "", ";;"]) {
      expect(() => csvOutput({ columns: ["a"], delimiter })).toThrow("delimiter must be");
    }
  });
});

describe("partitionedDirectories", () => {
  interface Sale {
    readonly place: string | null;
    readonly year: number;
  }
  const byPlace = partitionedDirectories<Sale>(({ place }) => ({ place }), jsonLinesFiles(), {
    maxOpenFiles: 2,
  });

  it("treats a missing field as null, and rejects an object as a directory name", () => {
    const disk = new MemoryDisk();
    const writer = byPlace.open({ disk, folder: "/", part: 0 });
    writer.write({ year: 1 } as Sale);
    expect(disk.list("/")).toEqual(["place=__HIVE_DEFAULT_PARTITION__"]);
    expect(() => writer.write({ place: {} } as never)).toThrow('partition field "place" must be');
  });

  it("writes records to directories named after their fields, escaped as in Hive", () => {
    const disk = new MemoryDisk();
    const output = partitionedDirectories<Sale>(
      ({ place, year }) => ({ place, year }),
      placesAsText(),
    );
    const writer = output.open({ disk, folder: "/", part: 3 });
    for (const place of ["Ulm", "a/b=c", "..", null, "", "100%", "Köln am Rhein", "x\t\x7f\x85"]) {
      writer.write({ place, year: 2026 });
    }
    writer.close();
    expect(disk.list("/")).toEqual([
      "place=..",
      "place=100%25",
      "place=Köln am Rhein",
      "place=Ulm",
      "place=__HIVE_DEFAULT_PARTITION__",
      "place=a%2Fb%3Dc",
      "place=x%09%7F\x85",
    ]);
    expect(bytesOf(disk, "/place=__HIVE_DEFAULT_PARTITION__/year=2026/part-00003").toString()).toBe(
      "null\n\n",
    );
  });

  it("closes the files of a custom output at maxOpenFiles, and starts new ones", () => {
    const open = new Set<string>();
    let most = 0;
    const disk = new MemoryDisk();
    const counted: Output<Sale> = {
      open: (target) => {
        const writer = jsonLinesFiles<Sale>().open(target);
        open.add(target.folder);
        most = Math.max(most, open.size);
        return {
          write: (record) => writer.write(record),
          get bytes() {
            return writer.bytes;
          },
          close: () => {
            open.delete(target.folder);
            writer.close();
          },
          abandon: () => writer.abandon(),
        };
      },
    };
    const output = partitionedDirectories<Sale>(({ place }) => ({ place }), counted, {
      maxOpenFiles: 2,
    });
    const writer = output.open({ disk, folder: "/", part: 0 });
    let bytes = 0;
    for (const place of ["a", "b", "a", "c", "a", "b"]) {
      const record = { place, year: 1 };
      writer.write(record);
      bytes += JSON.stringify(record).length + 1;
    }
    expect(writer.bytes).toBe(bytes);
    writer.close();
    expect(writer.bytes).toBe(bytes);
    expect(most).toBe(2);
    expect(disk.list("/place=a")).toEqual(["part-00000.jsonl"]);
    expect(disk.list("/place=b")).toEqual(["part-00000-0001.jsonl", "part-00000.jsonl"]);
  });

  it("every record reaches its directory, in any order of records", async () => {
    const places = fc.array(fc.constantFrom("a", "b", "c", "d", "e"), { maxLength: 40 });
    await fc.assert(
      fc.property(places, (order) => {
        const disk = new MemoryDisk();
        const writer = byPlace.open({ disk, folder: "/", part: 0 });
        for (const [year, place] of order.entries()) writer.write({ place, year });
        writer.close();
        const found = disk.list("/").flatMap((directory) =>
          disk
            .list(directory)
            .flatMap((name) => bytesOf(disk, `${directory}/${name}`).toString().trim().split("\n"))
            .map((line) => ({ directory, ...(JSON.parse(line) as Sale) })),
        );
        const expected = order.map((place, year) => ({ directory: `place=${place}`, place, year }));
        const byYear = (one: Sale, other: Sale): number => one.year - other.year;
        expect(found.sort(byYear)).toEqual(expected);
      }),
    );
  });
});

/** An output that writes only the place of each record. */
function placesAsText(): Output<{ readonly place: string | null }> {
  return {
    open: (target) => {
      const writer = textFiles().open(target);
      return {
        write: ({ place }) => writer.write(String(place)),
        bytes: 0,
        close: () => writer.close(),
        abandon: () => writer.abandon(),
      };
    },
  };
}
