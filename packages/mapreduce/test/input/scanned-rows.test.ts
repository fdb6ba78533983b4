import * as fc from "fast-check";
import { expect, it } from "vitest";
import { csvFiles, type CsvOptions, type RecordBatch } from "../../src/index.ts";
import { RecordView } from "../../src/job/record-view.ts";
import { MemoryDisk } from "../../src/testing/index.ts";

const COLUMNS = ["a", "b", "c"];
const NUMBER = fc.stringMatching(/^[-+]?\d{0,17}[.,]?\d{0,9}$/);
const TEXT = fc.string({ unit: fc.constantFrom(...'a1.,;\t "\\\né€-'.split("")), maxLength: 4 });
const FIELD = fc.oneof(NUMBER, TEXT, fc.constantFrom("-0", "0.1", "1e3", "9007199254740993"));
const CELL = fc.oneof(
  FIELD,
  FIELD.map((text) => `"${text.replaceAll('"', '""')}"`),
);
const ROW = fc.oneof(fc.tuple(CELL, CELL, CELL), fc.array(CELL, { maxLength: 5 }));
const OPTIONS = fc.record(
  {
    delimiter: fc.constantFrom(",", ";", "\t", ", ", "€"),
    quoting: fc.boolean(),
    decimal: fc.constantFrom(".", ","),
    multiline: fc.boolean(),
  },
  { requiredKeys: ["delimiter"] },
);

/** Returns each field as text and as a number, or the errors. */
function readAll(batch: RecordBatch): unknown[] {
  const record = new RecordView("/a");
  record.useBatch(batch);
  return Array.from({ length: batch.count }, (_, index) => {
    record.moveTo(index);
    return COLUMNS.flatMap((name) => [
      attempt(() => record.number(name)),
      attempt(() => record.field(name)),
    ]);
  });
}

function attempt(read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    return String(error);
  }
}

it("reads the same fields, numbers and errors from a row's bytes as the CSV parser", async () => {
  let compared = 0;
  const property = fc.property(
    fc.array(ROW),
    OPTIONS,
    fc.boolean(),
    async (rows, options, isUtf8) => {
      const text = [["x", "y", "z"], ...rows].map((row) => row.join(options.delimiter)).join("\n");
      const disk = new MemoryDisk();
      disk.create("/a").append(Buffer.from(text, isUtf8 ? "utf8" : "latin1"));
      const all = { ...options, columns: COLUMNS, skipRows: 0, encoding: "utf-8" } as CsvOptions;
      const split = { file: "/a", start: 0, end: null };
      const batches = csvFiles("/a", all, { disk }).read(split, { maxRecordBytes: 10_000 });
      try {
        for await (const batch of batches) {
          // The engine leaves all rows to a parser that it does not know.
          const csv = { ...batch.csv!, fields: (row: string) => batch.csv!.fields(row) };
          expect(readAll(batch)).toEqual(readAll({ ...batch, csv }));
          compared += batch.count;
        }
      } catch (error) {
        if ((error as { code?: string }).code !== "invalid-input") throw error;
      }
    },
  );
  await fc.assert(property, { numRuns: 100 });
  expect(compared).toBeGreaterThan(100);
});
