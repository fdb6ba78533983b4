import { FileSystemError } from "@quorate/runtime";
import type { NodeEnvironment } from "@quorate/simulation";
import assert from "node:assert/strict";
import { hasCode } from "../src/dfs-error.ts";
import type { DistributedFileSystem } from "../src/index.ts";
import type { Store } from "../src/store.ts";
import { replicasOn } from "./machine.ts";

/**
 * Checks that `health` counts every block that needs its replica on this node and does not have it.
 * A token is never reused, so a file that is absent before the call stays absent. Blocks whose
 * records change during the call are left out.
 *
 * @returns Whether there was such a block.
 */
export async function checkHealth(
  fs: DistributedFileSystem,
  store: Store,
  { name, fileSystem }: NodeEnvironment,
): Promise<boolean> {
  try {
    const needed = new Map<string, { token: string; revision: number }>();
    for await (const { name: block, value, revision } of store.blocks.all()) {
      const own = value.copies.find(({ node }) => node === name);
      if (own && value.copies.length <= value.wanted)
        needed.set(block, { token: own.token, revision });
    }
    for (const { block, token } of await replicasOn(fileSystem))
      if (needed.get(block)?.token === token) needed.delete(block);
    if (needed.size === 0) return false;
    const { missing, underReplicated } = await fs.health();
    let absent = 0;
    for await (const { name: block, revision } of store.blocks.all())
      if (needed.get(block)?.revision === revision) absent++;
    const reported = missing + underReplicated;
    assert(reported >= absent, `${name} lacks ${absent} replicas, but health counts ${reported}`);
    return absent > 0;
  } catch (error) {
    if (error instanceof FileSystemError || hasCode(error, "unavailable")) return false;
    throw error;
  }
}
