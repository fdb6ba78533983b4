import { RecordsError, type TextReadingOptions } from "@quorate/records";
import type { DroppedInput } from "../connector.ts";
import { StreamError } from "../stream-error.ts";
import { reasonOf } from "./failures.ts";

/**
 * Called with each record that cannot be decoded, for example to write it to a dead-letter queue.
 * The source then skips the record, and the run counts it. Without this callback, the source fails
 * with `invalid-record`. After a crash, it may be called again for the same record.
 */
export type OnInvalid<Raw> = (error: StreamError, raw: Raw) => void;

/** Counts the records that a source passes to `onInvalid`, for `Batch.dropped`. */
export class InvalidRecords<Raw> {
  /** Counts a record and calls the user's callback. `undefined` if the user passed none. */
  readonly onInvalid: OnInvalid<Raw> | undefined;
  #dropped: { invalid?: number; skipped?: number; readonly reason: string } | undefined;

  constructor(onInvalid: OnInvalid<Raw> | undefined) {
    this.onInvalid =
      onInvalid &&
      ((error, raw) => {
        try {
          onInvalid(error, raw);
        } catch (cause) {
          // As a `StreamError`, it is not mistaken for a connection error and retried.
          if (cause instanceof StreamError) throw cause;
          const message = `onInvalid threw: ${reasonOf(cause)}. It was called for ${error.message}`;
          throw new StreamError("invalid-record", message, { cause });
        }
        this.#dropped ??= { reason: error.message };
        this.#dropped.invalid = (this.#dropped.invalid ?? 0) + 1;
      });
  }

  /** Counts the title rows above the header of a CSV input. */
  skipTitles(name: string, rows: number): void {
    if (rows === 0) return;
    this.#dropped ??= { reason: `${name}: rows above the header` };
    this.#dropped.skipped = rows;
  }

  /** Returns the count since the previous call, or `undefined` if no record was dropped. */
  take(): DroppedInput | undefined {
    const dropped = this.#dropped;
    this.#dropped = undefined;
    return dropped;
  }
}

/**
 * Decodes a batch of messages.
 *
 * @param placeOf Describes the location of a message, for errors.
 * @throws {StreamError} `invalid-record` if `decode` throws and there is no `onInvalid`.
 */
export function decodeAll<Raw, T>(
  raws: Iterable<Raw>,
  decode: (raw: Raw) => T,
  placeOf: (raw: Raw) => string,
  onInvalid?: OnInvalid<Raw>,
): T[] {
  const records: T[] = [];
  for (const raw of raws) {
    try {
      records.push(decode(raw));
    } catch (cause) {
      const text = `${placeOf(raw)}: ${reasonOf(cause)}`;
      const advice = onInvalid ? "" : ". Fix decode, or set onInvalid to skip such records";
      const error = new StreamError("invalid-record", `${text}${advice}`, { cause });
      if (!onInvalid) throw error;
      onInvalid(error, raw);
    }
  }
  return records;
}

/** Adapts a source's `onInvalid` for `TextReading`. Errors start with `name`. */
export function onInvalidOf(
  name: string,
  onInvalid: OnInvalid<string> | undefined,
): TextReadingOptions<unknown>["onInvalid"] {
  return onInvalid && ((error, raw) => onInvalid(invalidRecord(name, error), raw));
}

/** Converts a `RecordsError` to `invalid-record`, and returns any other error unchanged. */
export function sourceError(name: string, error: unknown): unknown {
  return error instanceof RecordsError ? invalidRecord(name, error) : error;
}

function invalidRecord(name: string, error: RecordsError): StreamError {
  const { place, reason } = error;
  const where =
    place && (place.line === undefined ? `, byte ${place.offset}` : `, line ${place.line}`);
  const cause = error.cause ?? error;
  return new StreamError("invalid-record", `${name}${where ?? ""}: ${reason}`, { cause });
}
