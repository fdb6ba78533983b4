import { ReplicationError } from "./replication-error.ts";

/**
 * Who proposes, and its how-manieth command this is: with it, a command that is proposed again is
 * applied once, and answered with the result of its first application.
 *
 * Source: D. Ongaro, "Consensus: Bridging Theory and Practice" (2014), §6.3.
 */
export interface SessionCommand {
  /** As `ReplicatedLog.openSession` gave it. */
  readonly sessionId: number;
  /** Counts the session's commands from 1. A retry carries the number of its first try. */
  readonly sequence: number;
  /**
   * All sequence numbers below this one have been answered, and will not be asked for again: their
   * results may be forgotten.
   */
  readonly answeredBelow: number;
}

/** @throws {ReplicationError} `invalid-option`: numbers that no session gives to its commands. */
export function requireSession({ sessionId, sequence, answeredBelow }: SessionCommand): void {
  requireFromOne("sessionId", sessionId);
  requireFromOne("sequence", sequence);
  if (Number.isSafeInteger(answeredBelow) && answeredBelow >= 0 && answeredBelow <= sequence)
    return;
  throw new ReplicationError(
    "invalid-option",
    `answeredBelow must be a whole number up to the command's own, ${sequence}, not ${answeredBelow}`,
  );
}

function requireFromOne(name: string, value: number): void {
  if (Number.isSafeInteger(value) && value >= 1) return;
  throw new ReplicationError(
    "invalid-option",
    `the ${name} of a session's command must be a whole number from 1, not ${value}`,
  );
}
