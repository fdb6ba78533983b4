import { asBuffer, type ByteString } from "../byte-string.ts";
import { KvError } from "../kv-error.ts";
import { CODEC_VERSION } from "./wire-numbers.ts";

/** Reads the output of `ByteWriter`. Throws `malformed` for any other input. */
export class ByteReader {
  readonly #buffer: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#buffer = asBuffer(bytes);
  }

  get remaining(): number {
    return this.#buffer.length - this.#at;
  }

  byte(): number {
    const byte = this.#buffer[this.#at++];
    if (byte === undefined) throw malformed("unexpected end of input");
    return byte;
  }

  varint(): number {
    let byte = this.byte();
    if (byte < 0x80) return byte;
    let value = byte & 0x7f;
    let weight = 1;
    do {
      byte = this.byte();
      weight *= 128;
      value += (byte & 0x7f) * weight;
      if (value > Number.MAX_SAFE_INTEGER) throw malformed("a number is above 2^53 - 1");
    } while (byte >= 0x80);
    // Reject overlong encodings, so that equal commands have equal bytes.
    if (byte === 0) throw malformed("a number has an overlong encoding");
    return value;
  }

  uint32(): number {
    this.#require(4);
    this.#at += 4;
    return this.#buffer.readUInt32LE(this.#at - 4);
  }

  /**
   * Reads the length of a list. Each item takes at least a byte, so the length is bounded by the
   * input.
   */
  count(): number {
    const count = this.varint();
    this.#require(count);
    return count;
  }

  byteString(): ByteString {
    const start = this.#skip(this.varint());
    return start === this.#at ? "" : this.#buffer.toString("latin1", start, this.#at);
  }

  /** Reads length-prefixed bytes without copying them. */
  bytes(): Uint8Array {
    const start = this.#skip(this.varint());
    return this.#buffer.subarray(start, this.#at);
  }

  /** Reads length-prefixed bytes into a new buffer, which the application may modify or retain. */
  copiedBytes(): Uint8Array {
    const view = this.bytes();
    const copy = Buffer.allocUnsafe(view.length);
    copy.set(view);
    return copy;
  }

  utf8(): string {
    const start = this.#skip(this.varint());
    return this.#buffer.toString("utf8", start, this.#at);
  }

  /** Reads a byte as an index into `names`. */
  oneOf<T>(names: readonly T[]): T {
    const name = names[this.byte()];
    if (name === undefined) throw malformed("unknown enumeration value");
    return name;
  }

  /** Reads all remaining bytes without copying them. */
  rest(): Uint8Array {
    const start = this.#skip(this.remaining);
    return this.#buffer.subarray(start, this.#at);
  }

  /** Throws if any bytes remain. */
  end(): void {
    if (this.remaining !== 0) throw malformed(`${this.remaining} trailing bytes`);
  }

  #skip(bytes: number): number {
    this.#require(bytes);
    const start = this.#at;
    this.#at += bytes;
    return start;
  }

  #require(bytes: number): void {
    if (bytes > this.remaining) throw malformed("unexpected end of input");
  }
}

export function malformed(why: string): KvError {
  return new KvError("malformed", `malformed kv message: ${why}`);
}

/**
 * Checks the codec version at the start of a message, and returns a reader for the rest.
 *
 * @throws {KvError} `malformed`, `unsupported-version`.
 */
export function versionedReader(bytes: Uint8Array): ByteReader {
  const reader = new ByteReader(bytes);
  const version = reader.byte();
  if (version === CODEC_VERSION) return reader;
  throw new KvError(
    "unsupported-version",
    `the message has codec version ${version}, but only ${CODEC_VERSION} is supported`,
  );
}
