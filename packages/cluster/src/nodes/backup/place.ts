import { encryptedObjects, KeyDirectory, type WrappedKey } from "@quorate/encryption";
import { objectsAt, type ObjectStore, type StoredObject } from "@quorate/kv/archive";
import { FileSystemError } from "@quorate/runtime";
import { ClusterError } from "../../cluster-error.ts";

/** A directory or bucket of backups. */
export interface Place {
  /** The path or URL, for messages. */
  readonly name: string;
  readonly hasKeys: boolean;
  /** The objects as stored. Manifests are never encrypted, so that `list` needs no keys. */
  readonly plain: ObjectStore;
  /** Reads encrypted and unencrypted parts. */
  readonly reading: ObjectStore;
  /** Encrypts new parts if there are keys. */
  readonly writing: ObjectStore;
  /** Reads the key directory again, and returns the ID of the key for new parts. */
  reloadKeys(): Promise<string | undefined>;
}

/**
 * @param name A directory, or `s3://BUCKET/PREFIX`.
 * @param keys The directory of the encryption keys.
 */
export async function openPlace(name: string, keys?: string): Promise<Place> {
  const plain = objectsAt(name);
  if (keys !== undefined) {
    const directory = await KeyDirectory.open(keys);
    const objects = encryptedObjects(plain, { keys: directory, allowPlain: true });
    const reloadKeys = async (): Promise<string> => {
      // Backups continue with the loaded keys while the directory is unreadable.
      await directory.reload().catch(() => {});
      return directory.current;
    };
    return { name, hasKeys: true, plain, reading: objects, writing: objects, reloadKeys };
  }
  const reject = (): Promise<never> =>
    Promise.reject(new MissingKeys("pass the directory of its key with --keys"));
  const noKeys = { wrap: reject, unwrap: reject };
  const reading = encryptedObjects(plain, { keys: noKeys, allowPlain: true });
  return {
    name,
    hasKeys: false,
    plain,
    reading,
    writing: plain,
    reloadKeys: async () => undefined,
  };
}

class MissingKeys extends Error {}

/** Whether `error` means that an object is encrypted and that no keys were given. */
export function isMissingKeys(error: unknown): boolean {
  return error instanceof FileSystemError && error.cause instanceof MissingKeys;
}

/** Stands for the key of a part that is not encrypted. */
export const NO_KEY = "";

/** Returns the ID of a key other than `current` that one of the parts has, if there is one. */
export async function findOtherKey(
  place: Place,
  parts: readonly Pick<StoredObject, "name">[],
  current: string | undefined,
): Promise<string | undefined> {
  if (current === undefined) return undefined;
  let needed: string | undefined;
  const reject = (): Promise<never> => Promise.reject(new MissingKeys("only its ID is needed"));
  const unwrap = ({ keyId }: WrappedKey): Promise<never> => {
    needed = keyId;
    return reject();
  };
  const objects = encryptedObjects(place.plain, {
    keys: { wrap: reject, unwrap },
    allowPlain: true,
  });
  for (const { name } of parts) {
    const chunks = objects.get(name)[Symbol.asyncIterator]();
    try {
      await chunks.next();
      needed = NO_KEY;
    } catch (error) {
      if (!isMissingKeys(error) && (error as FileSystemError).code !== "damaged") throw error;
    } finally {
      await chunks.return?.();
    }
    if (needed !== undefined && needed !== current) return needed;
  }
  return undefined;
}

/** Explains why a backup is a full one. */
export function describeRotation(oldKey: string): string {
  const state = oldKey === NO_KEY ? "are not encrypted" : `need the old key ${oldKey}`;
  return `The earlier backups ${state}, so a full backup is made with the current key.`;
}

/**
 * Checks that the start of each part can be decrypted. No single key directory could restore a
 * chain that was continued with unrelated keys.
 *
 * @throws {ClusterError} `invalid-option`.
 */
export async function requireKeys(place: Place, parts: readonly StoredObject[]): Promise<void> {
  for (const { name } of parts) {
    const chunks = place.reading.get(name)[Symbol.asyncIterator]();
    try {
      await chunks.next();
    } catch (cause) {
      if (!(cause instanceof FileSystemError)) throw cause;
      if (!place.hasKeys && cause.code !== "damaged" && !isMissingKeys(cause)) continue;
      const message = place.hasKeys
        ? `the backups in ${place.name} cannot be continued with these keys: ${cause.message}; ` +
          `pass their keys with --keys, or start a new backup with --full`
        : `the backups in ${place.name} are encrypted: pass the directory of their keys with ` +
          `--keys, or use another place for unencrypted backups`;
      throw new ClusterError("invalid-option", message, { cause });
    } finally {
      await chunks.return?.();
    }
  }
}
