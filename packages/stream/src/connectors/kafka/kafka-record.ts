import { compressionsAlgorithmsByBitmask } from "@platformatic/kafka";
import type { LogBatch } from "./read-committed.ts";

/** A record read from Kafka. Its buffers are shared, so copy any that you keep after `decode`. */
export interface KafkaRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly (readonly [Buffer | null, Buffer | null])[];
}

/** A batch in Kafka's message format 2. Its records are decompressed, but still encoded. */
export interface RecordBatch extends LogBatch {
  readonly firstTimestampMs: number;
  readonly maxTimestampMs: number;
  readonly count: number;
  readonly body: Buffer;
}

const COMPRESSION = 0b0111;
/** Batch attribute: all records have the broker's append time instead of the producer's time. */
const LOG_APPEND_TIME = 0b1000;
/** A batch's length counts from this byte on. */
export const LENGTH_END = 12;
export const HEADER_BYTES = 61;

/** Splits a partition's bytes into batches. A fetch may end with an incomplete one. */
export function batchesIn(bytes: Buffer): RecordBatch[] {
  const batches: RecordBatch[] = [];
  for (let at = 0; at + HEADER_BYTES <= bytes.length;) {
    const end = at + LENGTH_END + bytes.readUInt32BE(at + 8);
    if (end > bytes.length) break;
    const attributes = bytes.readInt16BE(at + 21);
    const body = decompressed(attributes & COMPRESSION, bytes.subarray(at + HEADER_BYTES, end));
    const batch = {
      firstOffset: bytes.readBigInt64BE(at),
      attributes,
      lastOffsetDelta: bytes.readInt32BE(at + 23),
      firstTimestampMs: Number(bytes.readBigInt64BE(at + 27)),
      maxTimestampMs: Number(bytes.readBigInt64BE(at + 35)),
      producerId: bytes.readBigInt64BE(at + 43),
      count: bytes.readInt32BE(at + 57),
      body,
      get records() {
        return [...recordsOf({ topic: "", partition: 0 }, batch, 0n)];
      },
    };
    batches.push(batch);
    at = end;
  }
  return batches;
}

function decompressed(codec: number, bytes: Buffer): Buffer {
  if (codec === 0) return bytes;
  const algorithm = compressionsAlgorithmsByBitmask[codec];
  if (!algorithm) throw new Error(`unknown compression codec ${codec}`);
  return algorithm.decompressSync(bytes);
}

/** Yields a batch's records from `fromOffset` on. Brokers always send whole batches. */
export function* recordsOf(
  { topic, partition }: { readonly topic: string; readonly partition: number },
  batch: Omit<RecordBatch, "records">,
  fromOffset: bigint,
): Generator<KafkaRecord> {
  const baseOffset = Number(batch.firstOffset);
  const isAppendTime = (batch.attributes & LOG_APPEND_TIME) !== 0;
  const firstWanted = Number(fromOffset);
  const fields = new Fields(batch.body);
  for (let left = batch.count; left > 0; left--) {
    fields.integer(); // length
    fields.at++; // attributes
    const createdMs = batch.firstTimestampMs + fields.integer();
    const timestampMs = isAppendTime ? batch.maxTimestampMs : createdMs;
    const offset = baseOffset + fields.integer();
    const key = fields.bytes();
    const value = fields.bytes();
    const headers: [Buffer | null, Buffer | null][] = [];
    for (let count = fields.integer(); count > 0; count--) {
      headers.push([fields.bytes(), fields.bytes()]);
    }
    if (offset >= firstWanted) yield { topic, partition, offset, timestampMs, key, value, headers };
  }
}

/** Reads zigzag varints, and byte strings with such a length. */
class Fields {
  at = 0;
  readonly #body: Buffer;

  constructor(body: Buffer) {
    this.#body = body;
  }

  integer(): number {
    let zigzag = 0;
    for (let scale = 1, byte = 0x80; byte >= 0x80; scale *= 0x80) {
      byte = this.#body.readUInt8(this.at++);
      zigzag += (byte & 0x7f) * scale;
    }
    return zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
  }

  bytes(): Buffer | null {
    const length = this.integer();
    return length < 0 ? null : this.#body.subarray(this.at, (this.at += length));
  }
}
