import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { realpath, unlink } from "node:fs/promises";
import { connect, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { CleanupStack } from "./cleanup-stack.ts";
import { emitWarning } from "./emit-warning.ts";
import { FileSystemError } from "./file-system-error.ts";
import type { FileSystem } from "./file-system.ts";
import { usesSystemPaths } from "./layered-files.ts";
import { fileSystemError, translateErrors } from "./system-error.ts";
import { systemFileSystem } from "./system-file-system.ts";

/** A lock that is held until it is disposed of or its process exits, however that happens. */
export type FolderLock = AsyncDisposable;

/** How long to wait for the holder's process ID. A suspended or busy holder does not send it. */
const HOLDER_TIMEOUT_MS = 2_000;
/** The size of `sun_path` on Linux. */
const ADDRESS_BYTES = 108;

/**
 * Takes an exclusive lock on an existing directory. Any other attempt fails, including one from this
 * process or through a symbolic link. The lock is a listening socket, so the kernel releases it even
 * after SIGKILL. It applies within one machine and network namespace, and therefore not between
 * containers or over a network file system.
 *
 * @param scope Locks with different scopes do not exclude each other. A library passes its own
 * scope so that its caller can lock the same directory.
 * @throws {FileSystemError} `in-use`, with the holder's process ID if it responds; `not-found`.
 */
export async function lockFolder(folder: string, scope = ""): Promise<FolderLock> {
  const path = await translateErrors("lock", folder, () => realpath(folder));
  const lock = new CleanupStack();
  try {
    for (const address of await addressesOf(path + (scope && `\0${scope}`))) {
      const server = (await listen(address)) ?? (await replaceStaleSocket(address));
      if (!server) {
        const holder = await queryHolder(address);
        throw new FileSystemError("in-use", folder, `${folder} is in use by ${holder}`);
      }
      lock.add(() => close(server));
    }
  } catch (error) {
    await lock.run();
    throw error instanceof FileSystemError ? error : fileSystemError("lock", folder, error);
  }
  return { [Symbol.asyncDispose]: () => lock.run() };
}

/**
 * Locks the data directory of a node or store. Does nothing unless the file system stores its files
 * on the system's, directly or through wrappers.
 *
 * @throws {FileSystemError} `in-use`. On `systemFileSystem`, also the other errors of `lockFolder`.
 * @internal
 */
export async function lockDataDirectory(
  fileSystem: FileSystem,
  directory: string,
): Promise<FolderLock> {
  // Earlier releases take only the unscoped lock, and none through a wrapper. Programs that use a
  // wrapper may therefore hold the unscoped lock themselves, or run where locks are unavailable.
  const isWrapped = fileSystem !== systemFileSystem;
  const scopes = isWrapped ? ["data"] : ["", "data"];
  const locks = new CleanupStack();
  try {
    for (const scope of usesSystemPaths(fileSystem) ? scopes : []) {
      const lock = await lockFolder(directory, scope);
      locks.add(() => lock[Symbol.asyncDispose]());
    }
  } catch (error) {
    await locks.run();
    if (!isWrapped || !(error instanceof FileSystemError) || error.code === "in-use") throw error;
    const message = `${directory} is not locked against other processes: ${error.message}`;
    emitWarning("QUORATE_DATA_NOT_LOCKED", message);
  }
  return { [Symbol.asyncDispose]: () => locks.run() };
}

async function addressesOf(key: string): Promise<readonly string[]> {
  const name = `quorate-${createHash("sha256").update(key).digest("hex").slice(0, 32)}`;
  if (process.platform === "win32") return [`\\\\.\\pipe\\${name}`];
  if (process.platform !== "linux") return [join(tmpdir(), `${name}.sock`)];
  // Bun rejects an address of the full length.
  if (process.versions["bun"]) return [`\0${name}`];
  // The abstract namespace has no files. Node.js 20 pads its addresses with zeros and Node.js 22
  // does not, so only the padded one excludes both. Earlier releases lock only the plain one.
  const plain = `\0${name}`;
  return (await runtimePadsAddresses()) ? [plain] : [padded(plain), plain];
}

function padded(address: string): string {
  return address.padEnd(ADDRESS_BYTES, "\0");
}

/** Tests whether the plain and the padded form of an unused address are the same socket. */
async function runtimePadsAddresses(): Promise<boolean> {
  const plain = `\0quorate-${randomUUID()}`;
  const first = await listen(padded(plain));
  try {
    const second = await listen(plain);
    if (second) await close(second);
    return second === undefined;
  } finally {
    if (first) await close(first);
  }
}

/** Resolves to `undefined` if the address is taken. */
async function listen(address: string): Promise<Server | undefined> {
  const server = createServer((socket) => {
    socket.on("error", () => {});
    // Waiting for the client to disconnect would let a suspended one block the release.
    socket.end(String(process.pid), () => socket.destroy());
  });
  // Without `exclusive`, all workers of `node:cluster` would share one socket and one lock.
  server.listen({ path: address, exclusive: true });
  try {
    await once(server, "listening");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return undefined;
    throw error;
  }
  // A failure to accept a connection does not affect the lock.
  server.on("error", () => {});
  return server.unref();
}

/** Takes over the address only if a refused connection proves that its holder has exited. */
async function replaceStaleSocket(address: string): Promise<Server | undefined> {
  const socket = connect(address);
  try {
    await once(socket, "connect");
    return undefined;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "ECONNREFUSED" && code !== "ENOENT") return undefined;
  } finally {
    socket.destroy();
  }
  // Linux and Windows leave no file behind, so this may fail.
  await unlink(address).catch(() => {});
  return listen(address);
}

async function queryHolder(address: string): Promise<string> {
  const socket = connect(address);
  socket.setTimeout(HOLDER_TIMEOUT_MS, () => socket.destroy());
  const pid = await text(socket).catch(() => "");
  return /^\d{1,10}$/.test(pid) ? `process ${pid}` : "a process that does not respond";
}

async function close(server: Server): Promise<void> {
  server.close();
  await once(server, "close");
}
