import { createHash } from "node:crypto";
import { access, constants, realpath, statfs } from "node:fs/promises";
import { join } from "node:path";
import { CleanupStack } from "../cleanup-stack.ts";
import { FileSystemError } from "../file-system-error.ts";
import type { FileSystem } from "../file-system.ts";
import { usesSystemPaths } from "../layered-files.ts";
import { translateErrors } from "../system-error.ts";
import { systemFileSystem } from "../system-file-system.ts";
import { addressHolder, tryAddressLock } from "./address-lock.ts";
import { tryFileLock } from "./file-lock.ts";
import type { Attempt } from "./holder.ts";
import { LOCK_PREFIX } from "./lock-name.ts";
import { removeIfStale, trySocketLock } from "./socket-lock.ts";

/** A lock that is held until it is disposed of or its process exits, however that happens. */
export type DirectoryLock = AsyncDisposable;

/** An attempt is repeated only if a holder left during it. */
const MAX_ATTEMPTS = 10;
/** After these errors the directory may well be locked, so a weaker lock is no substitute. */
const TRANSIENT_ERRORS = new Set([
  "EAGAIN",
  "EINTR",
  "EMFILE",
  "ENFILE",
  "ENOENT",
  "ENOMEM",
  "ESTALE",
]);
const FULL_DISK_ERRORS = new Set(["ENOSPC", "EDQUOT"]);
/** The type that `statfs` reports for NFS. */
const NFS = 0x6969;
/** An environment variable, because the volume belongs to the deployment and not to the program. */
const OPT_OUT = "QUORATE_ALLOW_UNLOCKED";

/**
 * Takes an exclusive lock on an existing directory. Any other attempt fails, including one from this
 * process, through a symbolic link or from another container. The lock is the entry `.quorate-lock`
 * in the directory, and the kernel releases it even after SIGKILL.
 *
 * The lock on a read-only directory excludes only processes in the same network namespace. So does
 * the lock on a directory that cannot hold that entry, as on a full disk, which
 * needs `QUORATE_ALLOW_UNLOCKED=1` in the environment.
 *
 * @param scope Locks with different scopes do not exclude each other. A library passes its own
 * scope so that its caller can lock the same directory.
 * @throws {FileSystemError} `in-use`, with the holder's process ID if it is known; `not-found`;
 * `io-error` if the directory is writable and cannot be locked.
 */
export async function lockDirectory(directory: string, scope = ""): Promise<DirectoryLock> {
  const path = await translateErrors("lock", directory, () => realpath(directory));
  let attempt: Attempt = "retry";
  for (let count = 0; attempt === "retry" && count < MAX_ATTEMPTS; count++) {
    attempt = await translateErrors("lock", directory, () => tryLock(path, scope));
  }
  if (attempt === "retry" || "holder" in attempt) {
    const holder = attempt === "retry" ? "other processes" : attempt.holder;
    throw new FileSystemError("in-use", directory, `${directory} is in use by ${holder}`);
  }
  const { release } = attempt;
  let releasing: Promise<void> | undefined;
  return { [Symbol.asyncDispose]: () => (releasing ??= release()) };
}

async function tryLock(directory: string, scope: string): Promise<Attempt> {
  // Earlier releases, and the fallback below, hold only a socket that is named after the path.
  const holder = await addressHolder(directory, scope);
  if (holder) return { holder };
  const suffix = /^[a-z]{0,32}$/.test(scope)
    ? scope
    : createHash("sha256").update(scope).digest("hex");
  const path = join(directory, LOCK_PREFIX + (suffix && `-${suffix}`));
  try {
    const attempt = await tryFileLock(path);
    if (attempt) return attempt;
    if (!isUnlockedAllowed() && (await statfs(directory)).type === NFS) {
      throw new Error(`NFS needs the program flock, and ${path} must not be a directory`);
    }
    return await trySocketLock(path);
  } catch (error) {
    const { code = "", message } = error as NodeJS.ErrnoException;
    if (TRANSIENT_ERRORS.has(code)) throw error;
    const isFull = FULL_DISK_ERRORS.has(code);
    // A socket lock needs space before it can find out that the directory is locked.
    const found = isFull ? await removeIfStale(path) : "retry";
    if (found !== "retry") return found;
    if (isUnlockedAllowed() || (await isReadOnly(directory)))
      return tryAddressLock(directory, scope);
    const remedy = isFull ? "Free some space" : "Use a volume that supports locks";
    throw new Error(
      `${message}. Two processes could write to it. ${remedy}, or set ` +
        `${OPT_OUT}=1 if only one process can ever use it`,
      { cause: error },
    );
  }
}

function isUnlockedAllowed(): boolean {
  return process.env[OPT_OUT] === "1";
}

function isReadOnly(directory: string): Promise<boolean> {
  return access(directory, constants.W_OK).then(
    () => false,
    () => true,
  );
}

/**
 * Locks the data directory of a node or store. Does nothing unless the file system stores its files
 * on the system's, directly or through wrappers.
 *
 * @throws {FileSystemError} Same as `lockDirectory`.
 */
export async function lockDataDirectory(
  fileSystem: FileSystem,
  directory: string,
): Promise<DirectoryLock> {
  // Earlier releases take only the unscoped lock, and none through a wrapper. Programs that use a
  // wrapper may therefore hold the unscoped lock themselves.
  const isWrapped = fileSystem !== systemFileSystem;
  const scopes = isWrapped ? ["data"] : ["", "data"];
  const locks = new CleanupStack();
  try {
    for (const scope of usesSystemPaths(fileSystem) ? scopes : []) {
      const lock = await lockDirectory(directory, scope);
      locks.add(() => lock[Symbol.asyncDispose]());
    }
  } catch (error) {
    await locks.run();
    throw error;
  }
  return { [Symbol.asyncDispose]: () => locks.run() };
}
