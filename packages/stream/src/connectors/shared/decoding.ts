import { checkNesting } from "@quorate/records/internal";
import { RecordsError } from "@quorate/records";
import type { TextReading, TextReadingOptions } from "@quorate/records/internal";
import { emitWarning } from "@quorate/runtime/internal";
import { SLOW_CALL_MS } from "../../async/async-map.ts";
import { isPromiseLike } from "../../base/is-promise-like.ts";
import type { RecordLocation } from "../../base/record-location.ts";
import { StreamError } from "../../base/stream-error.ts";
import type { DroppedInput } from "../../core/sources/batch.ts";
import { isOutage, outageError, reasonOf } from "./failures.ts";

/**
 * Called with each record that cannot be decoded, for example to write it to a dead-letter queue.
 * The source then skips the record, and the run counts it. Without this callback, the source fails
 * with `invalid-record`. After a crash or `stop()`, it may be called again for the same record.
 *
 * If it returns a promise, the source waits for it before passing on the batch. If it throws or
 * rejects, the source fails.
 */
export type OnInvalid<Raw> = (error: StreamError, raw: Raw) => unknown;

/** Counts the records that a source passes to `onInvalid`, for `Batch.dropped`. */
export class InvalidRecords<Raw> {
  /** Counts a record and calls the user's callback. `undefined` if the user passed none. */
  readonly onInvalid: OnInvalid<Raw> | undefined;
  #dropped: { invalid?: number; skipped?: number; readonly reason: string } | undefined;
  /** The promises that `onInvalid` has returned. Each resolves to its error, if it has one. */
  readonly #pending: Promise<StreamError | undefined>[] = [];

  constructor(onInvalid: OnInvalid<Raw> | undefined) {
    this.onInvalid =
      onInvalid &&
      ((error, raw) => {
        let result: unknown;
        try {
          result = onInvalid(error, raw);
        } catch (cause) {
          throw callbackError(error, cause);
        }
        if (isPromiseLike(result)) {
          const onRejected = (cause: unknown): StreamError => callbackError(error, cause);
          this.#pending.push(Promise.resolve(result).then(() => undefined, onRejected));
        }
        this.#dropped ??= { reason: error.message };
        this.#dropped.invalid = (this.#dropped.invalid ?? 0) + 1;
      });
  }

  /** Counts the title rows above the header of a CSV input. */
  skipTitles(name: string, { skippedRows }: TextReading<unknown>): void {
    if (skippedRows === 0) return;
    this.#dropped ??= { reason: `${name}: rows above the header` };
    this.#dropped.skipped = skippedRows;
  }

  /**
   * Returns the count since the previous call, or `undefined` if no record was dropped. It waits
   * for `onInvalid`, so that no checkpoint passes a record that the callback has not handled.
   *
   * @throws {StreamError} `invalid-record` if `onInvalid` rejected.
   */
  async take(): Promise<DroppedInput | undefined> {
    const dropped = this.#dropped;
    this.#dropped = undefined;
    for (const pending of this.#pending.splice(0)) {
      const error = await pending;
      if (error) throw error;
    }
    return dropped;
  }
}

/** As a `StreamError`, a failure of `onInvalid` is not mistaken for a connection error. */
function callbackError(invalid: StreamError, cause: unknown): StreamError {
  if (cause instanceof StreamError) return cause;
  const message = `onInvalid threw: ${reasonOf(cause)}. It was called for ${invalid.message}`;
  return new StreamError("invalid-record", message, { cause });
}

/**
 * Decodes a batch of messages, one at a time and in order.
 *
 * @param placeOf Describes the location of a message, for errors.
 * @param locate Returns the `place` of the message with this index.
 * @throws {StreamError} `invalid-record` if `decode` fails and there is no `onInvalid`;
 *   `unavailable`.
 */
export async function decodeAll<Raw, T>(
  raws: Iterable<Raw>,
  decode: (raw: Raw) => T | PromiseLike<T>,
  placeOf: (raw: Raw) => string,
  locate: (raw: Raw, index: number) => RecordLocation,
  onInvalid?: OnInvalid<Raw>,
): Promise<T[]> {
  const records: T[] = [];
  let current: Raw;
  let hangTimer: NodeJS.Timeout | undefined;
  const warnOfHang = (): void =>
    emitWarning(
      "QUORATE_STREAM_SLOW_CALL",
      `decode has not settled for two minutes at ${placeOf(current)}; give its calls a timeout`,
      { place: placeOf(current) },
    );
  try {
    for (current of raws) {
      let decoded: T | PromiseLike<T> | undefined;
      try {
        decoded = decode(current);
        if (isPromiseLike(decoded))
          hangTimer = hangTimer?.refresh() ?? setTimeout(warnOfHang, SLOW_CALL_MS).unref();
        const record = isPromiseLike(decoded) ? await decoded : decoded;
        checkNesting(record);
        records.push(record);
      } catch (cause) {
        if (isPromiseLike(decoded) && isOutage(cause)) throw outageError("decode", cause);
        const text = `${placeOf(current)}: ${reasonOf(cause)}`;
        const advice = onInvalid ? "" : ". Fix decode, or set onInvalid to skip such records";
        const error = new StreamError("invalid-record", `${text}${advice}`, {
          cause,
          place: locate(current, records.length),
        });
        if (!onInvalid) throw error;
        onInvalid(error, current);
      }
    }
  } finally {
    clearTimeout(hangTimer);
  }
  return records;
}

/** A text that a source reads. */
export interface TextInput extends Pick<RecordLocation, "source" | "split"> {
  /** Starts the message of each error. */
  readonly name: string;
}

/** Adapts a source's `onInvalid` for `TextReading`. */
export function onInvalidOf(
  input: TextInput,
  onInvalid: OnInvalid<string> | undefined,
): TextReadingOptions<unknown>["onInvalid"] {
  return onInvalid && ((error, raw) => onInvalid(invalidRecord(input, error), raw));
}

/** Converts a `RecordsError` to `invalid-record`, and returns any other error unchanged. */
export function sourceError(input: TextInput, error: unknown): unknown {
  return error instanceof RecordsError ? invalidRecord(input, error) : error;
}

function invalidRecord({ name, source, split }: TextInput, error: RecordsError): StreamError {
  const { offset, line } = error.place ?? {};
  const where =
    offset !== undefined && (line === undefined ? `, byte ${offset}` : `, line ${line}`);
  // As in the position of a file, `line` counts the lines before the record.
  const position = where
    ? { at: offset, ...(line !== undefined && { line: line - 1 }) }
    : undefined;
  return new StreamError("invalid-record", `${name}${where || ""}: ${error.reason}`, {
    cause: error.cause ?? error,
    place: { source, split, position, index: 0 },
  });
}
