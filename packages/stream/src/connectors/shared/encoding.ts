import { describeValue } from "@quorate/runtime/options/internal";
import { isPromiseLike } from "../../base/is-promise-like.ts";
import { StreamError } from "../../base/stream-error.ts";
import { describeRecord, isOutage, outageError, reasonOf } from "./failures.ts";

/**
 * Encodes records for a sink, one at a time and in order. Returns a promise only if `encode` does.
 *
 * @param problemOf Describes what is wrong with an encoded value, or returns `undefined`.
 * @throws {StreamError} `invalid-record`, with the record in its message; `unavailable`.
 */
export function encodeAll<T, R>(
  records: readonly T[],
  encode: (record: T) => R | PromiseLike<R>,
  problemOf: (encoded: R) => string | undefined,
): R[] | Promise<R[]> {
  const all: R[] = [];
  const add = (encoded: R): void => {
    const problem = problemOf(encoded);
    if (problem !== undefined) throw cannotEncode(records[all.length], problem);
    all.push(encoded);
  };
  const encodeRest = (): R[] | Promise<R[]> => {
    while (all.length < records.length) {
      const record = records[all.length] as T;
      let encoded: R | PromiseLike<R>;
      try {
        encoded = encode(record);
      } catch (cause) {
        throw cannotEncode(record, reasonOf(cause), cause);
      }
      if (isPromiseLike(encoded)) {
        const reject = (cause: unknown): never => {
          if (isOutage(cause)) throw outageError("encode", cause);
          throw cannotEncode(record, reasonOf(cause), cause);
        };
        return Promise.resolve(encoded).then(add, reject).then(encodeRest);
      }
      if (record instanceof Promise) throw promiseAsRecord();
      add(encoded);
    }
    return all;
  };
  return encodeRest();
}

function cannotEncode(record: unknown, problem: string, cause?: unknown): StreamError {
  const advice = "Fix encode, or filter out such records";
  const message = `cannot encode ${describeRecord(record)}: ${problem}. ${advice}`;
  return new StreamError("invalid-record", message, { cause });
}

/** A synchronous `encode` cannot see the value. `JSON.stringify` would write `{}`. */
function promiseAsRecord(): StreamError {
  const message = "a record is a promise, which a function returned; use asyncMap to await calls";
  return new StreamError("invalid-record", message);
}

/** The `problemOf` for a sink that writes strings and bytes. */
export function unlessStringOrBytes(encoded: unknown): string | undefined {
  if (typeof encoded === "string" || ArrayBuffer.isView(encoded)) return undefined;
  return `encode must return a string or bytes, not ${describeValue(encoded)}`;
}

/** Same as `String(value)`, but throws instead of returning `undefined` or `[object Object]`. */
export function strictString(value: unknown): string {
  if (typeof value === "string") return value;
  if (hasTextForm(value)) return String(value);
  throw new TypeError(`${describeValue(value)} is not text; use JSON.stringify to write objects`);
}

function hasTextForm(value: unknown): boolean {
  if (Array.isArray(value)) return value.every((item) => item === undefined || hasTextForm(item));
  if (value === undefined || typeof value === "function") return false;
  if (typeof value !== "object" || value === null || Buffer.isBuffer(value)) return true;
  const { toString } = value as { readonly toString?: () => string };
  return toString !== undefined && toString.call(value) !== Object.prototype.toString.call(value);
}
