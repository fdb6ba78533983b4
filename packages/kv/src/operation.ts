import type { ByteString, BytesLike } from "./byte-string.ts";
import type { Lease } from "./lease/lease-table.ts";
import type { KvMachineOptions } from "./machine-options.ts";
import type { KeyValue } from "./operation-result.ts";

/** An entry of the log: an operation, or a command that cannot be part of a transaction. */
export type Command<B = BytesLike> =
  | Operation<B>
  | Compact
  | AdvanceRevision
  | Configure
  | GrantLease
  | RevokeLease
  | Disarm
  | Load<B>;

/** A read or write that can run alone or in a transaction. `B` is the type of keys and values. */
export type Operation<B = BytesLike> = Put<B> | Delete<B> | Range<B> | Transaction<B>;

export interface Put<B = BytesLike> {
  readonly kind: "put";
  /** At least one byte. */
  readonly key: B;
  readonly value: B;
  /**
   * The ID of an existing lease to attach the key to. 0 detaches the key from any lease.
   *
   * @default 0
   */
  readonly lease?: number;
  /**
   * Keeps the key's current value. The key must exist, and `value` must be empty.
   *
   * @default false
   */
  readonly ignoreValue?: boolean;
  /**
   * Keeps the key's current lease, if any. The key must exist, and `lease` must be 0.
   *
   * @default false
   */
  readonly ignoreLease?: boolean;
  /**
   * Returns the key's previous version.
   *
   * @default false
   */
  readonly prevKv?: boolean;
}

export interface Delete<B = BytesLike> {
  readonly kind: "delete";
  readonly key: B;
  /**
   * Same as `Range.rangeEnd`.
   *
   * @default ""
   */
  readonly rangeEnd?: B;
  /**
   * Returns the deleted versions.
   *
   * @default false
   */
  readonly prevKv?: boolean;
}

export interface Range<B = BytesLike> {
  readonly kind: "range";
  /** The first key, at least one byte. */
  readonly key: B;
  /**
   * The exclusive end of the range. An empty end selects only `key`, and a single zero byte selects
   * every key from `key` onward. `withPrefix` computes the end for a prefix.
   *
   * @default ""
   */
  readonly rangeEnd?: B;
  /**
   * Maximum number of keys to return, applied after sorting. 0 means no limit.
   *
   * @default 0
   */
  readonly limit?: number;
  /**
   * Limits the result of a client's `range` or `read` to this many bytes of keys and values, counting
   * 64 more for each key. The first key is returned whatever its size. 0 means no limit.
   *
   * @default 0
   */
  readonly maxBytes?: number;
  /** @default by key, ascending */
  readonly sort?: Sort;
  /**
   * Returns the keys with empty values.
   *
   * @default false
   */
  readonly keysOnly?: boolean;
  /**
   * Returns only the count.
   *
   * @default false
   */
  readonly countOnly?: boolean;
  /**
   * Lets a client's `range` or `read` skip counting the keys beyond a limit, so that `count` is
   * only a lower bound. Use it for pages: on LMDB or at a past revision, counting visits every key.
   *
   * @default false
   */
  readonly skipCount?: boolean;
  /**
   * The revision to read at, between the compacted and the current one. 0 means the current one.
   *
   * @default 0
   */
  readonly revision?: number;
  /**
   * This field and the next three filter keys by the revision of their last put or their creation.
   * The bounds are inclusive, and 0 means no bound. They do not affect `count`.
   *
   * @default 0
   */
  readonly minModRevision?: number;
  /** @default 0 */
  readonly maxModRevision?: number;
  /** @default 0 */
  readonly minCreateRevision?: number;
  /** @default 0 */
  readonly maxCreateRevision?: number;
}

/** The order of a range's result. Ties are sorted by key, ascending. */
export interface Sort {
  readonly target: SortTarget;
  readonly order: "ascending" | "descending";
}

export type SortTarget = "key" | "version" | "createRevision" | "modRevision" | "value";

/**
 * Runs `success` if all `compares` are true, and otherwise `failure`. The operations run in order,
 * at one revision. The compares of nested transactions are evaluated before anything is written.
 */
export interface Transaction<B = BytesLike> {
  readonly kind: "transaction";
  readonly compares: readonly Compare<B>[];
  readonly success: readonly Operation<B>[];
  readonly failure: readonly Operation<B>[];
}

/**
 * A condition that must be true for every key in the range. An empty range is treated as one key
 * whose numbers are all 0, and any compare of its value is false.
 */
export type Compare<B = BytesLike> = CompareNumber<B> | CompareValue<B>;

interface CompareKeys<B> {
  readonly key: B;
  /**
   * Same as `Range.rangeEnd`.
   *
   * @default ""
   */
  readonly rangeEnd?: B;
  readonly relation: Relation;
}

export interface CompareNumber<B = BytesLike> extends CompareKeys<B> {
  readonly target: "version" | "createRevision" | "modRevision" | "lease";
  /** An integer from 0 to 2^53 - 1. */
  readonly operand: number;
}

export interface CompareValue<B = BytesLike> extends CompareKeys<B> {
  readonly target: "value";
  readonly operand: B;
}

export type Relation = "=" | "!=" | "<" | ">";

/**
 * Discards the history before `revision`, which must be above the last compacted revision and at
 * most the current one. Earlier revisions can then no longer be read or watched. The state at
 * `revision` stays readable.
 */
export interface Compact {
  readonly kind: "compact";
  readonly revision: number;
}

/** Grants a lease. If its TTL passes without a keep-alive, its keys are deleted. */
export interface GrantLease {
  readonly kind: "grant-lease";
  /** An unused ID of at most 2^53 - 1, or 0 to let the store generate one. */
  readonly lease: number;
  /** At most 9,000,000,000. A TTL below `minLeaseTtlSeconds` is raised to that minimum. */
  readonly ttlSeconds: number;
}

/** Revokes a lease and deletes its keys, in one revision. */
export interface RevokeLease {
  readonly kind: "revoke-lease";
  readonly lease: number;
}

/**
 * Raises the store's revision, and compacts the history before it. It has no effect if the store is
 * already at or past that revision.
 */
export interface AdvanceRevision {
  readonly kind: "advance-revision";
  readonly revision: number;
  /** The ID of a restored backup, which becomes the store's. Needs command version 5. @internal */
  readonly storeId?: string | undefined;
  /** The log's era after a recovery. Each has an effect once. Needs command version 5. @internal */
  readonly era?: number | undefined;
}

/** Changes the settings that it specifies. A higher quota also clears the `no-space` alarm. */
export interface Configure extends KvMachineOptions {
  readonly kind: "configure";
}

/** Clears the `no-space` alarm, so that writes are accepted again. Compact first to free space. */
export interface Disarm {
  readonly kind: "disarm";
}

/**
 * Loads one piece of a backup. The store must contain nothing but other pieces of the same backup.
 * Keys retain their revisions and versions, but their history is not loaded.
 */
export interface Load<B = BytesLike> {
  readonly kind: "load";
  /**
   * The store's revision after loading. It exceeds every key's revision and is the same in all
   * pieces.
   */
  readonly revision: number;
  readonly leases: readonly Lease[];
  /** A key is skipped if its lease has expired or was never granted. */
  readonly kvs: readonly KeyValue<B>[];
}

/** A decoded command, with all defaults applied. */
export type DecodedCommand =
  | DecodedOperation
  | Compact
  | AdvanceRevision
  | GrantLease
  | RevokeLease
  | Configure
  | Disarm
  | Load<ByteString>;

/** A decoded operation, with all defaults applied. */
export type DecodedOperation = DecodedPut | DecodedDelete | DecodedRange | DecodedTransaction;
export type DecodedPut = Required<Put<ByteString>>;
export type DecodedDelete = Required<Delete<ByteString>>;
export type DecodedRange = Required<Omit<Range<ByteString>, "skipCount" | "maxBytes">> &
  Pick<Range, "skipCount" | "maxBytes">;
export type DecodedCompare =
  | Required<CompareNumber<ByteString>>
  | Required<CompareValue<ByteString>>;

export interface DecodedTransaction {
  readonly kind: "transaction";
  readonly compares: readonly DecodedCompare[];
  readonly success: readonly DecodedOperation[];
  readonly failure: readonly DecodedOperation[];
}
