/**
 * Envelope encryption. Frames are encrypted with a file's data keys, the data keys (its "ring")
 * with its ring key, and the ring key by the user's `KeyService`. The encrypted keys are stored in
 * a key slot, of which the file's header has two copies.
 */
import { randomBytes } from "node:crypto";
import { FileSystemError, systemClock, withTimeout } from "@quorate/runtime";
import { describeValue, is, messageOf } from "@quorate/runtime/options/internal";
import type { FileHeader } from "./file-header.ts";
import type { KeysByNumber } from "./frame.ts";
import {
  aesUnwrap,
  aesWrap,
  KEY_BYTES,
  KEY_ID,
  type KeyService,
  type WrappedKey,
} from "./key-service.ts";
import { encodeSlot, type KeySlot } from "./key-slots.ts";

/** Timeout for one call of the key service. */
const KEY_SERVICE_TIMEOUT_MS = 60_000;

/** The decrypted key slots of a file. */
export interface DataKeys {
  readonly byNumber: KeysByNumber;
  /** The number of the key that encrypts new frames. */
  readonly current: number;
  readonly hasSyncMark: boolean;
  /** Both slots as they are stored. */
  readonly slotBytes: Buffer;
}

/** A random key, with its wrapped form. */
export interface GeneratedKey extends WrappedKey {
  readonly key: Uint8Array;
}

/** @throws {FileSystemError} `io-error` if the key service fails. */
export async function generateKey(service: KeyService, path: string): Promise<GeneratedKey> {
  const key = randomBytes(KEY_BYTES);
  return callService(path, "encrypted", async () => {
    const { keyId, wrapped } = await service.wrap(key);
    if (KEY_ID.accepts(keyId) && is.bytes.accepts(wrapped)) return { key, keyId, wrapped };
    throw new Error("wrap() must return { keyId: string, wrapped: Uint8Array }");
  });
}

/**
 * Checks a new key before it replaces a readable file. A key service may permit only wrapping.
 *
 * @throws {FileSystemError} `io-error` unless the key service unwraps the key.
 */
export async function verifyKey(
  service: KeyService,
  path: string,
  { key, keyId, wrapped }: GeneratedKey,
): Promise<void> {
  const verb = `encrypted with the key ${describeValue(keyId)}, which fails to unwrap`;
  await callService(path, verb, async () => {
    const unwrapped = await service.unwrap({ keyId, wrapped });
    if (is.bytes.accepts(unwrapped) && Buffer.compare(unwrapped, key) === 0) return;
    throw new Error("unwrap() must return the bytes that were passed to wrap()");
  });
}

/** @throws {FileSystemError} `io-error` if the key service fails or returns a wrong key. */
export function unwrapSlot(
  service: KeyService,
  path: string,
  slot: KeySlot,
): Promise<KeysByNumber> {
  const { keyId, wrapped, ring } = slot;
  return callService(path, "decrypted", async () => {
    const key = await service.unwrap({ keyId, wrapped });
    if (!is.bytes.accepts(key) || key.length !== KEY_BYTES) {
      throw new Error(`unwrap() must return the ${KEY_BYTES} bytes that were passed to wrap()`);
    }
    // Objects and files of version 1 have no ring: the unwrapped key is their only data key.
    if (!ring) return new Map([[0, key]]);
    const all = aesUnwrap(key, { keyId, wrapped: ring.encrypted });
    const keyAt = (at: number): Uint8Array => all.subarray(at * KEY_BYTES, (at + 1) * KEY_BYTES);
    return new Map(ring.numbers.map((number, at) => [number, keyAt(at)]));
  });
}

/** Generates the keys of a new file. */
export function createDataKeys(ringKey: GeneratedKey, path: string): DataKeys {
  const byNumber = new Map([[0, randomBytes(KEY_BYTES)]]);
  const keys = sealDataKeys(ringKey, 1, { byNumber, hasSyncMark: true });
  if (!keys) throw wrappedKeyTooLong(path, ringKey);
  return keys;
}

/** @throws {FileSystemError} `damaged` if the slots are corrupt, or the errors of `unwrapSlot`. */
export async function openDataKeys(
  service: KeyService,
  path: string,
  header: FileHeader,
): Promise<DataKeys> {
  const newest = header.newestSlot();
  const byNumber = await unwrapSlot(service, path, newest);
  // A key that is in only one slot is from an interrupted rotation, and may not be durable.
  const inEverySlot = (number: number): boolean =>
    header.slots().every((slot) => !slot || slotHasKey(slot, number));
  return {
    byNumber,
    current: [...byNumber.keys()].findLast(inEverySlot) ?? 0,
    hasSyncMark: newest.ring?.hasSyncMark ?? false,
    slotBytes: Buffer.from(header.slotBytes),
  };
}

/** Encrypts data keys for storage. Returns `undefined` if they do not fit in a slot. */
export function sealDataKeys(
  { key, keyId, wrapped }: GeneratedKey,
  generation: number,
  { byNumber, hasSyncMark }: Pick<DataKeys, "byNumber" | "hasSyncMark">,
): DataKeys | undefined {
  const numbers = [...byNumber.keys()];
  const encrypted = aesWrap(key, Buffer.concat([...byNumber.values()]));
  const slot = encodeSlot({
    generation,
    keyId,
    wrapped,
    ring: { numbers, encrypted, hasSyncMark },
  });
  const current = Math.max(...numbers);
  return slot && { byNumber, current, hasSyncMark, slotBytes: Buffer.concat([slot, slot]) };
}

export function slotHasKey({ ring }: KeySlot, number: number): boolean {
  return (ring?.numbers ?? [0]).includes(number);
}

/**
 * Returns the data key with this number, which must exist. Key 0 always exists, and authenticates
 * the sync mark.
 */
export function dataKey({ byNumber }: DataKeys, number: number): Uint8Array {
  const key = byNumber.get(number);
  if (!key) throw new Error(`invariant violated: data key ${number} is missing`);
  return key;
}

export function wrappedKeyTooLong(path: string, { keyId, wrapped }: WrappedKey): FileSystemError {
  const sizes = `${wrapped.length} bytes, with an ID of ${keyId.length} characters`;
  const message = `${path} cannot be encrypted: the wrapped key (${sizes}) does not fit in a key slot`;
  return new FileSystemError("io-error", path, message);
}

/**
 * Calls the key service. Its failure does not mean that the file is corrupt, so it is never
 * reported as `damaged`.
 */
async function callService<T>(path: string, verb: string, call: () => Promise<T>): Promise<T> {
  try {
    return await withTimeout(systemClock, KEY_SERVICE_TIMEOUT_MS, new AbortController(), call);
  } catch (cause) {
    const message = `${path} cannot be ${verb}: ${messageOf(cause)}`;
    throw new FileSystemError("io-error", path, message, { cause });
  }
}
