import { is, messageOf } from "@quorate/runtime/options/internal";
import { shown } from "../codec/codec.ts";
import { MapReduceError, type RecordLocation, validate } from "../mapreduce-error.ts";
import { checkAborted } from "../check-aborted.ts";
import {
  BATCH_BYTES,
  MAX_BATCH_RECORDS,
  type Input,
  readMergedSplit,
  type ReadOptions,
  type RecordBatch,
  type Split,
  type SplitOptions,
} from "./input.ts";

/** Reads a data source such as a table, a queue or an API for `customInput`. */
export interface CustomReader {
  /** Divides the data into splits, each read by one task. The reader defines what a split means. */
  splits(options: SplitOptions): readonly Split[] | Promise<readonly Split[]>;
  /** Yields the records of one split. The order must be the same on every call. */
  read(
    split: Split,
    options: { readonly signal?: AbortSignal },
  ): AsyncIterable<string | Uint8Array>;
}

/**
 * Creates an input from async iterables of strings or bytes. Strings are encoded as UTF-8. A
 * record's offset is the total size of the records before it in its split. An error that the
 * reader throws becomes the `cause` of an `invalid-input` error.
 */
export function customInput(reader: CustomReader): Input {
  validate.argument("the argument of customInput", reader, READER);
  const readOne = (split: Split, options: ReadOptions) => readBatches(reader, split, options);
  return {
    splits: async (options) => {
      try {
        const splits = await reader.splits(options);
        validate.argument("splits()", splits, SPLITS);
        return splits;
      } catch (error) {
        throw readerError("cannot split the custom input", error);
      }
    },
    read: (split, options) => readMergedSplit(split, options, readOne),
  };
}

const READER = is.object("an object with the methods splits and read", ["splits", "read"]);
const SPLITS = is.arrayOf(is.object("a split such as { file, start, end }"));

async function* readBatches(
  reader: CustomReader,
  split: Split,
  { maxRecordBytes, onTooLarge, signal }: ReadOptions,
): AsyncIterable<RecordBatch> {
  const batch = new GrowingBatch();
  let offset = 0;
  try {
    for await (const record of reader.read(split, signal ? { signal } : {})) {
      checkAborted(signal);
      const bytes = typeof record === "string" ? Buffer.from(record) : record;
      if (!is.bytes.accepts(bytes)) {
        const advice = "convert objects with JSON.stringify";
        throw new TypeError(`read() must yield strings or bytes, not ${shown(record)}; ${advice}`);
      }
      const isTooLarge = bytes.length > maxRecordBytes;
      if (isTooLarge && !onTooLarge) throw tooLarge(split, offset, bytes.length, maxRecordBytes);
      if ((isTooLarge || !batch.fits(bytes.length)) && batch.count > 0) {
        yield batch;
        batch.clear();
      }
      if (isTooLarge) onTooLarge?.(offset, bytes.length);
      else batch.add(bytes, offset);
      offset += bytes.length;
    }
  } catch (error) {
    throw readerError(`cannot read ${split.file}`, error, { file: split.file, offset });
  }
  if (batch.count > 0) yield batch;
}

/** Copies records into one buffer, which grows only for a single record that does not fit. */
class GrowingBatch implements RecordBatch {
  bytes: Uint8Array = new Uint8Array(BATCH_BYTES);
  readonly starts: Uint32Array = new Uint32Array(MAX_BATCH_RECORDS);
  readonly ends: Uint32Array = new Uint32Array(MAX_BATCH_RECORDS);
  count = 0;
  offset = 0;
  #filled = 0;

  fits(length: number): boolean {
    return this.count < MAX_BATCH_RECORDS && this.#filled + length <= this.bytes.length;
  }

  add(record: Uint8Array, offset: number): void {
    if (this.count === 0) this.offset = offset;
    if (record.length > this.bytes.length) this.bytes = new Uint8Array(record.length);
    this.bytes.set(record, this.#filled);
    this.starts[this.count] = this.#filled;
    this.#filled += record.length;
    this.ends[this.count] = this.#filled;
    this.count += 1;
  }

  clear(): void {
    this.count = 0;
    this.#filled = 0;
  }
}

function tooLarge(split: Split, offset: number, bytes: number, limit: number): MapReduceError {
  return new MapReduceError(
    "record-too-large",
    `a record of ${bytes} bytes is longer than maxRecordBytes, ${limit}`,
    { place: { file: split.file, offset } },
  );
}

function readerError(message: string, error: unknown, place?: RecordLocation): MapReduceError {
  if (error instanceof MapReduceError) return error;
  const options = { cause: error, place };
  return new MapReduceError("invalid-input", `${message}: ${messageOf(error)}`, options);
}
