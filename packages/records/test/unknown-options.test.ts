import { Readable } from "node:stream";
import { expect, it } from "vitest";
import {
  csvRecord,
  csvRows,
  jsonArray,
  JsonFields,
  jsonLines,
  numberReader,
  readRecords,
  textLines,
} from "../src/index.ts";
import { readParquet } from "../src/parquet/index.ts";

const TYPO = { colour: "red" } as never;

it.each<[string, () => unknown]>([
  ["csvRecord", () => csvRecord(["a"], ",", TYPO)],
  ["csvRecord", () => csvRecord(["a"], ",", { escapeFormulas: true, colour: "red" } as never)],
  ["csvRows", () => csvRows(TYPO)],
  ["jsonArray", () => jsonArray(TYPO)],
  ["JsonFields", () => new JsonFields({ id: "text" }, TYPO)],
  ["jsonLines", () => jsonLines(TYPO)],
  ["numberReader", () => numberReader(TYPO)],
  ["readParquet", () => readParquet(new Uint8Array(), TYPO)],
  ["readRecords", () => readRecords(Readable.from([]), textLines(), TYPO)],
  ["textLines", () => textLines(TYPO)],
])("%s rejects an unknown option, and lists the valid ones", (name, call) => {
  expect(call).toThrow(`${name} received the unknown option "colour"; valid options: `);
  expect(call).toThrow(expect.objectContaining({ code: "invalid-option" }));
});

it("a format passes only the options for values on to its readers", async () => {
  const options = { fields: { n: "number" }, decimal: ",", encoding: "utf-8" } as const;
  const read = (text: string, format: Parameters<typeof readRecords>[1]) =>
    Readable.from(readRecords(Readable.from([text]), format)).toArray();
  expect(await read('{"n":"1,5"}\n', jsonLines(options))).toEqual([{ n: 1.5 }]);
  expect(await read("n;m\n1,5;2\n", csvRows({ ...options, delimiter: ";" }))).toEqual([{ n: 1.5 }]);
});
