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
import { createZabNode } from "../src/driver/create-zab-node.ts";
import { ZabStorage } from "../src/storage/zab-storage.ts";

export type ZabLedger = LedgerNode<ReconfigurableNode<WatchedLedger>>;

/** Creates the nodes of one run, each with its own write-ahead log. */
export function zabNodes(
  context: SwarmContext<ZabLedger>,
  hooks?: NodeHooks,
): CreateLedgerLog<ZabLedger["log"]> {
  const maxLogBytesInMemory = pick(context.random.fork("log in memory"), [0, 2_000, 1_000_000]);
  return (environment, { directory, ...settings }, machine, { bootstrap }) => {
    const { name, clock, random, transport, fileSystem } = environment;
    const voters = hooks?.votersOf(name) ?? context.swarm.names;
    const owner = { directory, nodeId: name, voters, segmentBytes: 16_384 };
    const files = new ZabStorage(owner, fileSystem, random.fork("wal"));
    const bounded = withBoundedLog(files, MAX_LOG_BYTES, clock);
    const persist: typeof bounded.persist = (write) => {
      hooks?.onWrite(name, write.after.index + 1, [...write.entries]);
      return bounded.persist(write);
    };
    const storage = { ...bounded, persist };
    const options = { ...settings, voters, bootstrap, maxLogBytesInMemory };
    return createZabNode(options, { transport, machine, storage, clock, random });
  };
}
