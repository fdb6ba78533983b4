import type { Consensus } from "@quorate/replication/member";
import { openBackup } from "@quorate/replication/replicate";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createLab, type Node, type Options, PEERS } from "./lab.ts";
import { mount, TO } from "./mount.ts";

export { TO };

/** Returns a new disk on which `TO` is a mount of `shared`. */
export function diskWith(shared: MemoryFileSystem): MemoryFileSystem {
  return mount(new MemoryFileSystem(), shared);
}

export function createBackupLab(consensus: Consensus) {
  const lab = createLab(consensus);
  const shared = new MemoryFileSystem();
  for (const address of PEERS) lab.disks.set(address, diskWith(shared));
  const names = (): Promise<string[]> =>
    shared.list(TO).then(
      (all) => all.filter((name) => name !== "history"),
      () => [],
    );
  const soupIn = async (name: string): Promise<number> =>
    (await openBackup<{ state: { soup: number } }>(`${TO}/${name}`, { fileSystem: shared })).state
      .soup;
  return {
    ...lab,
    shared,
    names,
    /** The soup in each backup, oldest first. */
    soups: async () =>
      Promise.all((await names()).filter((name) => name.endsWith(".backup")).map(soupIn)),
    loseAllDisks: async (): Promise<void> => {
      for (const address of PEERS) await lab.kill(address);
      for (const address of PEERS) lab.disks.set(address, diskWith(shared));
    },
    /** Unlike `startAll`, it does not wait until the nodes serve. */
    launchAll: async (optionsOf: (address: string) => Options): Promise<Node[]> => {
      const nodes: Node[] = [];
      for (const address of PEERS) nodes.push(await lab.start(address, optionsOf(address)));
      return nodes;
    },
  };
}
