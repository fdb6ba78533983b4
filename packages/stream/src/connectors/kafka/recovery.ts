import { emitWarning } from "@quorate/runtime/internal";
import { StreamError } from "../../base/stream-error.ts";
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
}

/** Retention of the evidence, and so the longest time that a program can stay stopped: a year. */
const EVIDENCE_RETENTION_MS = 365 * 24 * 60 * 60 * 1_000;

export interface RecoveryOptions {
  /** Prefix of the transactional IDs. */
  readonly prefix: string;
  readonly transactionTimeoutMs: number;
  readonly afterLoss: "fail" | "go-on";
}

/**
 * Commits the checkpoint's prepared transactions, and aborts all others with the prefix. This also
 * fences an earlier run that is presumed dead but still writes.
 *
 * @throws {StreamError} `transaction-lost` if the broker aborted a prepared transaction after its
 * timeout, unless `afterLoss` is `"go-on"`
 */
export async function recoverTransactions(
  client: KafkaClient,
  prepared: readonly PreparedTransaction[],
  { prefix, transactionTimeoutMs, afterLoss }: RecoveryOptions,
): Promise<void> {
  for (const transaction of prepared) {
    try {
      await commitPrepared(client, transaction);
    } catch (error) {
      const isLost = error instanceof StreamError && error.code === "transaction-lost";
      if (!isLost || afterLoss === "fail") throw error;
      emitWarning("QUORATE_KAFKA_LOSS", `continuing although ${error.message}`, { err: error });
    }
  }
  const ids = new Set(await transactionalIds(client, prefix));
  for (const { transactionalId } of prepared) ids.add(transactionalId);
  await Promise.all([...ids].map((id) => startProducer(client, id, transactionTimeoutMs)));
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

export function evidenceText({ producerId, epoch, checkpointId }: PreparedTransaction): string {
  return `${producerId}/${epoch}/${checkpointId}`;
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
