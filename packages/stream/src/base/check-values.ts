import { hash } from "node:crypto";
import { inspect } from "node:util";
import { is, type Rule } from "@quorate/runtime/options/internal";
import { StreamError } from "./stream-error.ts";

export const TIME_DOMAIN: Rule = is.oneOf("event", "processing");

/** The `ttl` option of an operator. Its fields are checked when the state is declared. */
export const TTL_OPTION: Rule = is.object("an object such as { ttlMs: 60_000 }");

/** A duration for which `Infinity` means "never". */
export const POSITIVE_OR_INFINITY: Rule = {
  expected: "a number greater than 0",
  accepts: (value) => typeof value === "number" && value > 0,
};

/**
 * Formats a record, or a value taken from one, for an error message. Unlike `describeValue`, it
 * shows the fields of an object, so that the user can find the record. Long strings are truncated.
 */
export function formatValue(value: unknown): string {
  const text = inspect(value, { depth: 1, breakLength: Infinity, maxStringLength: 100 });
  return value instanceof Date ? `the Date ${text}` : text;
}

const MIN_DIGESTED_LENGTH = 36;

/** Describes a string for an error message, without revealing its text. */
export function outlineOfText(text: string): string {
  const length = Array.from(text).length;
  const digest =
    length < MIN_DIGESTED_LENGTH ? "" : ` whose md5 starts with ${hash("md5", text).slice(0, 4)}`;
  return `text of length ${length}${digest}`;
}

/**
 * Checks a time that a user's function returned. `Infinity` is valid: it is the end of the input.
 *
 * @throws {StreamError} `invalid-timestamp`
 */
export function checkTime(name: string, timeMs: unknown): void {
  if (typeof timeMs !== "number" || Number.isNaN(timeMs)) throw invalidTime(name, timeMs);
}

export function invalidTime(name: string, timeMs: unknown): StreamError {
  const message = `${name} must be a number of milliseconds, not ${formatValue(timeMs)}`;
  return new StreamError("invalid-timestamp", message);
}
