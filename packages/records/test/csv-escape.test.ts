import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { csvRows, readRecords } from "../src/index.ts";
import { recordStart } from "../src/record-start.ts";

const escape = "\\";
const cell = fc.string({ unit: fc.constantFrom("a", '"', "\\", ",", "\n"), maxLength: 6 });
const table = fc.array(fc.tuple(cell, cell), { minLength: 1, maxLength: 6 });

/** Quotes only where needed, and escapes only inside quotes, as Spark does. */
const written = (text) => (/[",\n]/.test(text) ? `"${text.replaceAll(/["\\]/g, "\\$&")}"` : text);
const lineOf = (cells) => `x,${cells.map(written).join(",")}\n`;

async function read(text, options, size = Infinity) {
  async function* chunks() {
    const bytes = Buffer.from(text);
    for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
  }
  const rows = [];
  for await (const row of readRecords(chunks(), csvRows(options))) rows.push([row.a, row.b]);
  return rows;
}

describe("CSV with backslash escapes", () => {
  it("is read back unchanged, in chunks of any size", () =>
    fc.assert(
      fc.property(table, fc.integer({ min: 1, max: 40 }), async (rows, size) => {
        const text = `id,a,b\n${rows.map(lineOf).join("")}`;
        expect(await read(text, { escape, delimiter: ",", skipRows: 0 }, size)).toEqual(rows);
      }),
    ));

  it("is split only between records", () => {
    const lines = [
      ['say "hi"\nto "all"', "c:\\"],
      ['"', 'a\\"\nb'],
      ["d", "e"],
    ].map(lineOf);
    const bytes = Buffer.from(lines.join(""));
    const file = { size: bytes.length, read: (into, at) => bytes.copy(into, 0, at) };
    const starts = [0, ...lines.map((_, at) => lines.slice(0, at + 1).join("").length)];
    for (let at = 0; at <= bytes.length; at++) {
      expect(starts).toContain(recordStart(file, at, { lineEnd: "\n", delimiter: ",", escape }));
    }
  });

  it("is rejected without the option, with the advice to set it", async () => {
    const text = 'id,a,b\n1,"say \\"hi\\"",c:\\temp\n';
    await expect(read(text, {})).rejects.toThrow('set escape: "\\\\"');
    expect(await read(text, { escape })).toEqual([['say "hi"', "c:\\temp"]]);
  });
});
