/** Handles a data directory that is deleted while `up` runs, usually in order to start over. */
import { existsSync, readdirSync } from "node:fs";
import { readdir, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { ClusterError } from "../cluster-error.ts";
import { MANIFEST } from "../nodes/cluster-directory.ts";
import { CHECK_INTERVAL_MS } from "../nodes/watch-deletion.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";

/**
 * Resolves with true when both `cluster.json` and a node's data are gone, or with false when
 * `stopped` resolves. The file alone is no reason to stop: an editor may be replacing it.
 */
export async function untilDeleted(
  directory: string,
  nodes: () => readonly Pick<SupervisedProcess, "id" | "onEvent">[],
  stopped: Promise<void>,
): Promise<boolean> {
  const isDeleted = (): boolean =>
    !existsSync(join(directory, MANIFEST)) &&
    nodes().some(({ id }) => isEmptied(join(directory, id)));
  const stops: (() => void)[] = [];
  const wasDeleted = await new Promise<boolean>((resolve) => {
    void stopped.then(() => resolve(isDeleted()));
    const check = (): void => void (isDeleted() && resolve(true));
    const timer = setInterval(check, CHECK_INTERVAL_MS).unref();
    stops.push(() => clearInterval(timer));
    // A node may notice first, and its restart would create its directory again.
    for (const node of nodes()) stops.push(node.onEvent(check));
  });
  for (const stop of stops) stop();
  return wasDeleted;
}

/** A node stores its logs and snapshots in subdirectories. */
function isEmptied(node: string): boolean {
  try {
    return readdirSync(node, { withFileTypes: true }).every((entry) => entry.isFile());
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ENOENT";
  }
}

/**
 * Removes the empty directories that these processes created again before they stopped. Files stay,
 * because they may be in the middle of a move or a copy. Returns the error with which `up` ends.
 */
export async function clearDeleted(
  directory: string,
  ids: readonly string[],
): Promise<ClusterError> {
  for (const id of ids) await rmdir(join(directory, id)).catch(() => {});
  const left = await readdir(directory).catch(() => []);
  const stopped = `the cluster stopped, because its data in ${directory} was deleted`;
  const advice =
    left.length > 0
      ? `to start over, delete what is left there (${left.join(", ")})`
      : "run up again to create a new one";
  return new ClusterError("wrong-folder", `${stopped}; ${advice}`);
}
