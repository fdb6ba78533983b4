import * as fc from "fast-check";
import { afterEach, describe, expect, it, vi } from "vitest";
import { chunkSource } from "../src/byte-source.ts";
import { csvRows, readRecords } from "../src/index.ts";
import { openCsv } from "../src/open-csv.ts";
import { openText } from "../src/open-text.ts";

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
    ["semicolons, with a comma in the title", "Sales, May\n\ncity;n\nRome;1,5\n", ";", 1],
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
    ["a title and a blank row", "Staff\n\nname,city\nAnn,Rome\n", ["name/city", "Ann/Rome"]],
    ["a title above names above numbers", "May sales\ncity,n\nRome,1\n", ROME],
    ["a padded title above text", "Staff;;\na;b;c\nx;y;z\n", ["a/b/c", "x/y/z"]],
    ["a title over two columns", "Sales of May,\r\ncity,n\r\nRome,1\r\n", ROME],
    ["a title and a unit", "五月销售,,\n,,单位：元\na,b,c\nx,y,1\n", ["a/b/c", "x/y/1"]],
    ["the index of a data frame", ",name\n0,Ann\n", ["column_1/name", "0/Ann"]],
    [
      "a data frame of small numbers",
      ",x,y\na,-1.1e-06,2E+30\nb,1,2\n",
      ["column_1/x/y", "a/-1.1e-06/2E+30", "b/1/2"],
    ],
    ["powers of ten as names", "rate,1e-06,1E5\nx,3.2e-05,1\n", ["rate/1e-06/1E5", "x/3.2e-05/1"]],
    ["years as names", "city,2024,2025\nRome,1,2\n", ["2024/2025/city", "1/2/Rome"]],
    ["dates as names", "c,2025-01,2025-02\nx,,2\n", ["c/2025-01/2025-02", "x//2"]],
    ["the numbered columns of a data frame", ",0,1\n0,5,7\n", ["0/1/column_1", "5/7/0"]],
    ["an index of text", ",n\nx,1\ny,2\n", ["column_1/n", "x/1", "y/2"]],
    ["a delimiter after each row", "a,b,\nx,y,\nz,1,\n", ["a/b/column_3", "x/y/", "z/1/"]],
    ["a single column, without its blank lines", 'a\nx\n\n""\ny\n', ["a", "x", "", "y"]],
    ["rows, without those that have only delimiters", 'a,b\n,\n"",""\n', ["a/b", "/"]],
    ["TSV with a quoted line end", 'a\tb\nx\t"y\nz"\n', ["a/b", "x/y\nz"]],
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
    ["Staff\na,b\nc,d\n", "skipRows: 1", { skipRows: 1 }, ["a/b", "c/d"]],
    ["tag\n\na|b\nc|d\n", 'delimiter: ","', { delimiter: "," }, ["tag", "a|b", "c|d"]],
    ["a,b;c\nd,e;f\n", 'delimiter to "," or ";"', { delimiter: ";" }, ["a,b/c", "d,e/f"]],
    ["name,\nAnn,x\nBob,y\n", "skipRows: 0", { skipRows: 0 }, ["name/column_2", "Ann/x", "Bob/y"]],
    [
      "id,\nx,1.5e-06\ny,2e-06\n",
      "skipRows: 0",
      { skipRows: 0 },
      ["id/column_2", "x/1.5e-06", "y/2e-06"],
    ],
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
    ["t\nx\na|b\nc|4\n", 'delimiter: ","', { delimiter: "," }, ["t", "x", "a|b", "c|4"]],
    ["t\nx\n\na|b\nc|4\n", 'delimiter: ","', { delimiter: "," }, ["t", "x", "a|b", "c|4"]],
    ["my t\na;b\nc;d\n", 'delimiter: ","', { delimiter: "," }, ["my t", "a;b", "c;d"]],
    ["n\n1,50\n2\n", 'delimiter: ";"', { delimiter: ";" }, ["n", "1,50", "2"]],
    [
      ",,n\na,b,\nc,d,3\n",
      "skipRows: 0",
      { skipRows: 0 },
      ["column_1/column_2/n", "a/b/", "c/d/3"],
    ],
    ["By;Ann;\nSum;1,5;\n;;\na;b;c\nx;y;1\n", "skipRows: 3", { skipRows: 3 }, ["a/b/c", "x/y/1"]],
    ["By,Ann,\nTo,Bo,\n\na,b,c\nx,y,z\n", "skipRows: 3", { skipRows: 3 }, ["a/b/c", "x/y/z"]],
    [
      ",v,v\n,min,max\nr,,\nN,1,2\n",
      "headerRows: 3",
      { headerRows: 3 },
      ["r/v min/v max", "N/1/2"],
    ],
    ["By,Ann\n\ncity,n\nRome,1\n", "skipRows: 2", { skipRows: 2 }, ROME],
    ["# exported, by Ann\ncity,n\nRome,1\n", "skipRows: 1", { skipRows: 1 }, ROME],
    [",v\n,min\nr,\nN,1\n", "headerRows: 3", { headerRows: 3 }, ["r/v min", "N/1"]],
    ['a\tb\n"x\t1\ny"\t2\n', "quoting: false", { quoting: false }, ["a/b", '"x/1', 'y"/2']],
    ['a\tb\n"x\t1\ny"\t2\n', "quoting: true", { quoting: true }, ["a/b", "x\t1\ny/2"]],
    ['a\tb\n"x" y\t1\n', "quoting: false", { quoting: false }, ["a/b", '"x" y/1']],
    ['"a,b\rx,1\r', "quoting: false", { quoting: false }, ['"a/b', "x/1"]],
    ['a,b\nx,"1\ny,2\n', "quoting: false", { quoting: false }, ["a/b", 'x/"1', "y/2"]],
  ])("rejects %j and suggests %s, which settles it", async (text, advice, options, expected) => {
    expect(await table(text)).toContain(advice);
    expect(await table(text, options)).toEqual(expected);
  });

  it.each([
    ["2025-01-01", "2025-01-02"],
    ["01.02.2025", "02.02.2025"],
    ["2025-01-01 10:00:00", ""],
    ["$1.50", "$2.50"],
    ["1.50 €", "2.50 €"],
    ["15%", "25%"],
    ["1.000e+00", "2.500e-01"],
    ["2024", "2025"],
    ["1", "NA"],
    ["1\t2", "3\t4"],
  ])("does not take a first row with %j above %j for a header", async (first, second) => {
    const text = `Rome\t${first}\nOslo\t${second}\n`;
    expect(await table(text)).toMatch(/set header: true .* with columns: /);
    expect(await table(text, { header: true })).toHaveLength(2);
  });

  it.each([{}, { fields: { n: "text" } }, { skipRows: 0 }, { header: true, columns: ["n"] }])(
    "reads a single column with decimal commas, given %j",
    async (options) => {
      const rows = await table("n\n7\n1,50\n1.002,75\n", { ...options, decimal: "," });
      expect(rows).toEqual(["n", "7", "1,50", "1.002,75"]);
    },
  );

  it.each([",", ";", "\t", "|"])(
    "skips a title directly above a header with %j",
    async (delimiter) => {
      for (const title of ["Sales", "Sales of May", "销售"]) {
        for (const padding of ";|".includes(delimiter) ? [delimiter] : ["", delimiter]) {
          for (const value of ["1", "2026-05-01", "-1.1e-06"]) {
            const text = `${title}${padding}\ncity${delimiter}n\nRome${delimiter}${value}\n`;
            expect(await table(text), text).toEqual(["city/n", `Rome/${value}`]);
          }
        }
      }
    },
  );

  it.each(["2", "", "n/a", "-", "unknown\nOslo | 3"])(
    "skips a title above a table whose second value is %j",
    async (value) => {
      const rows = await table(`Sales\n\ncity | n\nRome | 1\nBonn | ${value}\n`);
      expect(rows[1]).toMatch(/^Rome ?\/1$/);
    },
  );

  it("skips a title of several words above a table that has mostly text", async () => {
    const rows = await table("Open tickets\n\ntitle;due\nfix;2026-01-03\nship;tbd\ncall;asap\n");
    expect(rows[0]).toBe("title/due");
  });

  it.each([
    ["Tickets\n\ntitle;due\nfix;2026-01-03\nship;tbd\ncall;asap\n", "title/due"],
    ["Rooms\n\nname|room|wing\nAda|101|east\nBob|lobby|west\n", "name/room/wing"],
  ])("skips a title of one word above rows of text with equal widths: %j", async (text, header) => {
    expect((await table(text))[0]).toBe(header);
  });

  it("a custom format keeps a header of one word, because it has no skipRows", async () => {
    const format = {
      hasHeader: true,
      decode: (record, header) => (record ? `${header}>${record}` : undefined),
    };
    const rows = readRecords(chunks("name,\nAnn,x\nBob,3\n"), format);
    expect((await rows.next()).value).toBe("name,>Ann,x");
  });

  it("a derived format keeps quoting: false", async () => {
    const format = { ...csvRows({ quoting: false }) };
    const rows = readRecords(chunks('"a\tb\n"x\t1\ny"\t2\n'), format);
    expect((await rows.next()).value).toEqual({ '"a': '"x', b: "1" });
  });

  it("recognizes the header by the requested fields", async () => {
    const fields = { name: "text" };
    expect(await table("Staff\nname,city\nAnn,Rome\n", { fields })).toEqual(["name", "Ann"]);
  });

  it.each(["Order Id", "order-id", "OrderID"])("finds the field order_id in %j", async (name) => {
    const fields = { order_id: "text" };
    expect(await table(`Orders\n${name};note\na;b\n`, { fields })).toEqual(["order_id", "a"]);
  });

  it.each([
    ["Order Id,order-id", "order_id", "matches more than one column"],
    ["q11,n", "q1_1", "not found"],
    ["_id,n", "id", "not found"],
  ])("does not guess a column of %j for the field %s", async (header, name, problem) => {
    expect(await table(`${header}\na,b\n`, { fields: { [name]: "text" } })).toContain(problem);
  });

  it("reads a decimal comma in a file with semicolons, and no point that may group digits", async () => {
    const fields = { n: "number" };
    expect(await table("Ort;n\nBonn;1250,50\n", { fields })).toEqual(["n", "1250.5"]);
    expect(await table("Ort;n\nBonn;291.072\n", { fields })).toContain("set decimal");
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
    const options = fc.constantFrom(
      {},
      { skipRows: 1 },
      { header: false },
      { headerRows: 2 },
      { quoting: false },
      { decimal: "," },
    );
    await fc.assert(
      fc.property(text, options, fc.integer({ min: 1, max: 5 }), async (input, given, size) => {
        const live = await layoutOf(chunks(input, size), given, true);
        expect(live).toEqual(await layoutOf(chunks(input), given, false));
      }),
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
    const { rows, resume } = paused("All sales\nMay\n");
    await nextAfterPause(rows);
    resume("city,n\nRome,1\n");
    await expect(rows.next()).rejects.toThrow("set skipRows and delimiter");
  });
});
