import { renameSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Input, type Split } from "../../src/index.ts";
import { tableOf } from "../parquet/parquet-files.ts";

export const ROWS = 3_000;
export const pricesOf = (price: number, rows = ROWS) =>
  Array.from({ length: rows }, (_, row) => price * 10_000 + row);
export const csvOf = (prices: number[]) =>
  `price,currency\n${prices.map((price) => `${price},EUR\n`).join("")}`;

export type Change = (path: string, content: string | Uint8Array) => void;
export const rename: Change = (path, content) => {
  writeFileSync(`${path}.new`, content);
  renameSync(`${path}.new`, path);
};

/** Reads all splits, and calls `change` at the point `at`: before a split, or after a batch. */
export async function readWith(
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

export function fileWith(name: string, content: string | Uint8Array): string {
  const path = join(tableOf({}), name);
  writeFileSync(path, content);
  utimesSync(path, 1_000, 1_000);
  return path;
}
