import type { Operation, TransactionResult, WriteOutcome } from "@quorate/kv";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Key } from "./core/ownership.ts";
import type { ServedRange } from "./directory.ts";
import { groupOf, type Groups, MAX_OPERATIONS } from "./groups.ts";

/**
 * Maximum total length of the keys and values in a batch, in characters or bytes. Even as UTF-8,
 * this is far below a store's limit.
 */
const MAX_BATCH_LENGTH = 128 * 1_024;
/** A batch has the deadline of its first write. The others' may be later by this much. */
const MAX_DEADLINE_SPREAD_MS = 20;

/** The transaction that carries a write, and the write's position in it. */
export interface SentWrite {
  readonly outcome: Promise<WriteOutcome<TransactionResult>>;
  readonly position: number;
}

interface Batch {
  /** A store rejects a transaction that writes a key twice. */
  readonly keys: Set<Key>;
  readonly operations: Operation[];
  length: number;
  readonly deadlineMs: number;
  readonly outcome: Promise<WriteOutcome<TransactionResult>>;
}

/**
 * Combines the puts and deletes that are issued to one range in the same tick into one transaction.
 * They share one guard and one log entry. They are concurrent, so any order among them is correct.
 */
export class WriteBatcher {
  readonly #groups: Groups;
  readonly #timeoutUntil: (deadlineMs: number) => { timeoutMs: number };
  /** The batches that have not been sent yet. */
  readonly #open = new Map<ServedRange, Batch>();

  constructor(groups: Groups, timeoutUntil: (deadlineMs: number) => { timeoutMs: number }) {
    this.#groups = groups;
    this.#timeoutUntil = timeoutUntil;
  }

  /** Adds a write to a batch. Returns undefined if it must be sent alone. */
  add(
    range: ServedRange,
    key: Key,
    operation: Operation,
    deadlineMs: number,
  ): SentWrite | undefined {
    const length = key.length + valueLength(operation);
    if (length > MAX_BATCH_LENGTH) return undefined;
    const open = this.#open.get(range);
    const batch =
      open && fits(open, key, length, deadlineMs) ? open : this.#startBatch(range, deadlineMs);
    const position = batch.operations.push(operation) - 1;
    batch.keys.add(key);
    batch.length += length;
    return { outcome: batch.outcome, position };
  }

  #startBatch(range: ServedRange, deadlineMs: number): Batch {
    const success: Operation[] = [];
    const outcome = Promise.resolve().then(() => {
      if (this.#open.get(range) === batch) this.#open.delete(range);
      const transaction = { compares: [range.guard], success, failure: [] };
      const options = this.#timeoutUntil(deadlineMs);
      const kv = groupOf(this.#groups, range.group);
      // This runs in the trace of the first write, to which a shared transaction does not belong.
      if (success.length === 1) return kv.transaction(transaction, options);
      return outsideTraces(() => kv.transaction(transaction, options));
    });
    const batch: Batch = { keys: new Set(), operations: success, length: 0, deadlineMs, outcome };
    this.#open.set(range, batch);
    return batch;
  }
}

/**
 * Returns Infinity for a write that is never batched: a transaction, a delete of a range, or a put
 * with an invalid value, which would make the whole batch throw.
 */
function valueLength(operation: Operation): number {
  if (operation.kind === "delete" && operation.rangeEnd === undefined) return 0;
  if (operation.kind !== "put") return Infinity;
  const { value } = operation;
  return typeof value === "string" || value instanceof Uint8Array ? value.length : Infinity;
}

function fits(batch: Batch, key: Key, addedLength: number, deadlineMs: number): boolean {
  const { keys, length } = batch;
  const spreadMs = deadlineMs - batch.deadlineMs;
  if (spreadMs < 0 || spreadMs > MAX_DEADLINE_SPREAD_MS) return false;
  return keys.size < MAX_OPERATIONS && length + addedLength <= MAX_BATCH_LENGTH && !keys.has(key);
}

/**
 * Whether a batch's failure is the outcome of each of its writes. Any other rejection may be caused
 * by a single write, so each is then retried alone.
 */
export function appliesToWholeBatch(
  outcome: Exclude<WriteOutcome<unknown>, { kind: "committed" }>,
): boolean {
  return outcome.kind === "unknown" || ["unavailable", "overloaded"].includes(outcome.reason);
}
