import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { FileSystemError } from "@quorate/runtime";
import { hasProcessEnded, pidScope } from "@quorate/runtime/threads/internal";
import type { Disk } from "../disk/disk.ts";

/** Creates a run ID that contains the process ID, so that a later run can detect orphaned files. */
export function newRunId(): string {
  return `run-${process.pid}-${pidScope()}-${randomUUID()}`;
}

const RUN_ID = /run-(\d+)-([0-9a-f]{8})-[0-9a-f-]{36}/;

/**
 * Returns the paths in `directory` that belong to runs whose process no longer exists. Runs of other
 * machines or containers that share the directory are skipped, because they may still be running.
 *
 * @param pathOf Returns the path that the run with this ID uses.
 */
export function leftByKilledRuns(
  disk: Disk,
  directory: string,
  pathOf: (run: string) => string,
): string[] {
  return namesIn(disk, directory).flatMap((name) => {
    const [run, pid, scope] = RUN_ID.exec(name) ?? [];
    const path = join(directory, name);
    if (run === undefined || path !== pathOf(run)) return [];
    return hasProcessEnded(Number(pid), scope!) ? [path] : [];
  });
}

/** Returns no names if the directory is missing or unreadable. */
function namesIn(disk: Disk, directory: string): string[] {
  try {
    return disk.list(directory);
  } catch (error) {
    if (error instanceof FileSystemError) return [];
    throw error;
  }
}

/** Ignores disk errors, because the paths may belong to another user. */
export function removeLeftovers(disk: Disk, paths: readonly string[]): void {
  for (const path of paths) {
    try {
      disk.remove(path);
    } catch (error) {
      if (!(error instanceof FileSystemError)) throw error;
    }
  }
}
