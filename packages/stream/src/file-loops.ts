// Detects a pipeline that reads the files that it writes. The files connector sets the symbols.
import { emitWarning } from "@quorate/runtime/internal";
import type { GraphNode } from "./graph.ts";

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

/** Warns for each source that selects the files of a sink. Never rejects. */
export async function warnOfFileLoops(graph: readonly GraphNode[]): Promise<void> {
  for (const writer of graph) {
    const path = writer.role === "sink" && (writer.sink as WritesFiles)[EXAMPLE_FILE];
    if (!path) continue;
    for (const reader of graph) {
      const reads = reader.role === "source" && (reader.source as ReadsFiles)[READS_FILE];
      // A `matches` function may throw for a name that it does not expect.
      if (!reads || !(await reads(path).catch(() => false))) continue;
      emitWarning(
        "QUORATE_FILES_LOOP",
        `${reader.id} reads the files that ${writer.id} writes, so the output becomes input ` +
          "again. Write to another directory, or exclude the output with the matches option",
        { source: reader.id, sink: writer.id },
      );
    }
  }
}
