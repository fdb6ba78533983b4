import type { FileSystem } from "@quorate/runtime";
import { framedLength, intactPrefix } from "../src/chunks.ts";
import type { DistributedFileSystem, StorageNode } from "../src/index.ts";
import type { ReplicaId } from "../src/node-protocol.ts";
import type { Store } from "../src/store.ts";

/** The periods are shorter than many faults, so aborted writers and dead nodes come back. */
export const OPTIONS = {
  timeoutMs: 2_000,
  graceMs: 3_000,
  deadAfterMs: 3_000,
  scrubEveryMs: 6_000,
  blockBytes: 4_096,
  directory: "/blocks",
} as const;

/** A running storage node, with a client for the checks. */
export interface Machine {
  readonly name: string;
  readonly node: StorageNode;
  readonly fs: DistributedFileSystem;
  readonly store: Store;
  readonly disk: FileSystem;
}

export async function replicasOn(disk: FileSystem): Promise<ReplicaId[]> {
  return (await disk.list(OPTIONS.directory)).flatMap((name) => {
    const [block, token] = name.split(".");
    return block && token ? [{ block, token }] : [];
  });
}

/**
 * Describes unfinished collection or repair. There is none when each recorded block has exactly the
 * wanted number of files, and all of them are recorded and intact. The files are read directly,
 * because `health` knows only the corruption that the nodes have noticed.
 *
 * @param includes Selects the blocks to check.
 */
export async function pendingMaintenance(
  machines: readonly Machine[],
  includes: (block: string) => boolean = () => true,
): Promise<string | undefined> {
  const [{ store }] = machines as [Machine];
  for (const table of [store.uploads, store.trash, store.tombstones])
    if ((await table.count()) > 0) return "garbage collection";
  const listings = await Promise.all(machines.map(({ disk }) => replicasOn(disk)));
  const counts = new Map<string, number>();
  for (const { block } of listings.flat()) counts.set(block, (counts.get(block) ?? 0) + 1);
  const checks: Promise<string | undefined>[] = [];
  for await (const { name: block, value } of store.blocks.all()) {
    if (!includes(block)) continue;
    const count = counts.get(block) ?? 0;
    if (count !== value.wanted || value.copies.length !== count)
      return `block ${block} to have ${value.wanted} replicas, not ${count} files and ${value.copies.length} in its record`;
    for (const { node, token } of value.copies) {
      const { disk } = machines.find(({ name }) => name === node)!;
      const problem = `${node} to repair block ${block}`;
      const check = isIntact(disk, { block, token }, value.length).catch(() => false);
      checks.push(check.then((intact) => (intact ? undefined : problem)));
    }
  }
  return (await Promise.all(checks)).find((problem) => problem !== undefined);
}

async function isIntact(
  disk: FileSystem,
  { block, token }: ReplicaId,
  length: number,
): Promise<boolean> {
  const file = await disk.open(`${OPTIONS.directory}/${block}.${token}`);
  try {
    const bytes = Buffer.alloc(framedLength(length));
    await file.read(bytes, 0);
    return intactPrefix(block, 0, bytes).length === bytes.length;
  } finally {
    await file.close();
  }
}
