import { encryptedObjects, KeyFolder } from "@quorate/encryption";
import { objectsAt, type ObjectStore } from "@quorate/kv/archive";
import { FileSystemError } from "@quorate/runtime";

/** A directory or bucket of backups. */
export interface Place {
  /** The path or URL, for messages. */
  readonly name: string;
  readonly hasKeys: boolean;
  /** The objects as stored. Manifests are never encrypted, so that `prune` needs no keys. */
  readonly plain: ObjectStore;
  /** Reads encrypted and unencrypted parts. */
  readonly reading: ObjectStore;
  /** Encrypts new parts if there are keys. */
  readonly writing: ObjectStore;
}

/**
 * @param name A directory, or `s3://BUCKET/PREFIX`.
 * @param keys The directory of the encryption keys.
 */
export async function openPlace(name: string, keys?: string): Promise<Place> {
  const plain = objectsAt(name);
  if (keys !== undefined) {
    const objects = encryptedObjects(plain, { keys: await KeyFolder.open(keys), allowPlain: true });
    return { name, hasKeys: true, plain, reading: objects, writing: objects };
  }
  const reject = (): Promise<never> => Promise.reject(new Error(NEEDS_KEYS));
  const noKeys = { wrap: reject, unwrap: reject };
  const reading = encryptedObjects(plain, { keys: noKeys, allowPlain: true });
  return { name, hasKeys: false, plain, reading, writing: plain };
}

const NEEDS_KEYS = "pass the directory of its key with --keys";

/** Whether an object is encrypted although `place` was opened without keys. */
export async function needsKeys(place: Place, name: string): Promise<boolean> {
  if (place.hasKeys) return false;
  const chunks = place.reading.get(name)[Symbol.asyncIterator]();
  try {
    await chunks.next();
    return false;
  } catch (error) {
    if (!(error instanceof FileSystemError)) throw error;
    return error.code === "damaged" || error.message.includes(NEEDS_KEYS);
  } finally {
    await chunks.return?.();
  }
}
