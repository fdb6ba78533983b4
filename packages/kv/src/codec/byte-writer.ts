import type { ByteString, BytesLike } from "../byte-string.ts";
import { type CommandErrorCode, KvError } from "../kv-error.ts";

const INITIAL_BYTES = 4_096;

/** A buffer that has grown beyond this size is released after its message. */
const MAX_RETAINED_BYTES = 1_048_576;

/** Messages of at least this size take over the buffer instead of being copied. */
const MIN_UNCOPIED_BYTES = 65_536;

/**
 * Up to this length, a loop copies a string faster than a call into Node.js, and the length prefix
 * is one byte.
 */
const SHORT_CHARACTERS = 32;

/**
 * Up to this size, V8 allocates a `Uint8Array` on its own heap, and `slice` is the fastest copy.
 */
const SMALL_BYTES = 64;

/**
 * Encodes messages into a reusable buffer. Unlike the writer of `@quorate/replication`, it uses
 * variable-length integers, because every node stores each command in its log.
 */
export class ByteWriter {
  readonly #maxBytes: number;
  readonly #overflow: CommandErrorCode;
  #buffer = Buffer.allocUnsafeSlow(INITIAL_BYTES);
  #at = 0;

  /**
   * A message larger than `maxBytes` throws the code `overflow`, and one up to seven bytes smaller
   * may also throw. `maxBytes` must be at least 4 KiB.
   */
  constructor(maxBytes: number, overflow: CommandErrorCode) {
    this.#maxBytes = maxBytes;
    this.#overflow = overflow;
  }

  /** The number of bytes written to the current message. */
  get length(): number {
    return this.#at;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#at++] = value;
  }

  /** Writes an integer from 0 to 2^53 - 1 as LEB128: seven bits per byte, lowest first. */
  varint(value: number): void {
    this.#reserve(8);
    this.#addVarint(value);
  }

  #addVarint(value: number): void {
    let rest = value;
    for (; rest >= 2 ** 31; rest = Math.floor(rest / 128)) {
      this.#buffer[this.#at++] = (rest % 128) | 0x80;
    }
    for (; rest >= 0x80; rest >>>= 7) this.#buffer[this.#at++] = (rest & 0x7f) | 0x80;
    this.#buffer[this.#at++] = rest;
  }

  uint32(value: number): void {
    this.#reserve(4);
    this.#at = this.#buffer.writeUInt32LE(value, this.#at);
  }

  /** Writes the length, then the bytes. */
  byteString(bytes: ByteString): void {
    const { length } = bytes;
    this.#reserve(8 + length);
    this.#addVarint(length);
    if (length > SHORT_CHARACTERS) this.#at += this.#buffer.write(bytes, this.#at, "latin1");
    else for (let at = 0; at < length; at++) this.#buffer[this.#at++] = bytes.charCodeAt(at);
  }

  /** Writes the length, then the bytes. A string is encoded as UTF-8. */
  bytes(bytes: BytesLike): void {
    if (typeof bytes === "string" && this.#addAscii(bytes)) return;
    const length = typeof bytes === "string" ? Buffer.byteLength(bytes) : bytes.length;
    this.varint(length);
    this.#reserve(length);
    if (typeof bytes === "string") this.#buffer.write(bytes, this.#at, "utf8");
    else this.#buffer.set(bytes, this.#at);
    this.#at += length;
  }

  /** Returns false, and writes nothing, if the string is long or not ASCII. */
  #addAscii(text: string): boolean {
    const { length } = text;
    if (length > SHORT_CHARACTERS) return false;
    this.#reserve(1 + length);
    for (let at = 0; at < length; at++) {
      const code = text.charCodeAt(at);
      if (code >= 0x80) return false;
      this.#buffer[this.#at + 1 + at] = code;
    }
    this.#buffer[this.#at] = length;
    this.#at += 1 + length;
    return true;
  }

  /** Writes the bytes without a length prefix. */
  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  /**
   * Runs `write` and returns the message, whose bytes the writer does not touch again. If `write`
   * throws, the partial message is discarded.
   */
  message(write: (writer: ByteWriter) => void): Uint8Array {
    try {
      write(this);
      return this.#at < MIN_UNCOPIED_BYTES || this.#at * 2 < this.#buffer.length
        ? copyOf(this.#buffer, this.#at)
        : this.#detachBuffer();
    } finally {
      this.#reset();
    }
  }

  /** Returns the buffer, which is at least half full, as the message and allocates a new one. */
  #detachBuffer(): Uint8Array {
    const message = this.#buffer.subarray(0, this.#at);
    this.#buffer = Buffer.allocUnsafeSlow(this.#buffer.length);
    return message;
  }

  #reset(): void {
    this.#at = 0;
    if (this.#buffer.length > MAX_RETAINED_BYTES)
      this.#buffer = Buffer.allocUnsafeSlow(INITIAL_BYTES);
  }

  #reserve(bytes: number): void {
    const needed = this.#at + bytes;
    if (needed <= this.#buffer.length) return;
    if (needed > this.#maxBytes) {
      throw new KvError(this.#overflow, `the encoded message exceeds ${this.#maxBytes} bytes`);
    }
    // Never grow beyond the limit, so that rejecting a message does not depend on earlier ones.
    const doubled = Math.min(2 * this.#buffer.length, this.#maxBytes);
    const larger = Buffer.allocUnsafeSlow(Math.max(needed, doubled));
    this.#buffer.copy(larger, 0, 0, this.#at);
    this.#buffer = larger;
  }
}

function copyOf(buffer: Buffer, length: number): Uint8Array {
  if (length <= SMALL_BYTES) return Uint8Array.prototype.slice.call(buffer, 0, length);
  const copy = Buffer.allocUnsafe(length);
  buffer.copy(copy, 0, 0, length);
  return copy;
}
