import type { ByteString } from "../byte-string.ts";
import type { KeyValue } from "../operation-result.ts";
import type { DecodedCompare, Relation } from "../operation.ts";
import type { Store } from "./store.ts";

const MISSING: KeyValue<ByteString> = {
  key: "",
  value: "",
  createRevision: 0,
  modRevision: 0,
  version: 0,
  lease: 0,
};

/** Evaluates a compare. See `Compare` for ranges and missing keys. */
export function holds(store: Store, compare: DecodedCompare): boolean {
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
