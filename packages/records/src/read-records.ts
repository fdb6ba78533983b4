import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import { chunkSource } from "./byte-source.ts";
import { RECORD_FORMAT, type RecordFormat } from "./formats.ts";
import { RECORD_BYTES } from "./record-cutter.ts";
import { type RecordsError, validate } from "./records-error.ts";
import { TextReading, type TextReadingOptions } from "./text-reading.ts";

export interface ReadOptions {
  /** A longer record is rejected without being held in memory. @default 1 MiB */
  readonly maxRecordBytes?: number | undefined;
  /**
   * Called for each record that is invalid or too large, which is then skipped. `raw` is the text
   * of the record, or empty if it is too large. If it returns a promise, reading waits for it before
   * yielding more records, and throws if it rejects.
   *
   * @default the error is thrown
   */
  readonly onInvalid?: ((error: RecordsError, raw: string) => unknown) | undefined;
}

export const READ_OPTION_RULES: OptionRules<ReadOptions> = {
  maxRecordBytes: RECORD_BYTES,
  onInvalid: is.function,
};

const CHUNKS: Rule = {
  expected: "an async iterable of bytes, such as createReadStream(path)",
  accepts: (value) => typeof value === "object" && value !== null && Symbol.asyncIterator in value,
};

const READ_BYTES = 64 * 1_024;

/**
 * Reads the records of a file or stream, decompressing and decoding it as needed. The input is
 * closed when the iteration ends, fails or is abandoned.
 *
 * @example
 * ```ts
 * const orders = csvRows({ fields: { city: "text", total: "number" } });
 * for await (const { city, total } of readRecords(createReadStream("orders.csv"), orders)) {
 *   console.log(city, total);
 * }
 * ```
 * @throws {RecordsError} `invalid-option` immediately. The iteration throws the other codes.
 */
export function readRecords<T>(
  bytes: AsyncIterable<Uint8Array | string>,
  format: RecordFormat<T>,
  options?: ReadOptions,
): AsyncGenerator<T, void> {
  validate.argument("bytes", bytes, CHUNKS);
  validate.argument("format", format, RECORD_FORMAT);
  const { maxRecordBytes = 2 ** 20, onInvalid } = validate.options(
    "readRecords",
    options,
    READ_OPTION_RULES,
  );
  return iterate(bytes, { format, maxRecordBytes, onInvalid, readBytes: READ_BYTES, isLive: true });
}

async function* iterate<T>(
  bytes: AsyncIterable<Uint8Array | string>,
  options: TextReadingOptions<T>,
): AsyncGenerator<T, void> {
  const { onInvalid } = options;
  const pending: Promise<unknown>[] = [];
  const reading = await TextReading.open(
    () => chunkSource(bytes),
    { at: 0 },
    {
      ...options,
      onInvalid: onInvalid && ((error, raw) => keepPromise(onInvalid(error, raw), pending)),
    },
  );
  try {
    for (;;) {
      const records: T[] = [];
      try {
        if (!(await reading.read(records))) break;
      } catch (error) {
        // The records before an invalid one are delivered whether or not they share its chunk.
        await Promise.all(pending);
        yield* records;
        throw error;
      }
      await Promise.all(pending.splice(0));
      yield* records;
    }
    const last = reading.last();
    await Promise.all(pending);
    yield* last;
  } finally {
    reading.close();
  }
}

/** Adds a callback's result to `pending` if it may be a promise. */
function keepPromise(result: unknown, pending: Promise<unknown>[]): void {
  if (result === undefined) return;
  const promise = Promise.resolve(result);
  promise.catch(() => {}); // It may reject before it is awaited.
  pending.push(promise);
}
