import { join } from "node:path";
import { KvStateMachine, serveKv } from "@quorate/kv";
import { createPaxosLog, LogWalStorage } from "@quorate/paxos/log";
import { createRaftNode, type RaftHost, WalStorage } from "@quorate/raft";
import type { FileSystem } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { spareDuring } from "../supervisor/spared-work.ts";
import type { AddedStore } from "./cluster-directory.ts";
import { COORDINATION } from "./coordination.ts";
import { environmentOf } from "./environment.ts";
import { joiningOptions } from "./joined-parts.ts";
import type { ShardNode } from "./node-votes.ts";

/**
 * The consensus protocol of the shards. It is the same on all nodes and never changes. With
 * `multi-raft`, the shards of a node share one write-ahead log and therefore their disk syncs.
 * With `raft` and `paxos`, each shard has its own.
 */
export type Replication = "multi-raft" | "raft" | "paxos";

/**
 * The parts and options from which the replicated log of one shard is built. The options name the
 * directories that backups and repairs expect, so pass those on unchanged.
 */
export interface LogContext {
  /** The name of the shard, or `COORDINATION` for the coordination store. */
  readonly name: string;
  readonly replication: Replication;
  /** The shard's key-value state machine. The log must apply its entries to this instance. */
  readonly machine: KvStateMachine;
  /** The node's transport, already started. */
  readonly transport: Transport;
  /** The node's file system. It encrypts files if the node has keys. */
  readonly fileSystem: FileSystem;
  /** The write-ahead log that all shards share. Defined only for `multi-raft`. */
  readonly host: RaftHost | undefined;
  readonly options: {
    /** For `host.createNode`. */
    readonly hosted: Parameters<RaftHost["createNode"]>[0];
    /** For `createRaftNode`. */
    readonly raft: Parameters<typeof createRaftNode>[0];
    /** For `new WalStorage`. */
    readonly raftStorage: ConstructorParameters<typeof WalStorage>[0];
    /** For `createPaxosLog`. */
    readonly paxos: Parameters<typeof createPaxosLog>[0];
    /** For `new LogWalStorage`. */
    readonly paxosStorage: ConstructorParameters<typeof LogWalStorage>[0];
  };
}

/** Options that all shards of a node have in common. */
export interface ShardOptions {
  /** The node's data directory. Each shard with its own log has a subdirectory. */
  readonly directory: string;
  /** The initial voters of every log. */
  readonly voters: readonly string[];
  readonly shards: readonly string[];
  readonly replication: Replication;
  /** True if this node has never run before. */
  readonly bootstrap: boolean;
  /** The parts in which this node votes only once the other nodes have added it. */
  readonly joinedParts: readonly string[];
  /** Set for a shard that was added to the cluster. Its voters replace `voters`. */
  readonly added?: AddedStore | undefined;
  /** Used by shards with their own log. The shared log uses the file system of its `RaftHost`. */
  readonly fileSystem: FileSystem;
  /** The quota of each shard, but not of the coordination store. */
  readonly quotaBytes?: number | undefined;
  readonly createLog?: (context: LogContext) => ShardNode;
}

/** Gives failover well under a second, with a timeout far above a round trip plus a disk write. */
const TIMING = { electionTimeoutMs: 300, heartbeatMs: 50 };
/**
 * The coordination store is never idle, so it always sends heartbeats. Slower ones are enough:
 * leases and registrations last for seconds and can wait for a new leader.
 */
const COORDINATION_TIMING = { electionTimeoutMs: 1_000, heartbeatMs: 250 };
/** Segments are small because every start scans the last one of each shard. */
const SEGMENT_BYTES = 8 * 1_024 * 1_024;
/** Maximum Paxos slots in flight. Far above what a shard's clients propose in one round trip. */
const PAXOS_WINDOW = 4_096;
/**
 * Log bytes that trigger snapshots, divided among the shards of a node. Replaying entries at
 * startup takes three times as long as loading the same data from a snapshot.
 */
const SNAPSHOT_AFTER_BYTES = 16 * 1_024 * 1_024;
/** Minimum log growth relative to the last snapshot, so that a large store rarely rewrites itself. */
const SNAPSHOT_AFTER_PERCENT = 25;
/** Maximum log growth while snapshots would take over 2% of the time. It bounds a restart's replay. */
const MAX_SNAPSHOT_AFTER_PERCENT = 50;
/** Entries retained before a snapshot. More are retained while a live follower needs them. */
const CATCH_UP_ENTRIES = 2_000;
/** A shard retains between this many and twice this many past revisions, which bounds memory. */
const KEEP_REVISIONS = 10_000;

/** A state machine that waits for its turn before it loads a snapshot. */
class ShardMachine extends KvStateMachine {
  readonly #turn: () => Promise<unknown>;

  constructor(turn: () => Promise<unknown>, quotaBytes: number | undefined) {
    super({ keepRevisions: KEEP_REVISIONS, quotaBytes });
    this.#turn = turn;
  }

  override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#turn();
    await spareDuring(() => super.restore(chunks));
  }
}

/**
 * Creates this node's replica of a shard and serves its key-value store on the transport.
 *
 * @param host the log shared with the node's other shards, for `multi-raft`
 * @param turn awaited before the replica loads a snapshot
 */
export function createShard(
  name: string,
  options: ShardOptions,
  transport: Transport,
  host: RaftHost | undefined,
  turn: () => Promise<unknown> = async () => {},
): ShardNode {
  const { replication, fileSystem, createLog = createDefaultLog } = options;
  const log = createLog({
    name,
    replication,
    machine: new ShardMachine(turn, name === COORDINATION ? undefined : options.quotaBytes),
    transport,
    fileSystem,
    host,
    options: logOptions(name, transport.nodeId, options),
  });
  serveKv(log, transport, { store: name }, { clock: environmentOf(transport).clock });
  return log;
}

export function createDefaultLog(context: LogContext): ShardNode {
  const { replication, machine, transport, fileSystem, host, options } = context;
  if (host) return host.createNode(options.hosted, machine);
  const { clock, random } = environmentOf(transport);
  if (replication === "paxos") {
    const storage = new LogWalStorage(options.paxosStorage, fileSystem, random);
    return createPaxosLog(options.paxos, { transport, machine, storage, clock, random });
  }
  const storage = new WalStorage(options.raftStorage, fileSystem, random);
  return createRaftNode(options.raft, { transport, machine, storage, clock, random });
}

function logOptions(name: string, nodeId: string, node: ShardOptions): LogContext["options"] {
  const { voters, isNew = false } = node.added ?? { voters: node.voters };
  const { shards } = node;
  const hasJoined = node.joinedParts.includes(name);
  const bootstrap = !hasJoined && (node.bootstrap || isNew);
  const directory = join(node.directory, name);
  const storage = { directory, voters, nodeId, segmentBytes: SEGMENT_BYTES };
  const common = {
    voters,
    group: name,
    ...(name === COORDINATION ? COORDINATION_TIMING : TIMING),
    snapshotAfterBytes: Math.ceil(SNAPSHOT_AFTER_BYTES / shards.length),
    snapshotAfterPercent: SNAPSHOT_AFTER_PERCENT,
    maxSnapshotAfterPercent: MAX_SNAPSHOT_AFTER_PERCENT,
    catchUpEntries: CATCH_UP_ENTRIES,
  };
  // Unless its options set `bootstrap`, an empty Raft replica asks the initial voters whether it
  // has lost data. A node that joins later must not wait for them, as all may have been replaced.
  const isJoining = hasJoined || (bootstrap && !voters.includes(nodeId));
  // The same holds for a node that was down while a shard was added.
  const start = isJoining ? joiningOptions(nodeId, voters) : isNew && { bootstrap };
  const hosted = { ...common, ...start };
  return {
    // Clients write through a shard's leader, so only watches and stale reads notice the delay.
    hosted: { ...hosted, defersCommitNotices: name !== COORDINATION },
    raft: { ...hosted, directory },
    raftStorage: { ...storage, voters: hosted.voters },
    paxos: { ...common, directory, bootstrap, window: PAXOS_WINDOW },
    paxosStorage: { ...storage, bootstrap, window: PAXOS_WINDOW },
  };
}
