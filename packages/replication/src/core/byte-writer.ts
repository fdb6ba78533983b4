import { BufferPool } from "./buffer-pool.ts";

const FIRST_BYTES = 128;
const MAX_NAME_BYTES = 255;
const ENCODER = new TextEncoder();
/** Up to this length, a loop over ASCII is faster than a `TextEncoder`. */
const SHORT_CHARACTERS = 32;
/** Maximum UTF-8 size of one UTF-16 code unit. */
const MAX_BYTES_PER_CHARACTER = 3;
const SHORT_LIVED = new BufferPool();
/** Converts floats. A `DataView` per writer would cost more than writing a small message. */
const FLOAT = new DataView(new ArrayBuffer(8));

/**
 * Encodes the fields of messages and records, little-endian, for a `ByteReader`. The buffer grows
 * as needed. Pass `firstBytes` to allocate it once when the size is known.
 */
export class ByteWriter {
  #bytes: Uint8Array;
  #at = 0;

  constructor(firstBytes: number | Uint8Array = FIRST_BYTES) {
    this.#bytes = typeof firstBytes === "number" ? new Uint8Array(firstBytes) : firstBytes;
  }

  /** Creates a writer on shared memory, for output that is sent or written and then dropped. */
  static pooled(firstBytes: number): ByteWriter {
    return new ByteWriter(SHORT_LIVED.allocate(firstBytes));
  }

  byte(value: number): this {
    const at = this.#reserve(1);
    this.#bytes[at] = value;
    return this;
  }

  /** Writes a 64-bit float. Integers are exact up to 2^53. */
  number(value: number): this {
    const at = this.#reserve(8);
    FLOAT.setFloat64(0, value, true);
    this.setUint32(at, FLOAT.getInt32(0, true));
    this.setUint32(at + 4, FLOAT.getInt32(4, true));
    return this;
  }

  /** Writes a length byte and up to 255 bytes of UTF-8. A longer name is truncated. */
  name(value: string): this {
    const at = this.#reserve(1 + Math.min(MAX_BYTES_PER_CHARACTER * value.length, MAX_NAME_BYTES));
    const written = encodeText(value, this.#bytes, at + 1, this.#at);
    this.#bytes[at] = written;
    this.#at = at + 1 + written;
    return this;
  }

  /** Writes a 32-bit length and a string as UTF-8. */
  text(value: string): this {
    const at = this.#reserve(4 + MAX_BYTES_PER_CHARACTER * value.length);
    const written = encodeText(value, this.#bytes, at + 4, this.#at);
    this.setUint32(at, written);
    this.#at = at + 4 + written;
    return this;
  }

  /**
   * Same as `byte`, followed by `name` or `text`, in one pass. Writes nothing and returns false unless
   * the string is short and ASCII.
   */
  taggedAscii(tag: number, lengthBytes: 1 | 4, value: string): boolean {
    const { length } = value;
    if (length > SHORT_CHARACTERS) return false;
    const at = this.#reserve(1 + lengthBytes + length);
    const bytes = this.#bytes;
    bytes[at] = tag;
    if (lengthBytes === 1) bytes[at + 1] = length;
    else setUint32(bytes, at + 1, length);
    if (copyAscii(value, bytes, at + 1 + lengthBytes)) return true;
    this.#at = at;
    return false;
  }

  /** Writes a 32-bit length and the bytes. */
  bytes(value: Uint8Array): this {
    const at = this.#reserve(4 + value.length);
    this.setUint32(at, value.length);
    this.#bytes.set(value, at + 4);
    return this;
  }

  /** Writes bytes without a length. */
  raw(value: Uint8Array): this {
    const at = this.#reserve(value.length);
    this.#bytes.set(value, at);
    return this;
  }

  /** Leaves `length` bytes unwritten, for a header that is filled in later. */
  skip(length: number): this {
    this.#reserve(length);
    return this;
  }

  /** Overwrites the four bytes at offset `at`, for example with a checksum. */
  setUint32(at: number, value: number): void {
    setUint32(this.#bytes, at, value);
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#at;
  }

  /** Discards everything after the first `length` bytes. */
  cutTo(length: number): void {
    this.#at = Math.min(this.#at, length);
  }

  /** Returns the encoded bytes. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#at === this.#bytes.length ? this.#bytes : this.since(0);
  }

  /** Returns a view of the bytes from `start`, valid until `cutTo` discards any of them. */
  since(start: number): Uint8Array {
    return this.#bytes.subarray(start, this.#at);
  }

  /** Reserves `length` bytes and returns their offset. */
  #reserve(length: number): number {
    const at = this.#at;
    this.#at += length;
    if (this.#at > this.#bytes.length) this.#grow();
    return at;
  }

  #grow(): void {
    const larger = new Uint8Array(Math.max(this.#at, 2 * this.#bytes.length));
    larger.set(this.#bytes);
    this.#bytes = larger;
  }
}

/** Writes a little-endian 32-bit integer. */
export function setUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

/** Returns the number of bytes written. Characters that do not fit before `end` are omitted. */
function encodeText(value: string, into: Uint8Array, start: number, end: number): number {
  if (value.length <= SHORT_CHARACTERS && copyAscii(value, into, start)) return value.length;
  return ENCODER.encodeInto(value, into.subarray(start, end)).written;
}

/** Returns false if a character is not ASCII. */
function copyAscii(value: string, into: Uint8Array, start: number): boolean {
  const { length } = value;
  let allBits = 0;
  for (let at = 0; at < length; at++) {
    const code = value.charCodeAt(at);
    into[start + at] = code;
    allBits |= code;
  }
  return allBits < 0x80;
}
