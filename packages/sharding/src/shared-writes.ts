import type { Operation, TransactionResult, WriteOutcome } from "@quorate/kv";
import { type Groups, groupOf, MAX_OPERATIONS, type OwnedRange } from "./groups.ts";
import type { Key } from "./ownership.ts";

/** Of keys and values, in characters or bytes: far below what a store takes, also as UTF-8. */
const MAX_LENGTH = 128 * 1_024;

/** The transaction that a write went in, and its place there. */
export interface SentWrite {
  readonly outcome: Promise<WriteOutcome<TransactionResult>>;
  readonly at: number;
}

/** The writes of one transaction. A store refuses one that writes a key twice. */
interface Share {
  readonly keys: Set<Key>;
  readonly operations: Operation[];
  length: number;
  readonly outcome: Promise<WriteOutcome<TransactionResult>>;
}

/**
 * Puts and deletes that are made at the same moment to one range are one transaction: they share the look at whose the
 * range is, and their place in the store's log. None knows of another, so any order among them is right.
 */
export class SharedWrites {
  readonly #groups: Groups;
  readonly #timeoutMs: number;
  /** Those that still take writes. */
  readonly #open = new Map<OwnedRange, Share>();

  constructor(groups: Groups, timeoutMs: number) {
    this.#groups = groups;
    this.#timeoutMs = timeoutMs;
  }

  /** Undefined for a write that has to go by itself. */
  join(owned: OwnedRange, key: Key, operation: Operation): SentWrite | undefined {
    const length = key.length + lengthOf(operation);
    if (length > MAX_LENGTH) return undefined;
    const open = this.#open.get(owned);
    const share = open && hasRoom(open, key, length) ? open : this.#begin(owned);
    const at = share.operations.push(operation) - 1;
    share.keys.add(key);
    share.length += length;
    return { outcome: share.outcome, at };
  }

  #begin(owned: OwnedRange): Share {
    const success: Operation[] = [];
    const outcome = Promise.resolve().then(() => {
      if (this.#open.get(owned) === share) this.#open.delete(owned);
      const transaction = { compares: [owned.guard], success, failure: [] };
      const options = { timeoutMs: this.#timeoutMs };
      return groupOf(this.#groups, owned.group).transaction(transaction, options);
    });
    const share: Share = { keys: new Set(), operations: success, length: 0, outcome };
    this.#open.set(owned, share);
    return share;
  }
}

/** Infinite for what shares nothing: a transaction, and a value that is none, which would throw for all. */
function lengthOf(operation: Operation): number {
  if (operation.kind === "delete" && operation.rangeEnd === undefined) return 0;
  if (operation.kind !== "put") return Infinity;
  const { value } = operation;
  return typeof value === "string" || value instanceof Uint8Array ? value.length : Infinity;
}

function hasRoom({ keys, length }: Share, key: Key, more: number): boolean {
  return keys.size < MAX_OPERATIONS && length + more <= MAX_LENGTH && !keys.has(key);
}

/** Any other refusal of a shared transaction may be the fault of one of its writes. */
export function holdsForAll(
  outcome: Exclude<WriteOutcome<unknown>, { kind: "committed" }>,
): boolean {
  return outcome.kind === "unknown" || ["unavailable", "overloaded"].includes(outcome.reason);
}
