import { Readable } from "node:stream";
import { describe, expect, it } from "vitest";
import type { Input, ReadOptions } from "../../src/input/input.ts";
import { csvFiles, jsonLines, textLines } from "../../src/input/text-input.ts";
import type { InputRecord } from "../../src/job/input-record.ts";
import { RecordView } from "../../src/job/record-view.ts";
import { distinct, wordCount } from "../../src/jobs/index.ts";
import type { MapReduceError } from "../../src/mapreduce-error.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { runInMemory } from "../jobs/run-in-memory.ts";

function diskWith(content: string | Uint8Array): MemoryDisk {
  const disk = new MemoryDisk();
  disk.create("/a").append(Buffer.from(content));
  return disk;
}

/** Returns the value of each record, or its error with the line number. */
async function valuesOf(
  input: Input,
  valueOf: (record: InputRecord) => unknown,
  splitBytes: number,
  options: Partial<ReadOptions> = {},
): Promise<unknown[]> {
  const values: unknown[] = [];
  const record = new RecordView("/a");
  const whole = { file: "/a", start: 0, end: null };
  for (const split of options.stream ? [whole] : await input.splits({ splitBytes })) {
    for await (const batch of input.read(split, { maxRecordBytes: 1_000, ...options })) {
      record.useBatch(batch);
      for (let index = 0; index < batch.count; index++) {
        record.moveTo(index);
        try {
          values.push(valueOf(record));
        } catch (error) {
          const { code, place, message } = error as MapReduceError;
          values.push(`${code} in line ${place?.line}: ${message}`);
        }
      }
    }
  }
  return values;
}

/** Reads the content as a whole file, in splits and as a stream, and checks that all agree. */
async function read<Options>(
  content: string,
  createInput: (path: string, options: Options, dependencies: { disk: MemoryDisk }) => Input,
  options: NoInfer<Options>,
  valueOf: (record: InputRecord) => unknown,
): Promise<unknown[]> {
  const input = createInput("/a", options, { disk: diskWith(content) });
  const whole = await valuesOf(input, valueOf, 1e6);
  for (const splitBytes of [3, 17])
    expect(await valuesOf(input, valueOf, splitBytes)).toEqual(whole);
  const stream = Readable.from(Array.from(Buffer.from(content), (byte) => Uint8Array.of(byte)));
  expect(await valuesOf(input, valueOf, 0, { stream })).toEqual(whole);
  return whole;
}

const badRecord = (line: number, text: string): unknown =>
  expect.stringMatching(new RegExp(`^bad-record in line ${line}: .*${text}`));

describe("CSV fields", () => {
  const total = (record: InputRecord): number => record.number("total");

  it("a row with too few or too many fields is a bad record", async () => {
    const csv = "city,note,total,tax\nRome,a,1,2\nRome,3,4\nRome,b,5,6,7\nRome,c,8,9,\nRome\n";
    expect(await read(csv, csvFiles, {}, total)).toEqual([
      1,
      badRecord(3, "3 fields"),
      badRecord(4, "5 fields"),
      8,
      badRecord(6, "1 field"),
    ]);
  });

  it("skipRows, headerRows and columns apply to every way of reading", async () => {
    const titled = "Sales,2026\nin euros\ncity,total\nRome,1\nOslo,2\n";
    expect(await read(titled, csvFiles, { skipRows: 2 }, total)).toEqual([1, 2]);
    const twoRows = "city,Sales,\n,Q1,Q2\nRome,1,2\nOslo,3,4\n";
    const q2 = (record: InputRecord): number => record.number("Sales Q2");
    expect(await read(twoRows, csvFiles, { headerRows: 2 }, q2)).toEqual([2, 4]);
    const columns = ["city", "total"];
    expect(await read("Rome,1\nOslo,2\n", csvFiles, { columns }, total)).toEqual([1, 2]);
  });

  it("quoting: false reads quotes as ordinary characters", async () => {
    const text = 'title\ttotal\n"Giliap\t1\nAlien\t2\nThe 12"\t3\n';
    expect(await read(text, csvFiles, { quoting: false }, total)).toEqual([1, 2, 3]);
    expect(await read(text, csvFiles, {}, total)).toEqual([badRecord(2, "quoting: false")]);
  });

  it("a single column may have decimal commas", async () => {
    expect(await read("total\n1,5\n2\n", csvFiles, { decimal: "," }, total)).toEqual([1.5, 2]);
  });

  it("options are validated when the input is created", () => {
    expect(() => csvFiles("/a", { skipRows: -1 })).toThrow("skipRows must be");
    expect(() => csvFiles("/a", { header: "false" as never })).toThrow("header must be");
    expect(() => csvFiles("/a", { charset: "gbk" } as never)).toThrow('unknown option "charset"');
    expect(() => textLines("/a", { compression: "gz" as never })).toThrow("compression must be");
  });
});

describe("JSON fields", () => {
  const ids = ["1234567890123456789", "1234567890123456790"];
  const lines = ids.map((id) => `{"\\u540d":1,"id":${id}}\n`).join("");

  it("field() preserves every digit of a large integer", async () => {
    expect(await read(lines, jsonLines, {}, (record) => record.field("id"))).toEqual(ids);
  });

  it("number() and json() reject a large integer unless largeIntegers is set", async () => {
    const id = (record: InputRecord): unknown => (record.json() as { id: unknown }).id;
    const number = (record: InputRecord): number => record.number("id");
    expect((await read(lines, jsonLines, {}, id))[0]).toEqual(badRecord(1, "largeIntegers"));
    expect((await read(lines, jsonLines, {}, number))[0]).toEqual(badRecord(1, "exactly"));
    expect(await read(lines, jsonLines, { largeIntegers: "text" }, id)).toEqual(ids);
    expect(await read(lines, jsonLines, { largeIntegers: "round" }, number)).toEqual(
      ids.map(Number),
    );
  });

  it("a JSON array on one line is reported with the input that reads it", async () => {
    const id = (record: InputRecord): string => record.field("id");
    expect(await read('[{"id":1}]', jsonLines, {}, id)).toEqual([badRecord(1, "jsonArrays")]);
    const disk = diskWith(`[${'{"id":1},'.repeat(1_000)}{}]`);
    await expect(valuesOf(jsonLines("/a", {}, { disk }), id, 1e6)).rejects.toThrow("jsonArrays");
  });
});

it("splits within one huge line do not each read the rest of it", async () => {
  const disk = diskWith(`${"x".repeat(8_000_000)}\nlast\n`);
  const input = textLines("/a", {}, { disk });
  const options = { onTooLarge: () => {} };
  expect(await valuesOf(input, (record) => record.text(), 100_000, options)).toEqual(["last"]);
  // Linear reading takes about 500 reads. Scanning to the line's end from each split takes 10,000.
  expect(disk.operations).toBeLessThan(1_500);
});

it.each([distinct, wordCount])("undecodable bytes fail a job that never decodes", async (job) => {
  const disk = diskWith(Buffer.from("c8d5c6da0a81200abdf0b6ee0a", "hex")); // line 2 is not GB18030
  const input = textLines("/a", { encoding: "gb18030" }, { disk });
  const sizes = { splitBytes: 100, partitions: 1, memoryBytes: 16_000_000 };
  await expect(runInMemory(disk, job({ input }), sizes)).rejects.toMatchObject({
    code: "bad-record",
    place: { file: "/a", line: 2 },
  });
});

it("a CSV title that may be the header of one column fails the job, until skipRows is set", async () => {
  const disk = diskWith("Umsatz\nOrt;n\nKöln;7\nBonn;offen\n");
  const rows = (options = {}) => valuesOf(csvFiles("/a", options, { disk }), () => 1, 5);
  await expect(rows()).rejects.toThrow(/skipRows: 1.*\/a/);
  expect(await rows({ skipRows: 1 })).toHaveLength(2);
});
