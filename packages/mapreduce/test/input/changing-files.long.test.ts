import { rmSync, symlinkSync, writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { parquetWriteBuffer } from "hyparquet-writer";
import { describe, expect, it } from "vitest";
import { csvFiles, type Input } from "../../src/index.ts";
import { parquetFiles } from "../../src/parquet/index.ts";
import { csvOf, fileWith, pricesOf, readWith, rename, ROWS, type Change } from "./changed-reads.ts";

const FORMATS: [string, (path: string) => Input, (prices: number[]) => string | Uint8Array][] = [
  ["csv", csvFiles, csvOf],
  ["csv.gz", csvFiles, (prices) => gzipSync(csvOf(prices))],
  [
    "parquet",
    parquetFiles,
    (data) =>
      new Uint8Array(
        parquetWriteBuffer({ columnData: [{ name: "price", data }], rowGroupSize: 500 }),
      ),
  ],
];
const relink: Change = (path, content) => {
  writeFileSync(`${path}.2`, content);
  rmSync(path);
  symlinkSync(`${path}.2`, path);
};

describe.each(FORMATS)(
  "a %s file that changes at any point of a run",
  (extension, input, encode) => {
    const corrected = pricesOf(1).with(ROWS / 2, 19_999);
    it.each<[string, Change, number[]]>([
      ["a longer file is renamed over it", rename, pricesOf(2, 2 * ROWS)],
      ["a shorter file is renamed over it", rename, pricesOf(2, ROWS / 2)],
      ["a file with one corrected row is renamed over it", rename, corrected],
      ["one row is corrected in place", writeFileSync, corrected],
      ["its link moves", relink, pricesOf(2)],
      ["it is rewritten in place", writeFileSync, pricesOf(2, 2 * ROWS)],
      ["its first rows are rewritten in place", writeFileSync, pricesOf(1).with(0, 19_999)],
      ["its last rows are rewritten in place", writeFileSync, pricesOf(1).with(ROWS - 1, 19_999)],
    ])("gives the planned rows or a named error if %s", async (_what, change, prices) => {
      const [old, replacement] = [encode(pricesOf(1)), encode(prices)];
      const expected = await readWith(input(fileWith(`a.${extension}`, old)), -1, () => {});
      for (let at = 0; at < expected.points; at++) {
        const path = fileWith(`a.${extension}`, old);
        const result = await readWith(input(path), at, () => change(path, replacement)).catch(
          (error: Error) => error,
        );
        if (result instanceof Error)
          expect(result.message).toMatch(
            /was (replaced|truncated|modified) while it was being read/,
          );
        else expect(result.text).toBe(expected.text);
      }
    });
  },
);
