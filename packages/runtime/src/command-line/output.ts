/** Writes the results of a command without letting stored data control the terminal. */
import { styleText } from "node:util";
import { printable } from "../printable.ts";

export interface JsonFlag {
  readonly json?: true;
}

/**
 * Styles text if `stream` is a terminal with colors, or if `FORCE_COLOR` is set. `NO_COLOR`
 * overrides both, whereas `styleText` alone prefers `FORCE_COLOR`.
 */
export function colored(
  style: "bold" | "cyan" | "dim" | "green" | "red" | "yellow",
  text: string,
  stream: NodeJS.WriteStream = process.stdout,
): string {
  return process.env["NO_COLOR"] ? text : styleText(style, text, { stream });
}

/** Resolves when the output is written, and rejects if it cannot be, as on a full disk. */
export function write(output: string | Uint8Array): Promise<void> {
  return new Promise((resolve, reject) =>
    process.stdout.write(output, (error) => (error ? reject(error) : resolve())),
  );
}

export function printLine(line: string): Promise<void> {
  return write(`${printable(line)}\n`);
}

export function printLines(lines: readonly string[]): Promise<void> {
  return write(lines.map((line) => `${printable(line)}\n`).join(""));
}

/** Prints a line to standard error. */
export function printError(line: string): void {
  process.stderr.write(`${printable(line)}\n`);
}

/** Prints rows that all have the same keys, as a table or as a JSON array. */
export async function printRows(
  rows: readonly object[],
  { json }: JsonFlag,
  textIfEmpty: string,
): Promise<void> {
  if (json) return printLine(JSON.stringify(rows));
  if (!rows[0]) return printLine(textIfEmpty);
  const header = Object.keys(rows[0]);
  const body = rows.map((row) => Object.values(row).map((cell) => printable(String(cell))));
  const widths = header.map((name, column) =>
    body.reduce((width, cells) => Math.max(width, cells[column]?.length ?? 0), name.length),
  );
  for (const cells of [header, ...body]) {
    const padded = cells.map((cell, column) => cell.padEnd(widths[column] ?? 0));
    await printLine(padded.join("  ").trimEnd());
  }
}
