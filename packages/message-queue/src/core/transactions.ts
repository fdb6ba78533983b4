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
/** Epochs have 15 bits, and one is kept for a time-out. */
export const LAST_EPOCH = 32_766;

/** Who believes that a transactional id is his. */
export interface Holder {
  readonly id: string;
  readonly producer: number;
  readonly epoch: number;
}

/**
 * Gives a transactional id to a producer, fences the one before, and aborts what that has left open.
 *
 * @param wanted with the producer and epoch that the caller had, or -1
 */
export function holdTransactions(
  step: Step,
  wanted: Holder & { readonly timeoutMs: number },
): Holder {
  const { state, atMs } = step;
  const { id, timeoutMs } = wanted;
  const known = state.transactions.get(id);
  if (known && wanted.producer >= 0) {
    const isOwn =
      wanted.producer === known.producer &&
      [known.epoch, known.renewableEpoch].includes(wanted.epoch);
    if (!isOwn) throw fenced(id);
  }
  if (!known && state.transactions.size >= MAX_TRANSACTIONAL_IDS) {
    throw new QueueError("too-many", `there are ${MAX_TRANSACTIONAL_IDS} transactional ids`);
  }
  if (known?.phase === "Ongoing") end(step, known, false);
  const goesOn = known !== undefined && known.epoch < LAST_EPOCH;
  const producer = goesOn ? known.producer : ++state.lastProducer;
  const epoch = goesOn ? known.epoch + 1 : 0;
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

/** Begins it, if it has not begun. */
export function addToTransaction(
  { state }: Step,
  { keys, ...holder }: Holder & { readonly keys: readonly PartitionKey[] },
): void {
  const transaction = requireHeld(state, holder);
  if (transaction.phase !== "Ongoing") transaction.begun++;
  transaction.phase = "Ongoing";
  transaction.renewableEpoch = -1;
  for (const key of keys) transaction.partitions.set(key, true);
}

export function commitInTransaction(
  { state }: Step,
  { holder, ...commit }: Commit & { readonly holder: Holder },
): void {
  const { offsets } = requireOngoing(state, holder);
  const group = groupOf(state, commit.group);
  // Older clients do not say which member they are.
  if (commit.member !== "" || commit.epoch >= 0) requireCommitter(group, commit);
  offsets.set(commit.group, new Map([...(offsets.get(commit.group) ?? []), ...commit.positions]));
}

export function endTransaction(
  step: Step,
  { commits, ...holder }: Holder & { readonly commits: boolean },
): void {
  const { phase } = requireHeld(step.state, holder);
  if (phase === (commits ? "CompleteCommit" : "CompleteAbort")) return;
  end(step, requireOngoing(step.state, holder), commits);
}

/** Its producer can add nothing to it afterwards, nor take the rest for a new one. */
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

/** In all its partitions and groups at once, since one log orders them all. */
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

export function requireOngoing(state: QueueState, holder: Holder): Transaction {
  const transaction = requireHeld(state, holder);
  if (transaction.phase === "Ongoing") return transaction;
  throw new QueueError("no-transaction", `${holder.id} has no transaction that is open`);
}

function requireHeld(state: QueueState, { id, producer, epoch }: Holder): Transaction {
  const transaction = state.transactions.get(id);
  if (transaction?.producer !== producer)
    throw new QueueError("unknown-producer", `${id} is not producer ${producer}'s`);
  if (transaction.epoch !== epoch) throw fenced(id);
  return transaction;
}

function fenced(id: string): QueueError {
  return new QueueError("fenced-producer", `${id} has a newer producer, or its time was over`);
}
