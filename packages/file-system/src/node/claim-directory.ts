import type { Compare } from "@quorate/kv";
import type { FileSystem } from "@quorate/runtime";
import { DfsError } from "../dfs-error.ts";
import type { Store } from "../store.ts";

const FORMAT = 1;
/** Prefix of the file whose name records the node and file system that own a directory. */
const MARKER = "blocks-of-";

/**
 * Marks an empty directory as belonging to this node and file system, or checks the existing mark.
 * The first node also generates the file system's identity.
 *
 * @returns The marker's path, and a comparison that holds while the store has that identity.
 * @throws {DfsError} `wrong-folder`, `unavailable`, `unknown`.
 */
export async function claimDirectory(
  store: Store,
  fileSystem: FileSystem,
  directory: string,
  hasReplicas: boolean,
): Promise<{ marker: string; isSameFileSystem: Compare }> {
  const { nodeId } = store.dependencies.transport;
  const found = (await fileSystem.list(directory)).find((name) => name.startsWith(MARKER));
  const isEmpty = found === undefined && !hasReplicas;
  if (isEmpty) {
    const identity = store.identity.put(store.randomId(), { format: FORMAT });
    await store.commit([store.identity.isEmpty("")], [identity]);
  }
  for await (const { name, value } of store.identity.all()) {
    if (value.format !== FORMAT) {
      const message = `the metadata has format ${value.format}, but this version supports only format ${FORMAT}; upgrade the node`;
      throw new DfsError("wrong-folder", message);
    }
    const marker = `${MARKER}${encodeURIComponent(nodeId)}-in-${name}`;
    if (isEmpty) await (await fileSystem.open(`${directory}/${marker}`, { create: "new" })).close();
    else if (found !== marker) break;
    await fileSystem.syncDirectory(directory);
    return { marker: `${directory}/${marker}`, isSameFileSystem: store.identity.exists(name) };
  }
  throw new DfsError(
    "wrong-folder",
    `${directory} does not belong to the node ${nodeId} of this file system; check the directory and the node's name, or restore the metadata if it was lost`,
  );
}
