import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";
import { describeValue, Validator } from "@quorate/runtime/options/internal";

/**
 * The codes of {@link QueueError}:
 * - `invalid-option`, `invalid-name`, `invalid-partitions`: an argument is invalid.
 * - `unknown-topic`, `unknown-group`: the topic or group does not exist.
 * - `topic-exists`: a topic with this name already exists.
 * - `group-in-use`: the group has members.
 * - `other-protocol`: the group has members of another kind, such as workers instead of subscribers.
 * - `too-large`: a message exceeds its size limit.
 * - `too-many`: a limit on partitions, groups, members, job IDs or transactional IDs is reached.
 * - `not-empty`: the target of a restore already has messages.
 * - `out-of-range`: the offset is beyond the partition's end, or retention has removed it.
 * - `undecodable`: the topic's codec cannot decode a message.
 * - `corrupt`: a batch is not in Kafka's record format.
 * - `revoked`: the member no longer owns the partition or job.
 * - `unavailable`, `overloaded`, `not-leader`, `closed`: the call had no effect.
 * - `unknown`: the call may have taken effect, or may take effect later.
 * - `damaged`: a node's file is corrupt.
 *
 * The other codes are internal to the producer and group protocols. Kafka clients receive them as
 * Kafka error codes.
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

/** The error class of this package. See {@link QueueErrorCode} for the codes. */
export class QueueError extends QuorateError<QueueErrorCode> {
  static {
    brandError(this, "QueueError");
    declareNoEffect(this, [
      "invalid-option",
      "invalid-name",
      "invalid-partitions",
      "unknown-topic",
      "topic-exists",
      "unknown-group",
      "group-in-use",
      "other-protocol",
      "too-large",
      "too-many",
      "not-empty",
      "out-of-range",
      "undecodable",
      "corrupt",
      "revoked",
      "unavailable",
      "overloaded",
      "not-leader",
      "closed",
      "out-of-sequence",
      "fenced-producer",
      "unknown-producer",
      "no-transaction",
      "unknown-member",
      "old-generation",
      "rebalancing",
      "fenced-instance",
      "instance-in-use",
      "fenced-member",
      "old-epoch",
    ]);
  }

  override readonly name = "QueueError";
}

export function hasCode(error: unknown, ...codes: readonly QueueErrorCode[]): boolean {
  return error instanceof QueueError && codes.includes(error.code);
}

/** Returns whether a retry of the same call may succeed. */
export function isTransient(error: unknown): boolean {
  return hasCode(error, "unavailable", "overloaded", "not-leader", "unknown");
}

/** @throws {QueueError} `invalid-option`. */
export function requireInteger(name: string, value: number, least: number, most?: number): void {
  if (Number.isSafeInteger(value) && value >= least && value <= (most ?? value)) return;
  const range = most === undefined ? `from ${least}` : `from ${least} to ${most}`;
  throw new QueueError(
    "invalid-option",
    `${name} must be an integer ${range}, not ${describeValue(value)}`,
  );
}

export const validate: Validator = new Validator(
  (message) => new QueueError("invalid-option", message),
);
