/**
 * Estimates the memory that V8 needs for each part of a state. An estimate depends only on the
 * contents, so all replicas agree on it. Tables count with their average unused capacity.
 */
import { type Contents, copyContents } from "./frozen-state.ts";
import { MAX_RECORD_KEYS } from "./object-facts.ts";
import { isObject, kindOf, type ValueKind } from "./value-kind.ts";

const EMPTY_BYTES = { object: 40, array: 96, map: 176, set: 144, date: 112, bytes: 200 } as const;
/** Includes an allowance for a boxed number, so that changing a number never grows the state. */
const SLOT_BYTES = { object: 12, array: 12, map: 44, set: 32 } as const;
const TABLE_SLOT_BYTES = 40;
/** V8 uses two bytes for each character of a string that has one of these. */
const WIDE = /[\u0100-\uffff]/;
/** A string up to this length counts as narrow, because the test costs more than it can correct. */
const MAX_UNTESTED_LENGTH = 16;
const MAX_FIELD_NAME_LENGTH = 24;

/**
 * The size of an object and its scalars.
 *
 * @param children Receives the objects that it refers to, which do not count.
 */
export function ownBytes(object: object, children?: object[]): number {
  let bytes = 0;
  if (Array.isArray(object)) {
    for (const item of object as unknown[]) bytes += SLOT_BYTES.array + valueBytes(item, children);
    return EMPTY_BYTES.array + bytes;
  }
  if (Object.getPrototypeOf(object) !== Object.prototype)
    return contentBytes(object, copyContents(object), children);
  let count = 0;
  for (const key in object) {
    bytes += propertyBytes(key) + valueBytes((object as Record<string, unknown>)[key], children);
    count++;
  }
  return EMPTY_BYTES.object + tableBytes(count) + bytes;
}

/** Same as `ownBytes`, for the contents that an object has or had. */
export function contentBytes(
  object: object,
  { keys, values }: Contents,
  children?: object[],
): number {
  const kind = kindOf(object)!;
  if (kind === "bytes") return EMPTY_BYTES.bytes + (object as Uint8Array).length;
  let bytes = EMPTY_BYTES[kind] + (kind === "object" ? tableBytes(values.length) : 0);
  for (let at = 0; at < values.length; at++)
    bytes += entryBytes(kind, keys?.[at], values[at], children);
  return bytes;
}

/** The size of a property, an element or an entry. A Set's member is passed as the value. */
export function entryBytes(
  kind: ValueKind,
  key: unknown,
  value: unknown,
  children?: object[],
): number {
  const bytes = valueBytes(value, children);
  if (kind === "object") return bytes + propertyBytes(key as string);
  if (kind === "map") return bytes + SLOT_BYTES.map + valueBytes(key);
  return bytes + (kind === "set" ? SLOT_BYTES.set : SLOT_BYTES.array);
}

/** The further size of a plain object that has so many keys that V8 makes it a hash table. */
export function tableBytes(keyCount: number): number {
  return keyCount > MAX_RECORD_KEYS ? TABLE_SLOT_BYTES * keyCount : 0;
}

function propertyBytes(key: string): number {
  return SLOT_BYTES.object + (isFieldName(key) ? 0 : 16 + valueBytes(key));
}

/** The size of a scalar beyond its slot. An object goes to `children` instead. */
export function valueBytes(value: unknown, children?: object[]): number {
  if (typeof value === "string") {
    const { length } = value;
    const isWide = length > MAX_UNTESTED_LENGTH && WIDE.test(value);
    return 16 + (((isWide ? 2 * length : length) + 7) & ~7);
  }
  if (isObject(value)) children?.push(value);
  if (typeof value !== "bigint") return 0;
  return 16 + 8 * Math.ceil((value < 0n ? -value : value).toString(16).length / 16);
}

/** Records share the names of their fields. A key that is long, or has digits or punctuation, counts as an ID. */
function isFieldName(key: string): boolean {
  if (key.length > MAX_FIELD_NAME_LENGTH) return false;
  for (let at = 0; at < key.length; at++) if (key.charCodeAt(at) < 0x41) return false;
  return true;
}
