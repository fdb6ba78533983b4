import { isAscii, isUtf8 } from "node:buffer";
import { INVALID_TEXT } from "./invalid-text.ts";
import { RecordsError } from "./records-error.ts";

/** Buffer's decoding methods. They accept any Uint8Array, which saves creating a view per call. */
interface Slices {
  latin1Slice(this: Uint8Array, start: number, end: number): string;
  utf8Slice(this: Uint8Array, start: number, end: number): string;
}
const slices = Buffer.prototype as unknown as Slices;

/** Byte ranges of one buffer, in ascending order. */
export interface Ranges {
  readonly bytes: Uint8Array;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly count: number;
}

/**
 * Decodes the records of a batch to strings. The batch is validated as a whole, which costs a
 * fraction of validating each record.
 */
export class RecordTexts {
  #bytes: Uint8Array = new Uint8Array();
  #limit = 0;
  /** The encoding of the batch. With "other", some of its records may still be valid UTF-8. */
  encoding: "ascii" | "utf8" | "other" = "ascii";

  /** Selects the batch that `text` reads from. */
  use({ bytes, starts, ends, count }: Ranges): void {
    this.#bytes = bytes;
    this.#limit = count === 0 ? 0 : ends[count - 1]!;
    const all = bytes.subarray(starts[0], this.#limit);
    this.encoding = isAscii(all) ? "ascii" : isUtf8(all) ? "utf8" : "other";
  }

  /** @throws {RecordsError} `invalid-record` if the bytes are not UTF-8. */
  text(start: number, end: number): string {
    const bytes = this.#bytes;
    if (this.encoding === "ascii") return slices.latin1Slice.call(bytes, start, end);
    const isText =
      this.encoding === "utf8" ? this.#isAligned(start, end) : isUtf8(bytes.subarray(start, end));
    if (isText) return slices.utf8Slice.call(bytes, start, end);
    throw new RecordsError("invalid-record", `the record ${INVALID_TEXT}`);
  }

  /** Decodes whole characters from a copy of the batch's bytes, without validating them. */
  decoded(bytes: Uint8Array, start: number, end: number): string {
    return this.encoding === "ascii"
      ? slices.latin1Slice.call(bytes, start, end)
      : slices.utf8Slice.call(bytes, start, end);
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
