import { createPrivateKey, generateKeyPair, type KeyObject, randomBytes } from "node:crypto";
import { readdir, readFile, rename, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import {
  fileSystemError,
  FileSystemError,
  makeDirectories,
  systemFileSystem,
} from "@quorate/runtime";
import { type KeyService, rsaKeys, type WrappedKey } from "./key-service.ts";

const SUFFIX = ".pem";
const MODULUS_BITS = 3_072;

/**
 * RSA keys in a folder, each a file `ID.pem`. The one whose id sorts last is the present one: ids begin with the time at
 * which `createKey` made them.
 */
export class KeyFolder implements KeyService {
  readonly #path: string;
  /** Those that were removed since they were read, too. */
  #keys: Readonly<Record<string, KeyObject>> = {};
  #ids: readonly string[] = [];
  #service: KeyService | undefined;

  private constructor(path: string) {
    this.#path = path;
  }

  /** @throws {FileSystemError} `not-found`: there is no key; and others, of a file that has none. */
  static async open(path: string): Promise<KeyFolder> {
    const folder = new KeyFolder(path);
    await folder.reload();
    return folder;
  }

  /** Of the keys in the folder, the newest last. */
  get ids(): readonly string[] {
    return this.#ids;
  }

  /** Of the present key. */
  get current(): string {
    return this.#ids.at(-1)!;
  }

  /** Reads the folder again. When that fails, all is as it was. @throws {FileSystemError} as `open`. */
  async reload(): Promise<void> {
    const ids = await idsIn(this.#path);
    const current = ids.at(-1);
    if (current === undefined) {
      throw new FileSystemError("not-found", this.#path, `${this.#path} has no key in it`);
    }
    const read = ids.map(async (id) => [id, await readKey(join(this.#path, id + SUFFIX))] as const);
    const keys = { ...this.#keys, ...Object.fromEntries(await Promise.all(read)) };
    this.#service = rsaKeys(keys, { current });
    this.#keys = keys;
    this.#ids = ids;
  }

  wrap(fileKey: Uint8Array): Promise<WrappedKey> {
    return this.#service!.wrap(fileKey);
  }

  unwrap(wrapped: WrappedKey): Promise<Uint8Array> {
    return this.#service!.unwrap(wrapped);
  }
}

/**
 * Makes a key that is newer than all in the folder, which is made if it does not exist. Only their owner can read both.
 *
 * @returns the path of the key's file, which is durable
 * @throws {FileSystemError} `io-error`: the clock is behind that of the last key.
 */
export async function createKey(folder: string): Promise<string> {
  const path = resolve(folder);
  const made = await makeDirectories(path, 0o700).catch(inTermsOf("make", path));
  const time = new Date().toISOString().replaceAll(/[:.]/g, "-").slice(0, -1);
  const id = `${time}-${randomBytes(4).toString("hex")}`;
  const newest = (await idsIn(path)).at(-1) ?? "";
  if (newest > id) {
    const message = `the key ${newest} in ${path} is of a later time than now: is the clock right?`;
    throw new FileSystemError("io-error", path, message);
  }
  const { privateKey } = await promisify(generateKeyPair)("rsa", { modulusLength: MODULUS_BITS });
  const file = join(path, id + SUFFIX);
  const pem = privateKey.export({ type: "pkcs8", format: "pem" });
  const write = async (): Promise<void> => {
    await writeFile(`${file}.new`, pem, { mode: 0o600, flush: true });
    await rename(`${file}.new`, file);
  };
  await write().catch(inTermsOf("write", file));
  // Files are worth nothing without their key: it has to outlast whatever they do.
  await systemFileSystem.syncDirectory(path);
  if (made !== undefined) await systemFileSystem.syncDirectory(dirname(path));
  return file;
}

async function idsIn(path: string): Promise<readonly string[]> {
  const names = await readdir(path).catch(inTermsOf("read", path));
  const files = names.filter((name) => name.endsWith(SUFFIX));
  return files.map((name) => name.slice(0, -SUFFIX.length)).toSorted();
}

async function readKey(file: string): Promise<KeyObject> {
  const pem = await readFile(file).catch(inTermsOf("read", file));
  try {
    const key = createPrivateKey(pem);
    if (key.asymmetricKeyType === "rsa") return key;
  } catch {
    // What it says is of the parser's kind.
  }
  throw new FileSystemError(
    "io-error",
    file,
    `${file} is not a private RSA key without a password`,
  );
}

function inTermsOf(name: string, path: string): (error: unknown) => never {
  return (error) => {
    throw fileSystemError(name, path, error);
  };
}
