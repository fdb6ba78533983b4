import { crc32c } from "@quorate/runtime/crc32c";
import { QueueError } from "../queue-error.ts";

/** Where the fields of a record batch are: Kafka's format 2, in which messages are sent, stored and read. */
const AT = {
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
/** Of a record's numbers, and of a header's, at most. */
const RECORD_BYTES = 36;
const FIELD_BYTES = 10;

export interface NewRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly (readonly [name: Uint8Array, value: Uint8Array | null])[];
  readonly timestampMs: number;
}

export interface StoredRecord extends NewRecord {
  readonly offset: number;
  /** All of it, as its batch has it. */
  readonly bytes: Uint8Array;
}

/** Who has sent a batch, and the number of its first record among all of his; -1 each where nobody says. */
export interface Sender {
  readonly producer: number;
  readonly epoch: number;
  readonly sequence: number;
}

export interface BatchHeader extends Sender {
  readonly offset: number;
  /** How many offsets it has; after a compaction it has fewer records. */
  readonly span: number;
  readonly maxTimestampMs: number;
  readonly codec: number;
  readonly isTransactional: boolean;
  readonly isControl: boolean;
}

export function readInt64(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4);
}

export function writeInt64(bytes: Buffer, value: number, at: number): void {
  // The greatest of them are rounded up to 2^63 when they are read.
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

/** Gives the batch at `at` its offset; its checksum begins behind that. */
export function placeBatch(bytes: Buffer, at: number, offset: number): void {
  writeInt64(bytes, offset, at);
  bytes.writeInt32BE(-1, at + AT.leaderEpoch);
}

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

/** Returns a copy of the batch that belongs to no producer and no transaction. */
export function withoutProducer(batch: Buffer): Buffer {
  const copy = Buffer.from(batch);
  writeInt64(copy, NOBODY.producer, AT.producer);
  copy.writeInt16BE(NOBODY.epoch, AT.epoch);
  copy.writeInt32BE(NOBODY.sequence, AT.sequence);
  return sealed(copy, copy.readInt16BE(AT.attributes) & ~TRANSACTIONAL, countOf(copy));
}

/** Refuses all but one whole batch, as a producer may send it. Compressed records are not looked at. */
export function requireBatch(batch: Buffer): void {
  if (batch.length < HEADER_BYTES || batch[AT.magic] !== 2) throw corrupt("is not of format 2");
  if (AT.leaderEpoch + batch.readInt32BE(AT.length) !== batch.length)
    throw corrupt("is not as long as it says");
  if (batch.readUInt32BE(AT.crc) !== crc32c(batch.subarray(AT.attributes)))
    throw corrupt("has a wrong checksum");
  const { span, codec, isControl } = headerOf(batch);
  if (isControl || codec > LAST_CODEC) throw corrupt("has attributes that no producer may set");
  if (span < 1 || span !== batch.readInt32BE(AT.count)) throw corrupt("has gaps");
  if (codec !== 0) return;
  const reader = new Varints(batch, HEADER_BYTES);
  for (let delta = 0; delta < span; delta++) {
    const end = reader.read() + reader.at++;
    reader.read();
    if (reader.read() !== delta) throw corrupt("has gaps");
    reader.skip();
    reader.skip();
    for (let left = 2 * reader.read(); left > 0; left--) reader.skip();
    if (reader.at !== end) throw corrupt("has a record that is not as long as it says");
  }
  if (reader.at !== batch.length) throw corrupt("has more records than it says");
}

/** @param body what is behind the batch's header, uncompressed */
export function decodeRecords(batch: Buffer, body: Buffer): StoredRecord[] {
  const first = readInt64(batch, 0);
  const firstMs = readInt64(batch, AT.firstTimestamp);
  const reader = new Varints(body, 0);
  const records: StoredRecord[] = [];
  for (let count = batch.readInt32BE(AT.count); count > 0; count--) {
    const from = reader.at;
    const bytes = body.subarray(from, reader.read() + reader.at++);
    const timestampMs = firstMs + reader.read();
    const offset = first + reader.read();
    const key = reader.readBytes();
    const value = reader.readBytes();
    const headers: NewRecord["headers"][number][] = [];
    for (let left = reader.read(); left > 0; left--)
      headers.push([reader.readBytes() ?? Buffer.alloc(0), reader.readBytes()]);
    records.push({ offset, timestampMs, key, value, headers, bytes });
  }
  return records;
}

/** The most bytes that it takes in a batch. */
export function boundOf({ key, value, headers }: NewRecord): number {
  let bytes = RECORD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  for (const [name, field] of headers) bytes += FIELD_BYTES + name.length + (field?.length ?? 0);
  return bytes;
}

const NOBODY: Sender = { producer: -1, epoch: -1, sequence: -1 };

export function encodeBatch(
  records: readonly NewRecord[],
  sender: Sender = NOBODY,
  attributes: number = 0,
): Buffer {
  const bytes = Buffer.allocUnsafe(
    records.reduce((sum, each) => sum + boundOf(each), HEADER_BYTES),
  );
  const firstMs = records[0]!.timestampMs;
  const writer = new Varints(bytes, HEADER_BYTES);
  let maxMs = firstMs;
  for (const [delta, { key, value, headers, timestampMs }] of records.entries()) {
    maxMs = Math.max(maxMs, timestampMs);
    let length = 1 + lengthOf(timestampMs - firstMs) + lengthOf(delta) + lengthOf(headers.length);
    length += fieldLength(key) + fieldLength(value);
    for (const [name, field] of headers) length += fieldLength(name) + fieldLength(field);
    writer
      .write(length)
      .write(0)
      .write(timestampMs - firstMs)
      .write(delta);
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
  return sealed(bytes.subarray(0, writer.at), attributes, records.length);
}

/** What tells readers that a transaction has ended. */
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

/** The batch with some of its records, at the offsets that they had. @param body these, compressed by `codec` */
export function withRecords(batch: Buffer, count: number, body: Uint8Array, codec: number): Buffer {
  const attributes = (batch.readInt16BE(AT.attributes) & ~CODEC) | codec;
  return sealed(Buffer.concat([batch.subarray(0, HEADER_BYTES), body]), attributes, count);
}

function sealed(batch: Buffer, attributes: number, count: number): Buffer {
  batch.writeInt32BE(batch.length - AT.leaderEpoch, AT.length);
  batch.writeInt16BE(attributes, AT.attributes);
  batch.writeInt32BE(count, AT.count);
  batch.writeUInt32BE(crc32c(batch.subarray(AT.attributes)), AT.crc);
  return batch;
}

function corrupt(how: string): QueueError {
  return new QueueError("corrupt", `a batch of records ${how}`);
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

/** Signed numbers of seven bits a byte, and bytes behind their lengths. */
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

  /** Returns how many bytes it has passed; negative for none at all. */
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
