import { Readable } from "node:stream";
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { csvRows, jsonLines, readRecords, textLines } from "../src/index.ts";

async function all(text, format, options) {
  const records = [];
  // One byte at a time, as a slow pipe may deliver them.
  const bytes = Readable.from([...Buffer.from(text)].map((byte) => Uint8Array.of(byte)));
  for await (const record of readRecords(bytes, format, options)) records.push(record);
  return records;
}

const FIELDS = { city: "text", total: "number", note: "text?" };

describe("readRecords", () => {
  it.each(["1\n{\n2\n", "1\n{"])("throws if an async onInvalid rejects, in %j", async (text) => {
    const onInvalid = (): Promise<never> => Promise.reject(new Error("no queue"));
    const records = readRecords(Readable.from([text]), jsonLines(), { onInvalid });
    await expect(Readable.from(records).toArray()).rejects.toThrow("no queue");
  });

  it("converts CSV columns to the requested types", async () => {
    const text =
      '\ufeffsep=;\r\nCity ; Total;note\r\nZ\u00fcrich;"1.234,50";\r\n;;\r\n"two\nlines";2;"x"\r\n';
    const format = csvRows({ fields: FIELDS, decimal: ",", thousands: "." });
    expect(await all(text, format)).toEqual([
      { city: "Z\u00fcrich", total: 1234.5, note: undefined },
      { city: "two\nlines", total: 2, note: "x" },
    ]);
  });

  it("reads compressed JSON lines, as whole values or selected fields", async () => {
    const text = gzipSync('{"city":"Rome","total":"30","more":[1]}\n\n{"city":"Oslo","total":2}');
    expect(await all(text, jsonLines())).toEqual([
      { city: "Rome", total: "30", more: [1] },
      { city: "Oslo", total: 2 },
    ]);
    expect(await all(text, jsonLines({ fields: FIELDS }))).toEqual([
      { city: "Rome", total: 30, note: undefined },
      { city: "Oslo", total: 2, note: undefined },
    ]);
  });

  it("throws for an invalid record with its line, or reports and skips it", async () => {
    const text = "city,total\nRome,1\n\nOslo,n/a\nBern,3,4\nParis,5\n";
    const format = csvRows({ fields: { city: "text", total: "number" } });
    await expect(all(text, format)).rejects.toMatchObject({
      code: "invalid-record",
      message: 'column total: "n/a" is not a number: Oslo,n/a (line 4)',
    });
    const reported = [];
    const onInvalid = (error, raw) => void reported.push([error.place.line, raw]);
    expect((await all(text, format, { onInvalid })).map(({ city }) => city)).toEqual([
      "Rome",
      "Paris",
    ]);
    expect(reported).toEqual([
      [4, "Oslo,n/a"],
      [5, "Bern,3,4"],
    ]);
  });

  it("yields the records of a live stream as they arrive", async () => {
    let ended = false;
    async function* live() {
      yield "one\ntwo\n";
      yield "three\n";
      ended = true;
    }
    const records = readRecords(live(), textLines());
    expect((await records.next()).value).toBe("one");
    expect(ended).toBe(false);
    await records.return();
  });

  it("uses the decode function of a derived format", async () => {
    const upper = { ...textLines(), decode: (line) => line.toUpperCase() };
    expect(await all("a\nb", upper)).toEqual(["A", "B"]);
  });

  it("a derived format keeps the options of its base", async () => {
    const base = csvRows({ encoding: "windows-1252", skipRows: 1, fields: { city: "text" } });
    const cities = { ...base, decode: (record, header) => base.decode(record, header)?.city };
    const bytes = Buffer.from("Sales\nn;city\n1;K\u00f6ln\n", "latin1");
    expect(await all(bytes, cities)).toEqual(["K\u00f6ln"]);
  });

  it("a custom format receives its header and only the records after it", async () => {
    const format = { isQuoted: true, hasHeader: true, decode: (...given) => given };
    expect(await all("name\r\nAnn,Lee\r\n", format)).toEqual([["Ann,Lee", "name"]]);
  });

  it("reports an oversized record to onInvalid and continues", async () => {
    const errors = [];
    const options = { maxRecordBytes: 10, onInvalid: (error) => void errors.push(error) };
    expect(await all(`a\n${"x".repeat(50)}\nb\n`, textLines(), options)).toEqual(["a", "b"]);
    expect(errors).toMatchObject([{ code: "record-too-large", place: { offset: 2, line: 2 } }]);
  });

  it("yields the records before an invalid one in the same chunk", async () => {
    const records = readRecords(Readable.from(["1\n2\nx\n"]), jsonLines());
    expect([(await records.next()).value, (await records.next()).value]).toEqual([1, 2]);
    await expect(records.next()).rejects.toMatchObject({ place: { line: 3 } });
  });

  it("escapes control characters when a message quotes the input", async () => {
    const error = await all("\u001b[2J\n", jsonLines()).catch((thrown) => thrown);
    expect(error.message).toContain("\\u001b[2J");
    expect(error.message).not.toContain("\u001b");
  });

  it("joins a surrogate pair that is split between two strings", async () => {
    const records = readRecords(Readable.from(["a\ud83d", "\ude00\n"]), textLines());
    expect((await records.next()).value).toBe("a\u{1f600}");
  });

  it("closes the input when opening fails", async () => {
    let isClosed = false;
    async function* endless() {
      try {
        for (;;) yield "PK\0\0\n";
      } finally {
        isClosed = true;
      }
    }
    await expect(readRecords(endless(), textLines()).next()).rejects.toThrow("binary data");
    await expect.poll(() => isClosed).toBe(true);
  });

  it.each([
    [() => readRecords("sales.csv", csvRows()), "bytes must be an async iterable"],
    [() => readRecords(Readable.from([]), csvRows), "format must be a format such as csvRows()"],
    [() => readRecords(Readable.from([]), csvRows(), { maxRecordBytes: NaN }), "maxRecordBytes"],
    [() => csvRows("sales.csv"), "csvRows takes an options object"],
    [() => csvRows({ skipRows: "2" }), "skipRows must be an integer"],
    [() => csvRows({ skiprows: 2 }), 'unknown option "skiprows"'],
    [() => csvRows({ columns: ["a", "a"] }), "distinct names"],
    [() => csvRows({ header: false }), "set columns"],
    [() => csvRows({ fields: ["city"] }), "fields must be an object"],
    [() => jsonLines({ fields: { id: String } }), "fields.id must be"],
    [() => jsonLines({ decimal: ";" }), "decimal must be"],
    [() => textLines({ compression: "zip" }), "compression must be"],
  ])("rejects invalid arguments immediately (%#)", (call, message) => {
    expect(call).toThrow(message);
  });
});

it("reads a chunk that is larger than several reads", async () => {
  const lines = Array.from({ length: 200 }, (_, at) => `${at}`.padEnd(1_000, "."));
  const records = readRecords(Readable.from([lines.join("\n")]), textLines());
  expect(await Readable.from(records).toArray()).toEqual(lines);
});
