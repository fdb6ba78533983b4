import type { BytesLike } from "./byte-string.ts";
import { checkOptions, DELETE_FIELDS, PUT_FIELDS, RANGE_FIELDS } from "./client/call-arguments.ts";
import type { CompareNumber, CompareValue, Delete, Put, Range, Relation } from "./operation.ts";
import type { KeyRange } from "./prefix.ts";

// Builders for the parts of a transaction:
// `{ compares: [version("a", "=", 0)], success: [put("a", "1")], failure: [range("a")] }`.

/** Builds a put for a transaction. */
export function put(
  key: BytesLike,
  newValue: BytesLike,
  options?: Omit<Put, "kind" | "key" | "value">,
): Put {
  return { kind: "put", key, value: newValue, ...checkOptions("put", options, PUT_FIELDS) };
}

/** Builds a delete of a key or a range for a transaction. */
export function remove(keys: BytesLike | KeyRange, options?: Pick<Delete, "prevKv">): Delete {
  return { kind: "delete", ...rangeOf(keys), ...checkOptions("remove", options, DELETE_FIELDS) };
}

/** Builds a read of a key or a range for a transaction. */
export function range(
  keys: BytesLike | KeyRange,
  options?: Omit<Range, "kind" | "key" | "rangeEnd">,
): Range {
  return { kind: "range", ...rangeOf(keys), ...checkOptions("range", options, RANGE_FIELDS) };
}

/** Compares the number of puts since a key was created. It is 0 for a missing key. */
export function version(
  keys: BytesLike | KeyRange,
  relation: Relation,
  operand: number,
): CompareNumber {
  return { target: "version", ...rangeOf(keys), relation, operand };
}

/** Compares the revision that created a key. It is 0 for a missing key. */
export function createRevision(
  keys: BytesLike | KeyRange,
  relation: Relation,
  operand: number,
): CompareNumber {
  return { target: "createRevision", ...rangeOf(keys), relation, operand };
}

/** Compares the revision of a key's last put. It is 0 for a missing key. */
export function modRevision(
  keys: BytesLike | KeyRange,
  relation: Relation,
  operand: number,
): CompareNumber {
  return { target: "modRevision", ...rangeOf(keys), relation, operand };
}

/** Compares the ID of a key's lease. It is 0 for a key without a lease and for a missing key. */
export function lease(
  keys: BytesLike | KeyRange,
  relation: Relation,
  operand: number,
): CompareNumber {
  return { target: "lease", ...rangeOf(keys), relation, operand };
}

/** Compares a key's value in byte order. The compare is false for a missing key. */
export function value(
  keys: BytesLike | KeyRange,
  relation: Relation,
  operand: BytesLike,
): CompareValue {
  return { target: "value", ...rangeOf(keys), relation, operand };
}

function rangeOf(keys: BytesLike | KeyRange): { key: BytesLike; rangeEnd?: BytesLike } {
  return typeof keys === "string" || ArrayBuffer.isView(keys) ? { key: keys } : keys;
}
