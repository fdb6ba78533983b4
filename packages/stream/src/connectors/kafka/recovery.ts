import { hash } from "node:crypto";
import { emitWarning } from "@quorate/runtime/internal";
import { StreamError } from "../../base/stream-error.ts";
import { outputAhead } from "../shared/failures.ts";
import type { KafkaClient } from "./kafka-client.ts";
import {
  commitLastingOffset,
  type CommittedOffset,
  committedOffset,
  type TopicPartition,
} from "./offsets.ts";
import {
  endTransaction,
  startProducer,
  transactionalIds,
  type TransactionName,
} from "./transactions.ts";

/**
 * A transaction that is fully written but still open. It contains the evidence of its own commit:
 * an offset whose metadata names the transaction, in a group named after the transactional ID.
 */
export interface PreparedTransaction extends TransactionName {
  readonly checkpointId: number;
  /** The topic of the evidence offset. */
  readonly topic: string;
  /** Absent in a checkpoint of 0.3.0. */
  readonly topicId?: string;
  /** The location of the run's checkpoints, if it has one. */
  readonly location?: string | undefined;
}

/** Retention of the evidence, and so the longest time that a program can stay stopped: a year. */
const EVIDENCE_RETENTION_MS = 365 * 24 * 60 * 60 * 1_000;

export interface RecoveryOptions {
  /** Prefix of the transactional IDs. */
  readonly prefix: string;
  readonly topic: string;
  readonly transactionTimeoutMs: number;
  readonly afterLoss: "fail" | "go-on";
  /** The transactions that were committed last before the prepared ones. */
  readonly receipts: readonly PreparedTransaction[];
  /** The location of the run's checkpoints, and the one that it resumes from, or 0. */
  readonly start: { readonly location: string; readonly checkpointId: number } | undefined;
}

/** Brokers report this ID while their `inter.broker.protocol.version` is below 2.8. */
const NO_ID = /^[0-]+$/;

const GO_ON =
  'To continue without the missing records, start once with afterLoss: "go-on". To write them ' +
  "again, delete the checkpoints and recreate the topic";

/**
 * Commits the checkpoint's prepared transactions, and aborts all others with the prefix. This also
 * fences an earlier run that is presumed dead but still writes.
 *
 * @throws {StreamError} `transaction-lost` if the broker aborted a prepared transaction after its
 * timeout or the topic has lost output, unless `afterLoss` is `"go-on"`; `incompatible-state` if
 * the topic has output that the checkpoint does not cover
 */
export async function recoverTransactions(
  client: KafkaClient,
  prepared: readonly PreparedTransaction[],
  options: RecoveryOptions,
): Promise<void> {
  const { prefix, topic, transactionTimeoutMs, afterLoss, receipts } = options;
  const onError = (error: unknown): void => {
    const isLost = error instanceof StreamError && error.code === "transaction-lost";
    if (!isLost || afterLoss === "fail") throw error;
    emitWarning("QUORATE_KAFKA_LOSS", `continuing although ${error.message}`, { err: error });
  };
  const ids = new Set(await transactionalIds(client, prefix));
  await checkNotAhead(client, ids, options);
  await checkNotBehind(client, topic, receipts, prepared).catch(onError);
  for (const transaction of prepared) await commitPrepared(client, transaction).catch(onError);
  for (const { transactionalId } of prepared) ids.add(transactionalId);
  await Promise.all([...ids].map((id) => startProducer(client, id, transactionTimeoutMs)));
}

async function checkNotAhead(
  client: KafkaClient,
  ids: ReadonlySet<string>,
  { prefix, topic, start }: RecoveryOptions,
): Promise<void> {
  if (!start) return;
  // Brokers stop listing an unused transactional ID long before its evidence expires.
  for (const id of new Set([`${prefix}/0/0`, ...ids])) {
    const committedId = await lastCheckpoint(client, id, topic, start.location);
    if (committedId === undefined || committedId <= start.checkpointId) continue;
    const remedy = `recreate the topic, or use another transactionalIdPrefix than ${prefix}`;
    throw outputAhead(`topic ${topic}`, committedId, start, remedy);
  }
}

/** Missing evidence proves no loss, because it expires. Nor does a topic that the sink has left. */
async function checkNotBehind(
  client: KafkaClient,
  topic: string,
  receipts: readonly PreparedTransaction[],
  prepared: readonly PreparedTransaction[],
): Promise<void> {
  for (const written of [...receipts, ...prepared]) {
    if (written.topic === topic) checkSameTopic(written, await client.topicId(topic));
  }
  for (const { transactionalId, checkpointId, location, topic: written } of receipts) {
    if (written !== topic || location === undefined) continue;
    const committedId = await lastCheckpoint(client, transactionalId, topic, location);
    if (committedId === undefined || committedId >= checkpointId) continue;
    const message =
      `${transactionalId} has committed checkpoint ${checkpointId} to topic ${topic}, but the ` +
      `brokers have only checkpoint ${committedId}, as after a restore. ${GO_ON}`;
    throw new StreamError("transaction-lost", message);
  }
}

/** @throws {StreamError} `transaction-lost` if the transaction's topic now has another ID. */
export function checkSameTopic(written: PreparedTransaction, currentId: string): void {
  const { topic, topicId = currentId, checkpointId } = written;
  if (topicId === currentId || NO_ID.test(topicId) || NO_ID.test(currentId)) return;
  const message =
    `topic ${topic} has the ID ${currentId}, but checkpoint ${checkpointId} was written to the ID ` +
    `${topicId}: the topic was recreated, or this is another cluster. ${GO_ON}`;
  throw new StreamError("transaction-lost", message);
}

/** Returns the last checkpoint that a transactional ID has committed, if that was from `location`. */
async function lastCheckpoint(
  client: KafkaClient,
  transactionalId: string,
  topic: string,
  location: string,
): Promise<number | undefined> {
  const found = await committedOffset(client, transactionalId, { topic, partition: 0 });
  const [, , checkpointId, digest] = found?.metadata.split("/") ?? [];
  return digest === hash("sha256", location) ? Number(checkpointId) : undefined;
}

/** Commits a prepared transaction. Idempotent, even after its transactional ID was reused. */
export async function commitPrepared(
  client: KafkaClient,
  transaction: PreparedTransaction,
): Promise<void> {
  if (await isKnownCommitted(client, transaction)) return;
  try {
    await endTransaction(client, transaction, "commit");
  } catch (error) {
    if (!(error instanceof StreamError) || error.code !== "fenced") throw error;
    if (await isKnownCommitted(client, transaction)) return;
    const { transactionalId, checkpointId } = transaction;
    const message =
      `transaction ${transactionalId} of checkpoint ${checkpointId} cannot be committed, and the ` +
      "brokers have no evidence that it was. It exceeded transactionTimeoutMs, another program " +
      "uses the same transactionalIdPrefix, or the evidence expired. If the last run finished or " +
      'was stopped cleanly, nothing is missing: start once with afterLoss: "go-on"';
    throw new StreamError("transaction-lost", message, { cause: error });
  }
  await retainEvidence(client, transaction);
}

export function evidenceOf({ topic }: PreparedTransaction): ReadonlyMap<TopicPartition, number> {
  return new Map([[{ topic, partition: 0 }, 0]]);
}

export function evidenceText(transaction: PreparedTransaction): string {
  const { producerId, epoch, checkpointId, location } = transaction;
  const text = `${producerId}/${epoch}/${checkpointId}`;
  return location === undefined ? text : `${text}/${hash("sha256", location)}`;
}

/**
 * Extends the retention of a committed transaction's evidence. By default, brokers delete both the
 * offsets of a group without members and an unused transactional ID after 7 days.
 */
export async function retainEvidence(
  client: KafkaClient,
  transaction: PreparedTransaction,
): Promise<void> {
  await storeEvidence(client, transaction, { offset: 0, metadata: evidenceText(transaction) });
}

async function storeEvidence(
  client: KafkaClient,
  { transactionalId, topic }: PreparedTransaction,
  evidence: CommittedOffset,
): Promise<void> {
  const place = { topic, partition: 0 };
  await commitLastingOffset(client, transactionalId, place, evidence, EVIDENCE_RETENTION_MS);
}

/**
 * Whether the stored evidence names this transaction or a later one. A later one suffices: a run
 * reuses a transactional ID only after committing, and the next run only after `recover`.
 */
async function isKnownCommitted(
  client: KafkaClient,
  transaction: PreparedTransaction,
): Promise<boolean> {
  const { topic, transactionalId, producerId, epoch, checkpointId } = transaction;
  const found = await committedOffset(client, transactionalId, { topic, partition: 0 });
  const [storedProducer, storedEpoch = -1, storedCheckpoint = -1] = (found?.metadata ?? "").split(
    "/",
  );
  if (!found || storedProducer !== producerId) return false;
  const isSameEpoch = Number(storedEpoch) === epoch;
  const isKnown = isSameEpoch
    ? Number(storedCheckpoint) >= checkpointId
    : Number(storedEpoch) > epoch;
  // The run may have crashed before it extended the retention.
  if (isKnown) await storeEvidence(client, transaction, found);
  return isKnown;
}
