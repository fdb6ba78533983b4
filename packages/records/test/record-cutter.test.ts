import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { lineOf, RecordCutter } from "../src/record-cutter.ts";

/** Cuts `bytes`, which arrive in chunks whose sizes cycle through `sizes`. */
function cut(bytes, options, sizes = [7]) {
  const cutter = new RecordCutter({ maxRecordBytes: 10_000, ...options });
  const records = [];
  const take = (batch) => {
    for (let index = 0; index < batch.count; index++) {
      const start = batch.starts[index];
      const end = batch.ends[index];
      const text = Buffer.from(batch.bytes.subarray(start, end)).toString("latin1");
      const line = lineOf(batch, index, options.lineEnd);
      records.push({ text, offset: batch.offset + start, line });
    }
    return batch.count;
  };
  for (let at = 0, turn = 0; at < bytes.length; turn++) {
    const size = sizes[turn % sizes.length];
    const room = cutter.room(size);
    const count = bytes.copy(room, 0, at, at + size);
    cutter.filled(count);
    at += count;
    while (take(cutter.cut()) > 0);
  }
  take(cutter.last());
  expect(cutter.position).toBe(bytes.length);
  return records;
}

/** The documented rules, applied character by character to the whole text. */
function naive(text, { lineEnd = "\n", delimiter } = {}) {
  const records = [];
  let start = 0;
  let startLine = 1;
  let line = 1;
  let isQuoted = false;
  let isFieldStart = true;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === lineEnd) line += 1;
    if (isQuoted) {
      if (character !== '"') continue;
      if (text[at + 1] === '"') at += 1;
      else isQuoted = false;
    } else if (character === lineEnd || character === "\n") {
      const record = text.slice(start, at).replace(/\r+$/, "");
      if (character === lineEnd || at > start) {
        records.push({ text: record, offset: start, line: startLine });
      }
      start = at + 1;
      startLine = line;
      isFieldStart = true;
      continue;
    } else if (character === '"' && isFieldStart && delimiter) {
      isQuoted = true;
    }
    isFieldStart = character === delimiter && !isQuoted;
  }
  if (start < text.length)
    records.push({ text: text.slice(start).replace(/\r+$/, ""), offset: start, line: startLine });
  return { records, isQuoted };
}

const piece = fc.constantFrom(
  "\n",
  "\r\n",
  "\r",
  '"',
  '""',
  ",",
  '",',
  ',"',
  "a",
  " ",
  "longer text",
);
const text = fc.array(piece, { maxLength: 60 }).map((pieces) => pieces.join(""));
const sizes = fc.array(fc.integer({ min: 1, max: 30 }), { minLength: 1, maxLength: 4 });

describe("RecordCutter", () => {
  it.each([
    ["lines that end with LF or CR LF", {}],
    ["lines that end with CR", { lineEnd: "\r" }],
    ["CSV with line ends in quoted fields", { delimiter: "," }],
    ["such CSV with CR line ends", { delimiter: ",", lineEnd: "\r" }],
  ])("%s: records, offsets and lines do not depend on the chunks", async (_, options) => {
    await fc.assert(
      fc.property(text, sizes, (input, pieces) => {
        const { records, isQuoted } = naive(input, options);
        fc.pre(!isQuoted);
        expect(cut(Buffer.from(input), options, pieces)).toEqual(records);
      }),
      { numRuns: 2_000 },
    );
  });

  it("skips exactly the records above maxRecordBytes, and reports their offset and length", async () => {
    await fc.assert(
      fc.property(text, sizes, fc.integer({ min: 1, max: 30 }), (input, pieces, maxRecordBytes) => {
        const { records, isQuoted } = naive(input, { delimiter: "," });
        fc.pre(!isQuoted && !input.includes("\r\r\r"));
        const skipped = [];
        const onTooLarge = (offset, bytes) => void skipped.push({ offset, bytes });
        const found = cut(
          Buffer.from(input),
          { delimiter: ",", maxRecordBytes, onTooLarge },
          pieces,
        );
        const isTooLarge = (record) => record.text.length > maxRecordBytes;
        expect(found).toEqual(records.filter((record) => !isTooLarge(record)));
        expect(skipped).toEqual(
          records
            .filter(isTooLarge)
            .map((record) => ({ offset: record.offset, bytes: record.text.length })),
        );
      }),
      { numRuns: 2_000 },
    );
  });

  it("a quote inside a field does not swallow the following lines", () => {
    const records = cut(Buffer.from('Rome,5" pipe\nOslo,y\nBern,6" pipe\n'), { delimiter: "," });
    expect(records.map((record) => record.text)).toEqual([
      'Rome,5" pipe',
      "Oslo,y",
      'Bern,6" pipe',
    ]);
  });

  it("rejects a quote that is never closed, with its line", () => {
    const input = Buffer.from('a,b\n1,"two\n3,4\n');
    expect(() => cut(input, { delimiter: "," })).toThrow(
      expect.objectContaining({ code: "invalid-input", place: { offset: 4, line: 2 } }),
    );
  });

  it("rejects an endless record as soon as it is too long", () => {
    const cutter = new RecordCutter({ maxRecordBytes: 100_000 });
    let pieces = 0;
    const push = () => {
      for (; ; pieces++) {
        cutter.room(64 * 1_024).fill("x");
        cutter.filled(64 * 1_024);
        expect(cutter.cut().count).toBe(0);
      }
    };
    expect(push).toThrow(expect.objectContaining({ code: "record-too-large" }));
    expect(pieces).toBe(2);
  });

  it("isMultiline: false ignores quotes and still skips rows of delimiters", () => {
    const options = { delimiter: ",", skipsBlank: true, isMultiline: false };
    const records = cut(Buffer.from('1,"a\n,,\n2,b\n'), options);
    expect(records.map((record) => record.text)).toEqual(['1,"a', "2,b"]);
  });

  it("skipsBlank skips records of only spaces and delimiters", () => {
    const options = { delimiter: ",", skipsBlank: true };
    const records = cut(Buffer.from('a,b\n\n , ,\n1,2\n""\n ,'), options);
    expect(records.map((record) => record.text)).toEqual(["a,b", "1,2", '""']);
  });
});

it("continues after a full batch with the next offset and line", () => {
  const cutter = new RecordCutter({ maxRecordBytes: 10 });
  cutter.filled(Buffer.from("a\n".repeat(70_000)).copy(cutter.room(140_000)));
  expect(cutter.cut().count).toBe(65_536);
  const rest = cutter.cut();
  expect([rest.count, rest.offset + rest.starts[0], lineOf(rest, 0)]).toEqual([
    70_000 - 65_536,
    2 * 65_536,
    65_537,
  ]);
});
