import type { ByteString } from "../byte-string.ts";
import type { KeyValue } from "../operation-result.ts";
import type {
  DecodedCompare,
  DecodedOperation,
  DecodedPut,
  DecodedRange,
  DecodedTransaction,
  Relation,
} from "../operation.ts";
import { checkKeyExists, checkLease } from "./check-put.ts";
import { checkReadable } from "./execute-range.ts";
import type { Store } from "./store.ts";

const MISSING: KeyValue<ByteString> = {
  key: "",
  value: "",
  createRevision: 0,
  modRevision: 0,
  version: 0,
  lease: 0,
};

/** The branch that a transaction takes, and the decisions of the transactions nested in it. */
export interface Decision {
  readonly succeeded: boolean;
  readonly branch: readonly DecodedOperation[];
  readonly nested: readonly Decision[];
}

/**
 * Evaluates all compares, including nested ones, before the first write. Then validates the
 * operations that will run: puts first and ranges second, as etcd does.
 *
 * @throws {KvError} `key-not-found`, `lease-not-found`, `future-revision`, `compacted`.
 */
export function decide(store: Store, transaction: DecodedTransaction): Decision {
  const decision = evaluate(store, transaction);
  const { revision } = store;
  const operations = decision.nested.length > 0 ? [...putsAndRanges(decision)] : decision.branch;
  for (const each of operations) if (each.kind === "put") checkPut(store, each);
  for (const each of operations) {
    if (each.kind === "range") checkReadable(store, each.revision, revision);
  }
  return decision;
}

function checkPut(store: Store, put: DecodedPut): void {
  checkKeyExists(store, put);
  checkLease(store, put);
}

function evaluate(store: Store, transaction: DecodedTransaction): Decision {
  const succeeded = transaction.compares.every((compare) => holds(store, compare));
  const branch = succeeded ? transaction.success : transaction.failure;
  const nested: Decision[] = [];
  for (const each of branch) if (each.kind === "transaction") nested.push(evaluate(store, each));
  return { succeeded, branch, nested };
}

// Yields in execution order, which determines the error that is reported.
function* putsAndRanges({ branch, nested }: Decision): Generator<DecodedPut | DecodedRange> {
  let at = 0;
  for (const each of branch) {
    if (each.kind === "transaction") yield* putsAndRanges(nested[at++]!);
    else if (each.kind !== "delete") yield each;
  }
}

/** Evaluates a compare. See `Compare` for ranges and missing keys. */
function holds(store: Store, compare: DecodedCompare): boolean {
  if (compare.rangeEnd === "") return holdsForOne(store.reads.get(compare.key), compare);
  const found = store.reads.range(compare.key, compare.rangeEnd);
  return found.length > 0
    ? found.every((kv) => holdsFor(kv, compare))
    : holdsForOne(undefined, compare);
}

function holdsForOne(kv: KeyValue<ByteString> | undefined, compare: DecodedCompare): boolean {
  if (!kv && compare.target === "value") return false;
  return holdsFor(kv ?? MISSING, compare);
}

function holdsFor(kv: KeyValue<ByteString>, compare: DecodedCompare): boolean {
  return compare.target === "value"
    ? satisfies(kv.value, compare.relation, compare.operand)
    : satisfies(kv[compare.target], compare.relation, compare.operand);
}

function satisfies<T extends number | string>(actual: T, relation: Relation, operand: T): boolean {
  switch (relation) {
    case "=":
      return actual === operand;
    case "!=":
      return actual !== operand;
    case "<":
      return actual < operand;
    case ">":
      return actual > operand;
  }
}
