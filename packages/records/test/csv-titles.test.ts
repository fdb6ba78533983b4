import fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { csvRows, readRecords } from "../src/index.ts";

async function read(text, options) {
  using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const input = (async function* () {
    yield text;
  })();
  const rows = [];
  try {
    for await (const row of readRecords(input, csvRows(options))) rows.push(row);
  } catch (error) {
    return { error: error.message };
  }
  return { rows, warnings: warn.mock.calls.map(([message]) => message) };
}

const DELIMITERS = [",", ";", "\t", "|", "; ", " | "];

/** Rows of one cell above rows of several. Each line is unique, so it can be found in a message. */
const lines = fc
  .record({
    tops: fc.array(fc.constantFrom("tags", "Sales of May", "销售", ""), { maxLength: 3 }),
    isPadded: fc.boolean(),
    delimiter: fc.constantFrom(...DELIMITERS),
    values: fc.array(fc.constantFrom("red", "blue", "42", "2026-05-01", ""), { maxLength: 30 }),
  })
  .map(({ tops, isPadded, delimiter, values }) => [
    ...tops.map((top, at) => top && `${top}${"abc"[at]}${isPadded ? delimiter : ""}`),
    ...["name", ...values].map((value, at) => `k${at}${delimiter}${value}`),
  ]);

describe("rows above the header", () => {
  it("without options, every row is the header, a record, or named in a warning", async () => {
    let warned = 0;
    const property = fc.asyncProperty(lines, async (all) => {
      const text = `${all.join("\n")}\n`;
      const { error, rows, warnings } = await read(text);
      if (error) return;
      const filled = all.filter(Boolean);
      const named = warnings.join().split("guessing")[0];
      const skipped = filled.filter((line) => named.includes(JSON.stringify(line)));
      expect(skipped.length + 1 + rows.length).toBe(filled.length);
      if (skipped.length === 0) return;
      warned++;
      const advice = [...warnings.join().matchAll(/(skipRows|delimiter): (\d+|".")/g)];
      const [same, other] = advice.map(([, name, value]) => ({ [name]: JSON.parse(value) }));
      expect(await read(text, same)).toEqual({ rows, warnings: [] });
      expect(await read(text, other)).toMatchObject({
        rows: { length: filled.length - 1 },
        warnings: [],
      });
    });
    await fc.assert(property, { numRuns: 600, seed: 96 });
    expect(warned).toBeGreaterThan(50);
  });

  it.each(DELIMITERS)(
    "a title above a short table with %j warns, unless an option settles it",
    async (delimiter) => {
      const text = "Umsatz\nOrt;Summe\nKöln;7\nBonn;offen\n".replaceAll(";", delimiter);
      expect(await read(text)).toMatchObject({ rows: { length: 2 }, warnings: { length: 1 } });
      for (const options of [
        { skipRows: 1 },
        { delimiter: delimiter.replaceAll(" ", "") },
        { fields: { Ort: "text" } },
      ]) {
        expect(await read(text, options)).toMatchObject({ rows: { length: 2 }, warnings: [] });
      }
    },
  );

  it("a padded title above text warns even with a delimiter, because it could be a record", async () => {
    const { rows, warnings } = await read("Staff;;\na;b;c\nx;y;z\n", { delimiter: ";" });
    expect(rows).toEqual([{ a: "x", b: "y", c: "z" }]);
    expect(warnings).toEqual([expect.stringContaining('"Staff;;"')]);
  });

  it.each(["name\nSmith, John\nDoe, Jane\n", "city\nBonn\nUlm\nParis, TX\nRome, GA\n"])(
    "a column of text with unquoted delimiters warns even with a delimiter: %j",
    async (text) => {
      const { warnings } = await read(text, { delimiter: "," });
      expect(warnings).toEqual([expect.stringContaining("for a single column")]);
    },
  );

  it.each([1, 20_000])(
    "a stray quote in a skipped row is an error, above %i records",
    async (count) => {
      for (const title of ['"Sales', 'By,"Ann']) {
        for (const last of ["", '"Bonn",2\nOslo,3\nBern,4\n']) {
          for (const options of [{}, { delimiter: "," }, { columns: ["a", "b"] }]) {
            const text = `${title}\ncity,n\n${"Rome,1\n".repeat(count)}${last}`;
            const { error } = await read(text, { ...options, skipRows: 1 });
            expect(error, `${title} ${last} ${JSON.stringify(options)}`).toMatch(
              /cannot skip row 1 .* quote is not closed/,
            );
          }
        }
      }
    },
  );

  it.each(['"Best" sales', '12" pipes', '"two\nlines";x'])("skips the row %j", async (title) => {
    const { rows } = await read(`${title}\ncity,n\nRome,1\n`, { skipRows: 1 });
    expect(rows).toEqual([{ city: "Rome", n: "1" }]);
  });
});
