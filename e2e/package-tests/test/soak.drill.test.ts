/**
 * `pnpm test:drills soak` creates and removes clients, keys, groups and files while the live state
 * stays constant. It prints each scenario's heap, buffers, handles, listeners, files and stored
 * bytes at N and 3N cycles, and fails if one grows beyond its slack. A planted leak must show in
 * every column.
 *
 * To add a scenario, export it from `programs/soak` and give it a row.
 */
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import {
  freePort,
  hasProgram,
  missingZooKeeper,
  noPostgres,
  startEtcd,
  startPostgres,
  startRedis,
  startZooKeeper,
} from "@quorate/servers";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";

const PROGRAM = fileURLToPath(new URL("programs/soak/main.mjs", import.meta.url));
/** The bookkeeping of V8's compilers would otherwise change the heap by more than its slack. */
const NODE_FLAGS = [
  "--expose-gc",
  "--no-flush-bytecode",
  "--no-lazy-feedback-allocation",
  "--no-opt",
  "--no-maglev",
  "--no-sparkplug",
];
const SCENARIO_TIMEOUT_MS = 300_000;

/** Growth from N to 3N cycles that counts as noise. */
const SLACK = {
  heapKiB: 128,
  buffersKiB: 512,
  /** File descriptors, and timers that keep the process alive. */
  handles: 4,
  listeners: 24,
  files: 6,
  /** Segments of write-ahead logs. */
  logKiB: 256,
  /** All other files. */
  storedKiB: 32,
  /** Keys, leases or rows. */
  onServer: 20,
};
type Usage = typeof SLACK;
const MEASURES = Object.keys(SLACK) as (keyof Usage)[];

interface Server {
  readonly missing?: string | undefined;
  start(): Promise<{ readonly port: number; stop(): Promise<void> }>;
}

const etcd: Server = {
  missing: hasProgram("etcd") ? undefined : "no etcd (apt-get install etcd-server)",
  start: async () => startEtcd([await freePort()], 0),
};
const redis: Server = {
  missing: hasProgram("redis-server") ? undefined : "no Redis (apt-get install redis-server)",
  start: () => startRedis([]),
};
const zookeeper: Server = {
  missing: missingZooKeeper,
  start: () => startZooKeeper(["forceSync=no"]),
};
const postgres: Server = {
  missing: noPostgres,
  start: () => startPostgres({ wal_level: "logical" }),
};
const broker: Server = {
  async start() {
    const { createMessageQueue } = await import("@quorate/message-queue");
    const { serveKafka } = await import("@quorate/message-queue/kafka");
    const queue = await createMessageQueue();
    for (const topic of ["input", "output"]) await queue.createTopic(topic, { partitions: 2 });
    const server = await serveKafka(queue, { port: 0 });
    return { port: server.port, stop: () => server.stop().then(() => queue.stop()) };
  },
};

interface Scenario {
  /** A module in `programs/soak`, and its export. */
  readonly name: string;
  /** N. Every bounded cache and log must be full after this many cycles. */
  readonly cycles: number;
  readonly server?: Server;
  readonly slack?: Partial<Usage>;
}

/** For a client that opens a connection or two only when it first needs them. */
const LATE_CONNECTIONS = { listeners: 80 };

const SCENARIOS: readonly Scenario[] = [
  { name: "transport.peers", cycles: 300 },
  { name: "consensus.raft", cycles: 50 },
  { name: "consensus.paxos", cycles: 50 },
  { name: "consensus.clients", cycles: 150 },
  // A connection remembers 16,384 protocol names, which takes about 1.1 KiB for each of the groups.
  {
    name: "consensus.groups",
    cycles: 9,
    slack: { heapKiB: 1_024, buffersKiB: 8_192, logKiB: 16_384 },
  },
  { name: "consensus.register", cycles: 40 },
  { name: "hashing.nodes", cycles: 2_000 },
  { name: "locks.memory", cycles: 500 },
  { name: "locks.etcd", cycles: 50, server: etcd },
  { name: "locks.zookeeper", cycles: 60, server: zookeeper },
  { name: "locks.redis", cycles: 100, server: redis },
  { name: "locks.postgres", cycles: 60, server: postgres, slack: LATE_CONNECTIONS },
  { name: "balancer.endpoints", cycles: 200 },
  { name: "mapreduce.inline", cycles: 30 },
  { name: "mapreduce.threads", cycles: 3 },
  // The files of the last cycle may still be open.
  { name: "stream.files", cycles: 8, slack: { handles: 32, buffersKiB: 10_240 } },
  // An LMDB file keeps the size of its busiest moment.
  { name: "stream.lmdb", cycles: 20, slack: { storedKiB: 192 } },
  { name: "stream.postgres", cycles: 30, server: postgres },
  { name: "stream.kafka", cycles: 10, server: broker, slack: LATE_CONNECTIONS },
  { name: "kv.memoryOnRaft", cycles: 75 },
  { name: "kv.lmdbOnPaxos", cycles: 75 },
  { name: "queue.topics", cycles: 150 },
  { name: "queue.jobs", cycles: 40 },
];

const table: Record<string, object> = {};
afterAll(() => console.table(table));

/** Returns the measures whose lowest sample near 3N exceeds their highest near N, plus the slack. */
async function findGrowth({ name, cycles, server, slack }: Scenario): Promise<string[]> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-soak-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const started = await server?.start();
  onTestFinished(() => started?.stop());
  const { stdout } = await promisify(execFile)(
    process.execPath,
    [...NODE_FLAGS, PROGRAM, name, String(cycles), String(started?.port ?? 0)],
    { cwd: directory, timeout: SCENARIO_TIMEOUT_MS, killSignal: "SIGKILL" },
  );
  const run = JSON.parse(stdout) as { early: Usage[]; late: Usage[]; cpuSeconds: number };

  const row: Record<string, string> = {};
  const grown = [];
  for (const measure of MEASURES) {
    const early = Math.max(...run.early.map((usage) => usage[measure]));
    const late = Math.min(...run.late.map((usage) => usage[measure]));
    row[measure] = `${Math.round(early)} → ${Math.round(late)}`;
    if (late - early > (slack?.[measure] ?? SLACK[measure])) grown.push(measure);
  }
  table[name] = { cycles, ...row, cpuSeconds: run.cpuSeconds.toFixed(1) };
  return grown;
}

describe("churn with constant live state", { timeout: 2 * SCENARIO_TIMEOUT_MS }, () => {
  it("reveals a planted leak in every measure", async () => {
    expect(await findGrowth({ name: "control.leak", cycles: 2_000 })).toEqual(MEASURES);
  });

  it.for(SCENARIOS)(
    "$name holds no more after 3N cycles than after N",
    async (scenario, { skip }) => {
      if (scenario.server?.missing) skip(scenario.server.missing);
      expect(await findGrowth(scenario)).toEqual([]);
    },
  );
});
