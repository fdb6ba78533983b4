import { checkSnapshot, withStoppedNode } from "@quorate/replication/internal";
import type { RecoverDependencies, RecoverOptions, Recovery } from "@quorate/replication/driver";
import { makeOnlyVoter } from "../storage/recover-raft.ts";
import { SharedLog } from "./shared-log.ts";
import { SharedStorage } from "./shared-storage.ts";

/**
 * Same as `recoverRaft`, for a `RaftHost`: makes one process the only member of all its groups
 * after a majority has permanently lost its data. A crash can leave some groups unchanged; call it
 * again to finish.
 *
 * @returns The result for each group, by name.
 * @throws {ReplicationError} `wrong-directory` if the directory has no data or belongs to another
 * process; `damaged`.
 * @throws {FileSystemError} `in-use` if the directory is locked.
 */
export function recoverRaftHost(
  options: RecoverOptions,
  dependencies: RecoverDependencies = {},
): Promise<ReadonlyMap<string, Recovery>> {
  const { directory, nodeId, dryRun = false } = options;
  return withStoppedNode(options, dependencies, async ({ fileSystem, random }) => {
    const log = await SharedLog.open({ directory: `${directory}/log` }, { fileSystem, random });
    try {
      const recoveries = new Map<string, Recovery>();
      for (const group of log.groups) {
        const initialVoters = (await log.load(group)).hardState?.voters ?? [];
        const snapshots = `${directory}/snapshots/${group}`;
        const owner = { group, nodeId, voters: initialVoters, directory: snapshots };
        const storage = new SharedStorage(owner, log, fileSystem);
        const state = await storage.load();
        await checkSnapshot(storage.snapshots);
        const survivor = { storage, state, initialVoters, nodeId, dryRun, random };
        recoveries.set(group, await makeOnlyVoter(survivor));
      }
      return recoveries;
    } finally {
      await log.close();
    }
  });
}
