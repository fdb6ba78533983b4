import { setTimeout as sleep } from "node:timers/promises";
import { type Bench, defineBench, measured, reportMissingPeer, type Sample } from "@quorate/bench";
import { Redis } from "ioredis";
import { Semaphore } from "redis-semaphore";
import { createLocks } from "../src/index.ts";
import { REDIS } from "../test/servers/redis.ts";

const JOB_MS = 20;

/** Starts all jobs concurrently, and measures the time until the last one has finished. */
async function timeJobs(jobs: number, job: () => Promise<void>): Promise<Sample> {
  const startedAt = performance.now();
  await Promise.all(Array.from({ length: jobs }, job));
  return { value: performance.now() - startedAt };
}

async function ours(port: number, permits: number, jobs: number): Promise<Sample> {
  const opened = await REDIS.open(port);
  const locks = createLocks(opened.store);
  try {
    const semaphore = locks.semaphore("uploads", permits);
    await semaphore.run(() => {}); // Opens the session and loads the scripts.
    return await timeJobs(jobs, () => semaphore.run(() => sleep(JOB_MS)));
  } finally {
    await locks.stop();
    await opened.close();
  }
}

async function redisSemaphore(port: number, permits: number, jobs: number): Promise<Sample> {
  const client = new Redis(port, "127.0.0.1");
  const job = async (): Promise<void> => {
    const semaphore = new Semaphore(client, "uploads", permits, { acquireTimeout: 60_000 });
    await semaphore.acquire();
    await sleep(JOB_MS);
    await semaphore.release();
  };
  try {
    await job();
    return await timeJobs(jobs, job);
  } finally {
    client.disconnect();
  }
}

/** Short jobs pass through a semaphore on Redis, with few and with many permits. */
const bench: Bench = defineBench(async (options) => {
  if (REDIS.missing) {
    reportMissingPeer(REDIS.name, REDIS.missing);
    return [];
  }
  const jobs = options.quick ? 20 : 400;
  const server = await REDIS.start();
  try {
    const rows = [];
    for (const permits of [10, 100, 1_000]) {
      rows.push(
        await measured(options, {
          case: `semaphore on Redis: ${jobs} jobs of ${JOB_MS} ms, ${permits} permits`,
          unit: "ms",
          ours: () => ours(server.port, permits, jobs),
          peers: { "redis-semaphore": () => redisSemaphore(server.port, permits, jobs) },
        }),
      );
    }
    return rows;
  } finally {
    await server.stop();
  }
});

export default bench;
