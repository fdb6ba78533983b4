import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { documents } from "../src/documents.ts";
import { storedResults, withResultTables } from "../src/result-tables.ts";

const RESULTS = [
  { case: "sort, time", value: 12_345, peers: { "GNU sort": 50_000 } },
  { case: "sort, memory", value: 0.5, limit: 0.25, peers: {} },
];

/** Regenerates a stale table of one cell. */
function regenerate(rows, columns) {
  const comment = `<!-- results sort\nrows: ${rows}\ncolumns: ${columns}\n-->`;
  return withResultTables(`${comment}\n\n| a | b |\n| - | - |\n| label | 7 |\n`, () => RESULTS);
}

it("the published tables match the stored reports; `pnpm docs:results` regenerates them", () => {
  const stale = documents().filter((path) => {
    const text = readFileSync(path, "utf8");
    return withResultTables(text, storedResults) !== text;
  });
  expect(stale).toEqual([]);
});

it.each([
  ["sort", "time", "12,300"],
  ["sort", "memory [limit]", "0.25"],
  ["[GNU]", "time", "50,000"],
  ["time", "[ours / GNU]", "× 0.25"],
  ["time", "[peers]", "GNU sort: 50,000"],
  ["time", "[ours; GNU]", "12,300 / 50,000"],
  ["sort", "[limit]", "0.25"],
])("row %s and column %s show %s", (row, column, figure) => {
  expect(regenerate(row, column)).toContain(`| label | ${figure} |`);
});

it.each([
  ["an unknown case", "merge", "time", "selects nothing"],
  ["a peer that was not measured", "memory", "[ours / GNU]", "selects nothing"],
  ["a list with a missing figure", "memory", "[ours; GNU]", "selects nothing"],
  ["a row without a label", "time | memory", "[ours]", "one selector for each"],
  ["a malformed comment", "time\n", "[ours]", "needs rows, columns"],
])("%s is an error", (_, rows, columns, message) => {
  expect(() => regenerate(rows, columns)).toThrow(message);
});
