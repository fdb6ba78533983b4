/**
 * Ensures that a directory has one writer. Two writers would overwrite each other's acknowledged
 * records.
 *
 * The lock is a listening local socket, which the kernel releases when the process dies. Its name
 * differs from the one that `lockFolder` uses, because a caller may hold that lock on the same
 * directory.
 */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { realpath, rm } from "node:fs/promises";
import { connect, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FileSystemError } from "@quorate/runtime";
import type { SegmentedWal } from "./segmented-wal.ts";

/** The logs that this process has open or is opening, by real path. */
const openLogs = new Map<string, Promise<SegmentedWal>>();

/**
 * Calls `open` with the directory locked. The log must call `unlock` when it closes.
 *
 * An earlier log of this process is closed rather than treated as a conflict, so that a program
 * can abandon a log, for example after a failed write, and open it again.
 *
 * @throws {FileSystemError} `in-use` if another process or thread holds the lock.
 */
export async function openExclusively(
  directory: string,
  open: (realPath: string, unlock: () => Promise<void>) => Promise<SegmentedWal>,
): Promise<SegmentedWal> {
  const path = await realpath(directory);
  const previous = openLogs.get(path);
  let lock: Server | undefined;
  const unlock = async (): Promise<void> => {
    if (lock) await once(lock.close(), "close");
    if (openLogs.get(path) === opening) openLogs.delete(path);
  };
  const lockAndOpen = async (): Promise<SegmentedWal> => {
    // A failure to open or close the earlier log is reported to its own caller.
    await previous?.then((log) => log.supersede()).catch(() => {});
    try {
      lock = await acquireLock(path);
      return await open(path, unlock);
    } catch (error) {
      await unlock();
      throw error;
    }
  };
  const opening = lockAndOpen();
  openLogs.set(path, opening);
  return opening;
}

/** Resolves to `undefined`, with a warning, where local sockets are unavailable. */
async function acquireLock(path: string): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy()).unref();
  try {
    // Without `exclusive`, the workers of `node:cluster` would share the socket.
    server.listen({ path: await lockAddress(path), exclusive: true });
    await once(server, "listening");
    return server;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "EADDRINUSE") {
      const reason = "another process or thread has it open; give each its own directory";
      throw new FileSystemError("in-use", path, reason);
    }
    process.emitWarning(`the log in ${path} is not locked against other processes: ${message}`, {
      type: "QuorateWarning",
      code: "QUORATE_WAL_NOT_LOCKED",
    });
    return undefined;
  }
}

/** Linux and Windows need no file. Elsewhere, removes a socket file that a dead process left. */
async function lockAddress(path: string): Promise<string> {
  const name = `quorate-wal-${createHash("sha256").update(path).digest("hex").slice(0, 32)}`;
  if (process.platform === "linux") return `\0${name}`;
  if (process.platform === "win32") return `\\\\.\\pipe\\${name}`;
  const file = join(tmpdir(), name);
  const probe = connect(file);
  try {
    await once(probe, "connect");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ECONNREFUSED") await rm(file, { force: true });
  }
  probe.destroy();
  return file;
}
