import { pick } from "@quorate/runtime";
import type { SwarmContext } from "@quorate/simulation";
import {
  type LedgerNode,
  LedgerRun,
  MAX_LOG_BYTES,
  type WatchedLedger,
  withBoundedLog,
} from "@quorate/test-kit/ledger";
import { createRaftNode, type RaftNode, WalStorage } from "../src/index.ts";
import { counted } from "./counted-storage.ts";

export type RaftLedger = LedgerNode<RaftNode<WatchedLedger>>;

/** Raft nodes, each with a log of its own, and clients that keep a ledger. */
export class RaftRun extends LedgerRun<RaftLedger["log"]> {
  constructor(context: SwarmContext<RaftLedger>) {
    const voters = context.swarm.names;
    const readLeases = context.random.fork("leases").next() < 0.5;
    const maxLogBytesInMemory = pick(context.random.fork("log in memory"), [0, 2_000, 1_000_000]);
    super(context, (environment, settings, machine, { bootstrap }) => {
      const { name, clock, random, transport, fileSystem } = environment;
      const { directory } = settings;
      const files = new WalStorage(
        { directory, nodeId: name, voters, segmentBytes: 16_384 },
        fileSystem,
        random.fork("wal"),
      );
      const bounded = withBoundedLog(files, MAX_LOG_BYTES);
      const storage = counted(bounded, (what) => context.cover(what));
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
    });
  }
}
