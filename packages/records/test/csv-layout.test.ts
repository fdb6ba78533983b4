import fc from "fast-check";
import { afterEach, describe, expect, it, vi } from "vitest";
import { chunkSource, csvRows, openCsv, openText, readRecords } from "../src/index.ts";

async function* chunks(text, size = Infinity) {
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

/** Returns the column names and the rows, one string each, or the error message. */
async function readTable(input, options) {
  const rows = [];
  try {
    for await (const row of readRecords(input, csvRows(options))) rows.push(row);
  } catch (error) {
    return error.message;
  }
  return rows.length === 0 ? [] : [Object.keys(rows[0]), ...rows.map(Object.values)].map(joined);
}

const joined = (cells) => cells.join("/");

/** Reads the text whole and byte by byte, and checks that the results are equal. */
async function table(text, options) {
  const whole = await readTable(chunks(text), options);
  expect(await readTable(chunks(text, 1), options)).toEqual(whole);
  return whole;
}

async function layoutOf(input, options, isLive) {
  try {
    return (await openCsv(await openText(chunkSource(input), { isLive }), options)).csv;
  } catch (error) {
    return error.message;
  }
}

const ROME = ["city/n", "Rome/1"];

describe("the layout of a CSV file", () => {
  it.each([
    ["commas", "city,n\nRome,1\n", ","],
    ["semicolons, with decimal commas", "city;n\nRome;1,5\nOslo;2,5\n", ";"],
    ["semicolons, with a comma in a name", "Name, Vorname;n\nMeier;1\n", ";"],
    ["semicolons, with a comma in the title", "Sales, May\ncity;n\nRome;1,5\n", ";", 1],
    ["tabs", "city\tn\nRome\t1\n", "\t"],
    ["bars", "city|n\nRome|1\n", "|"],
    ["one column", "city\nRome\nOslo\n", ","],
    ["a space after each comma", 'city, n, note\nRome, 1, "a, b"\nOslo,, x\n', ", "],
    ["tabs, with commas in numbers", "city\tn\nRome\t1\nOslo\t1,200\n", "\t"],
    ["only a header", "city;n\n", ";"],
    ["Excel's sep line", "sep=;\ncity;n\nRome;1\n", ";"],
  ])("detects the delimiter: %s", async (_, text, delimiter, skippedRows = 0) => {
    expect(await layoutOf(chunks(text))).toMatchObject({ delimiter, skippedRows });
  });

  it.each([
    ["an empty first line", "\ncity,n\nRome,1\n", ROME],
    ["an empty spreadsheet row", ",\ncity,n\nRome,1\n", ROME],
    ["names with spaces", " city ,n \nRome,1\n", ROME],
    ["quoted names", '"city","n"\nRome,1\n', ROME],
    ["a title and a blank row", "Staff\n\nname;city\nAnn;Rome\n", ["name/city", "Ann/Rome"]],
    ["a title above names above numbers", "Sales\ncity;n\nRome;1\n", ROME],
    ["a title over two columns", "Sales of May,\r\ncity,n\r\nRome,1\r\n", ROME],
    ["a title and a unit", "五月,,\n,,单位：元\na,b,c\nx,y,1\n", ["a/b/c", "x/y/1"]],
    ["the index of a data frame", ",name\n0,Ann\n", ["column_1/name", "0/Ann"]],
    ["years as names", "city,2024,2025\nRome,1,2\n", ["2024/2025/city", "1/2/Rome"]],
    ["duplicate and missing names", "a,a,\nx,y,3\n", ["a/a_2/column_3", "x/y/3"]],
    ["a column named __proto__", "__proto__,n\nx,1\n", ["__proto__/n", "x/1"]],
    ["a line end in a name", '"first\nname",n\nAnn,1\n', ["first\nname/n", "Ann/1"]],
    ["CR line ends and a final LF", "city,n\rRome,1\n", ROME],
    ["CR line ends and a final CR LF", "city,n\rRome,1\r\n", ROME],
    ["CR line ends and a quoted LF", '"a\nb",n\r"x\ny",1\r', ["a\nb/n", "x\ny/1"]],
    ["CR CR LF line ends", "city,n\r\r\nRome,1\r\r\n", ROME],
  ])("reads %s", async (_, text, expected) => {
    expect(await table(text)).toEqual(expected);
  });

  it.each([
    ["tag\nred\nblue;dark\n", 'delimiter: ","', { delimiter: "," }, ["tag", "red", "blue;dark"]],
    ["tag\na|b\nc|d\n", 'delimiter: ","', { delimiter: "," }, ["tag", "a|b", "c|d"]],
    ["tag\na|b\nc|d\n", "skipRows: 1", { skipRows: 1 }, ["a/b", "c/d"]],
    ["a,b;c\nd,e;f\n", 'delimiter to "," or ";"', { delimiter: ";" }, ["a,b/c", "d,e/f"]],
    ["name,\nAnn,x\nBob,y\n", "skipRows: 0", { skipRows: 0 }, ["name/column_2", "Ann/x", "Bob/y"]],
    ["Staff\nname,city\nAnn,Rome\n", "skipRows: 1", { skipRows: 1 }, ["name/city", "Ann/Rome"]],
    ["Sales,,\nc,2024,2025\nx,1,2\n", "skipRows: 1", { skipRows: 1 }, ["2024/2025/c", "1/2/x"]],
    ["Sales,May,\na,b,c\nx,y,1\n", "skipRows: 1", { skipRows: 1 }, ["a/b/c", "x/y/1"]],
    [
      "city,Sales,,note\n,Q1,Q2,\nRome,1,2,x\n",
      "headerRows: 2",
      { headerRows: 2 },
      ["city/Sales Q1/Sales Q2/note", "Rome/1/2/x"],
    ],
    ["Rome,1\nOslo,2\n", "columns", { columns: ["city", "n"] }, [...ROME, "Oslo/2"]],
    ["size,1.5\nS,2\n", "header: true", { header: true }, ["size/1.5", "S/2"]],
  ])("rejects %j and suggests %s, which settles it", async (text, advice, options, expected) => {
    expect(await table(text)).toContain(advice);
    expect(await table(text, options)).toEqual(expected);
  });

  it("recognizes the header by the requested fields", async () => {
    const fields = { name: "text" };
    expect(await table("Staff\nname,city\nAnn,Rome\n", { fields })).toEqual(["name", "Ann"]);
  });

  it("skipRows counts blank rows and multi-line cells as a spreadsheet does", async () => {
    const text = 'sep=;\n"two\nlines";x\n\nby;me;today\ncity;n\nRome;1\n';
    expect(await table(text, { skipRows: 3 })).toEqual(ROME);
    expect(await table(text, { skipRows: 4, columns: ["city", "n"] })).toEqual(ROME);
    expect(await table(text, { skipRows: 3, header: true, columns: ["a", "b"] })).toEqual([
      "a/b",
      "Rome/1",
    ]);
  });

  it.each(["", "\ufeff", "\r\n\r\n", "city,n", "city,n\n"])("finds no rows in %j", async (text) => {
    expect(await table(text, { fields: { city: "text" } })).toEqual([]);
  });

  it("rejects a row that is shorter than the header", async () => {
    expect(await table("a,b,c\nx,1,2\ny,2\n")).toContain("2 fields, but the header has 3");
  });

  it("reads a header that is longer than the first read", async () => {
    const names = Array.from({ length: 12_000 }, (_, at) => `name${at}`);
    const text = `${names.join()}\n${names.map(() => 1).join()}\n`;
    expect((await layoutOf(chunks(text, 50_000), {}, true)).columns).toEqual(names);
  });

  it("is the same for a file and for live input in any chunks", async () => {
    const piece = fc.constantFrom("\n", "\n", "\r", ",", ",", ";", '"', "a", "b", "1", " ", "\0");
    const text = fc.array(piece, { maxLength: 30, size: "max" }).map((pieces) => pieces.join(""));
    const options = fc.constantFrom({}, { skipRows: 1 }, { header: false }, { headerRows: 2 });
    await fc.assert(
      fc.asyncProperty(
        text,
        options,
        fc.integer({ min: 1, max: 5 }),
        async (input, given, size) => {
          const live = await layoutOf(chunks(input, size), given, true);
          expect(live).toEqual(await layoutOf(chunks(input), given, false));
        },
      ),
      { numRuns: 300, seed: 39 },
    );
  });
});

describe("live CSV", () => {
  afterEach(() => vi.useRealTimers());

  /** Starts reading an input that pauses after `start` until `resume` supplies the rest. */
  function paused(start) {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    let resume;
    const rest = new Promise((resolve) => (resume = resolve));
    async function* input() {
      yield start;
      yield await rest;
    }
    return { rows: readRecords(input(), csvRows()), resume };
  }

  async function nextAfterPause(rows) {
    const next = rows.next();
    await vi.advanceTimersByTimeAsync(1_000);
    return (await next).value;
  }

  it("yields the first row without waiting for a second one", async () => {
    const { rows } = paused("city,n\nRome,1\n");
    expect((await rows.next()).value).toEqual({ city: "Rome", n: "1" });
  });

  it("starts on a single column when the input pauses", async () => {
    const { rows, resume } = paused("tag\nred\n");
    expect(await nextAfterPause(rows)).toEqual({ tag: "red" });
    resume("green\n");
    expect((await rows.next()).value).toEqual({ tag: "green" });
    expect((await rows.next()).done).toBe(true);
  });

  it("fails if rows after a pause contradict the assumed layout", async () => {
    const { rows, resume } = paused("Sales\nMay\n");
    await nextAfterPause(rows);
    resume("city;n\nRome;1\n");
    await expect(rows.next()).rejects.toThrow("set skipRows and delimiter");
  });
});
