import { ReplicationError } from "@quorate/replication";
import type { ConfiguredLog } from "@quorate/replication/internal";
import type { ExploredDisk, RealStorage } from "./explored-disk.ts";
import { HARD_STATE, LOG, type MemoryDirectory, SNAPSHOTS } from "./memory-directory.ts";

/** The part of the recovered state that all algorithms have. */
interface Recovered {
  readonly log: Pick<ConfiguredLog, "entryAt" | "termAt"> & { readonly configured?: unknown };
}

/**
 * Checks that a storage rejects a directory that is not its own, or that has lost a part that it
 * needs. Each wrong name or number is tried both below and above the right one.
 */
export async function auditDirectory(
  id: string,
  disk: ExploredDisk,
  directory: MemoryDirectory,
): Promise<void> {
  const { index } = disk.snapshot;
  const hasEntries = (disk.entryAt(index) ?? disk.entryAt(index + 1)) !== undefined;
  const { log } = (await directory.crashed().open(disk).load()) as Recovered;
  const wrong = [{ nodeId: "a" }, { nodeId: "z" }, ...disk.incompatibleOptions];
  if (!log.configured) wrong.push({ voters: ["a", id] }, { voters: [id, "z"] });
  if (!log.configured && hasEntries) wrong.push({ voters: ["z"] });
  for (const options of wrong) {
    if (await tryLoad(directory.crashed().open(disk, options)))
      throw new Error(`the storage opens the directory of ${id} with ${JSON.stringify(options)}`);
  }
  if (!hasEntries) return;
  const parts = await directory.parts();
  for (const offset of parts.includes(HARD_STATE) ? [-1, 1] : []) {
    const mixed = directory.crashed();
    mixed.logs.get(LOG)!.logId += offset;
    if (await tryLoad(mixed.open(disk))) throw new Error("the storage opens another node's log");
  }
  for (let subset = 1; subset < 2 ** parts.length - 1; subset++) {
    const kept = parts.filter((_, at) => subset & (1 << at));
    const found = await tryLoad((await directory.only(kept, disk)).open(disk));
    if (found && !isComplete(found, disk, kept))
      throw new Error(`the storage loses data, but opens with only ${kept.join(" and ")}`);
  }
}

/** A log that has all entries of a lost snapshot makes up for it. */
function isComplete(found: Recovered, disk: ExploredDisk, kept: readonly string[]): boolean {
  const mismatch = disk.mismatchIn(found);
  if (mismatch !== "snapshot" || kept.includes(SNAPSHOTS)) return mismatch === undefined;
  const { index, term } = disk.snapshot;
  for (let at = 1; at <= index; at++) if (!found.log.entryAt(at)) return false;
  return found.log.termAt(index) === term;
}

/** Returns undefined if the storage rejects its directory. */
async function tryLoad(storage: RealStorage): Promise<Recovered | undefined> {
  try {
    return (await storage.load()) as Recovered;
  } catch (error) {
    const code = error instanceof ReplicationError && error.code;
    if (code === "damaged" || code === "wrong-directory") return undefined;
    throw error;
  }
}
