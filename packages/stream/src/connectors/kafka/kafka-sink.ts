import type { CompressionAlgorithmValue } from "@platformatic/kafka";
import type { Clock } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Sink, SinkContext, SinkWriter } from "../../graph/connector.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import { KafkaClient } from "./kafka-client.ts";
import { type BrokerAddress, CONNECTION_RULES, type KafkaOptions } from "./kafka-options.ts";
import { Outgoing, type KafkaMessage } from "./outgoing.ts";
import { type PreparedTransaction, recoverTransactions } from "./recovery.ts";
import { PlainWriter, TransactionalWriter } from "./writers.ts";
import { clockOf } from "../shared/dependencies.ts";

/** Options for `kafkaSink`. */
export interface KafkaSinkOptions<
  T,
  Address extends BrokerAddress = string,
  Encoded = KafkaMessage,
> extends KafkaOptions<Address> {
  /** Topic for messages that do not name one. It must exist. */
  readonly topic: string;
  /** Converts a value to a message `{ key, value }` of strings or bytes. It may be async. */
  readonly encode: (value: T) => Encoded;
  /**
   * - `exactly-once`: Writes in transactions. Consumers with `read_committed` see the records once
   *   their checkpoint is stored. Requires `transactionalIdPrefix`.
   * - `at-least-once`: Records are visible immediately. After a crash, the records since the last
   *   checkpoint are written again.
   *
   * @default "exactly-once" with a transactionalIdPrefix, otherwise "at-least-once"
   */
  readonly guarantee?: "exactly-once" | "at-least-once";
  /**
   * Prefix of the transactional IDs. It must be unique to this sink in the Kafka cluster, and the
   * same after a restart. Two sinks that run with the same prefix fence each other.
   */
  readonly transactionalIdPrefix?: string;
  /**
   * Maximum duration of a transaction, in ms. It must exceed the checkpoint interval plus the
   * longest downtime after a crash. The broker aborts an older transaction, and the restart then
   * fails with `transaction-lost`. At most the broker's `transaction.max.timeout.ms`.
   *
   * @default 900000, the brokers' default maximum
   */
  readonly transactionTimeoutMs?: number;
  /**
   * Behavior at a restart when the brokers cannot confirm that a transaction in the checkpoint was
   * committed, or the topic was recreated or restored. `"fail"` fails with `transaction-lost`.
   * `"go-on"` continues, possibly without the transaction's records, and emits a process warning
   * that names it.
   *
   * @default "fail"
   */
  readonly afterLoss?: "fail" | "go-on";
  /** `"none"`, `"gzip"`, `"snappy"`, `"lz4"` or `"zstd"`. @default "none" */
  readonly compression?: CompressionAlgorithmValue;
  /**
   * Maximum bytes of records in one request. Keep it below the broker's `message.max.bytes`. A
   * single record that is too large for its topic fails with `unavailable`, which names its key.
   *
   * The size includes keys and headers. Batches are split further if a topic has a lower limit.
   *
   * @default 900000
   */
  readonly maxRequestBytes?: number;
}

type AnyOptions<T> = KafkaSinkOptions<T, BrokerAddress, KafkaMessage | PromiseLike<KafkaMessage>>;

const RULES: OptionRules<KafkaSinkOptions<unknown, BrokerAddress>> = {
  ...CONNECTION_RULES,
  topic: required(is.nonEmptyString),
  encode: required(is.function),
  guarantee: is.oneOf("exactly-once", "at-least-once"),
  transactionalIdPrefix: is.string,
  transactionTimeoutMs: is.positiveNumber,
  afterLoss: is.oneOf("fail", "go-on"),
  compression: is.oneOf("none", "gzip", "snappy", "lz4", "zstd"),
  maxRequestBytes: is.positiveNumber,
};

/** A sink's options with defaults, and without the connection's credentials. */
export type SinkOptions<T> = Required<
  Pick<
    AnyOptions<T>,
    "topic" | "encode" | "transactionTimeoutMs" | "afterLoss" | "compression" | "maxRequestBytes"
  >
> & { readonly transactionalIdPrefix: string | undefined };

/**
 * Writes to Kafka topics. With exactly-once, each checkpoint has one transaction and stores its
 * name. A restart commits that transaction, or reports that it was lost. With stored checkpoints,
 * the run fails with `incompatible-state` if the topic has output that they do not cover.
 *
 * @throws {StreamError} `invalid-option`
 */
export function kafkaSink<T>(
  options: KafkaSinkOptions<T, BrokerAddress, KafkaMessage | PromiseLike<KafkaMessage>>,
  dependencies?: { readonly clock?: Clock },
): Sink<T> {
  const checked = validate.options("kafkaSink", options, RULES);
  return new KafkaSink(checked, clockOf("kafkaSink", dependencies));
}

export class KafkaSink<T> implements Sink<T> {
  readonly options: SinkOptions<T>;
  /** A transaction is its own receipt. One start with `"go-on"` drops the stored receipts. */
  readonly receiptOf: Sink<T>["receiptOf"];
  readonly #connection: KafkaOptions<BrokerAddress>;
  readonly #clock: Clock;

  constructor(options: AnyOptions<T>, clock: Clock) {
    this.options = withDefaults(options);
    if (this.options.afterLoss === "fail") this.receiptOf = (transaction) => transaction;
    this.#connection = options;
    this.#clock = clock;
  }

  async recover(...[context, transactions]: Parameters<Sink<T>["recover"]>): Promise<void> {
    const { transactionalIdPrefix: prefix, ...options } = this.options;
    if (prefix === undefined) return;
    const client = new KafkaClient(this.#connection, this.#clock);
    try {
      const prepared = transactions as readonly PreparedTransaction[];
      const receipts = (context.receipts ?? []) as readonly PreparedTransaction[];
      const { checkpointLocation: location, checkpointId = 0 } = context;
      const start = location === undefined ? undefined : { location, checkpointId };
      await recoverTransactions(client, prepared, { ...options, prefix, receipts, start });
    } finally {
      await client.close();
    }
  }

  open(context: SinkContext): SinkWriter<T> {
    const client = new KafkaClient(this.#connection, this.#clock);
    const outgoing = new Outgoing(client, this.options.topic, this.options.encode);
    if (this.options.transactionalIdPrefix === undefined) {
      return new PlainWriter(client, outgoing, this.options);
    }
    return new TransactionalWriter(client, outgoing, this.options, context);
  }
}

function withDefaults<T>(options: AnyOptions<T>): SinkOptions<T> {
  const { transactionalIdPrefix: prefix, topic, encode, compression = "none" } = options;
  const { transactionTimeoutMs = 900_000, maxRequestBytes = 900_000, afterLoss = "fail" } = options;
  const { guarantee = prefix === undefined ? "at-least-once" : "exactly-once" } = options;
  if (guarantee === "exactly-once" && !prefix) {
    throw new StreamError(
      "invalid-option",
      'guarantee: "exactly-once" requires transactionalIdPrefix',
    );
  }
  const transactionalIdPrefix = guarantee === "exactly-once" ? prefix : undefined;
  const limits = { transactionTimeoutMs, afterLoss, maxRequestBytes, compression };
  return { topic, encode, transactionalIdPrefix, ...limits };
}
