/** Validates the operations of users, and confines them to the user keys. */
import { type BytesLike, type Compare, MAX_OPERATIONS, type Operation } from "@quorate/kv";
import { is, type Rule } from "@quorate/runtime/options/internal";
import { type Extent, successor } from "./core/ownership.ts";
import { clamp, FIRST_USER_KEY, keyArgument, requireUserKey, userKeys } from "./keys.ts";
import { ShardingError, validate } from "./sharding-error.ts";

interface Keys {
  readonly key: BytesLike;
  readonly rangeEnd?: BytesLike;
}

const OPERATIONS: Rule = is.arrayOf(is.object("an operation such as put(key, value)"));
const TRANSACTION_KEYS = {
  kind: is.anything,
  compares: is.anything,
  success: is.anything,
  failure: is.anything,
};
const COMPARES: Rule = is.arrayOf(is.object("a compare such as value(key, relation, operand)"));

/**
 * Returns the user keys that a key or a store's range selects.
 *
 * @throws {ShardingError} `invalid-option` for an empty key, or a single key that is reserved.
 */
export function extentOf({ key, rangeEnd = "" }: Keys): Extent {
  const start = keyArgument("key", key);
  const end = keyArgument("rangeEnd", rangeEnd);
  if (end === "" || start === "") requireUserKey(start);
  // As in a store, no end means one key, and a zero byte means all keys from the first one on.
  if (end === "") return { start, end: successor(start) };
  return { start: clamp(start), end: end === "\0" ? "" : clamp(end) };
}

/**
 * Returns an operation whose ranges exclude the metadata, and appends the extent of each of its
 * parts to `extents`.
 *
 * @throws {ShardingError} `invalid-option`.
 */
export function confine(operation: Operation, extents: Extent[], depth = 1): Operation {
  if (operation.kind !== "transaction") return confineKeys(withCopiedBytes(operation), extents);
  if (depth > MAX_OPERATIONS) {
    const message = `transactions are nested more than ${MAX_OPERATIONS} deep`;
    throw new ShardingError("invalid-option", message);
  }
  const { compares, success, failure } = operation;
  validate.argument("compares", compares, COMPARES);
  validate.argument("success", success, OPERATIONS);
  validate.argument("failure", failure, OPERATIONS);
  validate.options<object>("a transaction", operation, TRANSACTION_KEYS);
  for (const compare of compares) requireStable(compare);
  return {
    kind: "transaction",
    compares: compares.map((compare) => confineKeys(withCopiedBytes(compare), extents)),
    success: success.map((each) => confine(each, extents, depth + 1)),
    failure: failure.map((each) => confine(each, extents, depth + 1)),
  };
}

/** An operation is encoded after it is routed, when the caller may have reused its buffers. */
function withCopiedBytes<Part extends Keys>(part: Part): Part {
  let copy = part;
  for (const name in part) {
    const field = part[name];
    if (field instanceof Uint8Array) copy = { ...copy, [name]: Buffer.from(field) };
  }
  return copy;
}

function confineKeys<Part extends Keys>(part: Part, extents: Extent[]): Part {
  // A store ignores the `rangeEnd` of a put, so it must not make a reserved key pass as a range.
  const isPut = "kind" in part && part.kind === "put";
  const extent = extentOf(isPut ? { key: part.key } : part);
  extents.push(extent);
  const mayBeClamped = !isPut && part.rangeEnd?.length && extent.start === FIRST_USER_KEY;
  return mayBeClamped ? { ...part, ...userKeys(extent) } : part;
}

/** A move changes the revisions and versions of keys, but not their values or existence. */
function requireStable({ target, operand }: Compare): void {
  if (target === "value" || (target !== "lease" && operand === 0)) return;
  throw new ShardingError(
    "invalid-option",
    `cannot compare a key's ${target}, which a move does not preserve; compare its value, or its version with 0`,
  );
}
