import type { ReconfigurableNode } from "@quorate/replication/driver";
import { pick } from "@quorate/runtime";
import type { SwarmContext } from "@quorate/simulation";
import {
  type CreateLedgerLog,
  type LedgerNode,
  MAX_LOG_BYTES,
  type NodeHooks,
  type WatchedLedger,
  withBoundedLog,
} from "@quorate/test-kit/ledger";
import { createRaftNode, WalStorage } from "../src/index.ts";
import type { Write } from "../src/core/persistence.ts";
import { counted } from "./counted-storage.ts";

export type RaftLedger = LedgerNode<ReconfigurableNode<WatchedLedger>>;

/** Creates the nodes of one run, each with its own write-ahead log. */
export function raftNodes(
  context: SwarmContext<RaftLedger>,
  hooks?: NodeHooks,
): CreateLedgerLog<RaftLedger["log"]> {
  const readLeases = context.random.fork("leases").next() < 0.5;
  const maxLogBytesInMemory = pick(context.random.fork("log in memory"), [0, 2_000, 1_000_000]);
  return (environment, settings, machine, { bootstrap }) => {
    const { name, clock, random, transport, fileSystem } = environment;
    const { directory } = settings;
    const voters = hooks?.votersOf(name) ?? context.swarm.names;
    const files = new WalStorage(
      { directory, nodeId: name, voters, segmentBytes: 16_384 },
      fileSystem,
      random.fork("wal"),
    );
    const bounded = withBoundedLog(files, MAX_LOG_BYTES, clock);
    const pending = new Set<Write>();
    const persist = async (write: Write): ReturnType<typeof bounded.persist> => {
      hooks?.onWrite(name, write.firstIndex, [...write.entries]);
      const startMs = clock.now();
      pending.add(write);
      const proof = await bounded.persist(write);
      // A crash exposes a premature proof only if it strikes before the disk has caught up.
      const [oldest] = pending;
      if (write !== oldest) throw new Error("a write's proof overtook an earlier write");
      if (write.hardState && clock.now() === startMs) {
        throw new Error("a hard state did not wait for the disk");
      }
      pending.delete(write);
      return proof;
    };
    const storage = counted({ ...bounded, persist }, (counter) => context.cover(counter));
    return createRaftNode(
      {
        ...settings,
        voters,
        readLeases,
        maxLogBytesInMemory,
        ...(bootstrap !== undefined && { bootstrap }),
      },
      { transport, machine, storage, clock, random },
    );
  };
}
