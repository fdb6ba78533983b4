import { describeValue } from "@quorate/runtime/options/internal";
import { encodeAll } from "../shared/encoding.ts";
import type { KafkaClient } from "./kafka-client.ts";
import { partitionOf } from "./partitioner.ts";
import type { OutgoingRecord } from "./produce-api.ts";

/** A message to write to Kafka. Strings are encoded as UTF-8. */
export interface KafkaMessage {
  /** Determines the partition, by the same hash as in Java producers. @default none */
  readonly key?: string | Uint8Array | null;
  /** `null` writes a tombstone, which deletes the key from a compacted topic. */
  readonly value: string | Uint8Array | null;
  /** @default the sink's topic */
  readonly topic?: string;
  /**
   * The partition, modulo the topic's number of partitions.
   *
   * @default chosen by the key, or round-robin without a key
   */
  readonly partition?: number;
  /** @default the time of the write */
  readonly timestampMs?: number;
  readonly headers?: Readonly<Record<string, string | Uint8Array>>;
}

type Encode<T> = (record: T) => KafkaMessage | PromiseLike<KafkaMessage>;

/** Encodes a sink's values as Kafka records, and assigns their partitions. */
export class Outgoing<T> {
  readonly #client: KafkaClient;
  readonly #topic: string;
  readonly #encode: Encode<T>;
  #roundRobin = 0;

  constructor(client: KafkaClient, topic: string, encode: Encode<T>) {
    this.#client = client;
    this.#topic = topic;
    this.#encode = encode;
  }

  /** @throws {StreamError} `invalid-record` if a value cannot be encoded; `unavailable` */
  async records(records: readonly T[]): Promise<readonly OutgoingRecord[]> {
    const messages = await encodeAll(records, this.#encode, problemOf);
    // Topics can grow, so query the client's metadata cache for each batch.
    const counts = new Map<string, number>();
    for (const { topic = this.#topic } of messages) {
      if (!counts.has(topic)) counts.set(topic, await this.#client.partitionCount(topic));
    }
    return messages.map((message) => {
      return this.#record(message, counts.get(message.topic ?? this.#topic) as number);
    });
  }

  #record(message: KafkaMessage, partitions: number): OutgoingRecord {
    const { topic = this.#topic, value, timestampMs, headers } = message;
    const key = message.key === undefined || message.key === null ? null : bytesOf(message.key);
    const pairs = headers ? Object.entries(headers) : undefined;
    return {
      topic,
      partition: (message.partition ?? this.#choosePartition(key, partitions)) % partitions,
      key: key ?? undefined,
      value: value === null ? null : bytesOf(value),
      timestamp: timestampMs === undefined ? undefined : BigInt(timestampMs),
      headers: pairs && new Map(pairs.map(([name, one]) => [Buffer.from(name), bytesOf(one)])),
    };
  }

  #choosePartition(key: Buffer | null, partitions: number): number {
    return key ? partitionOf(key, partitions) : this.#roundRobin++;
  }
}

/** Describes what is wrong with a message from untyped code. Returns undefined if it is valid. */
function problemOf(message: KafkaMessage): string | undefined {
  if (typeof message !== "object" || message === null) {
    return `the result must be { key, value }, not ${describeValue(message)}`;
  }
  const { key, value, topic, headers, partition, timestampMs } = message;
  if (topic !== undefined && typeof topic !== "string") {
    return `topic must be a string, not ${describeValue(topic)}`;
  }
  if (key !== undefined && key !== null && !isContent(key)) return wrongContent("key", key);
  if (value !== null && !isContent(value)) return wrongContent("value", value);
  for (const name in headers) {
    if (!isContent(headers[name])) return wrongContent(`header ${name}`, headers[name]);
  }
  if (timestampMs !== undefined && !convertsToBigInt(timestampMs)) {
    return `timestampMs must be an integer, not ${describeValue(timestampMs)}`;
  }
  // A string of digits is accepted too.
  if (partition === undefined || /^\d+$/.test(String(partition ?? 0))) return undefined;
  return `partition must be an integer of at least 0, not ${describeValue(partition)}`;
}

/** True for integers, and also for dates. */
function convertsToBigInt(value: number): boolean {
  try {
    return typeof BigInt(value) === "bigint";
  } catch {
    return false;
  }
}

function isContent(content: unknown): boolean {
  return typeof content === "string" || ArrayBuffer.isView(content);
}

function wrongContent(name: string, content: unknown): string {
  return `${name} must be a string or bytes, not ${describeValue(content)}`;
}

function bytesOf(content: string | Uint8Array): Buffer {
  if (typeof content === "string") return Buffer.from(content);
  return Buffer.from(content.buffer, content.byteOffset, content.byteLength);
}
