import { FileSystemError } from "@quorate/runtime";
import { type DirectoryLock, lockDirectory as lock } from "@quorate/runtime/directory-lock";
import { ClusterError } from "../cluster-error.ts";

/**
 * Locks an existing directory until the lock is disposed or this process exits.
 *
 * @throws {ClusterError} `already-running`, with the process ID of the lock holder.
 */
export async function lockDirectory(directory: string): Promise<DirectoryLock> {
  try {
    return await lock(directory);
  } catch (cause) {
    if (!(cause instanceof FileSystemError && cause.code === "in-use")) throw cause;
    throw new ClusterError("already-running", cause.message, { cause });
  }
}
