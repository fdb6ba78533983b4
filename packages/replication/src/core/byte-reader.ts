import { ReplicationError } from "../replication-error.ts";

const DECODER = new TextDecoder();
/** Up to here a loop over ASCII takes a quarter of a `TextDecoder`'s time. */
const SHORT_BYTES = 32;

/**
 * Reads what a `ByteWriter` wrote, from wherever it comes. Past the end, and for what no writer writes,
 * it throws what `failure` makes of a reason: the caller's error, by default a `ReplicationError`
 * with the code `corrupt`.
 *
 * @internal
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #failure: (reason: string) => Error;
  #at = 0;

  constructor(bytes: Uint8Array, failure: (reason: string) => Error = corrupt) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#failure = failure;
  }

  byte(): number {
    return this.#bytes[this.#advance(1)]!;
  }

  /** A whole number from 0 to 2^53 − 1. */
  number(): number {
    const number = this.float();
    // As a small integer, a number takes no memory of its own in whatever keeps it.
    const small = number | 0;
    if (small === number && small >= 0) return small;
    if (Number.isSafeInteger(number) && number >= 0) return number;
    throw this.#failure(`${number} is not a whole number from 0`);
  }

  /** Any number. */
  float(): number {
    return this.#view.getFloat64(this.#advance(8), true);
  }

  name(): string {
    return this.#text(this.byte());
  }

  /** A text of any length. */
  text(): string {
    return this.#text(this.#length());
  }

  /** Shares the memory. */
  bytes(): Uint8Array {
    return this.raw(this.#length());
  }

  /** So many bytes; shares the memory. */
  raw(length: number): Uint8Array {
    const at = this.#advance(length);
    return this.#bytes.subarray(at, at + length);
  }

  /** All that is left; shares the memory. */
  rest(): Uint8Array {
    const at = this.#at;
    this.#at = this.#bytes.length;
    return this.#bytes.subarray(at);
  }

  /** Whether all was read. */
  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  /** To be called after the last field: there must be nothing more. */
  end(): void {
    const left = this.#bytes.length - this.#at;
    if (left > 0) throw this.#failure(`${left} bytes follow the last field`);
  }

  #length(): number {
    return this.#view.getUint32(this.#advance(4), true);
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
    throw this.#failure(`${this.#bytes.length} bytes end before byte ${this.#at}`);
  }
}

function corrupt(reason: string): Error {
  return new ReplicationError("corrupt", reason);
}
