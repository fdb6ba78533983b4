/**
 * Reads Kafka record batches: decompresses them, and filters out the records that a consumer must
 * not see. `core/record-batch.ts` has the format of a batch.
 */
import { gunzipSync, zstdDecompressSync } from "node:zlib";
import snappy from "snappyjs";
import {
  batchesIn,
  type BatchHeader,
  decodeRecords,
  HEADER_BYTES,
  headerOf,
  type RecordSummary,
  scanRecords,
  type StoredRecord,
} from "./core/record-batch.ts";
import { type Aborted, firstWhere } from "./core/state.ts";
import { QueueError } from "./queue-error.ts";

/** Limit for the uncompressed records of one batch. */
const MAX_UNCOMPRESSED_BYTES = 128 * 1_024 * 1_024;
/** Java clients frame Snappy blocks with this magic number and two version fields. */
const XERIAL_MAGIC = Buffer.from("\x82SNAPPY\0", "latin1");
const LZ4_MAGIC = 0x18_4d_22_04;

/** Decompressors, indexed by the codec number in a batch's attributes. */
const CODECS: readonly ((bytes: Buffer) => Buffer)[] = [
  (bytes) => bytes,
  (bytes) => gunzipSync(bytes, { maxOutputLength: MAX_UNCOMPRESSED_BYTES }),
  fromSnappy,
  fromLz4,
  fromZstd,
];

/** Decompresses and decodes a batch. @throws {QueueError} `corrupt`. */
export function recordsOf(batch: Buffer): StoredRecord[] {
  return readBody(batch, decodeRecords);
}

/** Decompresses and validates a producer's batch. @throws {QueueError} `corrupt`. */
export function summaryOf(batch: Buffer): RecordSummary {
  return readBody(batch, scanRecords);
}

function readBody<T>(batch: Buffer, read: (batch: Buffer, body: Buffer) => T): T {
  const { codec, offset } = headerOf(batch);
  try {
    const decompress = CODECS[codec];
    if (!decompress) throw new Error(`unknown compression codec ${codec}`);
    return read(batch, decompress(batch.subarray(HEADER_BYTES)));
  } catch (cause) {
    const message = `the batch at offset ${offset} cannot be read: ${(cause as Error).message}`;
    throw new QueueError("corrupt", message, { cause });
  }
}

/**
 * Returns the aborted transactions that overlap the offsets from `from` to before `to`. A
 * transaction spans the offsets from its `firstOffset` to its abort `marker`.
 *
 * `all` is in the order of the aborts, so `marker` and `stable` never decrease, but `firstOffset`
 * may. The transactions before `first` ended before `from`. Those after `last` began at or after
 * its `stable`, and so not before `to`.
 */
export function abortedWithin(all: readonly Aborted[], from: number, to: number): Aborted[] {
  const first = firstWhere(all, ({ marker }) => marker >= from);
  const last = firstWhere(all, ({ stable }) => stable >= to);
  return all.slice(first, last + 1).filter(({ firstOffset }) => firstOffset < to);
}

/** Whether a batch belongs to one of these aborted transactions, or is its marker. */
export function isAborted(
  { isTransactional, producer, offset }: BatchHeader,
  all: readonly Aborted[],
): boolean {
  return (
    isTransactional &&
    abortedWithin(all, offset, offset + 1).some(({ producerId }) => producerId === producer)
  );
}

function fromSnappy(bytes: Buffer): Buffer {
  if (!XERIAL_MAGIC.equals(bytes.subarray(0, XERIAL_MAGIC.length)))
    return snappy.uncompress(bytes, MAX_UNCOMPRESSED_BYTES);
  const output = new BoundedBuffer();
  // After the two 4-byte version fields, each block is preceded by its 4-byte length.
  for (let at = XERIAL_MAGIC.length + 8; at < bytes.length;) {
    const block = bytes.subarray(at + 4, (at += 4 + bytes.readUInt32BE(at)));
    output.add(snappy.uncompress(block, MAX_UNCOMPRESSED_BYTES));
  }
  return output.bytes;
}

/** By default, the decoder also rejects a frame whose window exceeds 128 MiB. */
function fromZstd(bytes: Buffer): Buffer {
  return zstdDecompressSync(bytes, {
    maxOutputLength: MAX_UNCOMPRESSED_BYTES,
    rejectGarbageAfterEnd: true,
  });
}

/** Decodes the LZ4 frame format. Its checksums are skipped, because the batch has its own. */
function fromLz4(bytes: Buffer): Buffer {
  if (bytes.readUInt32LE() !== LZ4_MAGIC) throw new Error("invalid LZ4 frame");
  const flags = bytes.readUInt8(4);
  const sizeBytes = flags & 0x08 ? 8 : 0;
  const checksumBytes = flags & 0x10 ? 4 : 0;
  const output = new BoundedBuffer();
  // The header has 7 bytes and an optional content size. Each block starts with its size, whose
  // sign bit marks it as uncompressed. A size of 0 ends the frame.
  for (let at = 7 + sizeBytes; bytes.readInt32LE(at) !== 0; at += checksumBytes) {
    const size = bytes.readInt32LE(at);
    const block = bytes.subarray(at + 4, (at += 4 + (size & 0x7f_ff_ff_ff)));
    if (size < 0) output.add(block);
    else addLz4Block(block, output);
  }
  return output.bytes;
}

/**
 * Decodes a block, which is a series of sequences. Each has a token, literal bytes, and a match
 * that repeats earlier output; the last has no match. The token's two nibbles are the number of
 * literals and the length of the match minus 4. A nibble of 15 is extended by adding further bytes,
 * up to and including the first that is not 255.
 */
function addLz4Block(block: Buffer, output: BoundedBuffer): void {
  let at = 0;
  const readLength = (nibble: number): number => {
    let length = nibble;
    for (let more = nibble === 15 ? 255 : 0; more === 255; length += more)
      more = block.readUInt8(at++);
    return length;
  };
  for (;;) {
    const token = block.readUInt8(at++);
    const literals = readLength(token >> 4);
    output.add(block.subarray(at, (at += literals)));
    if (at === block.length) return;
    const distance = block.readUInt16LE(at);
    at += 2;
    output.repeat(distance, readLength(token & 15) + 4);
  }
}

/** A buffer that grows up to `MAX_UNCOMPRESSED_BYTES`. */
class BoundedBuffer {
  #buffer = Buffer.alloc(0);
  #length = 0;

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  add(bytes: Uint8Array): void {
    const at = this.#grow(bytes.length);
    this.#buffer.set(bytes, at);
  }

  /** Copies earlier output. The source may overlap the bytes being added. */
  repeat(distance: number, length: number): void {
    if (distance === 0 || distance > this.#length)
      throw new Error("an LZ4 match refers to data before the start");
    for (let at = this.#grow(length); at < this.#length; at++)
      this.#buffer[at] = this.#buffer[at - distance]!;
  }

  #grow(by: number): number {
    const at = this.#length;
    this.#length += by;
    if (this.#length > MAX_UNCOMPRESSED_BYTES)
      throw new Error(`the uncompressed records exceed ${MAX_UNCOMPRESSED_BYTES} bytes`);
    if (this.#length > this.#buffer.length)
      this.#buffer = Buffer.concat(
        [this.#buffer],
        Math.min(2 * this.#length, MAX_UNCOMPRESSED_BYTES),
      );
    return at;
  }
}

/** Decodes fetched batches from `offset` on, without markers and aborted transactions. */
export function committedRecords(
  { records, aborted }: { readonly records: Buffer; readonly aborted: readonly Aborted[] },
  offset: number,
): StoredRecord[] {
  return [...batchesIn(records)]
    .flatMap((batch) => {
      const header = headerOf(batch);
      return header.isControl || isAborted(header, aborted) ? [] : recordsOf(batch);
    })
    .filter((each) => each.offset >= offset);
}

/** Marks a retried dead letter. Only the group that it names runs the job. */
export const RETRY_GROUP_HEADER = "quorate-retry-group";
const RETRY_GROUP = Buffer.from(RETRY_GROUP_HEADER);

/** Drops the dead letters that were retried for other groups. */
export function recordsForGroup(records: readonly StoredRecord[], group: string): StoredRecord[] {
  const groupBytes = Buffer.from(group);
  return records.filter(({ headers }) => {
    const target = headers.findLast(([name]) => RETRY_GROUP.equals(name))?.[1];
    return !target || groupBytes.equals(target);
  });
}
