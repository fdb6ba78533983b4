import type { Rule } from "@quorate/runtime/options/internal";
import { validate } from "../kv-error.ts";

const PROTOCOL = "quorate/kv";

/** The name becomes part of a protocol name, so it has no slash and is short. */
export const STORE_NAME: Rule = {
  expected: '1 to 64 letters, digits, ".", "_" and "-"',
  accepts: (value) => typeof value === "string" && /^[A-Za-z0-9._-]{1,64}$/.test(value),
};

/**
 * Returns the `Transport` protocol name that a store's nodes and clients use.
 *
 * @throws {KvError} `invalid-option` for an invalid store name.
 */
export function protocolOf(store: string | undefined): string {
  if (store === undefined) return PROTOCOL;
  validate.argument("store", store, STORE_NAME);
  return `${PROTOCOL}@${store}`;
}

/** Returns the protocol name for a store's backup exports. */
export function exportsOf(protocol: string): string {
  return `${protocol}/export3`;
}

/** Returns the protocol name of 0.3.0's exports, which do not describe their store. */
export function exportsWithoutIdOf(protocol: string): string {
  return `${protocol}/export2`;
}

/** Returns the protocol on which a leader responds with one byte: 1 if clients may send batches. */
export function batchesOf(protocol: string): string {
  return `${protocol}/batches`;
}
