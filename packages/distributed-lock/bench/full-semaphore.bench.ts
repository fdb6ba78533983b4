import { setTimeout as sleep } from "node:timers/promises";
import { type Bench, defineBench, measured, reportMissingPeer, type Sample } from "@quorate/bench";
import { Redis } from "ioredis";
import { Semaphore } from "redis-semaphore";
import { createLocks } from "../src/index.ts";
import { ETCD } from "../test/servers/etcd.ts";
import { POSTGRES } from "../test/servers/postgres.ts";
import { QUORATE } from "../test/servers/quorate.ts";
import { REDIS } from "../test/servers/redis.ts";
import type { ServerKind } from "../test/servers/server.ts";
import { ZOOKEEPER } from "../test/servers/zookeeper.ts";
import { p50 } from "./latencies.ts";

const CLIENTS = 3;
const WAITERS = 6;
/** The interval between two new waiters, and so between two handovers. */
const PAUSE_MS = 100;
/** The time for which an occasional waiter waits alone. Each client has one every 1.5 s. */
const OCCASIONAL_MS = 500;
/** Keeps renewals out of the measurement. */
const TTL_MS = 120_000;
const REQUEST_TIMEOUT_MS = 30_000;

interface Permit {
  release(): Promise<unknown>;
}

interface Run {
  readonly port: number;
  readonly permits: number;
  readonly handovers: number;
  readonly rhythm: "steady" | "occasional";
  /** `commands` includes those of scripts and polls, and needs Redis. */
  readonly unit: "ms" | "commands";
}

async function countCommands(port: number): Promise<number> {
  const admin = new Redis(port, "127.0.0.1");
  const stats = await admin.info("stats");
  admin.disconnect();
  return Number(/total_commands_processed:(\d+)/.exec(stats)![1]);
}

/** Fills the semaphore, and then repeatedly releases the oldest holder and adds a waiter. */
async function handOver(run: Run, acquire: () => Promise<Permit>): Promise<Sample> {
  const { port, permits, handovers, rhythm, unit } = run;
  const holders = await Promise.all(Array.from({ length: permits }, acquire));
  const waiters = new Set<Promise<void>>();
  const addWaiter = (): Promise<void> => {
    const waiter = acquire().then((permit) => {
      holders.push(permit);
      waiters.delete(waiter);
    });
    waiters.add(waiter);
    return sleep(rhythm === "steady" ? PAUSE_MS : OCCASIONAL_MS);
  };
  const passOn = async (): Promise<number> => {
    const startedAt = performance.now();
    await Promise.all([Promise.race(waiters), holders.shift()!.release()]);
    return performance.now() - startedAt;
  };
  while (waiters.size < (rhythm === "steady" ? WAITERS : 1)) await addWaiter();
  // As in the steady queue, every client has waited before the measurement starts.
  if (rhythm === "occasional") for (let at = 1; at < CLIENTS; at++) await passOn().then(addWaiter);
  const before = unit === "ms" ? 0 : await countCommands(port);
  const times: number[] = [];
  while (times.length < handovers) {
    times.push(await passOn());
    await addWaiter();
  }
  times.sort((a, b) => a - b);
  const sample =
    unit === "ms" ? p50(times) : { value: ((await countCommands(port)) - before) / handovers };
  while (waiters.size > 0) await passOn();
  await Promise.all(holders.map((permit) => permit.release()));
  return sample;
}

async function ours(kind: ServerKind, run: Run): Promise<Sample> {
  const opened = await Promise.all(
    Array.from({ length: CLIENTS }, () => kind.open(run.port, REQUEST_TIMEOUT_MS)),
  );
  const all = opened.map(({ store }) =>
    createLocks(store, { ttlMs: TTL_MS, requestTimeoutMs: REQUEST_TIMEOUT_MS }),
  );
  let turn = 0;
  try {
    return await handOver(run, () =>
      all[turn++ % CLIENTS]!.semaphore("full", run.permits).acquire(),
    );
  } finally {
    for (const locks of all) await locks.stop();
    for (const one of opened) await one.close();
  }
}

async function redisSemaphore(run: Run): Promise<Sample> {
  const client = new Redis(run.port, "127.0.0.1");
  const options = { acquireTimeout: TTL_MS, lockTimeout: TTL_MS };
  try {
    return await handOver(run, async () => {
      const semaphore = new Semaphore(client, "full", run.permits, options);
      await semaphore.acquire();
      return semaphore;
    });
  } finally {
    client.disconnect();
  }
}

/** A permit of a full semaphore passes from a holder to a waiter, on every store. */
const bench: Bench = defineBench(async (options) => {
  const rows = [];
  for (const kind of options.quick ? [REDIS] : [REDIS, POSTGRES, ETCD, ZOOKEEPER, QUORATE]) {
    if (kind.missing) {
      reportMissingPeer(kind.name, kind.missing);
      continue;
    }
    const server = await kind.start();
    const cases: [Run["rhythm"], Run["unit"]][] = [["steady", "ms"]];
    if (kind === REDIS) cases.push(["steady", "commands"]);
    if (kind === REDIS && !options.quick) cases.push(["occasional", "commands"]);
    try {
      for (const permits of options.quick ? [10] : [10, 500]) {
        for (const [rhythm, unit] of cases) {
          const handovers = options.quick ? 1 : 20;
          const run = { port: server.port, permits, handovers, rhythm, unit };
          const waiters = rhythm === "steady" ? "" : ", occasional waiters";
          rows.push(
            await measured(options, {
              case: `full semaphore of ${permits} on ${kind.name}${waiters}: ${unit} per handover`,
              unit,
              ours: () => ours(kind, run),
              ...(kind === REDIS && { peers: { "redis-semaphore": () => redisSemaphore(run) } }),
            }),
          );
        }
      }
    } finally {
      await server.stop();
    }
  }
  return rows;
});

export default bench;
