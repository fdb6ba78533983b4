import { ReplicationError } from "@quorate/replication";
import {
  createEntry,
  encodeMembers,
  Entries,
  nextEra,
  withSurvivor,
} from "@quorate/replication/internal";
import type { RecoverDependencies, RecoverOptions, Recovery } from "@quorate/replication/driver";
import type { Random } from "@quorate/runtime";
import type { Wal, WalDependencies } from "@quorate/wal";
import { Write } from "../core/persistence.ts";
import type { RecoveredState } from "../core/server.ts";
import { lastHardState, openHardStates } from "./hard-state-record.ts";
import type { RaftStorage } from "./raft-storage.ts";
import { toReplicationError, WalStorage } from "./wal-storage.ts";

/** Size of a new segment, if the last one has no space for the recovery's entry. */
const SEGMENT_BYTES = 64 * 1024;

/**
 * Makes one node the whole cluster after a majority has permanently lost its data. Every entry that
 * this node has becomes committed. Everything else is lost, **including acknowledged commands**. To
 * choose the survivor, compare `last` with `dryRun`. Add the other nodes with `reconfigure`, with
 * empty directories. A node that returns with data from before the recovery is rejected.
 * `status().clusterId` changes.
 *
 * The change is one durable append, so a crash leaves either the old state or the new one. It is
 * idempotent. Like a start, it discards a torn write at the end of the log, even in a dry run.
 *
 * @throws {ReplicationError} `wrong-directory` if the directory is empty or belongs to another
 * node; `damaged`; `invalid-option`.
 * @throws {FileSystemError} `in-use` if the node is running or `lockDirectory` has locked the
 * directory.
 */
export function recoverRaft(
  options: RecoverOptions,
  dependencies: RecoverDependencies = {},
): Promise<Recovery> {
  return withSurvivor(
    options,
    dependencies,
    async ({ fileSystem, random }) => {
      const { directory, nodeId, dryRun = false } = options;
      const initialVoters = await initialVotersIn(directory, { fileSystem, random });
      const node = { directory, nodeId, voters: initialVoters, segmentBytes: SEGMENT_BYTES };
      const storage = new WalStorage(node, fileSystem, random);
      try {
        const state = await storage.load();
        if (state.log.lastIndex === 0) {
          throw new ReplicationError(
            "wrong-directory",
            `${directory} has no log entries to recover`,
          );
        }
        return await makeOnlyVoter({ storage, state, initialVoters, nodeId, dryRun, random });
      } finally {
        await storage.close();
      }
    },
    "raft",
  );
}

/**
 * Appends the entry that makes the survivor the only member, unless it is already the only voter.
 */
export async function makeOnlyVoter({
  storage,
  state: { log, hardState },
  initialVoters,
  nodeId,
  dryRun,
  random,
}: {
  readonly storage: RaftStorage;
  readonly state: RecoveredState;
  readonly initialVoters: readonly string[];
  readonly nodeId: string;
  readonly dryRun: boolean;
  readonly random: Random;
}): Promise<Recovery> {
  const { last } = log;
  const voters = log.configured?.configuration.ids ?? initialVoters;
  const isAlone = voters.every((voter) => voter === nodeId);
  if (isAlone || dryRun) return { last, voters, isChanged: false };
  const members = encodeMembers({ voters: [nodeId] });
  const entry = createEntry(nextEra(hardState.term, random), "configuration", members);
  const place = { sequence: 1, firstIndex: last.index + 1, resetTo: undefined };
  await storage.persist(
    new Write({ ...place, hardState: undefined, entries: Entries.of([entry]) }),
  );
  return { last, voters, isChanged: true };
}

/** Reads the initial voters, which the storage requires and the operator may no longer know. */
async function initialVotersIn(
  directory: string,
  dependencies: WalDependencies,
): Promise<readonly string[]> {
  let hardStates: Wal | undefined;
  try {
    hardStates = await openHardStates(directory, dependencies);
    const last = await lastHardState(hardStates);
    if (last) return last.voters;
  } catch (error) {
    throw toReplicationError(error);
  } finally {
    await hardStates?.close();
  }
  throw new ReplicationError("damaged", `${directory} has no hard state (term and vote)`);
}
