import { createPaxosLog, LogWalStorage } from "@quorate/paxos/log";
import { createRaftNode, WalStorage } from "@quorate/raft";
import { integerBetween, pause } from "@quorate/runtime";
import type { SessionOptions } from "@quorate/replication";
import type { ConsensusNode } from "@quorate/replication/driver";
import type { NodeEnvironment } from "@quorate/simulation";
import { serveKv } from "../src/index.ts";
import { counted, type Proposed } from "./counted-log.ts";
import type { LogCoverage, StoreCoverage } from "./kv-coverage.ts";
import type { LeaseOracle } from "./lease-oracle.ts";
import { type StoreDelays, type StoreOracle, WatchedStore } from "./store-oracle.ts";
import type { WatchOracle } from "./watch-oracle.ts";

/** Small, so that it sometimes fills up. */
const PAXOS_WINDOW = 16;

/** Longer than an election. */
const LONGEST_RESTORE_MS = 2_000;

/** Long enough for several writes. */
const LONGEST_SNAPSHOT_MS = 300;

/** What runs on each replica. */
export interface KvNode {
  readonly log: ConsensusNode<WatchedStore>;
  readonly machine: WatchedStore;
  stop(): Promise<void>;
}

/** The configuration shared by all replicas of a run. */
export interface KvNodeOptions {
  readonly consensus: "raft" | "paxos";
  readonly voters: readonly string[];
  readonly snapshotAfterBytes: number;
  readonly sessions: SessionOptions;
  readonly watchMessageBytes: number;
}

/** Starts a replica: a state machine, its replicated log, and the server. */
export async function bootKvNode(
  environment: NodeEnvironment,
  options: KvNodeOptions,
  oracle: StoreOracle,
  seen: {
    readonly watches: WatchOracle;
    readonly leases: LeaseOracle;
    readonly proposed: Proposed;
    readonly cover: (name: LogCoverage | StoreCoverage) => void;
    readonly fail: (error: Error) => void;
  },
): Promise<KvNode> {
  const { name, transport } = environment;
  await transport.start();
  const { clock, random } = environment;
  const durations = random.fork("delays");
  const maybePause = (longestMs: number): Promise<void> =>
    pause(clock, durations.next() < 0.5 ? 0 : integerBetween(durations, 1, longestMs), []);
  let isStarted = false;
  let isRestoring = false;
  const delays: StoreDelays = {
    beforeSnapshotIsRead: () => maybePause(LONGEST_SNAPSHOT_MS),
    async beforeRestore() {
      isRestoring = true;
      await maybePause(LONGEST_RESTORE_MS);
      isRestoring = false;
    },
  };
  const beforeQuery = (): void => {
    if (isRestoring && !isStarted) seen.fail(new Error(`${name} served a read before its restore`));
  };
  const machine = new WatchedStore(name, oracle, seen, seen.cover, delays, random.fork("options"));
  const log = createLog(environment, options, machine);
  const { watchMessageBytes } = options;
  const countedLog = counted(log, seen.proposed, seen.cover, beforeQuery);
  serveKv(countedLog, transport, { watchMessageBytes }, { clock });
  await log.start();
  isStarted = true;
  return { log, machine, stop: () => log.stop() };
}

function createLog(
  { name, clock, random, transport, fileSystem }: NodeEnvironment,
  { consensus, voters, snapshotAfterBytes, sessions }: KvNodeOptions,
  machine: WatchedStore,
): ConsensusNode<WatchedStore> {
  const options = { voters, snapshotAfterBytes, sessions };
  const own = { directory: `/${name}`, nodeId: name, voters, segmentBytes: 16_384 };
  const timing = { electionTimeoutMs: 1_000, heartbeatMs: 100, catchUpEntries: 20 };
  const settings = { ...options, ...timing, directory: own.directory };
  const disk = random.fork("wal");
  const parts = { transport, machine, clock, random };
  if (consensus === "raft") {
    const storage = new WalStorage(own, fileSystem, disk);
    return createRaftNode({ ...settings, bootstrap: true }, { ...parts, storage });
  }
  const window = { window: PAXOS_WINDOW };
  const storage = new LogWalStorage({ ...own, ...window, bootstrap: true }, fileSystem, disk);
  return createPaxosLog({ ...settings, ...window, bootstrap: true }, { ...parts, storage });
}
