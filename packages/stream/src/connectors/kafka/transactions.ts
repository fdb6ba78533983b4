import { endTxnV3, initProducerIdV3, listTransactionsV0 } from "@platformatic/kafka/apis";
import { StreamError } from "../../base/stream-error.ts";
import type { KafkaClient } from "./kafka-client.ts";

/** Identifies an open transaction, so that any process can end it. Stored in checkpoints. */
export interface TransactionName {
  readonly transactionalId: string;
  /** A 64-bit integer in decimal. */
  readonly producerId: string;
  readonly epoch: number;
}

/**
 * Takes over a transactional ID, which aborts its open transaction and fences its previous owner.
 * With `null`, starts an idempotent producer without transactions.
 */
export async function startProducer(
  client: KafkaClient,
  transactionalId: string | null,
  timeoutMs: number,
): Promise<Omit<TransactionName, "transactionalId">> {
  const producer = transactionalId === null ? "a producer" : `producer ${transactionalId}`;
  return client.retrying(`start ${producer}`, async () => {
    const [any] = await client.allBrokers();
    const connection =
      transactionalId === null
        ? await client.connectionTo(any as number)
        : await client.coordinatorOf("TRANSACTION", transactionalId);
    const { producerId, producerEpoch: epoch } = await initProducerIdV3.api.async(
      connection,
      transactionalId,
      timeoutMs,
      -1n,
      -1,
    );
    return { producerId: String(producerId), epoch };
  });
}

/**
 * Commits or aborts a transaction, even one of a process that has exited. Resolves when consumers
 * can see the outcome. Idempotent until another producer takes over the transactional ID.
 *
 * @throws {StreamError} `fenced`: the ID was taken over or the transaction timed out; `unavailable`
 */
export async function endTransaction(
  client: KafkaClient,
  { transactionalId, producerId, epoch }: TransactionName,
  end: "commit" | "abort",
): Promise<void> {
  const id = BigInt(producerId);
  const request = (): Promise<void> =>
    client.retrying(`${end} transaction ${transactionalId}`, async () => {
      const connection = await client.coordinatorOf("TRANSACTION", transactionalId);
      const isCommit = end === "commit";
      await endTxnV3.api.async(connection, transactionalId, id, epoch, isCommit);
    });
  await request();
  try {
    // The coordinator responds as soon as it has decided. It rejects a repeated request until all
    // partitions have the marker, so retrying one waits for that.
    await request();
  } catch (error) {
    // The outcome is decided, and the new owner of the ID has waited for the markers.
    if (!(error instanceof StreamError && error.code === "fenced")) throw error;
  }
}

/** Lists the brokers' transactional IDs of the form `prefix/subtask/number`. */
export async function transactionalIds(
  client: KafkaClient,
  prefix: string,
): Promise<readonly string[]> {
  const isOurs = (id: string): boolean =>
    id.startsWith(`${prefix}/`) && /^\d+\/\d+$/.test(id.slice(prefix.length + 1));
  return client.retrying(`list the transactions of ${prefix}`, async () => {
    const ids: string[] = [];
    for (const broker of await client.allBrokers()) {
      const connection = await client.connectionTo(broker);
      const found = await listTransactionsV0.api.async(connection, [], [], -1n, null);
      ids.push(...found.transactionStates.map((state) => state.transactionalId));
    }
    return ids.filter(isOurs);
  });
}
