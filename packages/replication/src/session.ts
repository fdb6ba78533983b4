import { describeValue, is } from "@quorate/runtime/options/internal";
import { ReplicationError, validate } from "./replication-error.ts";

/**
 * Identifies a command within a client's session. A command that is proposed again with the same
 * numbers is applied only once, and the retry receives the first result.
 *
 * Source: D. Ongaro, "Consensus: Bridging Theory and Practice" (2014), §6.3.
 */
export interface SessionCommand {
  /** The ID that `ReplicatedLog.openSession` returned. */
  readonly sessionId: number;
  /** Numbers the session's commands, starting at 1. A retry reuses the first attempt's number. */
  readonly sequence: number;
  /**
   * The client has received the results of all lower sequence numbers and will not retry them, so
   * the log may discard those results. At most `sequence`.
   */
  readonly answeredBelow: number;
}

const SESSION = is.object("an object with sessionId, sequence and answeredBelow");
const POSITIVE_INTEGER = is.integer({ min: 1 });

/** @throws {ReplicationError} `invalid-option` if a field is missing or out of range. */
export function requireSession(session: SessionCommand): void {
  validate.argument("session", session, SESSION);
  const { sessionId, sequence, answeredBelow } = session;
  validate.argument("session.sessionId", sessionId, POSITIVE_INTEGER);
  validate.argument("session.sequence", sequence, POSITIVE_INTEGER);
  if (Number.isSafeInteger(answeredBelow) && answeredBelow >= 0 && answeredBelow <= sequence) {
    return;
  }
  throw new ReplicationError(
    "invalid-option",
    `session.answeredBelow must be an integer from 0 to the sequence number ${sequence}, ` +
      `not ${describeValue(answeredBelow)}`,
  );
}
