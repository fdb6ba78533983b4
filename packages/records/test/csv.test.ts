import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { csvFields, csvRecord } from "../src/csv.ts";
import { columnIndex } from "../src/column-names.ts";
import { RecordCutter } from "../src/record-cutter.ts";

describe("csvFields", () => {
  it("reads back any written strings, in chunks of any size", async () => {
    const piece = fc.constantFrom(
      '"',
      '""',
      ",",
      ";",
      "\n",
      "\r\n",
      "\r",
      " ",
      "a",
      "\u00e4\u{1f600}",
      "=1+2",
    );
    const field = fc.array(piece, { maxLength: 5 }).map((pieces) => pieces.join(""));
    const rows = fc.array(fc.array(field, { minLength: 1, maxLength: 4 }), { maxLength: 8 });
    await fc.assert(
      fc.property(
        rows,
        fc.constantFrom(",", ";", "\t", ", "),
        fc.integer({ min: 1, max: 20 }),
        (all, delimiter, size) => {
          const cutter = new RecordCutter({ maxRecordBytes: 1_000, delimiter });
          const bytes = Buffer.from(all.map((row) => `${csvRecord(row, delimiter)}\r\n`).join(""));
          const read = [];
          for (let at = 0; at < bytes.length; at += size) {
            cutter.filled(bytes.copy(cutter.room(size), 0, at, at + size));
            const { bytes: from, starts, ends, count } = cutter.cut();
            for (let index = 0; index < count; index++) {
              const text = Buffer.from(from.subarray(starts[index], ends[index])).toString();
              read.push(csvFields(text, delimiter));
            }
          }
          expect(read).toEqual(all);
        },
      ),
      { numRuns: 1_000 },
    );
  });

  it("treats a quote inside a field as an ordinary character", () => {
    expect(csvFields('5" pipe,"6"" pipe",a "b" c', ",")).toEqual(['5" pipe', '6" pipe', 'a "b" c']);
  });

  it.each([
    ['1,"two', 'the field "\\"two" has no closing quote'],
    ['1,"two"x,3', "has text after its closing quote"],
  ])("rejects %s and names the field", (record, message) => {
    expect(() => csvFields(record, ",")).toThrow(message);
  });
});

describe("csvRecord", () => {
  it("writes objects and arrays as JSON, and dates as ISO 8601", () => {
    const values = [{ city: "Rome", id: 1n }, [1, "a"], new Date(0), new URL("file:///a"), null];
    expect(csvFields(csvRecord(values, ","), ",")).toEqual([
      '{"city":"Rome","id":"1"}',
      '[1,"a"]',
      "1970-01-01T00:00:00.000Z",
      "file:///a",
      "",
    ]);
  });

  it.each([[new Map()], [{ tags: new Set() }], [() => 1], [Symbol("a")], [new Date(NaN)]])(
    "rejects %o, which has no text form",
    (value) => expect(() => csvRecord([value], ",")).toThrow("as a CSV field"),
  );

  it("rejects a missing delimiter", () => {
    expect(() => csvRecord(["a"])).toThrow("delimiter must be one character");
  });
});

describe("columnIndex", () => {
  it("ignores case and spaces if only one column matches", () => {
    const columns = ["City", "n", "N "];
    expect([columnIndex(columns, "city"), columnIndex(columns, "n")]).toEqual([0, 1]);
    expect(() => columnIndex(["Total", "TOTAL"], "total")).toThrow("matches more than one column");
    expect(() => columnIndex(columns, "town")).toThrow(
      'column "town" not found; the columns are City, n, N',
    );
  });
});
