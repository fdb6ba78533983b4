import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { csvRecord } from "../src/csv.ts";
import { RecordCutter } from "../src/record-cutter.ts";
import { recordStart } from "../src/record-start.ts";

const inMemory = (bytes) => ({
  size: bytes.length,
  read: (into, position) => bytes.copy(into, 0, position),
});

function recordsOf(bytes, options) {
  const cutter = new RecordCutter({ maxRecordBytes: 1e6, ...options });
  cutter.room(bytes.length).set(bytes);
  cutter.filled(bytes.length);
  const textsOf = ({ bytes: all, starts, ends, count }) =>
    Array.from({ length: count }, (_, at) =>
      Buffer.from(all.subarray(starts[at], ends[at])).toString(),
    );
  return [...textsOf(cutter.cut()), ...textsOf(cutter.last())];
}

/** Fields from a program that does not quote a field for an inch mark. */
const unquoted = fc.constantFrom('5" pipe', '24"', "a", "", 'so "called"', "1");
const cell = fc.oneof(
  fc.constantFrom(
    "",
    "a",
    '5" pipe',
    '24"',
    ",",
    '"',
    "\n",
    '",\n"',
    "long text",
    "1",
    '\n"a","b"\n',
  ),
  fc.string({ maxLength: 5 }),
);

describe("recordStart", () => {
  it.each([
    ["lines", undefined],
    ["CSV with line ends in quoted fields", ","],
  ])(
    "%s: each record is in exactly one split, wherever the file is split",
    async (_, delimiter) => {
      const rows = fc.array(fc.array(cell, { minLength: 1, maxLength: 4 }), { maxLength: 12 });
      await fc.assert(
        fc.property(
          rows,
          fc.array(unquoted),
          fc.integer({ min: 1, max: 80 }),
          (values, inches, partBytes) => {
            const lines = values.map((row) => `${csvRecord(row, ",")}\n`);
            if (inches.length > 0) lines.splice(lines.length / 2, 0, `${inches.join(",")}\n`);
            const bytes = Buffer.from(lines.join(""));
            const options = { lineEnd: "\n", delimiter };
            const parts = [];
            let from = recordStart(inMemory(bytes), 0, options);
            for (let start = 0; start < bytes.length; start += partBytes) {
              const to = recordStart(inMemory(bytes), start + partBytes, options);
              if (to === from) continue;
              expect(to).toBeGreaterThan(from);
              parts.push(...recordsOf(bytes.subarray(from, to), options));
              from = to;
            }
            expect(parts).toEqual(recordsOf(bytes, options));
          },
        ),
        { numRuns: 3_000 },
      );
    },
  );
});
