import type { ReplicationStatus } from "../replicated-log.ts";
import type { MemberStatus } from "./member-status.ts";

/**
 * `explain` reports a wait once it has lasted this long. A busy node always has shorter ones.
 *
 * @internal
 */
export const STALL_MS = 1_000;

/**
 * The waits of a node that have lasted for `STALL_MS`.
 *
 * @internal
 */
export interface Stalls {
  /** The leader has uncommitted entries, and has committed none in that time. */
  readonly commit: boolean;
  /** An entry that was committed that long ago has not been applied. */
  readonly apply: boolean;
  /** The followers that are missing entries, and have acknowledged none in that time. */
  readonly followers: readonly string[];
}

interface Wait {
  readonly index: number;
  readonly sinceMs: number;
}

/** Distinguishes stalls from entries in flight, by comparing samples of a node's status. */
export class StallDetector {
  #waits = new Map<string, Wait>();

  sample(status: ReplicationStatus & Partial<MemberStatus>, nowMs: number): Stalls {
    const { appliedIndex, commitIndex, lastIndex, followers } = status;
    const previous = this.#waits;
    this.#waits = new Map();
    const isStalled = (key: string, reached: number, wanted: number): boolean => {
      if (reached >= wanted) return false;
      const known = previous.get(key);
      const wait = known && reached < known.index ? known : { index: wanted, sinceMs: nowMs };
      this.#waits.set(key, wait);
      return nowMs - wait.sinceMs >= STALL_MS;
    };
    const isStuckAt = (key: string, index: number): boolean =>
      isStalled(key, index, Math.min(index + 1, lastIndex));
    return {
      commit: followers !== undefined && isStuckAt("commit", commitIndex),
      apply: isStalled("apply", appliedIndex, commitIndex),
      followers: Object.entries(followers ?? {})
        .filter(([id, { matchIndex }]) => isStuckAt(`follower ${id}`, matchIndex))
        .map(([id]) => id),
    };
  }
}
