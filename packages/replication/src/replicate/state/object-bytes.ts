/**
 * Estimates the memory that V8 needs for each part of a state. An estimate depends only on the
 * contents, so all replicas agree on it. Tables count with their average unused capacity.
 */
import type { Contents } from "./frozen-state.ts";
import { MAX_RECORD_KEYS } from "./object-facts.ts";
import type { ValueKind } from "./value-kind.ts";

const EMPTY_BYTES = { object: 40, array: 96, map: 176, set: 144, date: 112, bytes: 200 } as const;
/** Includes an allowance for a boxed number, so that changing a number never grows the state. */
const SLOT_BYTES = { object: 12, array: 12, map: 44, set: 32, date: 0, bytes: 0 } as const;
const TABLE_SLOT_BYTES = 40;
/** V8 uses two bytes for each character of a string that has one of these. */
const WIDE = /[\u0100-\uffff]/;
const MAX_FIELD_NAME_LENGTH = 24;

/** The size of an object and its scalars, without the objects that it refers to. */
export function ownBytes(object: object, kind: ValueKind, { keys, values }: Contents): number {
  if (kind === "bytes") return EMPTY_BYTES.bytes + (object as Uint8Array).length;
  let bytes = EMPTY_BYTES[kind] + (kind === "object" ? tableBytes(values.length) : 0);
  for (let at = 0; at < values.length; at++) bytes += entryBytes(kind, keys?.[at], values[at]);
  return bytes;
}

/** The size of a property, an element or an entry. A Set's member is passed as the value. */
export function entryBytes(kind: ValueKind, key: unknown, value: unknown): number {
  const bytes = SLOT_BYTES[kind] + scalarBytes(value);
  if (kind === "map") return bytes + scalarBytes(key);
  return kind !== "object" || isFieldName(key as string) ? bytes : bytes + scalarBytes(key) + 16;
}

/** The further size of a plain object that has so many keys that V8 makes it a hash table. */
export function tableBytes(keyCount: number): number {
  return keyCount > MAX_RECORD_KEYS ? TABLE_SLOT_BYTES * keyCount : 0;
}

function scalarBytes(value: unknown): number {
  if (typeof value === "string")
    return 16 + 8 * Math.ceil((WIDE.test(value) ? 2 * value.length : value.length) / 8);
  if (typeof value !== "bigint") return 0;
  return 16 + 8 * Math.ceil((value < 0n ? -value : value).toString(16).length / 16);
}

/** Records share the names of their fields. A key that is long, or has digits or punctuation, counts as an ID. */
function isFieldName(key: string): boolean {
  if (key.length > MAX_FIELD_NAME_LENGTH) return false;
  for (let at = 0; at < key.length; at++) if (key.charCodeAt(at) < 0x41) return false;
  return true;
}
