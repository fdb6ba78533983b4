import { pick } from "@quorate/runtime";
import type { SwarmContext } from "@quorate/simulation";
import {
  type LedgerNode,
  LedgerRun,
  MAX_LOG_BYTES,
  type WatchedLedger,
  withBoundedLog,
} from "@quorate/test-kit/ledger";
import { createRaftNode, type RaftNode, WalStorage, type Write } from "../src/index.ts";
import { counted } from "./counted-storage.ts";

export type RaftLedger = LedgerNode<RaftNode<WatchedLedger>>;

/** Lets a subclass configure and observe the nodes. */
interface Hooks {
  /** Overrides the `voters` option with which a node starts. */
  readonly votersOf?: (name: string) => readonly string[] | undefined;
  readonly onWrite?: (name: string, write: Write) => void;
}

/** Runs Raft nodes, each with its own write-ahead log, and clients that append to a ledger. */
export class RaftRun extends LedgerRun<RaftLedger["log"]> {
  constructor(context: SwarmContext<RaftLedger>, hooks: Hooks = {}) {
    const readLeases = context.random.fork("leases").next() < 0.5;
    const maxLogBytesInMemory = pick(context.random.fork("log in memory"), [0, 2_000, 1_000_000]);
    super(context, (environment, settings, machine, { bootstrap }) => {
      const { name, clock, random, transport, fileSystem } = environment;
      const { directory } = settings;
      const voters = hooks.votersOf?.(name) ?? context.swarm.names;
      const files = new WalStorage(
        { directory, nodeId: name, voters, segmentBytes: 16_384 },
        fileSystem,
        random.fork("wal"),
      );
      const bounded = withBoundedLog(files, MAX_LOG_BYTES, clock);
      const pending = new Set<Write>();
      const persist = async (write: Write): ReturnType<typeof bounded.persist> => {
        hooks.onWrite?.(name, write);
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
    });
  }
}
