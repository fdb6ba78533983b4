import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { markdownTable } from "./markdown-table.ts";

/**
 * The author writes a table's header and first column. The comment above the table names reports,
 * and has one selector for each row and each further column:
 *
 * ```md
 * <!-- results raft-libraries
 * rows: 16 outstanding | 64 outstanding
 * columns: [ours] | [Dragonboat] | [ours / Dragonboat]
 * -->
 * ```
 *
 * Brackets in either selector choose a cell's figure: `ours` (the default), `limit`, `p50`, `p99`,
 * the start of a peer's name, a ratio, a list such as `ours; nginx`, or `peers` for all peers. It
 * comes from the first case that has that figure and whose name contains the remaining text of both
 * selectors.
 */
const TABLE = /(<!-- results (.+)\nrows: (.+)\ncolumns: (.+)\n-->\n\n)((?:\|.*\n)+)|<!-- results /g;

/** The part of a row of `pnpm bench --json` that a table can show. */
interface Result {
  readonly case: string;
  readonly value: number;
  readonly peers: Readonly<Record<string, number>>;
  readonly limit?: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
}

/** Reads the rows of a report in `docs/benchmarks`. */
export function storedResults(report: string): readonly Result[] {
  const json = readFileSync(join(ROOT, `docs/benchmarks/${report}.json`), "utf8");
  return (JSON.parse(json) as { rows: Result[] }).rows;
}

/**
 * Returns a document with its tables of results filled from the reports.
 *
 * @throws {Error} if a comment does not fit its table, or a whole row or column has no figure.
 */
export function withResultTables(document: string, read: typeof storedResults): string {
  return document.replaceAll(TABLE, (_, comment: string | undefined, ...groups: string[]) => {
    if (!comment) throw new Error("a results comment needs rows, columns and a table below it");
    const [reports = "", rowList = "", columnList = "", table = ""] = groups;
    const results = reports.split(" ").flatMap((report) => read(report));
    const rows = rowList.split(" | ");
    const columns = columnList.split(" | ");
    const [header = [], , ...body] = table.trimEnd().split("\n").map(cellsOf);
    if (body.length !== rows.length || header.length !== columns.length + 1) {
      throw new Error(`expected one selector for each row and column in ${comment}`);
    }
    const cells = rows.map((row) => columns.map((column) => cell(results, [row, column])));
    const unmatched =
      rows.find((_row, at) => cells[at]!.every((text) => text === "")) ??
      columns.find((_column, at) => cells.every((row) => row[at] === ""));
    if (unmatched !== undefined) throw new Error(`"${unmatched}" selects nothing in ${reports}`);
    const filled = body.map(([label = ""], at) => [label].concat(cells[at]!));
    return `${comment}${markdownTable([header, ...filled])}\n`;
  });
}

function cellsOf(line: string): readonly string[] {
  const cells = line.split("|").slice(1, -1);
  return cells.map((text) => text.trim());
}

/** Returns an empty string if the case or the figure was not measured. */
function cell(results: readonly Result[], selectors: readonly string[]): string {
  const texts = selectors.map((selector) => selector.replace(/ ?\[.*\]/, ""));
  const choice = /\[(.*?)\]/.exec(selectors.join())?.[1] ?? "ours";
  const matches = results.filter((each) => texts.every((text) => each.case.includes(text)));
  return matches.map((result) => formatted(result, choice)).find(Boolean) ?? "";
}

function formatted(result: Result, choice: string): string {
  if (choice === "peers") {
    const peers = Object.entries(result.peers);
    return peers.map(([name, value]) => `${name}: ${rounded(value)}`).join("; ");
  }
  if (choice.includes("; ")) {
    const figures = choice.split("; ").map((name) => formatted(result, name));
    return figures.includes("") ? "" : figures.join(" / ");
  }
  const [value = Number.NaN, divisor] = choice.split(" / ").map((name) => figure(result, name));
  if (Number.isNaN(value) || Number.isNaN(divisor)) return "";
  return divisor === undefined ? rounded(value) : `× ${rounded(value / divisor, 2)}`;
}

function figure({ value, limit, p50Ms, p99Ms, peers }: Result, name: string): number {
  const figures = Object.entries({ ours: value, limit, p50: p50Ms, p99: p99Ms, ...peers });
  return figures.find(([key]) => key.startsWith(name))?.[1] ?? Number.NaN;
}

function rounded(value: number, digits: number = 3): string {
  return value.toLocaleString("en-US", { maximumSignificantDigits: digits });
}
