import { Readable } from "node:stream";
import { seededRandom } from "@quorate/runtime";
import { afterEach, describe, expect, it, vi } from "vitest";
import { FieldVectors } from "../src/columns/field-vectors.ts";
import { Scanner } from "../src/columns/scanner.ts";
import { csvSyntaxOf, TextColumns } from "../src/columns/text-columns.ts";
import { csvSplitter } from "../src/csv.ts";
import { checkRowWidth } from "../src/csv-rows.ts";
import { chunkSource } from "../src/byte-source.ts";
import { recordReader } from "../src/formats.ts";
import { csvRows, JsonFields, jsonLines } from "../src/index.ts";
import { JsonRecord } from "../src/json/json-record.ts";
import { numberReaderOf } from "../src/number.ts";
import { openText } from "../src/open-text.ts";
import { batchOf } from "./json-rows.ts";

const FIRST_SEED = Number(process.env.QUORATE_SEED ?? 1);
const SEEDS = Array.from(
  { length: Number(process.env.QUORATE_RUNS ?? 12) },
  (_, at) => FIRST_SEED + at,
);
const NAMES = ["a", "name", "__proto__", "größe", "c10", "c110", "a rather long name of a field"];
const NUMBERS =
  "0 -0 -0.0 7 -12 0.1 1.50 007 1e3 1E-2 2147483648 -2147483649 999999999999999 9999999999999999 0.30000000000000004 123456789012.3456 9007199254740993 1e999".split(
    " ",
  );
const TEXTS = [
  "",
  " ",
  "x",
  "x ",
  "true",
  "Rome",
  "Zürich",
  "€",
  "😀",
  "12",
  "1,5",
  "1.234",
  "1,234",
  "-",
  ".",
  "5.",
  ".5",
  "+1",
  "\u0000",
  'a"b',
  "a\\b",
  "a\tb",
  "a\nb",
  "a;b",
  "y".repeat(13),
  "y".repeat(32),
  "y".repeat(33),
  `${"y".repeat(31)}z`,
  "w".repeat(130),
];

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
});

/** Records in which a share of the values, rows and bytes is odd. The seed decides that share. */
function generator(seed) {
  const random = seededRandom(seed);
  const below = (count) => Math.floor(random.next() * count);
  const pick = (list) => list[below(list.length)];
  const oddShare = pick([0.01, 0.1, 0.5]);
  const isOdd = () => random.next() < oddShare;
  const names = NAMES.filter(() => below(4) > 0).concat("last");
  const isNumber = names.map(() => below(2) === 0);
  const number = () => (isOdd() ? pick(NUMBERS) : String((below(2e6) - 1e6) / pick([1, 100, 1e5])));
  const text = () => (isOdd() ? pick(TEXTS) : `t${below(pick([3, 1e6]))}`);
  const damaged = (record) => {
    if (!isOdd() || below(4) > 0) return record;
    const at = below(record.length + 1);
    return (
      record.slice(0, at) +
      pick(['"', ",", "\\", "}", "{", " ", ""]) +
      record.slice(at + pick([0, 1, 99]))
    );
  };
  const jsonValue = (at) => {
    if (isOdd() && below(3) === 0)
      return pick([
        "null",
        "true",
        "false",
        "[]",
        "[5]",
        '{"a":[1,{"name":2}]}',
        '"\\u00e4\\/"',
        '"\\ud800"',
      ]);
    return isNumber[at] === isOdd() ? JSON.stringify(text()) : number();
  };
  const json = () => {
    const members = names.map(
      (name, at) => `${JSON.stringify(name)}${isOdd() ? " : " : ":"}${jsonValue(at)}`,
    );
    if (isOdd())
      members.splice(
        below(members.length),
        below(2),
        ...pick([[], [pick(members)], ['"other":1'], ['"\\u0061":2']]),
      );
    return damaged(`{${members.join(",")}}`);
  };
  const dialect = {
    delimiter: pick([",", ",", ";", "\t"]),
    quoting: pick([true, true, false]),
    ...pick([{}, {}, { decimal: "," }, { thousands: "," }, { escape: "\\" }]),
  };
  if (!dialect.quoting) delete dialect.escape;
  const csvCell = (at) => {
    const value = isNumber[at] === isOdd() ? text() : number().replace(".", dialect.decimal ?? ".");
    return isOdd() || value.includes(dialect.delimiter)
      ? `"${value.replaceAll('"', '""')}"`
      : value;
  };
  const csv = () => damaged(names.map((_, at) => csvCell(at)).join(dialect.delimiter));
  const batch = (record) => {
    const made = batchOf(Array.from({ length: pick([1, 20, 1_500]) }, record));
    if (below(4) === 0) made.bytes[below(made.bytes.length)] = 0xe4;
    return { ...made, offset: 0, line: 0 };
  };
  const fields = Object.fromEntries(
    names
      .map((name, at) => [
        name,
        (below(5) === 0 ? pick(["json", "boolean", "text"]) : isNumber[at] ? "number" : "text") +
          pick(["", "?"]),
      ])
      .filter((_, at) => at === 0 || below(2) === 0),
  );
  return {
    names,
    dialect,
    fields,
    pick,
    jsonBatches: [batch(json), batch(json), batch(json)],
    csvBatches: [batch(csv), batch(csv), batch(csv)],
  };
}

function attempt(read) {
  try {
    return read();
  } catch (error) {
    return `${error.code}: ${error.message}`;
  }
}

function textOf({ bytes, starts, ends }, index) {
  return new TextDecoder("utf-8", { fatal: true }).decode(
    bytes.subarray(starts[index], ends[index]),
  );
}

/** Reads random fields, and checks each value that the vectors have. Returns their share. */
function compareFields({ names, pick }, batches, syntax, toNumber, parse) {
  const vectors = new FieldVectors();
  const columns = new TextColumns();
  const [found, expected] = [[], []];
  let reads = 0;
  for (const batch of batches) {
    vectors.use(columns.use(batch, syntax, toNumber));
    for (let index = 0; index < batch.count; index += pick([1, 1, 1, 3])) {
      for (const name of [pick(names), pick([...names, "missing"])]) {
        const form = pick(["text", "number"]);
        const value = vectors[form](name, index);
        reads++;
        if (value === undefined || Number.isNaN(value)) continue;
        found.push(value);
        expected.push(attempt(() => parse(textOf(batch, index), name, form)));
      }
    }
  }
  expect(found).toEqual(expected);
  return found.length / reads;
}

describe("a value in a vector equals the parser's", () => {
  it("in JSON", () => {
    const toNumber = numberReaderOf();
    const shares = SEEDS.map((seed) => {
      const input = generator(seed);
      const parse = (text, name, form) => new JsonRecord(text)[form](name, toNumber);
      return compareFields(input, input.jsonBatches, undefined, toNumber, parse);
    });
    expect(Math.max(...shares)).toBeGreaterThan(0.6);
  });

  it("in CSV", () => {
    const shares = SEEDS.map((seed) => {
      const input = generator(seed);
      const { names, dialect } = input;
      const { delimiter, quoting, escape } = dialect;
      const toNumber = numberReaderOf(dialect, delimiter);
      const syntax = csvSyntaxOf({ delimiter, columns: names }, quoting, dialect);
      return compareFields(input, input.csvBatches, syntax, toNumber, (text, name, form) => {
        const fields = csvSplitter(delimiter, quoting, escape)(text);
        checkRowWidth(fields, names.length);
        const field = fields[names.indexOf(name)];
        return form === "text" ? field : toNumber(field);
      });
    });
    expect(Math.max(...shares)).toBeGreaterThan(0.6);
  });
});

/** The rows or errors of every format. The readers take turns, because they share the scanner. */
async function rowsOf({ names, dialect, fields, jsonBatches, csvBatches }) {
  const header = Buffer.from(`${names.join(dialect.delimiter)}\n`);
  const open = async (format, batches) => ({
    reader: await recordReader(format, await openText(chunkSource(Readable.from([header])), {})),
    batches,
  });
  const readers = await Promise.all([
    open(jsonLines(), jsonBatches),
    open(jsonLines({ largeIntegers: "bigint" }), jsonBatches),
    open(jsonLines({ fields }), jsonBatches),
    open(csvRows(dialect), csvBatches),
    open(csvRows({ ...dialect, fields }), csvBatches),
  ]);
  return [0, 1, 2].flatMap((at) => {
    for (const { reader, batches } of readers) reader.use(batches[at]);
    return Array.from({ length: 1_500 }).flatMap((_, index) =>
      readers
        .filter(({ batches }) => index < batches[at].count)
        .map(({ reader }) => attempt(() => Object.entries(reader.value(index)))),
    );
  });
}

it.each(SEEDS)(
  "rows and errors do not depend on WebAssembly or generated code (seed %i)",
  async (seed) => {
    const input = generator(seed);
    const scanned = await rowsOf(input);
    vi.stubGlobal("Function", undefined);
    const withoutCode = await rowsOf(input).finally(() => vi.unstubAllGlobals());
    vi.spyOn(Scanner, "shared").mockReturnValue(undefined);
    const parsed = await rowsOf(input);
    expect(scanned).toEqual(parsed);
    expect(withoutCode).toEqual(parsed);
  },
);

it("texts stay right while the dictionary fills and starts again", () => {
  const texts = Array.from({ length: 90_000 }, (_, at) => `key-${Math.floor(at / 2)}`);
  const reader = new JsonFields({ key: "text", same: "text" });
  reader.use(batchOf(texts.map((key, at) => `{"key":"${key}","same":"s${at % 3}"}`)));
  const wrong = texts.filter((key, at) => {
    const row = reader.row(at);
    return row.key !== key || row.same !== `s${at % 3}`;
  });
  expect(wrong).toEqual([]);
});

it("the parser reads records, names and orders that exceed the scanner's limits", () => {
  const long = "x".repeat(2 ** 20);
  const reader = new JsonFields({ a: "text" });
  const batch = batchOf(['{"a":"1"}', `{"a":"${long}"}`, '{"a":"3"}', '{"a":"4"}']);
  reader.use({ ...batch, starts: batch.starts.toReversed(), ends: batch.ends.toReversed() });
  expect([0, 1, 3].map((index) => reader.row(index).a)).toEqual(["4", "3", "1"]);
  reader.use(batch);
  expect([0, 1, 2].map((index) => reader.row(index).a.length)).toEqual([1, long.length, 1]);
  for (const names of [[long], Array.from({ length: 1_025 }, (_, at) => `c${at}`)]) {
    const row = Object.fromEntries(names.map((name, at) => [name, at]));
    const fields = Object.fromEntries(names.map((name) => [name, "number"]));
    expect(new JsonFields(fields).parse(Buffer.from(JSON.stringify(row)))).toEqual(row);
  }
});
