// Compares job throughput with BullMQ and pg-boss. Each system runs as one server process that
// syncs every write before it responds, and its client runs in this process.
import { defineBench, measured, reportMissingPeer, type Row, type Run } from "@quorate/bench";
import { hasProgram, noPostgres, startPostgres, startRedis, startServer } from "@quorate/servers";
import { Queue, Worker } from "bullmq";
import { Redis } from "ioredis";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { PgBoss } from "pg-boss";
import { startTransport } from "../src/commands/network.ts";
import { connectMessageQueue } from "../src/index.ts";

/** Runs the built package, as users do. */
const COMMAND = join(import.meta.dirname, "../bin/quorate-queue.js");
const HOST = "127.0.0.1";
const CONCURRENCY = 100;
const BULK_SIZE = 1_000;
const PAYLOAD = { to: "ada@example.com", text: "x".repeat(64) };

/** One empty queue of a system. Every call resolves when its effect is durable. */
interface JobQueue {
  add(jobId?: string): Promise<unknown>;
  /** Only our system has keys. The others ignore them, and keep no order. */
  addBulk(count: number, keys?: number): Promise<unknown>;
  /** Runs an empty handler until this many jobs have been recorded as completed. */
  process(count: number): Promise<void>;
  remove(): Promise<unknown>;
}

interface System {
  createQueue(name: string): Promise<JobQueue>;
}

type Defer = (cleanup: () => unknown) => void;

interface Workload {
  readonly name: string;
  /** The part of the usual number of jobs that a slow workload has. */
  readonly share?: number;
  /** Not timed. */
  readonly prepare?: (queue: JobQueue, count: number) => Promise<unknown>;
  readonly run: (queue: JobQueue, count: number) => Promise<unknown>;
}

const WORKLOADS: readonly Workload[] = [
  {
    name: "publish, 100 concurrent calls",
    run: (queue, count) => addAll(count, () => queue.add()),
  },
  {
    name: "publish with job IDs, 100 concurrent calls",
    run: (queue, count) => addAll(count, () => queue.add(randomUUID())),
  },
  { name: "publish in batches of 1,000", run: fill },
  { name: "process, concurrency 100", prepare: fill, run: (queue, count) => queue.process(count) },
  {
    name: "process 1,000 keys in order, concurrency 100",
    prepare: (queue, count) => fill(queue, count, BULK_SIZE),
    run: (queue, count) => queue.process(count),
  },
  {
    name: "process one key in order, concurrency 100",
    share: 0.05,
    prepare: (queue, count) => fill(queue, count, 1),
    run: (queue, count) => queue.process(count),
  },
  {
    name: "publish and process together, concurrency 100",
    run: (queue, count) => Promise.all([queue.process(count), addAll(count, () => queue.add())]),
  },
];

export default defineBench(async (options) => {
  const count = options.quick ? CONCURRENCY : 30_000;
  const cleanups: (() => unknown)[] = [];
  const defer: Defer = (cleanup) => void cleanups.push(cleanup);
  try {
    const ours = await startOurs(defer);
    const peers = new Map<string, System>();
    if (hasProgram("redis-server")) peers.set("BullMQ", await startBullMq(defer));
    else reportMissingPeer("BullMQ", "no Redis (apt-get install redis-server)");
    if (noPostgres) reportMissingPeer("pg-boss", noPostgres);
    else peers.set("pg-boss", await startPgBoss(defer));

    const rows: (Row | undefined)[] = [];
    for (const workload of WORKLOADS) {
      const runOn = (system: System): Run => timed(system, workload, count * (workload.share ?? 1));
      const row = await measured<string>(options, {
        case: `jobs: ${workload.name}`,
        unit: "jobs/s",
        ours: runOn(ours),
        peers: Object.fromEntries([...peers].map(([name, system]) => [name, runOn(system)])),
      });
      rows.push(row);
    }
    return rows;
  } finally {
    for (const cleanup of cleanups.toReversed()) await cleanup();
  }
});

function timed(system: System, { prepare, run }: Workload, count: number): Run {
  return async () => {
    const queue = await system.createQueue(`jobs-${randomUUID()}`);
    await prepare?.(queue, count);
    const startMs = performance.now();
    await run(queue, count);
    const elapsedMs = performance.now() - startMs;
    await queue.remove();
    return { value: (1_000 * count) / elapsedMs };
  };
}

function addAll(count: number, add: () => Promise<unknown>): Promise<unknown> {
  let remaining = count;
  const loop = async (): Promise<void> => {
    while (remaining-- > 0) await add();
  };
  return Promise.all(Array.from({ length: CONCURRENCY }, loop));
}

async function fill(queue: JobQueue, count: number, keys?: number): Promise<void> {
  for (let left = count; left > 0; left -= BULK_SIZE)
    await queue.addBulk(Math.min(left, BULK_SIZE), keys);
}

async function startOurs(defer: Defer): Promise<System> {
  const server = await startServer("queue", (_, port) => ({
    command: [process.execPath, COMMAND, "serve", "--port", "0", "--nodes", `n1=${HOST}:${port}`],
    ready: { says: "clients connect" },
  }));
  defer(() => server.stop());
  const transport = await startTransport({ nodes: { n1: { host: HOST, port: server.port } } });
  defer(() => transport.stop());
  const client = connectMessageQueue({ nodes: ["n1"] }, { transport });
  defer(() => client.stop());
  return {
    async createQueue(name) {
      await client.createTopic(name);
      const topic = client.topic(name);
      const add = async (jobId?: string, key?: string): Promise<void> => {
        const outcome = await topic.publish({
          value: PAYLOAD,
          ...(jobId && { jobId }),
          ...(key && { key }),
        });
        if (outcome.kind !== "committed") throw new Error(outcome.message);
      };
      return {
        add,
        addBulk: (count, keys) =>
          Promise.all(
            Array.from({ length: count }, (_, at) =>
              add(undefined, keys ? `${at % keys}` : undefined),
            ),
          ),
        process(count) {
          let started = 0;
          const worker = topic.work({ group: name, concurrency: CONCURRENCY }, (): void => {
            if (++started === count) void worker.stop();
          });
          return worker.done;
        },
        remove: () => client.deleteTopic(name),
      };
    },
  };
}

/** Disables eviction, as BullMQ's production guide requires, and removes completed jobs. */
async function startBullMq(defer: Defer): Promise<System> {
  const server = await startRedis(["--maxmemory-policy", "noeviction"]);
  defer(() => server.stop());
  const connection = new Redis({ host: HOST, port: server.port, maxRetriesPerRequest: null });
  defer(() => connection.disconnect());
  return {
    async createQueue(name) {
      const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } });
      await queue.waitUntilReady();
      return {
        add: (jobId) => queue.add("job", PAYLOAD, jobId ? { jobId } : {}),
        addBulk: (count) =>
          queue.addBulk(Array.from({ length: count }, () => ({ name: "job", data: PAYLOAD }))),
        async process(count) {
          const worker = new Worker(name, async () => {}, { connection, concurrency: CONCURRENCY });
          let completed = 0;
          try {
            await new Promise<void>((resolve, reject) => {
              worker.on("completed", () => ++completed === count && resolve()).on("error", reject);
            });
          } finally {
            await worker.close();
          }
        },
        async remove() {
          await queue.close();
          await connection.flushall();
        },
      };
    },
  };
}

/**
 * Fetches and completes jobs in batches without a pause. `work` would wait at least half a second
 * between two fetches, which would limit it to 200 jobs per second at this concurrency.
 */
async function startPgBoss(defer: Defer): Promise<System> {
  const server = await startPostgres();
  defer(() => server.stop());
  const database = { host: HOST, port: server.port, user: "postgres", database: "postgres" };
  const boss = new PgBoss({ ...database, max: 20, supervise: false, schedule: false });
  boss.on("error", (error) => console.error(error));
  await boss.start();
  defer(() => boss.stop({ graceful: false }));
  return {
    async createQueue(name) {
      await boss.createQueue(name, { partition: true });
      return {
        add: (id) => boss.send(name, PAYLOAD, id ? { id } : {}),
        addBulk: (count) =>
          boss.insert(
            name,
            Array.from({ length: count }, () => ({ data: PAYLOAD })),
          ),
        async process(count) {
          for (let completed = 0; completed < count;) {
            const jobs = await boss.fetch(name, { batchSize: CONCURRENCY });
            const ids = jobs.map(({ id }) => id);
            if (ids.length > 0) await boss.complete(name, ids);
            completed += ids.length;
          }
        },
        // Each queue has its own table, so the jobs of earlier runs do not slow down later ones.
        remove: () => boss.deleteQueue(name),
      };
    },
  };
}
