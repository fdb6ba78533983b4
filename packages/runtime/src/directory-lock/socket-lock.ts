/**
 * The lock for Linux without the `flock` program: a directory with one listening socket. It has the
 * same path as the file lock, so the two exclude each other.
 */
import { randomUUID } from "node:crypto";
import { closeSync, openSync } from "node:fs";
import { chmod, mkdir, readdir, rename, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { CleanupStack } from "../cleanup-stack.ts";
import { readHolder } from "./file-lock.ts";
import { type Attempt, describeHolder, queryHolder, serveIdentity } from "./holder.ts";

export async function trySocketLock(path: string): Promise<Attempt> {
  const name = randomUUID();
  let directory = `${path}.${name}`;
  await mkdir(directory);
  const cleanup = new CleanupStack();
  cleanup.add(async () => {
    await rm(join(directory, name), { force: true });
    await rmdir(directory).catch(() => {}); // The next holder may have replaced it.
  });
  try {
    const descriptor = openSync(directory, "r");
    cleanup.add(() => closeSync(descriptor));
    cleanup.add(await serveIdentity(shortPath(descriptor, name)));
    await chmod(join(directory, name), 0o666); // Connecting needs write access.
    // This replaces only an empty directory, so one of several concurrent attempts succeeds.
    await rename(directory, path);
    directory = path;
    return { release: () => cleanup.run() };
  } catch (error) {
    await cleanup.run();
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOTEMPTY" || code === "EEXIST") return removeIfStale(path);
    if (code !== "ENOTDIR") throw error;
    const remedy = `install flock to check that, or delete ${path} if it has`;
    return { holder: `${await readHolder(path)}, unless it has exited; ${remedy}` };
  }
}

/** No socket name is used twice, so a slow caller cannot remove the socket of a later holder. */
export async function removeIfStale(path: string): Promise<Attempt> {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, "r");
    for (const name of await readdir(shortPath(descriptor, ""))) {
      const holder = await queryHolder(shortPath(descriptor, name));
      if (holder) return { holder };
      await rm(shortPath(descriptor, name));
    }
    return "retry";
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR" || code === "ECONNRESET") return "retry";
    return {
      holder: `${describeHolder("")}, unless it has exited; cannot check ${path}: ${message}`,
    };
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/** The address of a socket has at most 107 bytes, which the directory's own path may exceed. */
function shortPath(directoryDescriptor: number, name: string): string {
  return `/proc/self/fd/${directoryDescriptor}/${name}`;
}
