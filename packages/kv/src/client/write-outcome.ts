import type { CommittedOutcome } from "@quorate/replication";
import type { CommandErrorCode } from "../kv-error.ts";

/**
 * The outcome of a write.
 *
 * - `committed`: the write was applied exactly once, and `result` is its result.
 * - `rejected`: the write was not applied and never will be.
 * - `unknown`: the write may have been applied or may still be, at most once.
 */
export type WriteOutcome<R> = CommittedOutcome<R> | RejectedWrite | UnknownWrite;

export interface RejectedWrite {
  readonly kind: "rejected";
  readonly reason: WriteRejection;
}

export interface UnknownWrite {
  readonly kind: "unknown";
  readonly reason: UnknownWriteReason;
}

/**
 * The reason why a write was rejected:
 *
 * - A `CommandErrorCode`: the store rejected the command.
 * - `overloaded`: the client's queue of unsent calls is full (`maxQueuedBytes`), or the client or
 *   the cluster was still overloaded at the deadline.
 * - `unavailable`: no leader accepted the write before the deadline.
 * - `aborted`, `stopped`: the signal aborted or `stop` was called before any node could have
 *   accepted the write.
 */
export type WriteRejection =
  | CommandErrorCode
  | "overloaded"
  | "unavailable"
  | "aborted"
  | "stopped";

/**
 * The reason why a write's outcome is unknown. In each case, a node may have accepted an attempt.
 *
 * - `timeout`: no reply arrived before the deadline.
 * - `aborted`, `stopped`: the signal aborted, or `stop` was called.
 * - `session-expired`: the session, which records whether the write was applied, expired before the
 *   retry.
 */
export type UnknownWriteReason = "timeout" | "aborted" | "stopped" | "session-expired";
