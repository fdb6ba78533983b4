import type { Rule } from "@quorate/runtime/options/internal";

/** Encodes a message or journal record. JSON is fast enough for the few thousand of a job. */
export function encode(value: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

/**
 * Parses JSON and validates the result.
 *
 * @throws {Error} If the bytes are not JSON or `rule` rejects the value.
 */
export function decode(bytes: Uint8Array, rule: Rule): unknown {
  const value: unknown = JSON.parse(new TextDecoder().decode(bytes));
  if (!rule.accepts(value)) throw new Error(`the data is not ${rule.expected}`);
  return value;
}
