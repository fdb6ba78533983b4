import { ByteSink } from "../codec/bytes.ts";
import type { ReduceJob } from "../job/job.ts";
import { unescapeField } from "./line-escape.ts";
import { FieldReader, pairLine, PairLineWriter } from "./pair-lines.ts";

/** The table is written out when it reaches either limit. */
const MAX_KEYS = 200_000;
const MAX_BYTES = 32 * 1_024 * 1_024;

const LINE_FEED = 0x0a;

/**
 * Combines the values of lines that have the same key, in a table of bounded size. Keys are written
 * in the order of their first appearance, so sorted input gives sorted output.
 */
export class LineCombiner {
  readonly #job: ReduceJob;
  readonly #combine: (left: unknown, right: unknown) => unknown;
  readonly #writer: PairLineWriter;
  readonly #fields = new FieldReader();
  /** Values by the escaped key, decoded as Latin-1. */
  readonly #table = new Map<string, unknown>();
  /** An upper estimate of the table's encoded size. */
  #bytes = 0;

  /** @param output Receives the combined lines. */
  constructor(job: ReduceJob, combine: NonNullable<ReduceJob["combine"]>, output: ByteSink) {
    this.#job = job;
    this.#combine = combine;
    this.#writer = new PairLineWriter(job, output);
  }

  /** Adds one line, given without its line end. */
  add(bytes: Buffer, start: number, end: number): void {
    const { keyEnd, valueStart } = pairLine(bytes, start, end, false);
    const codec = this.#job.value;
    const key = bytes.toString("latin1", start, keyEnd);
    const value = this.#fields.valueCopy(codec, bytes, valueStart, end);
    const isKnown = this.#table.has(key);
    this.#table.set(key, isKnown ? this.#combine(this.#table.get(key), value) : value);
    // A combined value other than a number may grow by the size of each value.
    if (!isKnown || !codec.isNumeric) this.#bytes += end - start;
    if (this.#table.size >= MAX_KEYS || this.#bytes >= MAX_BYTES) this.flush();
  }

  /** Adds all lines of `lines`, and empties it. */
  takeLines(lines: ByteSink): void {
    const bytes = Buffer.from(lines.bytes.buffer, lines.bytes.byteOffset, lines.length);
    for (let start = 0; start < bytes.length;) {
      const end = bytes.indexOf(LINE_FEED, start);
      this.add(bytes, start, end);
      start = end + 1;
    }
    lines.length = 0;
  }

  /** Writes a line for each key, and empties the table. */
  flush(): void {
    const key = new ByteSink();
    for (const [escaped, value] of this.#table) {
      key.length = 0;
      unescapeField(Buffer.from(escaped, "latin1"), 0, escaped.length, key);
      this.#writer.writeBytes(key.bytes, 0, key.length, value);
    }
    this.#table.clear();
    this.#bytes = 0;
  }
}
