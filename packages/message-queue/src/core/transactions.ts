import { QueueError } from "../queue-error.ts";
import { type Commit, storePositions, requireCommitter } from "./positions.ts";
import { markerBatch } from "./record-batch.ts";
import {
  groupOf,
  type PartitionKey,
  type QueueState,
  stableOf,
  type Step,
  type Transaction,
} from "./state.ts";

const MAX_TRANSACTIONAL_IDS = 100_000;
/** Epochs have 15 bits, and the last one is reserved for fencing after a timeout. */
export const LAST_EPOCH = 32_766;

/** A producer's claim to a transactional ID. */
export interface Holder {
  readonly id: string;
  readonly producer: number;
  readonly epoch: number;
}

/**
 * Assigns a transactional ID to a producer, fences its predecessor and aborts any open transaction.
 *
 * @param wanted has the caller's previous producer ID and epoch, or -1 for both
 */
export function holdTransactions(
  step: Step,
  wanted: Holder & { readonly timeoutMs: number },
): Holder {
  const { state, atMs } = step;
  const { id, timeoutMs } = wanted;
  const known = state.transactions.get(id);
  if (known && wanted.producer >= 0) {
    // `renewableEpoch` is the older epoch of a producer that has not been replaced: it lost the
    // response to this call, or its transaction timed out.
    const isOwn =
      wanted.producer === known.producer &&
      [known.epoch, known.renewableEpoch].includes(wanted.epoch);
    if (!isOwn) throw fenced(id);
  }
  if (!known && state.transactions.size >= MAX_TRANSACTIONAL_IDS) {
    throw new QueueError(
      "too-many",
      `the limit of ${MAX_TRANSACTIONAL_IDS} transactional IDs is reached`,
    );
  }
  if (known?.phase === "Ongoing") end(step, known, false);
  const keepsProducer = known !== undefined && known.epoch < LAST_EPOCH;
  const producer = keepsProducer ? known.producer : ++state.lastProducer;
  const epoch = keepsProducer ? known.epoch + 1 : 0;
  state.transactions.set(id, {
    producer,
    epoch,
    renewableEpoch: wanted.epoch,
    timeoutMs,
    phase: "Empty",
    begun: known?.begun ?? 0,
    atMs,
    partitions: new Map(),
    offsets: new Map(),
  });
  return { id, producer, epoch };
}

/** Adds partitions to the transaction, and begins one if none is open. */
export function addToTransaction(
  { state, atMs, version }: Step,
  { keys, ...holder }: Holder & { readonly keys: readonly PartitionKey[] },
): void {
  const transaction = requireHeld(state, holder);
  if (transaction.phase !== "Ongoing") {
    transaction.begun++;
    if (version >= 2) transaction.atMs = atMs;
  }
  transaction.phase = "Ongoing";
  transaction.renewableEpoch = -1;
  for (const key of keys) transaction.partitions.set(key, true);
}

/** Stages a group's offsets, which take effect when the transaction commits. */
export function commitInTransaction(
  { state }: Step,
  { holder, ...commit }: Commit & { readonly holder: Holder },
): void {
  const { offsets } = requireOngoing(state, holder);
  const group = groupOf(state, commit.group);
  // Older clients do not send their member ID.
  if (commit.member !== "" || commit.epoch >= 0) requireCommitter(group, commit);
  offsets.set(commit.group, new Map([...(offsets.get(commit.group) ?? []), ...commit.positions]));
}

/** Commits or aborts. Repeating the call with the same decision succeeds. */
export function endTransaction(
  step: Step,
  { commits, ...holder }: Holder & { readonly commits: boolean },
): void {
  const { phase } = requireHeld(step.state, holder);
  if (phase === (commits ? "CompleteCommit" : "CompleteAbort")) return;
  end(step, requireOngoing(step.state, holder), commits);
}

/** Aborts a timed-out transaction and fences its producer, which cannot commit the remainder. */
export function expireTransaction(
  step: Step,
  { id, begun }: { readonly id: string; readonly begun: number },
): void {
  const transaction = step.state.transactions.get(id);
  if (transaction?.phase !== "Ongoing" || transaction.begun !== begun) return;
  end(step, transaction, false);
  transaction.renewableEpoch = transaction.epoch;
  transaction.epoch = Math.min(transaction.epoch, LAST_EPOCH) + 1;
}

/** Ends the transaction atomically in all its partitions and groups, which share one log. */
function end(step: Step, transaction: Transaction, commits: boolean): void {
  const { state, atMs } = step;
  const { producer: producerId, epoch, partitions, offsets } = transaction;
  const batch = markerBatch(producerId, epoch, commits, atMs);
  for (const key of partitions.keys()) {
    const partition = state.partitions.get(key);
    const firstOffset = partition?.open.get(producerId);
    if (!partition || firstOffset === undefined) continue;
    const marker = partition.end++;
    partition.open.delete(producerId);
    if (!commits)
      partition.aborted.push({ producerId, firstOffset, marker, stable: stableOf(partition) });
    step.store(key, marker, batch);
  }
  for (const [name, positions] of offsets) {
    const group = state.groups.get(name);
    if (commits && group) storePositions(step, group, positions);
  }
  partitions.clear();
  offsets.clear();
  transaction.phase = commits ? "CompleteCommit" : "CompleteAbort";
  transaction.atMs = atMs;
}

/** @throws {QueueError} `no-transaction`, `unknown-producer`, `fenced-producer`. */
export function requireOngoing(state: QueueState, holder: Holder): Transaction {
  const transaction = requireHeld(state, holder);
  if (transaction.phase === "Ongoing") return transaction;
  throw new QueueError("no-transaction", `${JSON.stringify(holder.id)} has no open transaction`);
}

function requireHeld(state: QueueState, { id, producer, epoch }: Holder): Transaction {
  const transaction = state.transactions.get(id);
  if (transaction?.producer !== producer)
    throw new QueueError(
      "unknown-producer",
      `the transactional ID ${JSON.stringify(id)} does not belong to producer ${producer}`,
    );
  if (transaction.epoch !== epoch) throw fenced(id);
  return transaction;
}

function fenced(id: string): QueueError {
  return new QueueError(
    "fenced-producer",
    `the transactional ID ${JSON.stringify(id)} has a newer producer, or its transaction timed out`,
  );
}
