import type { LogPosition } from "./entry.ts";

/**
 * Compares the last positions of two logs by term, and then by index. This is the order of §5.4.1
 * in the Raft paper, and that of Zab's zxids.
 */
export function isAtLeastAsUpToDate(log: LogPosition, other: LogPosition): boolean {
  return log.term === other.term ? log.index >= other.index : log.term > other.term;
}
