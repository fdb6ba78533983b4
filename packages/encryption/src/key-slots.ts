/** The stored form of a wrapped key: a magic string, JSON padded with zeros, and a checksum. */
import { createHash } from "node:crypto";
import { FileSystemError } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { KEY_ID, type WrappedKey } from "./key-service.ts";

export const SLOT_BYTES = 2_048;
const MAGIC = Buffer.from("quorate-encrypted-1\n");
const BODY_BYTES = SLOT_BYTES - 32;
/** A magic string with this many wrong bytes still marks a slot, rather than plaintext. */
const MAX_WRONG_MAGIC_BYTES = 2;
const VERSION = 2;

export interface KeySlot extends WrappedKey {
  /** Increases with each rotation. Of two intact slots, the one with the higher number is used. */
  readonly generation: number;
  /** Absent in version 1, where `wrapped` is the only data key. Objects use version 1. */
  readonly ring?: KeyRing;
}

/** The data keys of a file. */
export interface KeyRing {
  /** The numbers of the keys, ascending. */
  readonly numbers: readonly number[];
  /** The data keys in the order of `numbers`, encrypted with the slot's wrapped key. */
  readonly encrypted: Uint8Array;
  /** False for a file that was created in version 1, whose header has no sync mark. */
  readonly hasSyncMark: boolean;
}

/** Whether `bytes` start with a slot, intact or not. */
export function isSlot(bytes: Buffer): boolean {
  return MAGIC.filter((byte, at) => bytes[at] !== byte).length <= MAX_WRONG_MAGIC_BYTES;
}

/** Whether `bytes` are the start of a slot's magic string, and nothing more. */
export function isTruncatedSlot(bytes: Buffer): boolean {
  return bytes.equals(MAGIC.subarray(0, bytes.length));
}

/** Returns `undefined` if the contents do not fit in a slot. */
export function encodeSlot({ generation, keyId, wrapped, ring }: KeySlot): Buffer | undefined {
  // Version 2 leaves `wrapped` empty. A reader of version 1 then reports a key that it cannot use,
  // instead of truncating frames that it cannot parse.
  const fields = ring
    ? {
        wrapped: "",
        version: VERSION,
        ringKey: toBase64(wrapped),
        ring: toBase64(ring.encrypted),
        numbers: ring.numbers,
        hasSyncMark: ring.hasSyncMark,
      }
    : { wrapped: toBase64(wrapped) };
  const json = Buffer.from(JSON.stringify({ generation, keyId, ...fields }));
  if (MAGIC.length + json.length > BODY_BYTES) return undefined;
  const body = Buffer.concat([MAGIC, json], BODY_BYTES);
  return Buffer.concat([body, checksum(body)]);
}

/**
 * Returns `undefined` if the slot is empty or corrupt.
 *
 * @throws {FileSystemError} `io-error` if a later version wrote the slot.
 */
export function decodeSlot(path: string, bytes: Buffer): KeySlot | undefined {
  const body = bytes.subarray(0, BODY_BYTES);
  if (!isSlot(bytes) || !checksum(body).equals(bytes.subarray(BODY_BYTES))) return undefined;
  const fields = parseFields(body);
  const { version = 1, generation, keyId, wrapped, ringKey, ring, numbers, hasSyncMark } = fields;
  if (typeof version === "number" && version > VERSION) {
    const message = `${path} has encryption format ${version}; upgrade Quorate to read it`;
    throw new FileSystemError("io-error", path, message);
  }
  if (!isCount(generation) || !isKeyId(keyId) || typeof wrapped !== "string") {
    return undefined;
  }
  if (version === 1) return { generation, keyId, wrapped: Buffer.from(wrapped, "base64") };
  if (typeof ringKey !== "string" || typeof ring !== "string") return undefined;
  if (!Array.isArray(numbers) || numbers[0] !== 0 || !numbers.every(isCount)) return undefined;
  return {
    generation,
    keyId,
    wrapped: Buffer.from(ringKey, "base64"),
    ring: { numbers, encrypted: Buffer.from(ring, "base64"), hasSyncMark: hasSyncMark === true },
  };
}

function parseFields(body: Buffer): Record<string, unknown> {
  const padding = body.indexOf(0);
  try {
    return {
      ...JSON.parse(body.toString("utf8", MAGIC.length, padding < 0 ? undefined : padding)),
    };
  } catch {
    return {};
  }
}

function isKeyId(value: unknown): value is string {
  return KEY_ID.accepts(value);
}

function isCount(value: unknown): value is number {
  return is.integer({ min: 0 }).accepts(value);
}

function checksum(body: Buffer): Buffer {
  return createHash("sha256").update(body).digest();
}

function toBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64");
}
