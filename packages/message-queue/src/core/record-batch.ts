import { crc32c } from "@quorate/runtime/crc32c/internal";
import { QueueError } from "../queue-error.ts";

/** Field positions in a record batch of Kafka's format 2, which is used on the wire and on disk. */
const AT = {
  /** This field counts the bytes from `leaderEpoch` to the end of the batch. */
  length: 8,
  leaderEpoch: 12,
  magic: 16,
  crc: 17,
  attributes: 21,
  lastDelta: 23,
  firstTimestamp: 27,
  maxTimestamp: 35,
  producer: 43,
  epoch: 51,
  sequence: 53,
  count: 57,
} as const;
export const HEADER_BYTES = 61;
const CODEC = 0x07;
const LAST_CODEC = 4;
const TRANSACTIONAL = 0x10;
const CONTROL = 0x20;
/** Bits that Kafka does not use: in the attributes of a record, and of a batch with such a record. */
const PINNED = 0x40;
const HAS_PINNED = 0x40_00;
/** Upper bounds for the varints of one record and of one header. */
const RECORD_BYTES = 36;
const FIELD_BYTES = 10;

export interface NewRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly (readonly [name: Uint8Array, value: Uint8Array | null])[];
  readonly timestampMs: number;
  /** The publisher named the partition, so one worker at a time has the partition's pinned jobs. */
  readonly isPinned?: boolean | undefined;
}

export interface StoredRecord extends NewRecord {
  readonly offset: number;
  /** The encoded record. */
  readonly bytes: Uint8Array;
}

/** A batch's producer and the sequence number of its first record; all -1 without idempotence. */
export interface Sender {
  readonly producer: number;
  readonly epoch: number;
  readonly sequence: number;
}

export interface BatchHeader extends Sender {
  readonly offset: number;
  /** The number of offsets that the batch covers. A compacted batch has fewer records. */
  readonly span: number;
  readonly maxTimestampMs: number;
  readonly codec: number;
  readonly isTransactional: boolean;
  readonly isControl: boolean;
}

/** Reads a 64-bit integer, rounding values beyond 2^53. */
export function readInt64(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4);
}

export function writeInt64(bytes: Buffer, value: number, at: number): void {
  // `readInt64` rounds the largest values up to 2^63, which does not fit.
  bytes.writeInt32BE(Math.min(Math.floor(value / 2 ** 32), 2 ** 31 - 1), at);
  bytes.writeUInt32BE(value >>> 0, at + 4);
}

export function headerOf(batch: Buffer): BatchHeader {
  const attributes = batch.readInt16BE(AT.attributes);
  return {
    offset: readInt64(batch, 0),
    span: batch.readInt32BE(AT.lastDelta) + 1,
    maxTimestampMs: readInt64(batch, AT.maxTimestamp),
    producer: readInt64(batch, AT.producer),
    epoch: batch.readInt16BE(AT.epoch),
    sequence: batch.readInt32BE(AT.sequence),
    codec: attributes & CODEC,
    isTransactional: (attributes & TRANSACTIONAL) !== 0,
    isControl: (attributes & CONTROL) !== 0,
  };
}

/** Sets the base offset of the batch at `at`. The checksum does not cover that field. */
export function placeBatch(bytes: Buffer, at: number, offset: number): void {
  writeInt64(bytes, offset, at);
  bytes.writeInt32BE(-1, at + AT.leaderEpoch);
}

/** Splits trusted bytes into batches that share their memory. */
export function* batchesIn(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length;) {
    yield bytes.subarray(at, (at += AT.leaderEpoch + bytes.readInt32BE(at + AT.length)));
  }
}

/** Like `batchesIn`, but checks the length of each batch. @throws {QueueError} `corrupt`. */
export function splitBatches(bytes: Buffer): Buffer[] {
  const batches: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    if (bytes.length - at < HEADER_BYTES) throw corrupt("is truncated");
    const length = AT.leaderEpoch + bytes.readInt32BE(at + AT.length);
    if (length < HEADER_BYTES || at + length > bytes.length) throw corrupt("has a wrong length");
    batches.push(bytes.subarray(at, (at += length)));
  }
  return batches;
}

/** Returns the number of records in a batch. */
export function countOf(batch: Buffer): number {
  return batch.readInt32BE(AT.count);
}

/** Whether a message of the batch has a key. True if its records are compressed or malformed. */
export function hasKeys(batch: Buffer): boolean {
  const attributes = batch.readInt16BE(AT.attributes);
  if (attributes & (CONTROL | CODEC)) return (attributes & CONTROL) === 0;
  const reader = new Varints(batch, HEADER_BYTES);
  try {
    while (reader.at < batch.length) {
      // The key follows the record's length, attributes, timestamp and offset.
      const end = reader.read() + reader.at++;
      reader.read();
      reader.read();
      if (reader.read() >= 0 || end < reader.at) return true;
      reader.at = end;
    }
    return false;
  } catch {
    return true;
  }
}

/** Returns a copy of the batch that belongs to no producer and no transaction. */
export function withoutProducer(batch: Buffer): Buffer {
  const copy = Buffer.from(batch);
  writeInt64(copy, NO_SENDER.producer, AT.producer);
  copy.writeInt16BE(NO_SENDER.epoch, AT.epoch);
  copy.writeInt32BE(NO_SENDER.sequence, AT.sequence);
  return sealed(copy, copy.readInt16BE(AT.attributes) & ~TRANSACTIONAL, countOf(copy));
}

/** Returns a copy of the batch with this maximum timestamp in its header. */
export function withMaxTimestamp(batch: Buffer, timestampMs: number): Buffer {
  const copy = Buffer.from(batch);
  writeInt64(copy, timestampMs, AT.maxTimestamp);
  return sealed(copy, copy.readInt16BE(AT.attributes), countOf(copy));
}

/** Returns trusted batches without the marks of pinned records. Copies them only if they have any. */
export function withoutPins(batches: Buffer): Buffer {
  // Quorate's publishers do not compress.
  const hasPins = (batch: Buffer): boolean =>
    (batch.readInt16BE(AT.attributes) & (HAS_PINNED | CODEC)) === HAS_PINNED;
  if (![...batchesIn(batches)].some(hasPins)) return batches;
  const copy = Buffer.from(batches);
  for (const batch of [...batchesIn(copy)].filter(hasPins)) {
    for (const reader = new Varints(batch, HEADER_BYTES); reader.at < batch.length;) {
      const length = reader.read();
      batch[reader.at] = 0;
      reader.at += length;
    }
    sealed(batch, batch.readInt16BE(AT.attributes) & ~HAS_PINNED, countOf(batch));
  }
  return copy;
}

export interface RecordSummary {
  /** -1 if no record has a timestamp. */
  readonly maxTimestampMs: number;
  /** The index of the first record that has no key, or -1. */
  readonly firstKeyless: number;
}

/**
 * Validates that the bytes are exactly one batch that a producer may send. Compressed records are
 * not inspected, and have no summary.
 *
 * @throws {QueueError} `corrupt`.
 */
export function requireBatch(batch: Buffer): RecordSummary | undefined {
  if (batch.length < HEADER_BYTES || batch[AT.magic] !== 2) throw corrupt("is not in format 2");
  if (AT.leaderEpoch + batch.readInt32BE(AT.length) !== batch.length)
    throw corrupt("has a wrong length");
  if (batch.readUInt32BE(AT.crc) !== crc32c(batch.subarray(AT.attributes)))
    throw corrupt("has a wrong checksum");
  const { span, codec, isControl } = headerOf(batch);
  if (isControl || codec > LAST_CODEC) throw corrupt("has attributes that no producer may set");
  if (span < 1 || span !== countOf(batch)) throw corrupt("has gaps in its offsets");
  return codec === 0 ? scanRecords(batch, batch.subarray(HEADER_BYTES)) : undefined;
}

/**
 * Validates a producer's records without allocating memory for each.
 *
 * @param body the uncompressed bytes after the batch's header
 * @throws {QueueError} `corrupt`.
 */
export function scanRecords(batch: Buffer, body: Buffer): RecordSummary {
  const firstMs = readInt64(batch, AT.firstTimestamp);
  const count = countOf(batch);
  const reader = new Varints(body, 0);
  let maxTimestampMs = -1;
  let firstKeyless = -1;
  for (let delta = 0; delta < count; delta++) {
    // The increment skips the record's attributes byte.
    const end = reader.read() + reader.at++;
    maxTimestampMs = Math.max(maxTimestampMs, firstMs + reader.read());
    if (reader.read() !== delta) throw corrupt("has gaps in its offsets");
    if (reader.skip() < 0 && firstKeyless < 0) firstKeyless = delta;
    reader.skip();
    const headers = reader.read();
    if (headers < 0) throw corrupt("has a negative number of headers");
    for (let left = headers; left > 0; left--) {
      if (reader.skip() < 0) throw corrupt("has a header without a name");
      reader.skip();
    }
    if (reader.at !== end) throw corrupt("has a record with a wrong length");
  }
  if (reader.at !== body.length) throw corrupt("has bytes after its last record");
  return { maxTimestampMs, firstKeyless };
}

/** @param body the uncompressed bytes after the batch's header */
export function decodeRecords(batch: Buffer, body: Buffer): StoredRecord[] {
  const first = readInt64(batch, 0);
  const firstMs = readInt64(batch, AT.firstTimestamp);
  const reader = new Varints(body, 0);
  const records: StoredRecord[] = [];
  for (let count = batch.readInt32BE(AT.count); count > 0; count--) {
    const from = reader.at;
    const bytes = body.subarray(from, reader.read() + reader.at);
    const isPinned = (body[reader.at++]! & PINNED) !== 0;
    const timestampMs = firstMs + reader.read();
    const offset = first + reader.read();
    const key = reader.readBytes();
    const value = reader.readBytes();
    const headers: NewRecord["headers"][number][] = [];
    for (let left = reader.read(); left > 0; left--)
      headers.push([reader.readBytes() ?? Buffer.alloc(0), reader.readBytes()]);
    records.push({ offset, timestampMs, key, value, headers, isPinned, bytes });
  }
  return records;
}

/** Returns an upper bound for the encoded size of a record, in bytes. */
export function boundOf({ key, value, headers }: NewRecord): number {
  let bytes = RECORD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  for (const [name, field] of headers) bytes += FIELD_BYTES + name.length + (field?.length ?? 0);
  return bytes;
}

const NO_SENDER: Sender = { producer: -1, epoch: -1, sequence: -1 };

/** Encodes one or more records as an uncompressed batch with base offset 0. */
export function encodeBatch(
  records: readonly NewRecord[],
  sender: Sender = NO_SENDER,
  attributes: number = 0,
): Buffer {
  const bytes = Buffer.allocUnsafe(
    records.reduce((sum, each) => sum + boundOf(each), HEADER_BYTES),
  );
  const firstMs = records[0]!.timestampMs;
  const writer = new Varints(bytes, HEADER_BYTES);
  let maxMs = firstMs;
  for (const [delta, { key, value, headers, timestampMs, isPinned }] of records.entries()) {
    maxMs = Math.max(maxMs, timestampMs);
    let length = 1 + lengthOf(timestampMs - firstMs) + lengthOf(delta) + lengthOf(headers.length);
    length += fieldLength(key) + fieldLength(value);
    for (const [name, field] of headers) length += fieldLength(name) + fieldLength(field);
    writer.write(length);
    bytes[writer.at++] = isPinned ? PINNED : 0;
    writer.write(timestampMs - firstMs).write(delta);
    writer.writeBytes(key).writeBytes(value).write(headers.length);
    for (const [name, field] of headers) writer.writeBytes(name).writeBytes(field);
  }
  placeBatch(bytes, 0, 0);
  bytes[AT.magic] = 2;
  bytes.writeInt32BE(records.length - 1, AT.lastDelta);
  writeInt64(bytes, firstMs, AT.firstTimestamp);
  writeInt64(bytes, maxMs, AT.maxTimestamp);
  writeInt64(bytes, sender.producer, AT.producer);
  bytes.writeInt16BE(sender.epoch, AT.epoch);
  bytes.writeInt32BE(sender.sequence, AT.sequence);
  const pins = records.some(({ isPinned }) => isPinned) ? HAS_PINNED : 0;
  return sealed(bytes.subarray(0, writer.at), attributes | pins, records.length);
}

/** Returns the control batch that marks a transaction as committed or aborted. */
export function markerBatch(
  producer: number,
  epoch: number,
  commits: boolean,
  timestampMs: number,
): Buffer {
  const key = Uint8Array.of(0, 0, 0, commits ? 1 : 0);
  const marker = { key, value: new Uint8Array(6), headers: [], timestampMs };
  return encodeBatch([marker], { producer, epoch, sequence: -1 }, TRANSACTIONAL | CONTROL);
}

/**
 * Returns a copy of the batch with a subset of its records, which keep their offsets.
 *
 * @param body the remaining records, compressed with `codec`
 */
export function withRecords(batch: Buffer, count: number, body: Uint8Array, codec: number): Buffer {
  const attributes = (batch.readInt16BE(AT.attributes) & ~CODEC) | codec;
  return sealed(Buffer.concat([batch.subarray(0, HEADER_BYTES), body]), attributes, count);
}

/** Completes the header in place, including the checksum. */
function sealed(batch: Buffer, attributes: number, count: number): Buffer {
  batch.writeInt32BE(batch.length - AT.leaderEpoch, AT.length);
  batch.writeInt16BE(attributes, AT.attributes);
  batch.writeInt32BE(count, AT.count);
  batch.writeUInt32BE(crc32c(batch.subarray(AT.attributes)), AT.crc);
  return batch;
}

function corrupt(how: string): QueueError {
  return new QueueError("corrupt", `the record batch ${how}`);
}

function zigzag(value: number): number {
  return value < 0 ? -2 * value - 1 : 2 * value;
}

function lengthOf(value: number): number {
  let length = 1;
  for (let left = zigzag(value); left >= 128; left /= 128) length++;
  return length;
}

function fieldLength(field: Uint8Array | null): number {
  return field ? lengthOf(field.length) + field.length : 1;
}

/** Reads and writes zigzag varints and length-prefixed bytes. */
class Varints {
  readonly #bytes: Buffer;
  at: number;

  constructor(bytes: Buffer, at: number) {
    this.#bytes = bytes;
    this.at = at;
  }

  read(): number {
    for (let value = 0, scale = 1; scale <= 2 ** 63; scale *= 128) {
      const byte = this.#bytes[this.at++];
      if (byte === undefined) break;
      value += (byte & 127) * scale;
      if (byte < 128) return value & 1 ? -(value + 1) / 2 : value / 2;
    }
    throw corrupt("ends within a number");
  }

  /** Skips a length-prefixed field. Returns its length, which is negative for null. */
  skip(): number {
    const length = this.read();
    if (length > 0) this.at += length;
    if (this.at > this.#bytes.length) throw corrupt("ends within a record");
    return length;
  }

  readBytes(): Buffer | null {
    const length = this.skip();
    return length < 0 ? null : this.#bytes.subarray(this.at - length, this.at);
  }

  write(value: number): this {
    let left = zigzag(value);
    for (; left >= 128; left = Math.floor(left / 128)) this.#bytes[this.at++] = left | 128;
    this.#bytes[this.at++] = left;
    return this;
  }

  writeBytes(field: Uint8Array | null): this {
    if (!field) return this.write(-1);
    this.write(field.length);
    this.#bytes.set(field, this.at);
    this.at += field.length;
    return this;
  }
}
