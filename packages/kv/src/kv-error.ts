import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/**
 * The reasons why the store rejects a command. A rejected command changes no data on any replica.
 *
 * - `malformed`: the bytes are not a valid command.
 * - `unsupported-version`: the command was encoded by a later version of this package, or a node
 *   runs an unsupported release. `explain()` on the leader then names that node.
 * - `empty-key`: a key is empty.
 * - `duplicate-key`: a transaction puts a key twice, or both puts and deletes it.
 * - `too-many-operations`: more than `MAX_OPERATIONS`, counting nested transactions.
 * - `request-too-large`: the command is larger than `MAX_REQUEST_BYTES`.
 * - `result-too-large`: the result would be larger than `MAX_RESULT_BYTES`; read it in pages with
 *   `limit`. Also reported by a cache that would exceed its `maxBytes`.
 * - `not-a-read`: a read-only call contains a write.
 * - `future-revision`: the revision to read or compact is later than the current one.
 * - `compacted`: the revision to read is before the compacted one, or the revision to compact is
 *   not after it.
 * - `value-provided`, `lease-provided`: a put with `ignoreValue` has a value, or a put with
 *   `ignoreLease` has a lease.
 * - `key-not-found`: a put with `ignoreValue` or `ignoreLease` names a key that does not exist.
 * - `lease-not-found`: no lease has this ID. It may have expired or been revoked.
 * - `lease-exists`: a lease with this ID already exists.
 * - `lease-ttl-too-large`: the TTL is longer than `MAX_LEASE_TTL_SECONDS`.
 * - `no-space`: the store is, or would be, over its quota. Deletes, reads and compaction still
 *   work. Other writes work again after `disarm`.
 * - `key-too-large`: the key is longer than the storage engine allows.
 * - `not-empty`: a backup cannot be restored into a store that has been written to.
 * - `conflict`: a prepared transaction of `@quorate/transactions` has read or written a key that
 *   the command changes. Retry; the lock is released when that transaction finishes.
 */
export type CommandErrorCode = (typeof COMMAND_ERROR_CODES)[number];

/** The positions are the numbers in encoded results, so add new codes at the end. */
export const COMMAND_ERROR_CODES = [
  "malformed",
  "unsupported-version",
  "empty-key",
  "duplicate-key",
  "too-many-operations",
  "request-too-large",
  "result-too-large",
  "not-a-read",
  "future-revision",
  "compacted",
  "value-provided",
  "lease-provided",
  "key-not-found",
  "lease-not-found",
  "lease-exists",
  "lease-ttl-too-large",
  "no-space",
  "key-too-large",
  "not-empty",
  "conflict",
] as const;

/**
 * The codes of `KvError`. A client reports the failure of a write as a `WriteOutcome` instead.
 *
 * - Every `CommandErrorCode`.
 * - `invalid-option`: an option or argument has the wrong type or range. The message names it.
 * - `unavailable`: no node served a read, a lease grant or a watch before the deadline, or an
 *   archive's server kept failing. `cause` is the last failure.
 * - `unknown`: a lease grant or a restore got no reply and may have been applied. Such a lease
 *   expires on its own.
 * - `lease-expired`: the client could not renew the lease within its TTL.
 * - `overloaded`: the call did not fit into the client's queue or timed out in it, or the client's
 *   stream has the maximum number of watches. Nothing was done.
 * - `refused`: an archive's server rejected the request permanently. The message says what to do.
 * - `stopped`: the client or cache was stopped, or the lease was revoked by its owner.
 * - `corrupt`: a snapshot, a backup or a node's reply contains corrupt data.
 * - `not-found`: an archived object does not exist, or no backup covers the requested time.
 * - `truncated`: a backup ends before its trailer.
 * - `wrong-part`: a backup part does not start where the previous part ends.
 * - `position-lost`: a pipeline's checkpoint is of another store, or of another history of it.
 */
export type KvErrorCode =
  | CommandErrorCode
  | "invalid-option"
  | "unavailable"
  | "unknown"
  | "lease-expired"
  | "overloaded"
  | "refused"
  | "stopped"
  | "corrupt"
  | "not-found"
  | "truncated"
  | "wrong-part"
  | "position-lost";

/** The error class of this package. */
export class KvError extends QuorateError<KvErrorCode> {
  static {
    brandError(this, "KvError");
    declareNoEffect(this, [
      ...COMMAND_ERROR_CODES,
      "invalid-option",
      "unavailable",
      "overloaded",
      "stopped",
    ]);
  }

  override readonly name = "KvError";
  /** For a watch that failed as `compacted`: a revision from which it can read and watch again. */
  readonly compactRevision: number | undefined;
  /**
   * True if a watch failed or a lease was lost because the store was wiped, restored or recovered,
   * or if an archive rejected another store.
   * Revisions and data read earlier do not apply to the new store.
   */
  readonly isStoreReplaced: boolean;

  constructor(
    code: KvErrorCode,
    message: string,
    options: ErrorOptions & {
      readonly compactRevision?: number;
      readonly isStoreReplaced?: boolean;
    } = {},
  ) {
    super(code, message, options);
    this.compactRevision = options.compactRevision;
    this.isStoreReplaced = options.isStoreReplaced ?? false;
  }
}

/** Validates this package's options and arguments, and throws `invalid-option`. */
export const validate: Validator = new Validator(
  (message) => new KvError("invalid-option", message),
);

/** Returns the error's code if it is a `CommandErrorCode`, and otherwise undefined. */
export function commandErrorCode(error: unknown): CommandErrorCode | undefined {
  if (!(error instanceof KvError)) return undefined;
  return COMMAND_ERROR_CODES.find((code) => code === error.code);
}
