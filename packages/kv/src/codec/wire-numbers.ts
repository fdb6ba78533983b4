import type { Compare, Relation, SortTarget } from "../operation.ts";

/** The first byte of every command, result, request and response. */
export const CODEC_VERSION = 1;

/** The kinds of command and result, indexed by the byte that follows the codec version. */
export const KINDS = [
  "refused",
  "put",
  "delete",
  "range",
  "transaction",
  "compact",
  "grant-lease",
  "revoke-lease",
  "disarm",
  "load",
  "advance-revision",
  "configure",
] as const;
export type Kind = (typeof KINDS)[number];

/** Starts an `advance-revision` that has a store ID or an era. See `NEWER_ENTRY`. */
export const IDENTITY_ENTRY: Buffer = Buffer.from("\xFFQKV\x05\x08identity", "latin1");

export function isIdentityEntry(entry: Uint8Array): boolean {
  return entry[0] === 0xff && IDENTITY_ENTRY.equals(entry.subarray(0, IDENTITY_ENTRY.length));
}

/** The fields of `configure` and of its result, in their order on the wire. */
export const SETTING_NAMES = ["quotaBytes", "keepRevisions", "minLeaseTtlSeconds"] as const;

/** The index of each value is its number on the wire, so add new values at the end. */
export const RELATIONS: readonly Relation[] = ["=", "!=", "<", ">"];
export const SORT_TARGETS: readonly SortTarget[] = [
  "key",
  "version",
  "createRevision",
  "modRevision",
  "value",
];
export const COMPARE_TARGETS: readonly Compare["target"][] = [
  "version",
  "createRevision",
  "modRevision",
  "value",
  "lease",
];

/** Bit flags for the options of an operation. */
export const FLAGS = {
  prevKv: 1,
  /** Only for a range in a query. In the log, every version rejects it as malformed. */
  skipCount: 1,
  keysOnly: 2,
  countOnly: 4,
  descending: 8,
  ignoreValue: 16,
  /** A byte limit follows the keys. Only for a range in a query, like `skipCount`. */
  maxBytes: 16,
  ignoreLease: 32,
  /** A lease follows. */
  lease: 64,
  /** Revisions follow: the one to read at, and four bounds. */
  revisions: 128,
} as const;
