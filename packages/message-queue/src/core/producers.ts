import { QueueError } from "../queue-error.ts";
import { type BatchHeader, headerOf } from "./record-batch.ts";
import {
  type Partition,
  type PartitionKey,
  partitionOf,
  type QueueState,
  sizeOf,
  type Step,
  topicOf,
} from "./state.ts";
import { requireOngoing } from "./transactions.ts";

/** So many may a producer have under way to a partition. */
const REMEMBERED_BATCHES = 5;
/** Of a partition; beyond it, who wrote longest ago is forgotten. */
const MAX_PRODUCERS = 10_000;
const PRODUCER_MS = 86_400_000;
const TRANSACTIONAL_ID_MS = 7 * PRODUCER_MS;
/** Sequence numbers begin at 0 again there. */
export const SEQUENCES: number = 2 ** 31;

interface Append {
  readonly key: PartitionKey;
  readonly batch: Buffer;
  readonly transaction?: string | null;
}

export function newProducer({ state }: Step, _none: object): number {
  return ++state.lastProducer;
}

/** Returns the offset of the batch's first record: for one that comes again, that of the first time. */
export function append(step: Step, { key, batch, transaction }: Append): number {
  const { state } = step;
  const partition = partitionOf(state, key);
  const header = headerOf(batch);
  const { producer, epoch, sequence, span, isTransactional } = header;
  const known = partition.producers.get(producer);
  const batches = known?.epoch === epoch ? known.batches : [];
  const earlier = batches.find((each) => each[0] === sequence && each[1] === span);
  if (earlier) return earlier[2];

  const { maxMessageBytes } = topicOf(state, partition.topic);
  if (batch.length > maxMessageBytes) {
    throw new QueueError(
      "too-large",
      `"${partition.topic}" takes ${maxMessageBytes} bytes at once, not ${batch.length}`,
    );
  }
  if (isTransactional) {
    const { partitions } = requireOngoing(state, { id: transaction ?? "", producer, epoch });
    if (!partitions.has(key))
      throw new QueueError("no-transaction", "the partition was not added to the transaction");
  }
  if (producer >= 0) requireNext(state, partition, header);

  const offset = partition.end;
  partition.end += span;
  step.store(key, offset, batch);
  if (producer < 0) return offset;
  if (isTransactional && !partition.open.has(producer)) partition.open.set(producer, offset);
  if (batches.push([sequence, span, offset]) > REMEMBERED_BATCHES) batches.shift();
  partition.producers.delete(producer);
  partition.producers.set(producer, { epoch, batches, atMs: step.atMs });
  if (partition.producers.size > MAX_PRODUCERS)
    forgetProducer(state, partition, partition.producers.keys().next().value!);
  return offset;
}

function requireNext(
  state: QueueState,
  { producers }: Partition,
  { producer, epoch, sequence }: BatchHeader,
): void {
  const known = producers.get(producer);
  if (!known && producer <= state.forgottenProducer) return;
  if (known && epoch < known.epoch)
    throw new QueueError("fenced-producer", "the producer has a newer epoch");
  const last = known?.epoch === epoch ? known.batches.at(-1) : undefined;
  const expected = last ? (last[0] + last[1]) % SEQUENCES : 0;
  if (sequence !== expected)
    throw new QueueError(
      "out-of-sequence",
      `record ${expected} of the producer is next, not ${sequence}`,
    );
}

function forgetProducer(state: QueueState, partition: Partition, producer: number): void {
  partition.producers.delete(producer);
  state.forgottenProducer = Math.min(
    state.lastProducer,
    Math.max(state.forgottenProducer, producer),
  );
}

/** Forgets producers and transactional ids that have long been silent, and groups that have nothing. */
export function forgetIdle({ state, atMs }: Step, _none: object): void {
  for (const partition of state.partitions.values()) {
    for (const [id, producer] of partition.producers) {
      if (atMs - producer.atMs > PRODUCER_MS) forgetProducer(state, partition, id);
    }
  }
  const awaited = new Set<string>();
  for (const [id, { phase, offsets, atMs: usedAtMs }] of state.transactions) {
    for (const group of offsets.keys()) awaited.add(group);
    if (phase !== "Ongoing" && atMs - usedAtMs > TRANSACTIONAL_ID_MS) state.transactions.delete(id);
  }
  for (const [name, group] of state.groups) {
    if (sizeOf(group) + group.positions.size === 0 && !awaited.has(name)) state.groups.delete(name);
  }
}
