import { ReplicationError } from "../replication-error.ts";

const DECODER = new TextDecoder();
/** Up to this length, a loop over ASCII takes a quarter of the time of a `TextDecoder`. */
const SHORT_BYTES = 32;
/**
 * A cache of short strings, indexed by a hash of their bytes. V8 looks up a property faster with a
 * string instance that it has already used as a key.
 */
const RECENT_TEXTS: string[] = Array.from({ length: 1_024 }, () => "");
/** The bytes of each of those strings, which are compared faster than its characters. */
const RECENT_BYTES = new Uint8Array(RECENT_TEXTS.length * SHORT_BYTES);
/**
 * A reusable array of character codes for each short length. It lets a string be created in one
 * call, whereas V8 would later have to flatten one that was built by appending.
 */
const CODES: readonly number[][] = Array.from({ length: SHORT_BYTES + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
);
/** Converts floats. A `DataView` per reader would cost more than reading a small message. */
const FLOAT = new DataView(new ArrayBuffer(8));

/**
 * Decodes the fields that a `ByteWriter` wrote. Input is not trusted: for truncated or invalid data
 * it throws the error that `failure` creates, by default a `ReplicationError` with the code
 * `corrupt`.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #failure: (reason: string) => Error;
  #at = 0;
  #end: number;

  constructor(bytes: Uint8Array, failure: (reason: string) => Error = corrupt) {
    this.#bytes = bytes;
    this.#failure = failure;
    this.#end = bytes.length;
  }

  /** Reads only the input from `start` up to `end`, which costs less than a view of it. */
  within(start: number, end: number): this {
    this.#at = start;
    this.#end = end;
    return this;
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

  /** Reads a string of up to 255 bytes, whose length prefix is one byte. */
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
    this.#at = this.#end;
    return this.#bytes.subarray(at, this.#end);
  }

  /** Same as `rest`, without reading them. */
  peek(): Uint8Array {
    return this.#bytes.subarray(this.#at, this.#end);
  }

  skip(length: number): this {
    this.#advance(length);
    return this;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#end;
  }

  /** Throws if any bytes remain. Call it after the last field. */
  end(): void {
    const left = this.#end - this.#at;
    if (left > 0) throw this.#failure(`${left} bytes follow the last field`);
  }

  #length(): number {
    return int32At(this.#bytes, this.#advance(4)) >>> 0;
  }

  #text(length: number): string {
    const start = this.#advance(length);
    const text = length <= SHORT_BYTES ? shortAscii(this.#bytes, start, length) : undefined;
    return text ?? DECODER.decode(this.#bytes.subarray(start, start + length));
  }

  #advance(length: number): number {
    const at = this.#at;
    this.#at += length;
    if (this.#at <= this.#end) return at;
    throw this.#failure(`expected ${this.#at} bytes, but found only ${this.#end}`);
  }
}

/** Returns undefined if a byte is not ASCII. */
function shortAscii(bytes: Uint8Array, start: number, length: number): string | undefined {
  if (length === 0) return "";
  // A few bytes tell most strings apart, and a collision only costs a new string.
  const last = start + length - 1;
  const ends = bytes[start]! * 251 + bytes[last]! * 17 + bytes[length > 1 ? last - 1 : last]! * 83;
  const slot =
    (ends + bytes[start + (length >> 1)]! * 7 + length * 131) & (RECENT_TEXTS.length - 1);
  const offset = slot * SHORT_BYTES;
  let same = 0;
  while (same < length && RECENT_BYTES[offset + same] === bytes[start + same]) same++;
  if (same === length && RECENT_TEXTS[slot]!.length === length) return RECENT_TEXTS[slot];
  const codes = CODES[length]!;
  RECENT_TEXTS[slot] = "";
  for (let at = 0; at < length; at++) {
    const byte = bytes[start + at]!;
    if (byte >= 0x80) return undefined;
    codes[at] = RECENT_BYTES[offset + at] = byte;
  }
  return (RECENT_TEXTS[slot] = String.fromCharCode(...codes));
}

function int32At(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}

function corrupt(reason: string): Error {
  return new ReplicationError("corrupt", reason);
}
