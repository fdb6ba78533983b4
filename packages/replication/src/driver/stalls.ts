import type { ReplicationStatus } from "../replicated-log.ts";
import type { MemberStatus } from "./member-status.ts";

/** `explain` reports a wait once it has lasted this long. A busy node always has shorter ones. */
export const STALL_MS = 1_000;

/** The waits of a node that have lasted for `STALL_MS`. */
export interface Stalls {
  /** The leader has uncommitted entries, and has committed none in that time. */
  readonly commit: boolean;
  /** An entry that was committed that long ago has not been applied. */
  readonly apply: boolean;
  /** The followers that are missing entries, and have acknowledged none in that time. */
  readonly followers: readonly string[];
}

/** A wait for a position to reach `index`. The target stays fixed until it is reached. */
interface Wait {
  readonly index: number;
  readonly sinceMs: number;
}

/** Distinguishes stalls from entries in flight, by comparing samples of a node's status. */
export class StallDetector {
  /** The waits at the last sample, by the position that waits: commit, apply or a follower. */
  #waits = new Map<string, Wait>();

  /** Call it periodically, because a wait starts at the first sample that shows it. */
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
    // Waits only for the next entry, if there is one, so any progress ends the wait.
    const isStuckAt = (key: string, index: number): boolean =>
      isStalled(key, index, Math.min(index + 1, lastIndex));
    return {
      // Only a leader has `followers`.
      commit: followers !== undefined && isStuckAt("commit", commitIndex),
      apply: isStalled("apply", appliedIndex, commitIndex),
      followers: Object.entries(followers ?? {})
        .filter(([id, { matchIndex }]) => isStuckAt(`follower ${id}`, matchIndex))
        .map(([id]) => id),
    };
  }
}
