import { FileSystemError } from "@quorate/runtime";
import { type FolderLock, lockFolder as lock } from "@quorate/runtime/folder-lock";
import { ClusterError } from "../cluster-error.ts";

/**
 * Takes a folder for this process, until it is given back or the process ends.
 *
 * @throws {ClusterError} `already-running`, with the process id of who has it.
 */
export async function lockFolder(folder: string): Promise<FolderLock> {
  try {
    return await lock(folder);
  } catch (cause) {
    if (!(cause instanceof FileSystemError && cause.code === "in-use")) throw cause;
    throw new ClusterError("already-running", cause.message, { cause });
  }
}
