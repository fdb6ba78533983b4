import { ReplicationError } from "@quorate/replication";
import {
  createEntry,
  encodeMembers,
  Entries,
  nextEra,
  withSurvivor,
} from "@quorate/replication/internal";
import type { RecoverDependencies, RecoverOptions, Recovery } from "@quorate/replication/driver";
import { Write } from "../core/history.ts";
import { ZabStorage } from "./zab-storage.ts";

/**
 * Makes one stopped node the whole cluster after a majority has permanently lost its data. Its
 * history becomes committed. Everything else is lost, **including acknowledged commands**. To choose
 * the survivor, compare `last` with `dryRun`. The other nodes can join it with empty directories,
 * and are rejected with their old data.
 *
 * It is idempotent, and a crash leaves either the old state or the new one.
 *
 * @throws {ReplicationError} `wrong-directory` if the directory is empty or belongs to another
 * node; `damaged`; `invalid-option`.
 * @throws {FileSystemError} `in-use` if the node is running.
 */
export function recoverZab(
  options: RecoverOptions,
  dependencies: RecoverDependencies = {},
): Promise<Recovery> {
  return withSurvivor(
    options,
    dependencies,
    async ({ fileSystem, random }) => {
      const { directory, nodeId, dryRun = false } = options;
      const storage = new ZabStorage({ directory, nodeId, voters: undefined }, fileSystem, random);
      try {
        const { log, acceptedEpoch, currentEpoch } = await storage.load();
        // Like an election, the choice of a survivor must prefer the later current epoch.
        const last = { index: log.lastIndex, term: Math.max(currentEpoch, log.last.term) };
        if (last.index === 0) {
          throw new ReplicationError(
            "wrong-directory",
            `${directory} has no log entries to recover`,
          );
        }
        const voters = log.configured?.configuration.ids ?? storage.voters;
        const isAlone = voters.every((voter) => voter === nodeId);
        if (isAlone || dryRun) return { last, voters, isChanged: false };
        // An era is a range of epochs. A new one lets the survivor reject nodes that have old data.
        const epoch = nextEra(acceptedEpoch, random);
        const entries = [createEntry(epoch, "configuration", encodeMembers({ voters: [nodeId] }))];
        // One record cannot be torn. The next start takes the epochs from this entry.
        await storage.persist(
          new Write({
            sequence: 1,
            acceptedEpoch,
            after: log.last,
            isReplaced: false,
            entries: Entries.of(entries),
            currentEpoch,
          }),
        );
        return { last, voters, isChanged: true };
      } finally {
        await storage.close();
      }
    },
    "zab",
  );
}
