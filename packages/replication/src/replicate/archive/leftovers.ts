import { join } from "node:path";
import type { FileSystem } from "@quorate/runtime";
import { partsOf } from "../entries/position.ts";
import { parseFiles } from "./history-names.ts";
import { HISTORY_DIRECTORY } from "./shelf.ts";

/** Removes what a node that no longer keeps a history had stored up to a time. */
export async function removeHistory(
  fileSystem: FileSystem,
  directory: string,
  upToMs: number,
): Promise<void> {
  const path = join(directory, HISTORY_DIRECTORY);
  for (const { name, to } of parseFiles(await fileSystem.list(path)))
    if (partsOf(to).timeMs <= upToMs) await fileSystem.remove(join(path, name));
}
