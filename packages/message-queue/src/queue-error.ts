import { brandError, QuorateError } from "@quorate/runtime/errors";
import { Validator } from "@quorate/runtime/options";

/**
 * Of any call:
 * - `invalid-option`, `invalid-name`, `invalid-partitions`: an argument is not as it must be.
 * - `unknown-topic`, `topic-exists`, `unknown-group`.
 * - `group-in-use`: it has members; `other-protocol`: they are of another kind.
 * - `too-large`: a message; `too-many`: partitions, groups, members or transactional ids.
 * - `not-empty`: the target of a restore already has messages.
 * - `out-of-range`: the partition has no such offset, or not any more.
 * - `undecodable`: the topic's codec refuses a message; `corrupt`: its batch is not in Kafka's format.
 * - `revoked`: the partition is somebody else's by now.
 * - `unavailable`, `overloaded`, `not-leader`, `closed`: nothing was done.
 * - `unknown`: it may have been done, or be done later.
 * - `damaged`: a file of a node is not as it was written.
 *
 * The others are between the queue and its producers and members, and reach Kafka's clients as their error codes.
 */
export type QueueErrorCode =
  | "invalid-option"
  | "invalid-name"
  | "invalid-partitions"
  | "unknown-topic"
  | "topic-exists"
  | "unknown-group"
  | "group-in-use"
  | "other-protocol"
  | "too-large"
  | "too-many"
  | "not-empty"
  | "out-of-range"
  | "undecodable"
  | "corrupt"
  | "revoked"
  | "unavailable"
  | "overloaded"
  | "not-leader"
  | "closed"
  | "unknown"
  | "damaged"
  | "out-of-sequence"
  | "fenced-producer"
  | "unknown-producer"
  | "no-transaction"
  | "unknown-member"
  | "old-generation"
  | "rebalancing"
  | "fenced-instance"
  | "instance-in-use"
  | "fenced-member"
  | "old-epoch";

/** What this package throws. */
export class QueueError extends QuorateError<QueueErrorCode> {
  static {
    brandError(this, "QueueError");
  }

  override readonly name = "QueueError";
}

export function hasCode(error: unknown, ...codes: readonly QueueErrorCode[]): boolean {
  return error instanceof QueueError && codes.includes(error.code);
}

/** Whether the same call may succeed a little later. */
export function isTransient(error: unknown): boolean {
  return hasCode(error, "unavailable", "overloaded", "not-leader", "unknown");
}

/** @throws {QueueError} `invalid-option`. */
export function requireInteger(name: string, value: number, least: number, most?: number): void {
  if (Number.isSafeInteger(value) && value >= least && value <= (most ?? value)) return;
  const range = most === undefined ? `from ${least}` : `from ${least} to ${most}`;
  throw new QueueError("invalid-option", `${name} must be a whole number ${range}, not ${value}`);
}

export const validate: Validator = new Validator(
  (message) => new QueueError("invalid-option", message),
);
