import {
  appendFileSync,
  cpSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { parquetWriteBuffer } from "hyparquet-writer";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { csvFiles, type Input, type Split } from "../../src/index.ts";
import { parquetFiles } from "../../src/parquet/index.ts";
import { tableOf } from "../parquet/parquet-files.ts";

const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
beforeEach(() => void warn.mockClear());

const ROWS = 3_000;
const pricesOf = (price: number, rows = ROWS) =>
  Array.from({ length: rows }, (_, row) => price * 10_000 + row);
const csvOf = (prices: number[]) =>
  `price,currency\n${prices.map((price) => `${price},EUR\n`).join("")}`;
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

type Change = (path: string, content: string | Uint8Array) => void;
const rename: Change = (path, content) => {
  writeFileSync(`${path}.new`, content);
  renameSync(`${path}.new`, path);
};
const relink: Change = (path, content) => {
  writeFileSync(`${path}.2`, content);
  rmSync(path);
  symlinkSync(`${path}.2`, path);
};

/** Reads all splits, and calls `change` at the point `at`: before a split, or after a batch. */
async function readWith(
  input: Input,
  at: number,
  change: () => void,
  sent = (split: Split) => split,
) {
  const splits: Split[] = JSON.parse(JSON.stringify(await input.splits({ splitBytes: 4_000 })));
  let [point, text] = [0, ""];
  for (const split of splits) {
    if (point++ === at) change();
    for await (const { bytes, starts, ends, count } of input.read(sent(split), {
      maxRecordBytes: 1e6,
    })) {
      text += Buffer.from(bytes.subarray(starts[0], ends[count - 1])).toString();
      if (point++ === at) change();
    }
  }
  return { text, points: point };
}

function fileWith(name: string, content: string | Uint8Array): string {
  const path = join(tableOf({}), name);
  writeFileSync(path, content);
  utimesSync(path, 1_000, 1_000);
  return path;
}

describe.each(FORMATS)(
  "a %s file that changes at any point of a run",
  (extension, input, encode) => {
    const corrected = pricesOf(1).with(ROWS / 2, 19_999);
    it.each<[string, Change, number[]]>([
      ["a longer file is renamed over it", rename, pricesOf(2, 2 * ROWS)],
      ["a shorter file is renamed over it", rename, pricesOf(2, ROWS / 2)],
      ["a file with one corrected row is renamed over it", rename, corrected],
      ["its link moves", relink, pricesOf(2)],
      ["it is rewritten in place", writeFileSync, pricesOf(2, 2 * ROWS)],
      ["its first rows are rewritten in place", writeFileSync, pricesOf(1).with(0, 19_999)],
      ["its last rows are rewritten in place", writeFileSync, pricesOf(1).with(ROWS - 1, 19_999)],
    ])(
      "gives the planned rows or a named error or warning if %s",
      async (_what, change, prices) => {
        const [old, replacement] = [encode(pricesOf(1)), encode(prices)];
        const expected = await readWith(input(fileWith(`a.${extension}`, old)), -1, () => {});
        for (let at = 0; at < expected.points; at++) {
          const path = fileWith(`a.${extension}`, old);
          const result = await readWith(input(path), at, () => change(path, replacement)).catch(
            (error: Error) => error,
          );
          if (result instanceof Error)
            expect(result.message).toMatch(/was (replaced|truncated) while it was being read/);
          else if (result.text !== expected.text)
            expect(JSON.stringify(warn.mock.calls)).toContain("QUORATE_INPUT_REPLACED");
          warn.mockClear();
        }
      },
    );
  },
);

describe("a planned file is still read", () => {
  const read = (change: (path: string) => void, sent?: (split: Split) => Split) => {
    const path = fileWith("a.csv", csvOf(pricesOf(1)));
    return readWith(csvFiles(path), 2, () => change(path), sent);
  };
  const copy = (preserveTimestamps: boolean) => (path: string) => {
    cpSync(path, `${path}.copy`, { preserveTimestamps });
    renameSync(`${path}.copy`, path);
  };
  const fromAnotherMachine = ({ version, ...split }: Split) =>
    JSON.parse(
      JSON.stringify({ ...split, version }, (key, value) => (key === "volume" ? "another" : value)),
    );

  it.each<[string, (path: string) => void, ((split: Split) => Split)?]>([
    ["after rows are appended", (path) => appendFileSync(path, "7,EUR\n")],
    ["after it is touched", (path) => utimesSync(path, 2_000, 2_000)],
    ["after it is restored with its time", copy(true)],
    ["as a copy on another machine", copy(false), fromAnotherMachine],
    [
      "from a journal whose splits have no version",
      copy(false),
      ({ file, start, end }) => ({ file, start, end }),
    ],
  ])("%s", async (_what, change, sent) => {
    expect(await read(change, sent)).toEqual(await read(() => {}));
    expect(warn).not.toHaveBeenCalled();
  });

  it("with one warning after a longer copy is renamed over it", async () => {
    const longer = (path: string) => rename(path, `${csvOf(pricesOf(1))}7,EUR\n`);
    expect(await read(longer)).toEqual(await read(() => {}));
    expect(warn).toHaveBeenCalledOnce();
  });
});
