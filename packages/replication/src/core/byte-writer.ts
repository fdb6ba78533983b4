const FIRST_BYTES = 128;
const MAX_NAME_BYTES = 255;
const ENCODER = new TextEncoder();
/** Up to here a loop over ASCII takes less time than a `TextEncoder`. */
const SHORT_CHARACTERS = 32;
/** Of UTF-8, for a character of UTF-16. */
const MAX_BYTES_PER_CHARACTER = 3;

/**
 * Writes the fields of messages and records one after the other, little end first, for a `ByteReader`.
 * Its memory grows as needed; where the length is known, `firstBytes` has it at once.
 *
 * @internal
 */
export class ByteWriter {
  #bytes: Uint8Array;
  #view: DataView;
  #at = 0;

  constructor(firstBytes: number = FIRST_BYTES) {
    this.#bytes = new Uint8Array(firstBytes);
    this.#view = new DataView(this.#bytes.buffer);
  }

  byte(value: number): this {
    const at = this.#room(1);
    this.#bytes[at] = value;
    return this;
  }

  /** As a 64-bit float: whole numbers are exact up to 2^53. */
  number(value: number): this {
    const at = this.#room(8);
    this.#view.setFloat64(at, value, true);
    return this;
  }

  /** A name of up to 255 bytes of UTF-8, its length first. */
  name(value: string): this {
    const at = this.#room(1 + Math.min(MAX_BYTES_PER_CHARACTER * value.length, MAX_NAME_BYTES));
    const written = encodeText(value, this.#bytes, at + 1, this.#at);
    this.#bytes[at] = written;
    this.#at = at + 1 + written;
    return this;
  }

  /** A text of any length, as UTF-8, its length first, in 32 bits. */
  text(value: string): this {
    const at = this.#room(4 + MAX_BYTES_PER_CHARACTER * value.length);
    const written = encodeText(value, this.#bytes, at + 4, this.#at);
    this.#view.setUint32(at, written, true);
    this.#at = at + 4 + written;
    return this;
  }

  /** Bytes, their length first, in 32 bits. */
  bytes(value: Uint8Array): this {
    const at = this.#room(4 + value.length);
    this.#view.setUint32(at, value.length, true);
    this.#bytes.set(value, at + 4);
    return this;
  }

  /** Bytes without their length. */
  raw(value: Uint8Array): this {
    const at = this.#room(value.length);
    this.#bytes.set(value, at);
    return this;
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#at;
  }

  /** Forgets what was written from `length` on. */
  cutTo(length: number): void {
    this.#at = Math.min(this.#at, length);
  }

  /** What was written; the writer is to be used no more. */
  finish(): Uint8Array {
    return this.#at === this.#bytes.length ? this.#bytes : this.since(0);
  }

  /** What was written from `start` on, in the writer's own memory: until `cutTo` goes below it. */
  since(start: number): Uint8Array {
    return this.#bytes.subarray(start, this.#at);
  }

  /** Makes room and returns where it begins. */
  #room(length: number): number {
    const at = this.#at;
    this.#at += length;
    if (this.#at > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(this.#at, 2 * this.#bytes.length));
      larger.set(this.#bytes);
      this.#bytes = larger;
      this.#view = new DataView(larger.buffer);
    }
    return at;
  }
}

/** Returns the bytes written from `start` on; what does not fit before `end` is left out. */
function encodeText(value: string, into: Uint8Array, start: number, end: number): number {
  if (value.length <= SHORT_CHARACTERS && isAscii(value)) {
    for (let at = 0; at < value.length; at++) into[start + at] = value.charCodeAt(at);
    return value.length;
  }
  return ENCODER.encodeInto(value, into.subarray(start, end)).written;
}

function isAscii(value: string): boolean {
  for (let at = 0; at < value.length; at++) if (value.charCodeAt(at) >= 0x80) return false;
  return true;
}
