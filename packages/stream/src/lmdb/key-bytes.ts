import { createHash } from "node:crypto";
import { type Key, keyGroup } from "../core/state/key-groups.ts";

/** Longer keys are hashed, because LMDB allows at most 1,978 bytes. */
const MAX_KEY_BYTES = 1_900;
const GROUP_BYTES = 2;
export const MAX_KEY_GROUPS: number = 2 ** (8 * GROUP_BYTES);

const TEXT = 1;
const NUMBER = 2;
const BIG = 3;
const BOOLEAN = 4;
const HASH = 5;
const PART = 6;
const DIGEST_BYTES = 16;

/** Names a row, or one part of a large row that is stored as a head and parts. */
export type RowName<K> = K | { readonly key: K; readonly part: string };

/** The keys from `start` to just before `end`. */
export interface KeyRange {
  readonly start: Buffer;
  readonly end: Buffer;
}

/**
 * Encodes a key as its key group, type and value. Two keys have the same bytes if and only if a
 * `Map` treats them as equal.
 */
export function keyBytes(key: Key, keyGroups: number): Buffer {
  const bytes = typed(key);
  bytes.writeUInt16BE(keyGroup(key, keyGroups));
  return bytes;
}

/** Encodes the name of a part. The parts of a row are adjacent, in the key group of that row. */
export function partBytes(key: Key, part: string, keyGroups: number): Buffer {
  return Buffer.concat([partsOfRow(key, keyGroups).start, digestOf(Buffer.from(part, "utf16le"))]);
}

export function partsOfRow(key: Key, keyGroups: number): KeyRange {
  const owner = keyBytes(key, keyGroups);
  const start = Buffer.concat([partsOfGroup(groupOf(owner)).start, digestOf(owner)]);
  return { start, end: Buffer.concat([start, Buffer.alloc(DIGEST_BYTES + 1, 0xff)]) };
}

export function partsOfGroup(group: number): KeyRange {
  const start = withType(PART, 0);
  const end = withType(PART + 1, 0);
  start.writeUInt16BE(group);
  end.writeUInt16BE(group);
  return { start, end };
}

function digestOf(bytes: Buffer): Buffer {
  return createHash("sha256").update(bytes).digest().subarray(0, DIGEST_BYTES);
}

export function groupOf(bytes: Buffer): number {
  return bytes.readUInt16BE();
}

function typed(key: Key): Buffer {
  if (typeof key === "string") return text(TEXT, key);
  if (typeof key === "bigint") return text(BIG, key.toString());
  if (typeof key === "boolean") {
    const bytes = withType(BOOLEAN, 1);
    bytes[GROUP_BYTES + 1] = key ? 1 : 0;
    return bytes;
  }
  const bytes = withType(NUMBER, 8);
  // A Map treats 0 and -0 as equal, and all NaNs too.
  bytes.writeDoubleBE(key === 0 ? 0 : Number.isNaN(key) ? Number.NaN : key, GROUP_BYTES + 1);
  return bytes;
}

function text(type: number, value: string): Buffer {
  const length = 2 * value.length;
  if (length > MAX_KEY_BYTES) return hash(type, value);
  const bytes = withType(type, length);
  // UTF-8 would map all lone surrogates to the same character.
  bytes.write(value, GROUP_BYTES + 1, "utf16le");
  return bytes;
}

function hash(type: number, value: string): Buffer {
  const digest = createHash("sha256").update(Buffer.from(value, "utf16le")).digest();
  const bytes = withType(HASH, 1 + digest.length);
  bytes[GROUP_BYTES + 1] = type;
  digest.copy(bytes, GROUP_BYTES + 2);
  return bytes;
}

function withType(type: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(GROUP_BYTES + 1 + length);
  bytes[GROUP_BYTES] = type;
  return bytes;
}
