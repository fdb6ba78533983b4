/** Handles a data directory that is deleted while `up` runs, usually in order to start over. */
import { existsSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { ClusterError } from "../cluster-error.ts";
import { MANIFEST } from "../nodes/cluster-directory.ts";
import { watchDeletion } from "../nodes/watch-deletion.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";

/** Resolves with true when `cluster.json` disappears, or with false when `stopped` resolves. */
export async function untilDeleted(
  directory: string,
  nodes: readonly SupervisedProcess[],
  stopped: Promise<void>,
): Promise<boolean> {
  const manifest = join(directory, MANIFEST);
  const stops: (() => void)[] = [];
  await new Promise((resolve) => {
    void stopped.then(resolve);
    stops.push(watchDeletion([manifest], resolve));
    // A node may notice first, and its restart would create its directory again.
    for (const node of nodes)
      stops.push(node.onEvent((event) => existsSync(manifest) || resolve(event)));
  });
  for (const stop of stops) stop();
  return !existsSync(manifest);
}

/**
 * Removes the directories that the processes created again before they stopped, unless a node still
 * has data. Returns the error with which `up` ends.
 */
export async function clearDeleted(
  directory: string,
  nodeIds: readonly string[],
  instanceIds: readonly string[],
): Promise<ClusterError> {
  const found = await Promise.all(nodeIds.map((id) => hasData(join(directory, id))));
  const stopped = `the cluster stopped, because ${join(directory, MANIFEST)} was deleted`;
  if (found.includes(true)) {
    const advice = `put the file back to keep the nodes' data, or delete ${directory} to start over`;
    return new ClusterError("wrong-folder", `${stopped}; ${advice}`);
  }
  for (const id of [...nodeIds, ...instanceIds]) {
    await rm(join(directory, id), { recursive: true, force: true });
  }
  return new ClusterError("wrong-folder", `${stopped}; run up again to create a new one`);
}

/** A node stores its logs and snapshots in subdirectories. */
async function hasData(node: string): Promise<boolean> {
  try {
    const entries = await readdir(node, { recursive: true, withFileTypes: true });
    return entries.some(
      (entry) => entry.isSymbolicLink() || (entry.isFile() && entry.parentPath !== node),
    );
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ENOENT";
  }
}
