import {
  type CompressionAlgorithmValue,
  compressionsAlgorithms,
  crc32c,
  createAPI,
  IS_TRANSACTIONAL,
  Writer,
} from "@platformatic/kafka";
import { produceV9 } from "@platformatic/kafka/apis";
import { HEADER_BYTES, LENGTH_END } from "./kafka-record.ts";

/** A record with its partition. */
export interface OutgoingRecord {
  readonly topic: string;
  readonly partition: number;
  readonly key?: Buffer | undefined;
  readonly value: Buffer | null;
  /** @default the time of the request */
  readonly timestamp?: bigint | undefined;
  readonly headers?: ReadonlyMap<Buffer, Buffer> | undefined;
}

/** The records for one partition in one request. There is at least one. */
export interface PartitionBatch {
  readonly topic: string;
  readonly partition: number;
  readonly records: readonly OutgoingRecord[];
}

export interface ProduceOptions {
  readonly transactionalId: string | undefined;
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly compression: CompressionAlgorithmValue;
  readonly timeoutMs: number;
  /** The timestamp of records that have none. */
  readonly nowMs: bigint;
  readonly firstSequenceOf: (batch: PartitionBatch) => number;
}

type ProduceRequest = [batches: readonly PartitionBatch[], options: ProduceOptions];

const PRODUCE_API_KEY = 0;
const ALL_REPLICAS = -1;
const MESSAGE_FORMAT = 2;
/** A batch's checksum covers it from this byte on. */
const CHECKSUM_END = 21;
/** Upper bounds for the framing of a record and of a header. */
const RECORD_OVERHEAD_BYTES = 32;
const HEADER_OVERHEAD_BYTES = 10;

/**
 * Produce version 9, with each batch encoded into one buffer. The client library allocates about
 * ten buffers for each record, and corrupts timestamps that are over 24 days from a batch's first.
 */
export const produceApi: ReturnType<typeof createAPI<ProduceRequest, produceV9.ProduceResponse>> =
  createAPI(PRODUCE_API_KEY, 9, createRequest, produceV9.parseResponse);

function createRequest(...[batches, options]: ProduceRequest): Writer {
  return Writer.create()
    .appendString(options.transactionalId)
    .appendInt16(ALL_REPLICAS)
    .appendInt32(options.timeoutMs)
    .appendArray([...new Set(batches.map(({ topic }) => topic))], (topics, name) => {
      const own = batches.filter(({ topic }) => topic === name);
      topics.appendString(name).appendArray(own, (partitions, batch) => {
        partitions.appendInt32(batch.partition).appendBytes(encodeBatch(batch, options));
      });
    })
    .appendTaggedFields();
}

/** Returns an upper bound for the encoded size of a record. */
export function bytesOf({ key, value, headers }: OutgoingRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0) + RECORD_OVERHEAD_BYTES;
  for (const [name, content] of headers ?? []) {
    bytes += name.length + content.length + HEADER_OVERHEAD_BYTES;
  }
  return bytes;
}

/** Encodes a batch in Kafka's message format 2. */
export function encodeBatch(batch: PartitionBatch, options: ProduceOptions): Buffer {
  const { records } = batch;
  const firstMs = records[0]?.timestamp ?? options.nowMs;
  let maxMs = firstMs;
  const writer = new RecordWriter(records.reduce((sum, record) => sum + bytesOf(record), 0));
  for (const [offsetDelta, record] of records.entries()) {
    const { timestamp = options.nowMs } = record;
    if (timestamp > maxMs) maxMs = timestamp;
    writer.add(record, timestamp === firstMs ? 0 : Number(timestamp - firstMs), offsetDelta);
  }
  const { compression, transactionalId } = options;
  const algorithm = compression === "none" ? undefined : compressionsAlgorithms[compression];
  const body = algorithm ? algorithm.compressSync(writer.bytes) : writer.bytes;
  const bytes = Buffer.concat([Buffer.alloc(HEADER_BYTES), body]);
  bytes.writeInt32BE(bytes.length - LENGTH_END, 8);
  bytes.writeInt8(MESSAGE_FORMAT, 16);
  bytes.writeInt16BE((algorithm?.bitmask ?? 0) | (transactionalId ? IS_TRANSACTIONAL : 0), 21);
  bytes.writeInt32BE(records.length - 1, 23);
  bytes.writeBigInt64BE(firstMs, 27);
  bytes.writeBigInt64BE(maxMs, 35);
  bytes.writeBigInt64BE(options.producerId, 43);
  bytes.writeInt16BE(options.producerEpoch, 51);
  bytes.writeInt32BE(options.firstSequenceOf(batch), 53);
  bytes.writeInt32BE(records.length, 57);
  bytes.writeUInt32BE(crc32c(bytes.subarray(CHECKSUM_END)), 17);
  return bytes;
}

class RecordWriter {
  readonly #buffer: Buffer;
  #at = 0;

  constructor(maxBytes: number) {
    this.#buffer = Buffer.allocUnsafe(maxBytes);
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#at);
  }

  add({ key, value, headers }: OutgoingRecord, timestampDelta: number, offsetDelta: number): void {
    // The length precedes the record and is one byte for a short one. A longer one is moved.
    const start = this.#at++;
    this.#buffer[this.#at++] = 0; // attributes
    this.#varint(timestampDelta);
    this.#varint(offsetDelta);
    this.#field(key);
    this.#field(value);
    this.#varint(headers?.size ?? 0);
    for (const [name, content] of headers ?? []) {
      this.#field(name);
      this.#field(content);
    }
    const length = this.#at - start - 1;
    let lengthBytes = 1;
    for (let rest = length >>> 6; rest > 0; rest >>>= 7) lengthBytes++;
    if (lengthBytes > 1) this.#buffer.copyWithin(start + lengthBytes, start + 1, this.#at);
    this.#at = start;
    this.#varint(length);
    this.#at += length;
  }

  #field(bytes: Buffer | null | undefined): void {
    this.#varint(bytes ? bytes.length : -1);
    if (!bytes) return;
    this.#buffer.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  /** Zigzag encoding, in arithmetic that is exact for all safe integers. */
  #varint(value: number): void {
    const magnitude = value < 0 ? -value - 1 : value;
    let byte = (magnitude % 64) * 2 + (value < 0 ? 1 : 0);
    for (let rest = Math.floor(magnitude / 64); rest > 0; rest = Math.floor(rest / 128)) {
      this.#buffer[this.#at++] = byte | 0x80;
      byte = rest % 128;
    }
    this.#buffer[this.#at++] = byte;
  }
}
