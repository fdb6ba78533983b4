/** Compares an uncontended acquire and release with npm redlock, on the same Redis server. */
import {
  type Bench,
  type BenchOptions,
  defineBench,
  measured,
  reportMissingPeer,
  type Row,
  type Sample,
} from "@quorate/bench";
import { startRedis } from "@quorate/servers";
import { Redis } from "ioredis";
import { createClient } from "redis";
import Redlock from "redlock";
import { createLocks, type Lock, type Locks, type Mutexes } from "../src/index.ts";
import { createRedisStore } from "../src/redis/index.ts";
import { REDIS } from "../test/servers/redis.ts";
import { p50 } from "./latencies.ts";

const TTL_MS = 10_000;
const REDLOCK = "npm redlock 5.0.0-beta.2 with ioredis";
const NODE_REDIS = "ours with node-redis";
const TWO_SETS = "two SETs with ioredis";

/** The contenders alternate after this many calls, so that a slow moment affects all of them. */
const CALLS_PER_TURN = 50;
/** Untimed turns before the first run, so that the JIT has compiled every contender. */
const WARM_UP_TURNS = 20;
const TURNS_PER_RUN = 10;

/** Server arguments by name. `startRedis` syncs every write unless told otherwise. */
const PERSISTENCE = {
  "appendfsync always": [],
  "no persistence": ["--appendonly", "no"],
};

const bench: Bench = defineBench(async (options) => {
  if (REDIS.missing !== undefined) {
    reportMissingPeer(REDIS.name, REDIS.missing);
    return [];
  }
  const rows: (Row | undefined)[] = [];
  for (const [persistence, serverArguments] of Object.entries(PERSISTENCE)) {
    const server = await startRedis(serverArguments);
    try {
      for (const names of [1, 20])
        rows.push(await compare(options, persistence, server.port, names));
    } finally {
      await server.stop();
    }
  }
  return rows;
});

export default bench;

async function compare(
  options: BenchOptions,
  persistence: string,
  port: number,
  count: number,
): Promise<Row | undefined> {
  const ioredis = new Redis(port, "127.0.0.1");
  const nodeRedis = await createClient({ url: `redis://127.0.0.1:${port}` }).connect();
  const ioredisLocks = createLocks(createRedisStore(ioredis), { ttlMs: TTL_MS });
  const nodeRedisLocks = createLocks(createRedisStore(nodeRedis), { ttlMs: TTL_MS });
  const names = Array.from({ length: count }, (_, at) => `accounts/${at}`);
  const lockOf = (locks: Locks): Lock | Mutexes =>
    count === 1 ? locks.mutex(names[0]!) : locks.mutexes(names);
  const [ioredisMutex, nodeRedisMutex] = [lockOf(ioredisLocks), lockOf(nodeRedisLocks)];
  const redlock = new Redlock([ioredis]);
  const contenders = {
    ours: async () => (await ioredisMutex.acquire()).release(),
    [REDLOCK]: async () => (await redlock.acquire(names, TTL_MS)).release(),
    [NODE_REDIS]: async () => (await nodeRedisMutex.acquire()).release(),
    [TWO_SETS]: () => ioredis.set("plain", "1").then(() => ioredis.set("plain", "2")),
  };
  let lastRun: Map<string, Sample> | undefined;
  const resultOf = (name: string) => async (): Promise<Sample> => lastRun!.get(name)!;
  try {
    return await measured(options, {
      case: `redlock comparison: uncontended acquire and release with ioredis, ${persistence}${count === 1 ? "" : `, ${count} names`}`,
      unit: "ms",
      // `ours` runs first and measures all contenders. The peers then report their part.
      ours: async () => {
        if (!lastRun && !options.quick) await alternate(contenders, WARM_UP_TURNS);
        lastRun = await alternate(contenders, options.quick ? 1 : TURNS_PER_RUN);
        return lastRun.get("ours")!;
      },
      peers: {
        [REDLOCK]: resultOf(REDLOCK),
        [NODE_REDIS]: resultOf(NODE_REDIS),
        [TWO_SETS]: resultOf(TWO_SETS),
      },
    });
  } finally {
    await ioredisLocks.stop();
    await nodeRedisLocks.stop();
    ioredis.disconnect();
    nodeRedis.destroy();
  }
}

/** Runs the contenders round-robin and returns the latency of each. */
async function alternate(
  contenders: Readonly<Record<string, () => Promise<unknown>>>,
  turns: number,
): Promise<Map<string, Sample>> {
  const timed = Object.entries(contenders).map(([name, call]) => ({
    name,
    call,
    durations: [] as number[],
  }));
  for (let turn = 0; turn < turns; turn++) {
    for (const { call, durations } of timed) {
      for (let done = 0; done < CALLS_PER_TURN; done++) {
        const startedAt = performance.now();
        await call();
        durations.push(performance.now() - startedAt);
      }
    }
  }
  return new Map(timed.map(({ name, durations }) => [name, p50(durations.sort((a, b) => a - b))]));
}
