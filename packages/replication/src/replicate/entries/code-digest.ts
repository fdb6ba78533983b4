import { crc32 } from "node:zlib";
import type { Program } from "../definition/definition.ts";
import type { RanBatch, Round } from "./entry.ts";

const digests = new WeakMap<object, number>();

/**
 * Identifies the source text of the actions that made changes in these batches. A node that gets
 * another value for its own actions may have emitted other events.
 */
export function codeDigest({ actions }: Program, batches: readonly RanBatch[]): number {
  let sum = 0;
  for (const { changedBy } of batches) {
    for (const name of changedBy) {
      const action = actions.get(name);
      if (action) sum += digests.getOrInsertComputed(action, () => crc32(String(action)));
    }
  }
  return sum;
}

/** Whether a round has run on code that may emit fewer events than this program. */
export function mayLackEvents(program: Program, { hasEvents, code, batches }: Round): boolean {
  return !hasEvents || (code !== undefined && code !== codeDigest(program, batches));
}

/** Identifies the source text of all functions of a definition. */
export function buildOf({ actions, queries, migrate, setUpTimers }: Program): string {
  const text = [...actions, ...queries, migrate, setUpTimers].join("\n");
  return crc32(text).toString(16).padStart(8, "0");
}
