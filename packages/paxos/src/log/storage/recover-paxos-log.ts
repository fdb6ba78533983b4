import { ReplicationError } from "@quorate/replication";
import type {
  LogPosition,
  RecoverDependencies,
  RecoverOptions,
  Recovery,
} from "@quorate/replication/driver";
import { nextEra, withSurvivor } from "@quorate/replication/internal";
import { Configurations, firstVoters } from "../core/configurations.ts";
import { openLog, type Replayed } from "./log-replay.ts";
import { encodeState, type StoredState } from "./state-record.ts";

/** Size of a new segment, if the last one has no space for the recovery's record. */
const SEGMENT_BYTES = 64 * 1024;

/**
 * Makes one node the whole cluster after a majority has permanently lost its data. The entries that
 * this node has, up to its first empty slot, become decided. Everything else is lost, **including
 * acknowledged commands**. To choose the survivor, compare `last` with `dryRun`. Add the other
 * nodes with `reconfigure`, with empty directories and `bootstrap: false`. A node that returns with
 * data from before the recovery is rejected. `status().clusterId` changes.
 *
 * The change is one durable append, so a crash leaves either the old state or the new one. It is
 * idempotent. Like a start, it discards a torn write at the end of the log, even in a dry run.
 *
 * @throws {ReplicationError} `wrong-directory` if the directory is empty or belongs to another
 * node; `damaged`; `invalid-option`.
 * @throws {FileSystemError} `in-use` if the node is running or `lockDirectory` has locked the
 * directory.
 */
export function recoverPaxosLog(
  options: RecoverOptions,
  dependencies: RecoverDependencies = {},
): Promise<Recovery> {
  return withSurvivor(
    options,
    dependencies,
    async ({ fileSystem, random, snapshot }) => {
      const { directory, nodeId, dryRun = false } = options;
      const place = { directory: `${directory}/log`, segmentBytes: SEGMENT_BYTES };
      const { wal, found } = await openLog(place, { fileSystem, random }, snapshot);
      try {
        const state = stateOf(nodeId, directory, found);
        const last = endOf(found);
        const { voters, isAlone } = votersOf(state, found);
        if (isAlone || dryRun) return { last, voters, isChanged: false };
        const { storageId, incarnation } = state.identity;
        const recovered: StoredState = {
          ...state,
          promised: { round: nextEra(found.promised.round, random), node: nodeId, incarnation },
          decided: last.index,
          configurations: [],
          survivor: { node: nodeId, storageId },
        };
        await wal.append([encodeState(recovered)]);
        return { last, voters, isChanged: true };
      } finally {
        await wal.close();
      }
    },
    "paxos",
  );
}

function stateOf(nodeId: string, directory: string, { state, log }: Replayed): StoredState {
  if (state && state.identity.node !== nodeId) {
    throw new ReplicationError(
      "wrong-directory",
      `${directory} has the data of node ${state.identity.node}, not of ${nodeId}`,
    );
  }
  if (state && log.lastIndex > 0) return state;
  throw new ReplicationError("wrong-directory", `${directory} has no log entries to recover`);
}

/** Returns the last slot before the first empty one. */
function endOf({ log, decided }: Replayed): LogPosition {
  let index = decided;
  while (log.entryAt(index + 1)) index++;
  return { index, term: log.entryAt(index)?.term ?? log.base.term };
}

function votersOf(
  { identity, window, voters, survivor, configurations }: StoredState,
  { promised, decided, log }: Replayed,
): { readonly voters: readonly string[]; readonly isAlone: boolean } {
  const first = firstVoters(voters, promised.round, survivor);
  const known = new Configurations(window, first, configurations);
  const isAlone =
    known.since(decided + 1).every(({ nodes }) => nodes.length === 1) &&
    known.latest.admits(identity.node, identity) &&
    !log.accepted(decided + 1).some(({ entry }) => entry.kind === "configuration");
  return { voters: known.latest.nodes, isAlone };
}
