import { printable, printError } from "@quorate/runtime/command-line/internal";
import { QuorateError } from "@quorate/runtime/errors";
import { ClusterError } from "../../cluster-error.ts";
import { grouped } from "../../supervisor/terminal-text.ts";
import type { Counts } from "./backup-cluster.ts";

export function print(line: string): void {
  process.stdout.write(`${printable(line)}\n`);
}

export function printWarning(message: string): void {
  printError(`Warning: ${message}`);
}

export function printList(heading: string, items: readonly string[]): void {
  print(`${heading}:`);
  for (const item of items) print(`  - ${item}`);
}

/** Formats a time with its milliseconds and zone, so that `--at` selects exactly that time. */
export function isoTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

/** Formats `{ topics: 2 }` as ` (topics: 2)`. */
export function describeCounts(counts: Counts): string {
  const all = Object.entries(counts).map(([name, count]) => `${name}: ${grouped(count)}`);
  return all.length === 0 ? "" : ` (${all.join(", ")})`;
}

/** Converts the errors of other Quorate packages, so that a command prints them in one line. */
export async function withClusterErrors<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    if (cause instanceof ClusterError || !(cause instanceof QuorateError)) throw cause;
    throw new ClusterError("bad-input", cause.message, { cause });
  }
}
