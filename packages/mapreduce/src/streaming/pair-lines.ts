import { ByteSink } from "../codec/bytes.ts";
import type { Codec } from "../codec/codec.ts";
import { utf8, utf8Text } from "../codec/text.ts";
import type { ReduceJob } from "../job/job.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { escapeField, unescapeField } from "./line-escape.ts";
import type { MarkedPartitions } from "./streaming-partitions.ts";

const TAB = 0x09;
const NEWLINE = 0x0a;

/**
 * Writes each pair as a line of tab-separated fields, escaped by `escapeField`:
 *
 * 1. The key. If the job has a `partition`, a `PartitionField` precedes it within the same field.
 * 2. The secondary sort key, if the job has a `sort`.
 * 3. The value. A number is written in decimal.
 */
export class PairLineWriter {
  readonly #job: ReduceJob;
  readonly #encoded = new ByteSink();
  readonly #lines: ByteSink;
  readonly #marked: MarkedPartitions | undefined;

  /**
   * @param lines Receives the lines.
   * @param marked Omit it if the keys already start with their partition.
   */
  constructor(job: ReduceJob, lines: ByteSink, marked?: MarkedPartitions) {
    this.#job = job;
    this.#lines = lines;
    this.#marked = marked;
  }

  write(key: unknown, value: unknown): void {
    const { bytes, length } = this.#encode(this.#job.key, key);
    this.writeBytes(bytes, 0, length, value);
  }

  writeBytes(bytes: Uint8Array, start: number, end: number, value: unknown): void {
    const { sort, value: codec } = this.#job;
    const lines = this.#lines;
    const lineStart = lines.length;
    try {
      this.#marked?.field.write(this.#marked.partitioner(bytes, start, end), lines);
      escapeField(bytes, start, end, lines);
      this.#writeByte(TAB);
      if (sort) {
        this.#writeField(this.#encode(sort.codec, sort.by(value)));
        this.#writeByte(TAB);
      }
      const encoded = this.#encode(codec, value);
      // The codec has validated the number. Other programs can read its decimal form.
      if (codec.isNumeric) utf8.write(String(value), lines);
      else this.#writeField(encoded);
      this.#writeByte(NEWLINE);
    } catch (error) {
      lines.length = lineStart; // Remove the partial line.
      throw error;
    }
  }

  #encode(codec: Codec<unknown>, value: unknown): ByteSink {
    this.#encoded.length = 0;
    codec.write(value, this.#encoded);
    return this.#encoded;
  }

  #writeField({ bytes, length }: ByteSink): void {
    escapeField(bytes, 0, length, this.#lines);
  }

  #writeByte(byte: number): void {
    this.#lines.reserve(1);
    this.#lines.bytes[this.#lines.length++] = byte;
  }
}

/** The offsets of a line's fields. */
export interface PairLine {
  readonly keyEnd: number;
  /** The end of the secondary sort key, or `keyEnd` if there is none. */
  readonly orderEnd: number;
  readonly valueStart: number;
}

/** Finds the fields of a line. Other programs may omit an empty value and the tab before it. */
export function pairLine(
  bytes: Uint8Array,
  start: number,
  end: number,
  hasOrder: boolean,
): PairLine {
  const keyEnd = fieldEnd(bytes, start, end);
  const orderEnd = hasOrder ? fieldEnd(bytes, Math.min(keyEnd + 1, end), end) : keyEnd;
  return { keyEnd, orderEnd, valueStart: Math.min(orderEnd + 1, end) };
}

function fieldEnd(bytes: Uint8Array, start: number, end: number): number {
  let at = start;
  while (at < end && bytes[at] !== TAB) at++;
  return at;
}

/** Decodes value fields. */
export class FieldReader {
  readonly #bytes = new ByteSink();

  /** The result may be a view of a buffer that the next call overwrites. */
  value<T>(codec: Codec<T>, bytes: Uint8Array, start: number, end: number): T {
    if (codec.isNumeric) return parseNumber(bytes, start, end) as T;
    this.#unescape(bytes, start, end);
    return codec.read(this.#bytes.bytes, 0, this.#bytes.length);
  }

  /** Same as `value`, but the result stays valid. */
  valueCopy<T>(codec: Codec<T>, bytes: Uint8Array, start: number, end: number): T {
    if (codec.isNumeric) return parseNumber(bytes, start, end) as T;
    this.#unescape(bytes, start, end);
    const copy = new Uint8Array(this.#bytes.bytes.subarray(0, this.#bytes.length));
    return codec.read(copy, 0, copy.length);
  }

  #unescape(bytes: Uint8Array, start: number, end: number): void {
    this.#bytes.length = 0;
    unescapeField(bytes, start, end, this.#bytes);
  }
}

function parseNumber(bytes: Uint8Array, start: number, end: number): number {
  const text = utf8Text(bytes, start, end);
  const number = Number(text);
  if (text.trim() !== "" && (!Number.isNaN(number) || text === "NaN")) return number;
  throw new MapReduceError("bad-record", `a value is not a number: ${JSON.stringify(text)}`);
}
