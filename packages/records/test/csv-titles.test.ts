import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { csvRows, readRecords } from "../src/index.ts";

async function read(text, options) {
  const input = (async function* () {
    yield text;
  })();
  const rows = [];
  try {
    for await (const row of readRecords(input, csvRows(options))) rows.push(row);
  } catch (error) {
    return { error: error.message };
  }
  return { rows };
}

const DELIMITERS = [",", ";", "\t", "|", "; ", " | "];

describe("rows above the header", () => {
  it("a single column with bars or semicolons keeps every row, or is rejected", async () => {
    const part = fc.constantFrom("About", "Acme", "Error", "404", "2026-05-01");
    const value = fc
      .tuple(fc.array(part, { minLength: 1, maxLength: 3 }), fc.constantFrom("|", " | ", ";"))
      .map(([parts, separator]) => parts.join(separator));
    const property = fc.property(fc.array(value, { maxLength: 25 }), async (values) => {
      const text = `Page title\n${values.join("\n")}\n`;
      const expected = { rows: values.map((each) => ({ "Page title": each })) };
      const result = await read(text);
      expect(result.error ? await read(text, { delimiter: ",", skipRows: 0 }) : result).toEqual(
        expected,
      );
    });
    await fc.assert(property, { numRuns: 600, seed: 96 });
  });

  it.each([";", "|", " | "])(
    "a title directly above a table with %j is rejected, unless an option settles it",
    async (delimiter) => {
      const text = "Umsatz\nOrt;Summe\nKöln;7\nBonn;offen\n".replaceAll(";", delimiter);
      expect((await read(text)).error).toContain("skipRows: 1");
      for (const options of [
        { skipRows: 1 },
        { delimiter: delimiter.replaceAll(" ", "") },
        { fields: { Ort: "text" } },
      ]) {
        expect(await read(text, options)).toMatchObject({ rows: { length: 2 } });
      }
    },
  );

  it.each(DELIMITERS)(
    "a title that is padded or set apart is skipped with %j",
    async (delimiter) => {
      for (const title of ["Umsatz;\n", "Umsatz\n\n"]) {
        const text = `${title}Ort;Summe\nKöln;7\nBonn;offen\n`.replaceAll(";", delimiter);
        expect(await read(text)).toMatchObject({ rows: { length: 2 } });
      }
    },
  );

  it.each(["name\nSmith, John\nDoe, Jane\n", "city\nBonn\nUlm\nParis, TX\nRome, GA\n"])(
    "a column of text with unquoted commas is rejected even with a delimiter: %j",
    async (text) => {
      expect((await read(text, { delimiter: "," })).error).toContain("skipRows");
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
