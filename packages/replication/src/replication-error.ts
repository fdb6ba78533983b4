import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";
import { messageOf, Validator } from "@quorate/runtime/options/internal";

/**
 * The codes of a `ReplicationError`:
 *
 * - `invalid-option`: an option or argument has the wrong type or range. The message names it.
 *   Also thrown if an action returns a promise or calls `node.actions`.
 * - `unavailable`: no leader or quorum responded in time, too many reads are waiting, or the node
 *   is not ready or awaits a migration. Nothing was changed, so it is safe to retry.
 * - `stopped`: the node was stopped, or has not been started. If it failed, `cause` has the reason.
 * - `corrupt`: a log entry, a snapshot, a backup or a message could not be decoded. If it is the
 *   node's own data, stop the node, keep the data and report the error.
 * - `wrong-directory`: the data belongs to another node, algorithm or cluster, or the cluster was
 *   recovered without this node. Give each node its own directory, and an empty one after a
 *   recovery. Raft and Paxos also throw it if the directory was created with other `voters`.
 * - `data-lost`: the node was a member before, but its directory no longer has that data. It must
 *   not vote. Mount its original disk, or replace the node as the message explains.
 * - `damaged`: a file is corrupt, and `cause` gives the location. Nothing was changed. Keep the
 *   files, and replace the node.
 * - `storage-failed`: a write failed. The node has stopped, unless `takeSnapshot` threw this error.
 *   Check the disk, then restart the process.
 * - `state-machine-failed`: the state machine's `snapshot` or `restore` failed. The node has
 *   stopped. Fix the state machine.
 * - `invariant-broken`: the state machine's `apply` threw or returned invalid results, or the
 *   algorithm violated an invariant. The node has stopped. If the message names `apply()`, fix the
 *   state machine. Otherwise keep the data and report the error.
 * - `outcome-unknown`: the action or membership change may have been applied, or may still be.
 *
 * Only `replicate()` uses these:
 *
 * - `not-storable`: an argument or a written value cannot be replicated. The message gives its
 *   path.
 * - `too-large`: the arguments exceed `log.maxCommandBytes` or `maxRequestBytes`, or the result of
 *   a query 8 MiB, or the call would take the state past one of its limits. It was not applied.
 * - `no-space`: the call would grow the state beyond its quota, and was not applied. Reads and
 *   calls that do not grow the state still work. Delete data, or raise the quota.
 * - `overloaded`: 100,000 calls or about 64 MiB of arguments are pending on this node or client,
 *   every node has `maxClients` clients, or too many timers or idempotency keys are stored. The call
 *   was not applied.
 * - `out-of-sync`: no node's actions reproduce a call that release 0.2.0 has logged.
 * - `version-mismatch`: the state is newer than this node's code, or its migration failed.
 * - `not-empty`: a backup cannot be restored into a cluster whose state a call has changed.
 * - `key-reused`: the idempotency key belongs to a call with another action or other arguments.
 * - `history-missing`: the stored history does not have the changes or the state. The message
 *   says which.
 * - `too-slow`: an action or a query did not return within `actionTimeoutMs`. It had no effect.
 */
export type ReplicationErrorCode =
  | "invalid-option"
  | "unavailable"
  | "stopped"
  | "corrupt"
  | "wrong-directory"
  | "data-lost"
  | "damaged"
  | "storage-failed"
  | "state-machine-failed"
  | "invariant-broken"
  | "outcome-unknown"
  | "not-storable"
  | "too-large"
  | "no-space"
  | "overloaded"
  | "out-of-sync"
  | "version-mismatch"
  | "not-empty"
  | "key-reused"
  | "history-missing"
  | "too-slow";

/** Validates the options and arguments of this package. */
export const validate: Validator = new Validator(
  (message) => new ReplicationError("invalid-option", message),
);

/**
 * The error class of replicated logs and their nodes. A proposal that fails resolves to an
 * `Outcome` instead.
 */
export class ReplicationError extends QuorateError<ReplicationErrorCode> {
  static {
    brandError(this, "ReplicationError");
    declareNoEffect(this, [
      "invalid-option",
      "unavailable",
      "stopped",
      "not-storable",
      "too-large",
      "no-space",
      "overloaded",
      "version-mismatch",
      "not-empty",
      "key-reused",
      "history-missing",
      "too-slow",
    ]);
  }

  override readonly name = "ReplicationError";
}

/**
 * Asserts an invariant of an algorithm. Continuing could corrupt data, so the node stops at the
 * transition that would violate it.
 *
 * @throws {ReplicationError} `invariant-broken`.
 */
export function invariant(holds: unknown, message: string): asserts holds {
  if (!holds) throw new ReplicationError("invariant-broken", message);
}

/** Maximum number of nested causes in a message. The limit also ends a cycle. */
const MAX_CAUSES = 8;

/** Describes any thrown value, followed by its chain of causes. */
export function describeThrown(thrown: unknown): string {
  let text = messageOf(thrown);
  let error = thrown;
  for (let depth = 0; depth < MAX_CAUSES; depth++) {
    error = error instanceof Error ? error.cause : undefined;
    if (error === undefined) break;
    const message = messageOf(error);
    if (!text.includes(message)) text += `: ${message}`;
  }
  return text;
}

/** A warning to append to any message that advises starting a node with an empty directory. */
export const KEEP_DIRECTORY: string =
  "Do not delete the old directory until you have checked the cluster's data: it may hold the " +
  "only copy, which recoverRaft or recoverPaxosLog (or recoverZab) can turn into a cluster again";

const RECOVERABLE_PROBLEMS = new WeakMap<Error, string>();

/** Creates the error that rejects an intact directory, which a recovery could still use. */
export function recoverableDirectory(problem: string): ReplicationError {
  const error = new ReplicationError("wrong-directory", `${problem}. ${KEEP_DIRECTORY}`);
  RECOVERABLE_PROBLEMS.set(error, problem);
  return error;
}

/** Returns the argument of `recoverableDirectory`, or undefined for any other error. */
export function recoverableProblemOf(error: Error): string | undefined {
  return RECOVERABLE_PROBLEMS.get(error);
}
