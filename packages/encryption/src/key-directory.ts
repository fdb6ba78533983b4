import { createPrivateKey, generateKeyPair, type KeyObject, randomBytes } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { fileSystemError, makeDirectories, replaceFile } from "@quorate/runtime/internal";
import { FileSystemError, systemFileSystem } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { type KeyService, rsaKeys, type WrappedKey } from "./key-service.ts";
import { validate } from "./validate.ts";

const SUFFIX = ".pem";
const MODULUS_BITS = 3_072;

/** The result of reading a key directory. */
interface LoadedKeys {
  readonly ids: readonly string[];
  readonly current: string;
  /** Includes keys from earlier reads whose files have since been removed. */
  readonly keys: Readonly<Record<string, KeyObject>>;
  readonly service: KeyService;
}

/**
 * A key service that reads private RSA keys from a directory, one `ID.pem` file per key. The key
 * whose ID sorts last is the current one. The IDs from `createKey` start with the creation time.
 */
export class KeyDirectory implements KeyService {
  readonly #path: string;
  #loaded: LoadedKeys;

  private constructor({ path, loaded }: { path: string; loaded: LoadedKeys }) {
    this.#path = path;
    this.#loaded = loaded;
  }

  /**
   * Reads the keys in a directory.
   *
   * @throws {FileSystemError} `not-found` if the directory is missing or has no key, and `io-error`
   * if a `.pem` file is not a private RSA key.
   */
  static async open(path: string): Promise<KeyDirectory> {
    validate.argument("path", path, is.nonEmptyString);
    return new KeyDirectory({ path, loaded: await loadKeys(path, {}) });
  }

  /** The IDs of the keys in the directory, oldest first. */
  get ids(): readonly string[] {
    return this.#loaded.ids;
  }

  /** The ID of the key for new and rotated files. */
  get current(): string {
    return this.#loaded.current;
  }

  /**
   * Reads the directory again. A key whose file was removed stays in memory, so that files can
   * still be rotated away from it. If the call fails, the keys are unchanged.
   *
   * @throws {FileSystemError} Same as `open`.
   */
  async reload(): Promise<void> {
    this.#loaded = await loadKeys(this.#path, this.#loaded.keys);
  }

  wrap(fileKey: Uint8Array): Promise<WrappedKey> {
    return this.#loaded.service.wrap(fileKey);
  }

  unwrap(wrapped: WrappedKey): Promise<Uint8Array> {
    return this.#loaded.service.unwrap(wrapped);
  }
}

/**
 * Generates a 3072-bit RSA key that becomes the current key of a directory. Creates the directory
 * if it is missing. Only the owner can read the new file and directory.
 *
 * @returns The path of the key file, which is durable.
 * @throws {FileSystemError} `io-error` if the new ID would not sort after the existing ones.
 */
export async function createKey(directory: string): Promise<string> {
  validate.argument("directory", directory, is.string);
  const path = resolve(directory);
  const firstCreated = await makeDirectories(path, 0o700).catch(rethrowAs("create", path));
  const time = new Date().toISOString().replaceAll(/[:.]/g, "-").slice(0, -1);
  const id = `${time}-${randomBytes(4).toString("hex")}`;
  const newest = (await listIds(path)).at(-1) ?? "";
  if (newest > id) {
    const message = `the new key ${id} would not become current, because ${newest} in ${path} sorts after it; check the system clock`;
    throw new FileSystemError("io-error", path, message);
  }
  const { privateKey } = await promisify(generateKeyPair)("rsa", { modulusLength: MODULUS_BITS });
  const file = join(path, id + SUFFIX);
  const pem = privateKey.export({ type: "pkcs8", format: "pem" });
  await replaceFile(systemFileSystem, file, pem, { mode: 0o600, syncDirectory: false });
  // The key must be durable before any file depends on it, and so must each new directory.
  const outermost = firstCreated === undefined ? path : dirname(firstCreated);
  for (let current = path; ; current = dirname(current)) {
    await systemFileSystem.syncDirectory(current);
    if (current.length <= outermost.length) return file;
  }
}

async function loadKeys(path: string, known: LoadedKeys["keys"]): Promise<LoadedKeys> {
  const ids = await listIds(path);
  const current = ids.at(-1);
  if (current === undefined) {
    throw new FileSystemError("not-found", path, `${path} has no key in it`);
  }
  const entries = ids.map(async (id) => [id, await readKey(join(path, id + SUFFIX))] as const);
  const keys = { ...known, ...Object.fromEntries(await Promise.all(entries)) };
  return { ids, current, keys, service: rsaKeys(keys, { current }) };
}

async function listIds(path: string): Promise<readonly string[]> {
  const names = await readdir(path).catch(rethrowAs("read", path));
  const files = names.filter((name) => name.endsWith(SUFFIX));
  return files.map((name) => name.slice(0, -SUFFIX.length)).toSorted();
}

async function readKey(file: string): Promise<KeyObject> {
  const pem = await readFile(file).catch(rethrowAs("read", file));
  try {
    const key = createPrivateKey(pem);
    if (key.asymmetricKeyType === "rsa") return key;
  } catch {
    // OpenSSL's message does not help the user.
  }
  throw new FileSystemError(
    "io-error",
    file,
    `${file} is not a private RSA key without a password`,
  );
}

function rethrowAs(operation: string, path: string): (error: unknown) => never {
  return (error) => {
    throw fileSystemError(operation, path, error);
  };
}
