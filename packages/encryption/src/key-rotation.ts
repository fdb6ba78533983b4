/**
 * Rotation overwrites both key slots, so the old key unwraps nothing in the file. It also adds a
 * data key for later writes, because an old copy of the header still exposes the earlier ones.
 */
import { randomBytes } from "node:crypto";
import { emitWarning } from "@quorate/runtime/internal";
import type { File } from "@quorate/runtime";
import {
  type DataKeys,
  type GeneratedKey,
  generateKey,
  openDataKeys,
  sealDataKeys,
  verifyKey,
  wrappedKeyTooLong,
} from "./data-keys.ts";
import { FileHeader, HEADER_BYTES } from "./file-header.ts";
import { KEY_BYTES, type KeyService } from "./key-service.ts";
import { SLOT_BYTES } from "./key-slots.ts";
import { recoverFile } from "./recovery.ts";

/** Pruning spares this many of the newest data keys, which an open file may be about to use. */
const SPARED_KEYS = 3;

/**
 * Rotates a file, and returns its new keys once they are durable. Returns `undefined` if the file
 * is not encrypted or already has the current key.
 *
 * @param isRetry An earlier attempt failed, so slots that look finished may not be durable.
 */
export async function rotateFile(
  file: File,
  path: string,
  service: KeyService,
  isRetry: boolean,
): Promise<DataKeys | undefined> {
  const header = await FileHeader.read(file, path);
  if (!header.isEncrypted) return undefined;
  const slots = header.slots();
  // A crash during creation leaves a torn header and no frames. That file needs no key.
  if (!slots.some(Boolean) && (await file.size()) <= HEADER_BYTES) return undefined;
  const { generation } = header.newestSlot();
  const ringKey = await generateKey(service, path);
  // A killed rotation may have left a slot that is only in the page cache.
  await file.sync();
  const isCurrent = slots.every((slot, index) =>
    slot ? slot.keyId === ringKey.keyId : header.isSlotBlank(index),
  );
  if (isCurrent && !isRetry) return undefined;

  const old = await openDataKeys(service, path, header);
  await verifyKey(service, path, ringKey);
  const keys = await addDataKey({ file, path, header }, old, ringKey, generation + 1);
  // A slot is safe to overwrite: the other one is durable, and has every key that is in use. For
  // that, an older or corrupt slot must be written first.
  const order = slots[0]?.generation === generation ? [1, 0] : [0, 1];
  for (const index of order) {
    await file.write(keys.slotBytes.subarray(0, SLOT_BYTES), index * SLOT_BYTES);
    await file.sync();
  }
  return keys;
}

async function addDataKey(
  { file, path, header }: { file: File; path: string; header: FileHeader },
  old: DataKeys,
  ringKey: GeneratedKey,
  generation: number,
): Promise<DataKeys> {
  const seal = (entries: readonly (readonly [number, Uint8Array])[]): DataKeys | undefined =>
    sealDataKeys(ringKey, generation, { ...old, byNumber: new Map(entries) });
  const all = [...old.byNumber];
  const added = [Math.max(...old.byNumber.keys()) + 1, randomBytes(KEY_BYTES)] as const;
  const extended = seal([...all, added]);
  if (extended) return extended;

  // The slot is full. A key is safe to drop if no frame in the file's complete index uses it.
  const { keyNumbers } = (await recoverFile(file, path, header, old)).index;
  const needed = all.filter(
    ([number], at) => number === 0 || keyNumbers.has(number) || at >= all.length - SPARED_KEYS,
  );
  const pruned = seal([...needed, added]);
  if (pruned) return pruned;

  const rewrapped = seal(needed);
  if (!rewrapped) throw wrappedKeyTooLong(path, ringKey);
  emitWarning(
    "QUORATE_DATA_KEYS_FULL",
    `${path} has no room for another data key, so later writes use the previous one; copy the file to give it new keys`,
    { path },
  );
  return rewrapped;
}
