import type { SinkContext, SinkWriter } from "../../graph/connector.ts";
import type { KafkaClient } from "./kafka-client.ts";
import type { SinkOptions } from "./kafka-sink.ts";
import type { Outgoing } from "./outgoing.ts";
import { Producer } from "./producer.ts";
import {
  checkSameTopic,
  commitPrepared,
  evidenceOf,
  evidenceText,
  retainEvidence,
  type PreparedTransaction,
} from "./recovery.ts";

/** Writes without transactions. Retries cause no duplicates, but a restart does. */
export class PlainWriter<T> implements SinkWriter<T> {
  readonly #client: KafkaClient;
  readonly #outgoing: Outgoing<T>;
  readonly #options: SinkOptions<T>;
  #producer: Producer | undefined;

  constructor(client: KafkaClient, outgoing: Outgoing<T>, options: SinkOptions<T>) {
    this.#client = client;
    this.#outgoing = outgoing;
    this.#options = options;
  }

  async write(records: readonly T[]): Promise<void> {
    const { encode: _, transactionalIdPrefix: __, ...options } = this.#options;
    if (!this.#producer) {
      this.#producer = new Producer(this.#client, options);
      await this.#producer.start();
    }
    await this.#producer.send(await this.#outgoing.records(records));
  }

  prepare(): undefined {}

  commit(): void {}

  close(): Promise<void> {
    return this.#client.close();
  }
}

/**
 * Writes one transaction per checkpoint. While one transaction is prepared, the next is written
 * under another transactional ID. IDs are reused, so there are usually two.
 */
export class TransactionalWriter<T> implements SinkWriter<T> {
  readonly #client: KafkaClient;
  readonly #outgoing: Outgoing<T>;
  readonly #options: SinkOptions<T>;
  readonly #context: SinkContext;
  readonly #free: Producer[] = [];
  readonly #prepared = new Map<string, Producer>();
  #current: Producer | undefined;
  #last: PreparedTransaction | undefined;
  #producers = 0;

  constructor(
    client: KafkaClient,
    outgoing: Outgoing<T>,
    options: SinkOptions<T>,
    context: SinkContext,
  ) {
    this.#client = client;
    this.#outgoing = outgoing;
    this.#options = options;
    this.#context = context;
  }

  async write(records: readonly T[]): Promise<void> {
    this.#current ??= this.#free.pop() ?? (await this.#newProducer());
    await this.#current.send(await this.#outgoing.records(records));
  }

  async prepare(checkpointId: number): Promise<PreparedTransaction | undefined> {
    const producer = this.#current;
    if (!producer) return undefined;
    const { topic, afterLoss } = this.#options;
    const topicId = await this.#client.topicId(topic);
    if (this.#last && afterLoss === "fail") checkSameTopic(this.#last, topicId);
    const location = this.#context.checkpointLocation;
    const transaction = { ...producer.name, checkpointId, topic, topicId, location };
    this.#last = transaction;
    // The transaction includes an offset that names it. That offset becomes visible only with the
    // commit, so it is the evidence from which a later run learns the outcome.
    const group = transaction.transactionalId;
    await producer.sendOffsets(group, evidenceOf(transaction), evidenceText(transaction));
    this.#prepared.set(transaction.transactionalId, producer);
    this.#current = undefined;
    return transaction;
  }

  async commit(name: unknown): Promise<void> {
    const transaction = name as PreparedTransaction;
    const producer = this.#prepared.get(transaction.transactionalId);
    if (!producer) {
      await commitPrepared(this.#client, transaction);
      return;
    }
    await producer.end("commit");
    await retainEvidence(this.#client, transaction);
    this.#prepared.delete(transaction.transactionalId);
    this.#free.push(producer);
  }

  /** Aborts the current transaction. Prepared ones are left for `recover` to commit or abort. */
  async close(): Promise<void> {
    try {
      if (this.#current?.isOpen) await this.#current.end("abort");
    } finally {
      await this.#client.close();
    }
  }

  async #newProducer(): Promise<Producer> {
    const { encode: _, transactionalIdPrefix = "", ...options } = this.#options;
    const transactionalId = `${transactionalIdPrefix}/${this.#context.subtask}/${this.#producers++}`;
    const producer = new Producer(this.#client, { ...options, transactionalId });
    await producer.start();
    return producer;
  }
}
