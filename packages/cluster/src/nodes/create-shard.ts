import { KvStateMachine, serveKv } from "@quorate/kv";
import { createPaxosLog, LogWalStorage } from "@quorate/paxos/log";
import { createRaftNode, type RaftHost, WalStorage } from "@quorate/raft";
import type { FileSystem } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { join } from "node:path";
import { COORDINATION } from "./coordination.ts";
import type { ShardNode } from "./node-votes.ts";

/**
 * How the replicas of a shard agree; the same on all nodes, as long as the cluster lives. By `multi-raft` the shards
 * of a node share a log, and so their writes to the disk; by the others each has its own.
 */
export type Replication = "multi-raft" | "raft" | "paxos";

/** What all shards of a node have in common. */
export interface ShardOptions {
  /** Of the node, where each shard with a log of its own has a folder. */
  readonly directory: string;
  /** Whose votes the logs begin with. */
  readonly voters: readonly string[];
  readonly shards: readonly string[];
  readonly replication: Replication;
  /** Whether this node has never run before. */
  readonly bootstrap: boolean;
  /** Of logs that are not shared, which are those of `host`. */
  readonly fileSystem: FileSystem;
}

/** Failover well below a second, with a timeout that is long beside a round trip and a disk write. */
const TIMING = { electionTimeoutMs: 300, heartbeatMs: 50 };
/**
 * Of the coordination store, which is never without work, and so never silent: leases and registrations are for
 * seconds, and wait for a leader without harm.
 */
const COORDINATION_TIMING = { electionTimeoutMs: 1_000, heartbeatMs: 250 };
/** Of a shard's log: the last one is read to its end at each start, and a node has many shards. */
const SEGMENT_BYTES = 8 * 1_024 * 1_024;
/** Slots of a Paxos log under way; far above what a shard's clients propose in a round trip. */
const WINDOW = 4_096;
/**
 * Of all shards of a node together. What came after a snapshot is applied again at a start, which takes three
 * times as long as to read it from one.
 */
const SNAPSHOT_AFTER_BYTES = 16 * 1_024 * 1_024;
/** Of the last snapshot: else a large store would write itself again and again. */
const SNAPSHOT_AFTER_PERCENT = 25;
/** Behind a snapshot; a start reads them all. While a follower that answers lacks more, more are kept. */
const CATCH_UP_ENTRIES = 2_000;
/** Of a shard: its past is kept for so many writes, and for twice as many at most, so memory has a bound. */
const KEEP_REVISIONS = 10_000;

class ShardMachine extends KvStateMachine {
  readonly #turn: () => Promise<unknown>;

  constructor(turn: () => Promise<unknown>) {
    super({ keepRevisions: KEEP_REVISIONS });
    this.#turn = turn;
  }

  override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#turn();
    await super.restore(chunks);
  }
}

/**
 * This node's member of a shard: a group of its own, and a store in front of it. Its state is read from a snapshot
 * when `turn` resolves.
 *
 * @param host which it shares with the node's other shards, if they share a log
 */
export function createShard(
  name: string,
  options: ShardOptions,
  transport: Transport,
  host: RaftHost | undefined,
  turn: () => Promise<unknown> = async () => {},
): ShardNode {
  const log = createLog(name, options, transport, host, new ShardMachine(turn));
  serveKv(log, transport, { store: name });
  return log;
}

function createLog(
  name: string,
  { voters, directory, shards, replication, bootstrap, fileSystem }: ShardOptions,
  transport: Transport,
  host: RaftHost | undefined,
  machine: KvStateMachine,
): ShardNode {
  const { nodeId } = transport;
  const own = { directory: join(directory, name), voters };
  const onDisk = { ...own, nodeId, segmentBytes: SEGMENT_BYTES };
  const options = {
    voters,
    group: name,
    ...(name === COORDINATION ? COORDINATION_TIMING : TIMING),
    snapshotAfterBytes: Math.ceil(SNAPSHOT_AFTER_BYTES / shards.length),
    snapshotAfterPercent: SNAPSHOT_AFTER_PERCENT,
    catchUpEntries: CATCH_UP_ENTRIES,
  };
  if (replication !== "paxos") {
    // Founders ask each other whether one has lost its data. Who joins later may find none of them.
    const isNew = bootstrap && !voters.includes(nodeId);
    const all = isNew ? { ...options, bootstrap } : options;
    if (host) return host.createNode(all, machine);
    const storage = new WalStorage(onDisk, fileSystem);
    return createRaftNode({ ...all, ...own }, { transport, machine, storage });
  }
  const storage = new LogWalStorage({ ...onDisk, bootstrap, window: WINDOW }, fileSystem);
  return createPaxosLog(
    { ...options, ...own, bootstrap, window: WINDOW },
    { transport, machine, storage },
  );
}
