import type { CommandErrorCode } from "./kv-error.ts";

/** The result of an operation. `B` is the type of keys and values. */
export type OperationResult<B = Uint8Array> =
  | PutResult<B>
  | DeleteResult<B>
  | RangeResult<B>
  | TransactionResult<B>;

/** The result of a command, or the reason why it was rejected. */
export type CommandResult<B = Uint8Array> =
  | OperationResult<B>
  | CompactResult
  | AdvanceRevisionResult
  | GrantLeaseResult
  | RevokeLeaseResult
  | ConfigureResult
  | DisarmResult
  | LoadResult
  | RefusedResult;

/** A key with its value and metadata. */
export interface KeyValue<B = Uint8Array> {
  readonly key: B;
  readonly value: B;
  /** The revision that created the key. It resets when the key is deleted and put again. */
  readonly createRevision: number;
  /** The revision of the last put. */
  readonly modRevision: number;
  /** The number of puts since the key was created, starting at 1. */
  readonly version: number;
  /** The ID of the lease that the key is attached to, or 0. */
  readonly lease: number;
}

export interface PutResult<B = Uint8Array> {
  readonly kind: "put";
  /** The store's revision after this operation. */
  readonly revision: number;
  /** The previous version. Undefined if the key did not exist or `prevKv` was not requested. */
  readonly prevKv: KeyValue<B> | undefined;
}

export interface DeleteResult<B = Uint8Array> {
  readonly kind: "delete";
  /** The store's revision after this operation; unchanged if nothing was deleted. */
  readonly revision: number;
  readonly deleted: number;
  /** The deleted versions, sorted by key. Empty unless `prevKv` was requested. */
  readonly prevKvs: readonly KeyValue<B>[];
}

export interface RangeResult<B = Uint8Array> {
  readonly kind: "range";
  /** The store's revision when it was read. */
  readonly revision: number;
  readonly kvs: readonly KeyValue<B>[];
  /** Whether `limit` or `maxBytes` left keys out. */
  readonly more: boolean;
  /** The number of keys in the range, ignoring limits and the revision filters. See `skipCount`. */
  readonly count: number;
}

export interface TransactionResult<B = Uint8Array> {
  readonly kind: "transaction";
  /** The store's revision after this transaction; unchanged if nothing was written. */
  readonly revision: number;
  /** Whether all compares were true. */
  readonly succeeded: boolean;
  /** The results of the operations in the branch that ran, in order. */
  readonly results: readonly OperationResult<B>[];
}

export interface CompactResult {
  readonly kind: "compact";
  /** The store's revision. Compaction does not change it. */
  readonly revision: number;
}

export interface AdvanceRevisionResult {
  readonly kind: "advance-revision";
  /** The store's revision, which is at least the requested one. */
  readonly revision: number;
}

export interface GrantLeaseResult {
  readonly kind: "grant-lease";
  readonly revision: number;
  readonly lease: number;
  /** The granted TTL, which is at least the requested one. */
  readonly ttlSeconds: number;
}

export interface RevokeLeaseResult {
  readonly kind: "revoke-lease";
  /** The store's revision after the revocation; unchanged if the lease had no keys. */
  readonly revision: number;
  /** The number of keys that were deleted with the lease. */
  readonly deleted: number;
}

/** The store's settings after the change. */
export interface ConfigureResult {
  readonly kind: "configure";
  readonly revision: number;
  readonly quotaBytes: number;
  readonly keepRevisions: number;
  readonly minLeaseTtlSeconds: number;
}

export interface DisarmResult {
  readonly kind: "disarm";
  readonly revision: number;
  /** Whether the store was marked as full. */
  readonly disarmed: boolean;
}

export interface LoadResult {
  readonly kind: "load";
  readonly revision: number;
}

export interface RefusedResult {
  readonly kind: "refused";
  readonly code: CommandErrorCode;
}
