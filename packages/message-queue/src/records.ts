import { Decompress } from "fzstd";
import { gunzipSync } from "node:zlib";
import snappy from "snappyjs";
import {
  type BatchHeader,
  decodeRecords,
  HEADER_BYTES,
  headerOf,
  type StoredRecord,
} from "./core/record-batch.ts";
import { type Aborted, firstWhere } from "./core/state.ts";
import { QueueError } from "./queue-error.ts";

/** Of a batch's records, uncompressed. */
const MAX_BYTES = 128 * 1_024 * 1_024;
/** Java's clients put blocks of Snappy behind this, and two versions. */
const XERIAL = Buffer.from("\x82SNAPPY\0", "latin1");
const LZ4_MAGIC = 0x18_4d_22_04;

/** By their numbers in a batch. */
const CODECS: readonly ((bytes: Buffer) => Buffer)[] = [
  (bytes) => bytes,
  (bytes) => gunzipSync(bytes, { maxOutputLength: MAX_BYTES }),
  fromSnappy,
  fromLz4,
  fromZstd,
];

/** However its producer has compressed them. @throws {QueueError} `corrupt`. */
export function recordsOf(batch: Buffer): StoredRecord[] {
  const { codec, offset } = headerOf(batch);
  try {
    return decodeRecords(batch, CODECS[codec]!(batch.subarray(HEADER_BYTES)));
  } catch (cause) {
    const message = `the batch at offset ${offset} cannot be read: ${(cause as Error).message}`;
    throw new QueueError("corrupt", message, { cause });
  }
}

/** Those of a partition's aborted transactions that reach into these offsets. */
export function abortedWithin(all: readonly Aborted[], from: number, to: number): Aborted[] {
  const first = firstWhere(all, ({ marker }) => marker >= from);
  const last = firstWhere(all, ({ stable }) => stable >= to);
  return all.slice(first, last + 1).filter(({ firstOffset }) => firstOffset < to);
}

/** Whether a batch is a part of one of these, or its marker. */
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
  if (!XERIAL.equals(bytes.subarray(0, XERIAL.length))) return snappy.uncompress(bytes, MAX_BYTES);
  const output = new Output();
  for (let at = XERIAL.length + 8; at < bytes.length;) {
    const block = bytes.subarray(at + 4, (at += 4 + bytes.readUInt32BE(at)));
    output.add(snappy.uncompress(block, MAX_BYTES));
  }
  return output.bytes;
}

function fromZstd(bytes: Buffer): Buffer {
  const output = new Output();
  new Decompress((chunk) => output.add(chunk)).push(bytes, true);
  return output.bytes;
}

/** LZ4's frame format. Its checksums are passed over: the batch has its own. */
function fromLz4(bytes: Buffer): Buffer {
  if (bytes.readUInt32LE() !== LZ4_MAGIC) throw new Error("it is no frame of LZ4");
  const flags = bytes.readUInt8(4);
  const [sizeBytes, checksumBytes] = [flags & 0x08 ? 8 : 0, flags & 0x10 ? 4 : 0];
  const output = new Output();
  for (let at = 7 + sizeBytes; bytes.readInt32LE(at) !== 0; at += checksumBytes) {
    const size = bytes.readInt32LE(at);
    const block = bytes.subarray(at + 4, (at += 4 + (size & 0x7f_ff_ff_ff)));
    if (size < 0) output.add(block);
    else addLz4Block(block, output);
  }
  return output.bytes;
}

function addLz4Block(block: Buffer, output: Output): void {
  let at = 0;
  const lengthFrom = (nibble: number): number => {
    let length = nibble;
    for (let more = nibble === 15 ? 255 : 0; more === 255; length += more)
      more = block.readUInt8(at++);
    return length;
  };
  for (;;) {
    const token = block.readUInt8(at++);
    const literals = lengthFrom(token >> 4);
    output.add(block.subarray(at, (at += literals)));
    if (at === block.length) return;
    const distance = block.readUInt16LE(at);
    at += 2;
    output.repeat(distance, lengthFrom(token & 15) + 4);
  }
}

class Output {
  #room = Buffer.alloc(0);
  #length = 0;

  get bytes(): Buffer {
    return this.#room.subarray(0, this.#length);
  }

  add(bytes: Uint8Array): void {
    const at = this.#grow(bytes.length);
    this.#room.set(bytes, at);
  }

  /** What it repeats may be what it adds. */
  repeat(distance: number, length: number): void {
    if (distance === 0 || distance > this.#length) throw new Error("it repeats what is not there");
    for (let at = this.#grow(length); at < this.#length; at++)
      this.#room[at] = this.#room[at - distance]!;
  }

  #grow(by: number): number {
    const at = this.#length;
    this.#length += by;
    if (this.#length > MAX_BYTES) throw new Error(`it has more than ${MAX_BYTES} bytes`);
    if (this.#length > this.#room.length)
      this.#room = Buffer.concat([this.#room], 2 * this.#length);
    return at;
  }
}
