import { ReplicationError } from "../replication-error.ts";

const DECODER = new TextDecoder();
/** Up to this length, a loop over ASCII takes a quarter of the time of a `TextDecoder`. */
const SHORT_BYTES = 32;
/** Converts floats. A `DataView` per reader would cost more than reading a small message. */
const FLOAT = new DataView(new ArrayBuffer(8));

/**
 * Decodes the fields that a `ByteWriter` wrote. Input is not trusted: for truncated or invalid data
 * it throws the error that `failure` creates, by default a `ReplicationError` with the code
 * `corrupt`.
 *
 * @internal
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #failure: (reason: string) => Error;
  #at = 0;

  constructor(bytes: Uint8Array, failure: (reason: string) => Error = corrupt) {
    this.#bytes = bytes;
    this.#failure = failure;
  }

  byte(): number {
    return this.#bytes[this.#advance(1)]!;
  }

  /** Reads an integer from 0 to 2^53 − 1. */
  number(): number {
    const number = this.float();
    // V8 stores a small integer inline, whereas a float needs a heap allocation.
    const small = number | 0;
    if (small === number && small >= 0) return small;
    if (Number.isSafeInteger(number) && number >= 0) return number;
    throw this.#failure(`${number} is not a non-negative integer`);
  }

  /** Reads any 64-bit float. */
  float(): number {
    const at = this.#advance(8);
    FLOAT.setInt32(0, int32At(this.#bytes, at), true);
    FLOAT.setInt32(4, int32At(this.#bytes, at + 4), true);
    return FLOAT.getFloat64(0, true);
  }

  name(): string {
    return this.#text(this.byte());
  }

  /** Reads a string of any length. */
  text(): string {
    return this.#text(this.#length());
  }

  /** Reads length-prefixed bytes, as a view of the input. */
  bytes(): Uint8Array {
    return this.raw(this.#length());
  }

  /** Reads `length` bytes, as a view of the input. */
  raw(length: number): Uint8Array {
    const at = this.#advance(length);
    return this.#bytes.subarray(at, at + length);
  }

  /** Reads the remaining bytes, as a view of the input. */
  rest(): Uint8Array {
    const at = this.#at;
    this.#at = this.#bytes.length;
    return this.#bytes.subarray(at);
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  /** Throws if any bytes remain. Call it after the last field. */
  end(): void {
    const left = this.#bytes.length - this.#at;
    if (left > 0) throw this.#failure(`${left} bytes follow the last field`);
  }

  #length(): number {
    return int32At(this.#bytes, this.#advance(4)) >>> 0;
  }

  #text(length: number): string {
    const start = this.#advance(length);
    const end = start + length;
    if (length > SHORT_BYTES) return DECODER.decode(this.#bytes.subarray(start, end));
    let text = "";
    for (let at = start; at < end; at++) {
      const byte = this.#bytes[at]!;
      if (byte >= 0x80) return DECODER.decode(this.#bytes.subarray(start, end));
      text += String.fromCharCode(byte);
    }
    return text;
  }

  #advance(length: number): number {
    const at = this.#at;
    this.#at += length;
    if (this.#at <= this.#bytes.length) return at;
    throw this.#failure(`expected ${this.#at} bytes, but found only ${this.#bytes.length}`);
  }
}

function int32At(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}

function corrupt(reason: string): Error {
  return new ReplicationError("corrupt", reason);
}
