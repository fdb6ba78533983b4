import { isAscii, isUtf8 } from "node:buffer";
import { INVALID_TEXT } from "./invalid-text.ts";
import { RecordsError } from "./records-error.ts";

/** Buffer's decoding methods. They accept any Uint8Array, which saves creating a view per call. */
interface Slices {
  latin1Slice(this: Uint8Array, start: number, end: number): string;
  utf8Slice(this: Uint8Array, start: number, end: number): string;
}
const slices = Buffer.prototype as unknown as Slices;

export type Encoding = "ascii" | "utf8" | "other";

export function encodingOf(bytes: Uint8Array): Encoding {
  return isAscii(bytes) ? "ascii" : isUtf8(bytes) ? "utf8" : "other";
}

/** Decodes whole characters of valid text. */
export function decoded(bytes: Uint8Array, encoding: Encoding, start: number, end: number): string {
  return encoding === "ascii"
    ? slices.latin1Slice.call(bytes, start, end)
    : slices.utf8Slice.call(bytes, start, end);
}

/** Byte ranges of one buffer, in ascending order. */
export interface Ranges {
  readonly bytes: Uint8Array;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly count: number;
}

/**
 * Decodes the records of a batch to strings. The first call of `text` validates the whole batch,
 * which costs a fraction of validating each record, and nothing if vectors serve all records.
 */
export class RecordTexts {
  #bytes: Uint8Array = new Uint8Array();
  #start = 0;
  #limit = 0;
  /** The encoding of the batch, once known. With "other", some records may still be valid UTF-8. */
  #encoding: Encoding | undefined;

  /** Selects the batch that `text` reads from. */
  use({ bytes, starts, ends, count }: Ranges): void {
    this.#bytes = bytes;
    this.#start = starts[0] ?? 0;
    this.#limit = count === 0 ? 0 : ends[count - 1]!;
    this.#encoding = undefined;
  }

  /** @throws {RecordsError} `invalid-record` if the bytes are not UTF-8. */
  text(start: number, end: number): string {
    const bytes = this.#bytes;
    this.#encoding ??= encodingOf(bytes.subarray(this.#start, this.#limit));
    if (this.#encoding === "ascii") return slices.latin1Slice.call(bytes, start, end);
    const isText =
      this.#encoding === "utf8" ? this.#isAligned(start, end) : isUtf8(bytes.subarray(start, end));
    if (isText) return slices.utf8Slice.call(bytes, start, end);
    throw new RecordsError("invalid-record", `the record ${INVALID_TEXT}`);
  }

  /** A range of valid UTF-8 is itself valid if it starts and ends at character boundaries. */
  #isAligned(start: number, end: number): boolean {
    const bytes = this.#bytes;
    return (
      (start === end || !isContinuationByte(bytes[start]!)) &&
      (end === this.#limit || !isContinuationByte(bytes[end]!))
    );
  }
}

function isContinuationByte(byte: number): boolean {
  return (byte & 0xc0) === 0x80;
}
