import { inspect } from "node:util";
import { describeValue, messageOf } from "@quorate/runtime/options";
import { StreamError } from "../stream-error.ts";

/** Maximum length of a record or a reason that is quoted in a message. */
const MAX_QUOTED_CHARACTERS = 300;

/** Formats a record for an error message. */
export function describeRecord(record: unknown): string {
  const options = { breakLength: Infinity, maxArrayLength: 10, maxStringLength: 100 };
  return inspect(record, options).slice(0, MAX_QUOTED_CHARACTERS);
}

/**
 * Returns the reason for a failure, without a final period. A connection to a host with several
 * addresses fails with an `AggregateError` that has no message, so its errors are listed instead.
 */
export function reasonOf(error: unknown): string {
  const { message, code, errors } = Object(error) as Partial<AggregateError & { code: string }>;
  const each = Array.isArray(errors) ? errors.map(reasonOf).join(", ") : "";
  const reason = messageOf(message || each || code || error);
  return reason.slice(0, MAX_QUOTED_CHARACTERS).replace(/[.:\s]+$/, "");
}

/** Formats a URL for a message, without the credentials and the query, which may be secret. */
export function describeUrl(url: string): string {
  return url.replace(/^([^/@]*\/\/)?[^/]*@/, "$1").replace(/[?#].*/s, "");
}

/** Returns the error for a checkpointed position that another kind of source stored. */
export function foreignPosition(source: string, id: string): StreamError {
  const message =
    `the checkpoint has a position for source ${id} that ${source} did not store. ` +
    "Give the source a new ID, or start without the checkpoint";
  return new StreamError("incompatible-state", message);
}

/**
 * Encodes a record for a sink.
 *
 * @param problemOf Describes what is wrong with the encoded value, or returns `undefined`.
 * @throws {StreamError} `invalid-record`, with the record in its message.
 */
export function encodeRecord<T, R>(
  record: T,
  encode: (record: T) => R,
  problemOf: (encoded: R) => string | undefined,
): R {
  let problem: string | undefined;
  let cause: unknown;
  try {
    const encoded = encode(record);
    problem = problemOf(encoded);
    if (problem === undefined) return encoded;
  } catch (error) {
    problem = reasonOf(error);
    cause = error;
  }
  const advice = "Fix encode, or filter out such records";
  const message = `cannot encode ${describeRecord(record)}: ${problem}. ${advice}`;
  throw new StreamError("invalid-record", message, { cause });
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
