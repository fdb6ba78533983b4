/** The program of a node whose stores are on LMDB. Its arguments are those of a reference node. */
import type { LogContext, ShardNode } from "@quorate/cluster/nodes";
import { runNode } from "@quorate/cluster/nodes/internal";
import { KvStateMachine } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { createPaxosLog } from "@quorate/paxos/log";
import { createRaftNode } from "@quorate/raft";
import type { OrderNodeStart } from "@quorate/reference-cluster/process/internal";
import { join } from "node:path";
import { STORE } from "./node-process.ts";

/** Small limits, so that a short run compacts the log and sends snapshots. */
const COMPACTION = { snapshotAfterBytes: 64 * 1_024, catchUpEntries: 50 };

const { ring: _, consensus, ...start } = JSON.parse(process.argv[3]!) as OrderNodeStart;

function createLog({ name, transport, options }: LogContext): ShardNode {
  const engine = LmdbEngine.open(join(start.directory, `${name}-lmdb`));
  const parts = { transport, machine: new KvStateMachine({}, { engine }) };
  return consensus === "paxos"
    ? createPaxosLog({ ...options.paxos, ...COMPACTION }, parts)
    : createRaftNode({ ...options.raft, ...COMPACTION }, parts);
}

const replication = consensus === "paxos" ? "paxos" : "raft";
await runNode({ ...start, shards: [STORE], replication, createLog });
