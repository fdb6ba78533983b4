import { createEntry, Entries, FailureDetector } from "@quorate/replication/internal";
import { pick } from "@quorate/runtime";
import {
  FAULT_KINDS,
  type NodeEnvironment,
  type SimulationTarget,
  swarmTarget,
} from "@quorate/simulation";
import {
  LEDGER_COVERAGE,
  type LedgerNode,
  LedgerRun,
  type LedgerSettings,
  MAX_LOG_BYTES,
  type WatchedLedger,
  withBoundedLog,
} from "@quorate/test-kit/ledger";
import { SharedLog } from "../src/host/shared-log.ts";
import { SharedStorage } from "../src/host/shared-storage.ts";
import {
  createRaftNode,
  type RaftDependencies,
  type RaftNode,
  type RaftStorage,
} from "../src/index.ts";

/**
 * Simulates one group of a host. Another group writes to the same log, which is cleaned constantly.
 */
const target: SimulationTarget = swarmTarget<LedgerNode<RaftNode<WatchedLedger>>>({
  name: "raft-host",
  coverage: [...LEDGER_COVERAGE, "lost data", "quiescent nodes"],
  faults: FAULT_KINDS,
  unreliableMessages: true,
  damagedNodes: (size) => Math.floor((size - 1) / 2),
  begin: (context) => {
    const voters = context.swarm.names;
    const maxLogBytesInMemory = pick(context.random.fork("log in memory"), [0, 2_000, 1_000_000]);
    const maxSnapshotAfterPercent = pick(context.random.fork("snapshot spacing"), [0, 50]);
    return new LedgerRun(context, async (environment, settings, machine, { bootstrap }) => {
      const { clock, random, transport } = environment;
      const timing = {
        intervalMs: 100,
        suspectAfterMs: pick(random.fork("suspect"), [200, 1_000]),
      };
      const detector = new FailureDetector(environment, timing);
      const storage = await sharedStorage(environment, settings, voters, () => detector.stop());
      const failureDetector: RaftDependencies<WatchedLedger>["failureDetector"] = {
        watch: (peer, listener) => {
          context.cover("quiescent nodes");
          return detector.watch(peer, listener);
        },
      };
      return createRaftNode(
        {
          ...settings,
          voters,
          maxLogBytesInMemory,
          maxSnapshotAfterPercent,
          // Short enough that the group is sometimes idle between client requests.
          electionTimeoutMs: 300,
          heartbeatMs: 50,
          ...(bootstrap !== undefined && { bootstrap }),
        },
        { transport, machine, storage, clock, random, failureDetector },
      );
    });
  },
});

export default target;

/** `closed` is called when the node has stopped. */
async function sharedStorage(
  { name, clock, random, fileSystem }: NodeEnvironment,
  { directory }: LedgerSettings,
  voters: readonly string[],
  closed: () => void,
): Promise<RaftStorage> {
  const log = await SharedLog.open(
    { directory: `${directory}/log`, segmentBytes: 16_384, slackRecords: 50 },
    { fileSystem, random: random.fork("wal") },
  );
  const owner = { group: "ledger", nodeId: name, voters, directory: `${directory}/snapshots` };
  const storage = new SharedStorage(owner, log, fileSystem);
  const found = await log.load("other");
  let nextIndex = found.firstIndex + found.entries.length;
  const entries = [createEntry(1, "command", new Uint8Array(20))];
  const bounded = withBoundedLog(storage, MAX_LOG_BYTES, clock);
  return {
    ...bounded,
    persist: (write) => {
      const written = bounded.persist(write);
      const firstIndex = nextIndex++;
      // If this write fails, the ledger's own write fails too.
      log
        .append("other", { resetTo: undefined, firstIndex, entries: Entries.of(entries) })
        .catch(() => {});
      log.dropBefore("other", firstIndex);
      return written;
    },
    close: async () => {
      closed();
      await log.close();
    },
  };
}
