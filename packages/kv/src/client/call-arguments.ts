import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import { BYTES_LIKE_RULE, type BytesLike } from "../byte-string.ts";
import { checkDepth } from "../codec/encode-operation.ts";
import { COMPARE_TARGETS, RELATIONS, SORT_TARGETS } from "../codec/wire-numbers.ts";
import { validate } from "../kv-error.ts";
import type { Compare, Delete, Operation, Put, Range, Sort, Transaction } from "../operation.ts";
import type { KeyRange } from "../prefix.ts";
import type { CallOptions } from "./client-options.ts";
import type { DeleteOptions, PutOptions, RangeOptions, ReadCallOptions } from "./kv-client.ts";

export const NATURAL: Rule = is.integer({ min: 0 });

const KEYS: Rule = {
  expected: "a key or a range such as withPrefix(prefix)",
  accepts: is.object().accepts,
};
const RANGE: Rule = {
  expected: 'a range such as withPrefix(prefix), or { key, rangeEnd: "" } for one key',
  accepts: (value) => KEYS.accepts(value) && !is.bytes.accepts(value),
};

export const PUT_FIELDS: OptionRules<Omit<Put, "kind" | "key" | "value">> = {
  lease: { ...NATURAL, expected: "a lease ID" },
  ignoreValue: is.boolean,
  ignoreLease: is.boolean,
  prevKv: is.boolean,
};
export const DELETE_FIELDS: OptionRules<Pick<Delete, "prevKv">> = { prevKv: is.boolean };
export const RANGE_FIELDS: OptionRules<Omit<Range, "kind" | "key" | "rangeEnd">> = {
  limit: NATURAL,
  maxBytes: NATURAL,
  sort: is.options<Partial<Sort>>({
    target: is.oneOf(...SORT_TARGETS),
    order: is.oneOf("ascending", "descending"),
  }),
  keysOnly: is.boolean,
  countOnly: is.boolean,
  skipCount: is.boolean,
  revision: NATURAL,
  minModRevision: NATURAL,
  maxModRevision: NATURAL,
  minCreateRevision: NATURAL,
  maxCreateRevision: NATURAL,
};

export const CALL_RULES: OptionRules<CallOptions> = {
  signal: is.abortSignal,
  timeoutMs: is.positiveNumber,
};
export const READ_RULES: OptionRules<ReadCallOptions> = {
  ...CALL_RULES,
  consistency: is.oneOf("linearizable", "stale"),
};
export const PUT_RULES: OptionRules<PutOptions> = { ...CALL_RULES, ...PUT_FIELDS };
export const DELETE_RULES: OptionRules<DeleteOptions> = { ...CALL_RULES, ...DELETE_FIELDS };
export const RANGE_RULES: OptionRules<RangeOptions> = { ...READ_RULES, ...RANGE_FIELDS };

const NO_OPTIONS = Object.freeze({});

/**
 * Same as `validate.options` for rules without required keys, but cheap enough for every write:
 * valid options are returned as they are, without a copy.
 */
export function checkOptions<Options extends object>(
  owner: string,
  options: Options | undefined,
  rules: NoInfer<OptionRules<Options>>,
): Options {
  if (options === undefined) return NO_OPTIONS as Options;
  return isPlainlyValid(options, rules) ? options : validate.options(owner, options, rules);
}

/** False if a key is unknown or invalid, or if only the full validation can tell. */
function isPlainlyValid(options: object | null, rules: Rules): boolean {
  if (options?.constructor !== Object) return false;
  for (const key in options) {
    const value = (options as Record<string, unknown>)[key];
    const rule = rules[key];
    if (!rule?.accepts || (value !== undefined && (rule.fields || !rule.accepts(value)))) {
      return false;
    }
  }
  return true;
}

type Rules = Readonly<Record<string, Rule>>;

/** The fields of every range. `checkRange` validates the bounds, and a builder adds `kind`. */
export const BOUNDS: Rules = { kind: is.anything, key: is.anything, rangeEnd: is.anything };
export const DELETE_KEYS: Rules = { ...BOUNDS, ...DELETE_FIELDS, kind: is.oneOf("delete") };
export const RANGE_KEYS: Rules = { ...BOUNDS, ...RANGE_FIELDS };

/** Validates a key or a range, and returns it as a range. */
export function checkKeys(
  owner: string,
  keys: BytesLike | KeyRange,
  fields: Rules,
): Pick<Range, "key" | "rangeEnd"> {
  if (BYTES_LIKE_RULE.accepts(keys)) return { key: keys as BytesLike };
  validate.argument("keys", keys, KEYS);
  checkRange(owner, keys as KeyRange, fields);
  return keys as KeyRange;
}

/** Validates a range, which may have only `fields`. An entry from a read stands for its key. */
export function checkRange(owner: string, keys: KeyRange, fields: Rules): void {
  validate.argument("keys", keys, RANGE);
  validate.argument("keys.key", keys.key, BYTES_LIKE_RULE);
  validate.argument("keys.rangeEnd", keys.rangeEnd ?? "", BYTES_LIKE_RULE);
  const isEntry = "value" in keys && !("kind" in keys);
  if (!isEntry) checkOptions<object>(owner, keys, fields);
}

const TRANSACTION = is.object("an object with compares, success and failure");
const LIST: Rule = { expected: "an array", accepts: Array.isArray };
const TRANSACTION_FIELDS: Rules = {
  kind: is.anything,
  compares: LIST,
  success: LIST,
  failure: LIST,
};
const COMPARE = is.object("a compare such as version(key, relation, operand)");
const TARGET = is.oneOf(...COMPARE_TARGETS);
const RELATION = is.oneOf(...RELATIONS);
const OPERATION = is.object("an operation such as put(key, value)");
const KIND = is.oneOf("put", "delete", "range", "transaction");
const KEY_FIELDS = { kind: required(KIND), key: required(BYTES_LIKE_RULE) };
const PUT: OptionRules<Put> = { ...KEY_FIELDS, value: required(BYTES_LIKE_RULE), ...PUT_FIELDS };
const DELETE: OptionRules<Delete> = {
  ...KEY_FIELDS,
  rangeEnd: BYTES_LIKE_RULE,
  prevKv: is.boolean,
};
const READ: OptionRules<Range> = { ...KEY_FIELDS, rangeEnd: BYTES_LIKE_RULE, ...RANGE_FIELDS };

/** Validates a transaction and everything in it, and returns it as a command. */
export function checkTransaction(transaction: Omit<Transaction, "kind">, depth = 1): Transaction {
  checkDepth(depth);
  validate.argument("transaction", transaction, TRANSACTION);
  const { compares, success, failure } = transaction;
  validate.argument("compares", compares, LIST);
  validate.argument("success", success, LIST);
  validate.argument("failure", failure, LIST);
  checkOptions<object>("a transaction", transaction, TRANSACTION_FIELDS);
  for (const compare of compares) checkCompare(compare);
  for (const operation of success) checkOperation(operation, depth);
  for (const operation of failure) checkOperation(operation, depth);
  return { kind: "transaction", compares, success, failure };
}

function checkCompare(compare: Compare): void {
  validate.argument("a compare", compare, COMPARE);
  validate.argument("a compare's target", compare.target, TARGET);
  validate.argument("a compare's key", compare.key, BYTES_LIKE_RULE);
  validate.argument("a compare's rangeEnd", compare.rangeEnd ?? "", BYTES_LIKE_RULE);
  validate.argument("a compare's relation", compare.relation, RELATION);
  const operand = compare.target === "value" ? BYTES_LIKE_RULE : NATURAL;
  validate.argument("a compare's operand", compare.operand, operand);
}

function checkOperation(operation: Operation, depth: number): void {
  validate.argument("an operation", operation, OPERATION);
  validate.argument("an operation's kind", operation.kind, KIND);
  if (operation.kind === "transaction") return void checkTransaction(operation, depth + 1);
  validate.argument("an operation's key", operation.key, BYTES_LIKE_RULE);
  if (operation.kind === "put") {
    validate.argument("a put's value", operation.value, BYTES_LIKE_RULE);
    checkOptions("put", operation, PUT);
  } else if (operation.kind === "delete") checkOptions("remove", operation, DELETE);
  else checkOptions("range", operation, READ);
}
