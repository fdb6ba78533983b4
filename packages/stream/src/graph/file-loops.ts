// Detects a pipeline that reads the files that it writes. The files connector sets the symbols.
import type { GraphNode } from "./graph.ts";
import { StreamError } from "../base/stream-error.ts";

export const READS_FILE: unique symbol = Symbol("readsFile");
export const EXAMPLE_FILE: unique symbol = Symbol("exampleFile");

export interface ReadsFiles {
  /** Whether the source would read a file at this path. */
  readonly [READS_FILE]?: (path: string) => Promise<boolean>;
}

export interface WritesFiles {
  /** The path of a typical file of the sink. */
  readonly [EXAMPLE_FILE]?: string;
}

/** @throws {StreamError} `invalid-graph` if a source selects the files of a sink. */
export async function checkFileLoops(graph: readonly GraphNode[]): Promise<void> {
  for (const writer of graph) {
    const path = writer.role === "sink" && (writer.sink as WritesFiles)[EXAMPLE_FILE];
    if (!path) continue;
    for (const reader of graph) {
      const reads = reader.role === "source" && (reader.source as ReadsFiles)[READS_FILE];
      // A `matches` function may throw for a name that it does not expect.
      if (!reads || !(await reads(path).catch(() => false))) continue;
      throw new StreamError(
        "invalid-graph",
        `${reader.id} would read the files that ${writer.id} writes, such as ${path}. Write to ` +
          "another directory, or exclude the output with the matches option",
      );
    }
  }
}
