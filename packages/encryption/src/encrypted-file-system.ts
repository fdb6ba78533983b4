import assert from "node:assert/strict";
import { lstat, realpath } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import {
  type File,
  type FileSystem,
  FileSystemError,
  type OpenOptions,
  systemFileSystem,
} from "@quorate/runtime";
import { fileSystemError, ifExists, openFile, usesSystemPaths } from "@quorate/runtime/internal";
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import { ClosedFiles } from "./closed-files.ts";
import {
  createDataKeys,
  generateKey,
  type GeneratedKey,
  openDataKeys,
  verifyKey,
} from "./data-keys.ts";
import { EncryptedFile } from "./encrypted-file.ts";
import { FileHandle } from "./file-handle.ts";
import { FileHeader } from "./file-header.ts";
import { rotateFile } from "./key-rotation.ts";
import { KEY_SERVICE, type KeyService, requireAesWrap } from "./key-service.ts";
import { isTruncatedSlot } from "./key-slots.ts";
import { type EncryptionMetrics, encryptionMetrics } from "./metrics.ts";
import { PathLocks } from "./path-locks.ts";
import { recoverFile } from "./recovery.ts";
import { validate } from "./validate.ts";

/** Options for `EncryptedFileSystem`. */
export interface EncryptionOptions {
  /** Wraps and unwraps the key of each file. */
  readonly keys: KeyService;
  /**
   * Whether to open unencrypted files as they are, instead of rejecting them. New files are always
   * encrypted, so a directory migrates as its files are replaced.
   *
   * @default false
   */
  readonly allowPlain?: boolean;
  /** The file system that stores the encrypted files. @default systemFileSystem */
  readonly fileSystem?: FileSystem;
}

const FILE_SYSTEM = is.fileSystem("open");
const RULES: OptionRules<EncryptionOptions> = {
  keys: KEY_SERVICE,
  allowPlain: is.boolean,
  fileSystem: FILE_SYSTEM,
};
const OPEN_RULES: OptionRules<OpenOptions> = {
  create: is.oneOf("existing", "new"),
  mode: is.integer({ min: 0 }),
  readOnly: is.boolean, // Ignored, because all handles of a file share one descriptor.
};
const COPY_BYTES = 1_048_576;
/** The number of files that `rotateAll` rotates concurrently. */
const ROTATE_CONCURRENCY = 4;
const PATHS = is.iterable("an array of paths");
/** The lock that `rotateAll` holds. No resolved path is empty. */
const ROTATE_ALL_LOCK = "";

/** An open file, shared by all of its handles. */
interface OpenFile {
  /** The resolved path, which follows renames. */
  name: string;
  readonly file: File;
  handles: number;
}

/**
 * A `FileSystem` that encrypts and authenticates the contents of its files. A file may be open in
 * only one `EncryptedFileSystem` at a time.
 *
 * Operations reject with a `FileSystemError`. `damaged` means that the file is corrupt. A key
 * service that fails, or does not have the key, causes `io-error`.
 */
export class EncryptedFileSystem implements FileSystem {
  readonly isEncrypted: boolean = true;
  readonly #keys: KeyService;
  readonly #allowPlain: boolean;
  readonly #disk: FileSystem;
  readonly #locks = new PathLocks();
  readonly #open = new Map<string, OpenFile>();
  readonly #closed = new ClosedFiles();
  /** Files whose last rotation failed. */
  readonly #failedRotations = new Set<string>();
  /** Creations and renames in flight. */
  readonly #nameChanges = new Set<Promise<unknown>>();
  /**
   * During `rotateAll`, the targets of creations and renames. The last pass visits them again,
   * because a file with an earlier key may have replaced the one that was rotated.
   */
  #newNames: Set<string> | undefined;
  /** Creations and renames wait for this promise during the last pass of `rotateAll`. */
  #namesFrozen: Promise<unknown> | undefined;

  /** @throws {FileSystemError} `invalid-option`, also if the runtime has no AES key wrap. */
  constructor(options: EncryptionOptions) {
    const checked = validate.options("EncryptedFileSystem", options, RULES);
    requireAesWrap();
    this.#keys = checked.keys;
    this.#allowPlain = checked.allowPlain ?? false;
    this.#disk = checked.fileSystem ?? systemFileSystem;
  }

  /** The file system that stores the encrypted files. */
  get underlying(): FileSystem {
    return this.#disk;
  }

  /** Returns the number of open files and of failed rotations. */
  metrics(): EncryptionMetrics {
    const failedRotations = this.#failedRotations.size;
    return encryptionMetrics({ openFiles: this.#open.size, failedRotations });
  }

  /** Opens or creates a file. Opening and reading never modify the stored file. */
  async open(path: string, options?: OpenOptions): Promise<File> {
    const name = nameOf(path);
    const checked = validate.options("open", options, OPEN_RULES);
    if (checked.create === "new") {
      return this.#changeNames(name, [name], async () => {
        // The key comes first, so that a failing key service leaves no empty file.
        const file = await this.#create(path, await generateKey(this.#keys, path), checked);
        return this.#addHandle(path, { name, file, handles: 0 });
      });
    }
    return this.#locks.run([name], async () => {
      const open = this.#open.get(name) ?? { name, file: await this.#load(path), handles: 0 };
      return this.#addHandle(path, open);
    });
  }

  async rename(from: string, to: string): Promise<void> {
    const source = nameOf(from);
    const target = nameOf(to);
    await this.#changeNames(target, [source, target], async () => {
      await this.#disk.rename(from, to);
      const moved = this.#open.get(source);
      const hasFailedRotation = this.#failedRotations.has(source);
      this.#evict(source);
      this.#evict(target);
      if (hasFailedRotation) this.#failedRotations.add(target);
      if (!moved) return;
      moved.name = target;
      this.#open.set(target, moved);
    });
  }

  async remove(path: string): Promise<void> {
    const name = nameOf(path);
    await this.#locks.run([name], async () => {
      await this.#disk.remove(path);
      this.#evict(name);
    });
  }

  list(directory: string): Promise<string[]> {
    return this.#disk.list(directory);
  }

  makeDirectory(path: string): Promise<void> {
    return this.#disk.makeDirectory(path);
  }

  syncDirectory(path: string): Promise<void> {
    return this.#disk.syncDirectory(path);
  }

  /**
   * Switches a file to the key service's current key. Afterward the old key does not open the file,
   * and later writes use a new data key. Only the header is rewritten. The file may be in use, and
   * an interrupted rotation can be repeated.
   *
   * A file that is open in another `EncryptedFileSystem` gets its new data key when it is reopened.
   *
   * @returns False if the file already has the current key, or is not encrypted.
   * @throws {FileSystemError} Same as `open`. If the key service cannot unwrap the new key, the
   * code is `io-error` and the file is unchanged.
   */
  async rotate(path: string): Promise<boolean> {
    const name = nameOf(path);
    return this.#locks.run([name], async () => {
      const file = await this.#disk.open(path);
      try {
        const isRetry = this.#failedRotations.has(name);
        this.#failedRotations.add(name);
        const keys = await rotateFile(file, path, this.#keys, isRetry);
        const open = this.#open.get(name)?.file;
        if (keys && open instanceof EncryptedFile) await open.useKeys(keys);
        this.#failedRotations.delete(name);
        return keys !== undefined;
      } finally {
        await file.close();
      }
    });
  }

  /**
   * Rotates every file that `list` returns, including those that are concurrently created or
   * renamed through this object. When it resolves, none of them needs an earlier key.
   *
   * @param list Returns the paths of files, or of directories to rotate recursively. It is called
   * twice. From the second call until the end, creations and renames wait, so that none is missed.
   * @returns The number of files that were rotated. Files that already have the current key, are
   * not encrypted or no longer exist are skipped.
   * @throws {FileSystemError} The first error of `rotate`, after all other files were rotated;
   * `not-found` if none of the listed paths exists.
   */
  async rotateAll(list: () => Promise<readonly string[]>): Promise<number> {
    validate.argument("list", list, is.function);
    let rotated = 0;
    const errors = new Map<string, unknown>();
    const visited = new Set<string>();
    const missing = new Set<string>();
    let listed: readonly string[] = [];
    /** Rotates a file, or returns the paths in a directory. */
    const visit = async (path: string): Promise<string[]> => {
      errors.delete(path);
      missing.delete(path);
      try {
        if (await this.rotate(path)) rotated++;
      } catch (error) {
        // A `FileSystem` can identify a directory only by listing it.
        const names = await this.#disk.list(path).catch(() => undefined);
        if (names) return names.flatMap((name) => (name === "lost+found" ? [] : `${path}/${name}`));
        if (error instanceof FileSystemError && error.code === "not-found") missing.add(path);
        else errors.set(path, error);
      }
      visited.add(path);
      return [];
    };
    const rotateListed = async (newNames: ReadonlySet<string>): Promise<void> => {
      const result = await list();
      validate.argument("the result of list()", result, PATHS);
      listed = [...result];
      for (let level = listed; level.length > 0;) {
        const paths = level.filter((path) => !visited.has(path) || newNames.has(nameOf(path)));
        const children: string[][] = [];
        const work = async (): Promise<void> => {
          for (let path = paths.pop(); path !== undefined; path = paths.pop()) {
            children.push(await visit(path));
          }
        };
        await Promise.all(Array.from({ length: ROTATE_CONCURRENCY }, work));
        level = children.flat();
      }
    };
    await this.#locks.run([ROTATE_ALL_LOCK], async () => {
      const newNames = (this.#newNames = new Set<string>());
      try {
        await rotateListed(newNames);
        const lastPass = Promise.allSettled(this.#nameChanges).then(() => rotateListed(newNames));
        this.#namesFrozen = lastPass.catch(() => {}).then(() => (this.#namesFrozen = undefined));
        await lastPass;
      } finally {
        this.#newNames = undefined;
      }
    });
    if (errors.size > 0) throw summarize([...errors.values()]);
    const [first] = listed;
    if (
      first !== undefined &&
      missing.size === visited.size &&
      listed.every((path) => missing.has(path))
    ) {
      const message = `none of the paths to rotate exists, such as ${first}; list() must return paths, not only names`;
      throw new FileSystemError("not-found", first, message);
    }
    return rotated;
  }

  /**
   * Encrypts an unencrypted file atomically: after a crash, it is either unchanged or encrypted.
   * The file must not be open. Its old disk blocks are not wiped. A symbolic link is followed.
   *
   * Other hard links to the file retain the plaintext.
   *
   * @returns False if the file is already encrypted, or does not exist.
   * @throws {FileSystemError} `in-use` if the file is open in this file system; `io-error` if the
   * key service cannot unwrap the new key.
   */
  async encrypt(path: string): Promise<boolean> {
    const name = nameOf(path);
    return this.#encrypt(usesSystemPaths(this.#disk) ? await followLink(path) : path, name);
  }

  /** @param name The name that the caller used, which may be that of a link to `path`. */
  async #encrypt(path: string, name: string): Promise<boolean> {
    const draft = `${path}.encrypting`;
    const names = [...new Set([name, nameOf(path), nameOf(draft)])];
    return this.#changeNames(nameOf(path), names, async () => {
      const plain = await ifExists(this.#disk.open(path));
      if (!plain) return false;
      try {
        if ((await FileHeader.read(plain, path)).isEncrypted) {
          // An earlier call may have died after its rename. A power loss would then restore the
          // plaintext and lose every later write.
          await this.#disk.syncDirectory(dirname(path));
          return false;
        }
        if (this.#open.has(name) || this.#open.has(nameOf(path))) {
          throw new FileSystemError("in-use", path, `cannot encrypt ${path} while it is open`);
        }
        const ringKey = await generateKey(this.#keys, path);
        await verifyKey(this.#keys, path, ringKey);
        // A leftover draft is safe to remove: its source still exists, and is open here.
        await ifExists(this.#disk.remove(draft));
        const encrypted = await this.#create(draft, ringKey);
        try {
          await copyDurably(plain, encrypted);
        } finally {
          await encrypted.close();
        }
        // The plaintext is safe to replace: the copy is complete and synced.
        assert(encrypted.reusableState, "the encrypted copy must be durable");
      } finally {
        await plain.close(); // Windows cannot rename over an open file.
      }
      await this.#disk.rename(draft, path);
      await this.#disk.syncDirectory(dirname(path));
      return true;
    });
  }

  /** Runs an operation that puts a file at `target`, while holding the locks of `names`. */
  async #changeNames<T>(target: string, names: string[], change: () => Promise<T>): Promise<T> {
    while (this.#namesFrozen) await this.#namesFrozen;
    const result = this.#locks.run(names, change).finally(() => this.#newNames?.add(target));
    this.#nameChanges.add(result);
    try {
      return await result;
    } finally {
      this.#nameChanges.delete(result);
    }
  }

  async #create(
    path: string,
    ringKey: GeneratedKey,
    options?: OpenOptions,
  ): Promise<EncryptedFile> {
    const keys = createDataKeys(ringKey, path);
    const file = await this.#disk.open(path, { ...options, create: "new" });
    try {
      return await EncryptedFile.create(file, path, keys);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  async #load(path: string): Promise<File> {
    const file = await this.#disk.open(path);
    try {
      const [header, storedBytes] = await Promise.all([FileHeader.read(file, path), file.size()]);
      if (!header.isEncrypted) {
        if (this.#allowPlain) return file;
        // A blank or truncated header is reported as corrupt key slots below.
        if (!header.isBlank && !isTruncatedSlot(header.slotBytes.subarray(0, storedBytes))) {
          const message = `${path} is not encrypted; set allowPlain to open it, or call encrypt()`;
          throw new FileSystemError("io-error", path, message);
        }
      }
      const state =
        this.#closed.take(nameOf(path), header, storedBytes) ??
        (await recoverFile(file, path, header, await openDataKeys(this.#keys, path, header)));
      return new EncryptedFile(file, path, state);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  #addHandle(path: string, open: OpenFile): File {
    this.#open.set(open.name, open);
    open.handles++;
    return new FileHandle(path, open.file, () => this.#release(open));
  }

  async #release(open: OpenFile): Promise<void> {
    const { name, file } = open;
    const wasRenamed = await this.#locks.run([name], async () => {
      // The file was renamed while this call waited, so it must take the lock of the new name.
      if (open.name !== name) return true;
      if (--open.handles > 0) return false;
      // False if the file was removed or replaced while it was open.
      const hasName = this.#open.get(name) === open;
      if (hasName) this.#open.delete(name);
      await file.close();
      const state = file instanceof EncryptedFile ? file.reusableState : undefined;
      if (hasName && state) this.#closed.add(name, state);
      return false;
    });
    if (wasRenamed) await this.#release(open);
  }

  #evict(name: string): void {
    this.#open.delete(name);
    this.#closed.delete(name);
    this.#failedRotations.delete(name);
  }
}

/**
 * Whether an `EncryptedFileSystem` wrote a file. Needs no key, and is also true for a corrupt file.
 *
 * @param fileSystem The file system that stores the file.
 * @throws {FileSystemError} If the file cannot be read.
 */
export async function isEncrypted(
  path: string,
  fileSystem: FileSystem = systemFileSystem,
): Promise<boolean> {
  validate.argument("fileSystem", fileSystem, FILE_SYSTEM);
  await using file = await openFile(fileSystem, path);
  return (await FileHeader.read(file, path)).isEncrypted;
}

/** Maps different spellings of a path, such as `./a` and `a`, to one name. */
function nameOf(path: string): string {
  validate.argument("path", path, is.string);
  return resolve(path);
}

/** Returns the target of a symbolic link. Renaming a file over the link would not replace it. */
async function followLink(path: string): Promise<string> {
  try {
    const stats = await ifExists(lstat(path));
    return (stats?.isSymbolicLink() && (await ifExists(realpath(path)))) || path;
  } catch (error) {
    throw fileSystemError("open", path, error);
  }
}

/** Skips ranges of zeros, so that a preallocated log segment stays small. */
async function copyDurably(from: File, to: File): Promise<void> {
  const size = await from.size();
  const zeros = Buffer.alloc(Math.min(COPY_BYTES, size));
  for (let at = 0; at < size; at += COPY_BYTES) {
    const bytes = Buffer.alloc(Math.min(COPY_BYTES, size - at));
    await from.read(bytes, at);
    if (!bytes.equals(zeros.subarray(0, bytes.length))) await to.write(bytes, at);
  }
  await to.truncate(size);
  await to.sync();
}

function summarize(errors: readonly unknown[]): unknown {
  const [cause] = errors;
  if (errors.length === 1 || !(cause instanceof FileSystemError)) return cause;
  const message = `${errors.length} files could not be rotated; the first error: ${messageOf(cause)}`;
  return new FileSystemError(cause.code, cause.path, message, { cause });
}
