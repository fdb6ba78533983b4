import { once } from "node:events";
import {
  type Bench,
  type BenchOptions,
  defineBench,
  measured,
  reportMissingPeer,
  type Row,
} from "@quorate/bench";
import { Etcd3 } from "etcd3";
import { createClient as createRedisClient } from "redis";
import { createClient } from "node-zookeeper-client";
import { createLocks, type Locks } from "../src/index.ts";
import { ETCD } from "../test/servers/etcd.ts";
import { POSTGRES, poolOf } from "../test/servers/postgres.ts";
import { connectQuorate, QUORATE } from "../test/servers/quorate.ts";
import { REDIS } from "../test/servers/redis.ts";
import type { ServerKind } from "../test/servers/server.ts";
import type { StartedServer } from "@quorate/servers";
import { ZOOKEEPER } from "../test/servers/zookeeper.ts";
import { CountingStore } from "./counting-store.ts";
import { HolderProcess } from "./holder-process.ts";
import { eachTime, p50 } from "./latencies.ts";

const TTL_MS = 10_000;
/** The goal for an acquire and a release, in plain writes. Each may wait for the disk once. */
const MAX_WRITES = 2.5;
/** Long enough for a small machine to serve all waiters when they arrive together. */
const REQUEST_TIMEOUT_MS = 30_000;
const WAITERS = 1_000;
const CLIENTS = 10;
/** The TTL in the contended case. */
const CONTENDED_TTL_MS = 60_000;
/** The interval between a session's renewals, as a fraction of its TTL. */
const RENEWAL_INTERVAL = 1 / 3;
const PLAIN_WRITE = "one write by the plain client";

/** The operations on the same server that the locks are compared with. */
interface Baseline {
  /** One acknowledged write with the server's usual client. */
  readonly write: () => Promise<unknown>;
  /** Other lock libraries by name. Each function acquires and releases once. */
  readonly peers: Readonly<Record<string, () => Promise<void>>>;
  close(): Promise<void>;
}

const SERVERS: readonly (readonly [ServerKind, (server: StartedServer) => Promise<Baseline>])[] = [
  [QUORATE, quorateBaseline],
  [REDIS, redisBaseline],
  [ETCD, etcdBaseline],
  [POSTGRES, postgresBaseline],
  [ZOOKEEPER, zooKeeperBaseline],
];

const bench: Bench = defineBench(async (options) => {
  const rows: (Row | undefined)[] = [];
  for (const [kind, openBaseline] of SERVERS) {
    if (kind.missing !== undefined) {
      reportMissingPeer(kind.name, kind.missing);
      continue;
    }
    const server = await kind.start();
    const baseline = await openBaseline(server);
    try {
      rows.push(
        await uncontended(options, kind, server, baseline),
        await contended(options, kind, server),
        await takeover(options, kind, server),
      );
    } finally {
      await baseline.close();
      await server.stop();
    }
  }
  return rows;
});

export default bench;

function uncontended(
  options: BenchOptions,
  kind: ServerKind,
  server: StartedServer,
  { write, peers }: Baseline,
): Promise<Row | undefined> {
  const count = options.quick ? 10 : 1_000;
  return measured(options, {
    case: `${kind.name}: uncontended acquire and release`,
    unit: "ms",
    ours: () =>
      withLocks(kind, server, async (locks) => {
        const mutex = locks.mutex("alone");
        return p50(await eachTime(count, async () => (await mutex.acquire()).release()));
      }),
    peers: Object.fromEntries([
      ...Object.entries(peers).map(([peer, acquireAndRelease]) => [
        peer,
        async () => p50(await eachTime(count, acquireAndRelease)),
      ]),
      [PLAIN_WRITE, async () => p50(await eachTime(count, write))],
    ]) as Record<string, () => Promise<{ value: number }>>,
    goal: ({ ours, peers: medians }) => {
      const goal = MAX_WRITES * medians[PLAIN_WRITE]!;
      return { goal, met: ours <= goal };
    },
  });
}

/** Measures the wake-ups and store calls per release while many callers on several clients wait. */
async function contended(
  options: BenchOptions,
  kind: ServerKind,
  server: StartedServer,
): Promise<Row | undefined> {
  const waiters = options.quick ? 20 : WAITERS;
  let last: ContentionResult | undefined;
  return measured(options, {
    case: `${kind.name}: waiters woken per release, of ${waiters}`,
    unit: "waiters",
    ours: async () => {
      last = await drainQueue(kind, server, waiters);
      return { value: last.wokenPerRelease };
    },
    peers: {
      "store calls per release": async () => ({ value: last!.callsPerRelease }),
      "ms per handover": async () => ({ value: last!.msPerRelease }),
      "renewals sent": async () => ({ value: last!.renewals }),
      "renewals lost": async () => ({ value: last!.renewalsLost }),
    },
    goal: ({ ours }) => ({ goal: 1, met: ours === 1 }),
  });
}

interface ContentionResult {
  readonly wokenPerRelease: number;
  readonly callsPerRelease: number;
  readonly msPerRelease: number;
  readonly renewals: number;
  readonly renewalsLost: number;
}

async function drainQueue(
  kind: ServerKind,
  server: StartedServer,
  waiters: number,
): Promise<ContentionResult> {
  const opened = await Promise.all(
    Array.from({ length: CLIENTS }, () => kind.open(server.port, REQUEST_TIMEOUT_MS)),
  );
  const stores = opened.map(({ store }) => new CountingStore(store));
  const all = stores.map((store) =>
    createLocks(store, { ttlMs: CONTENDED_TTL_MS, requestTimeoutMs: REQUEST_TIMEOUT_MS }),
  );
  try {
    const held = await all[0]!.mutex("crowd").acquire();
    const waiting = Array.from({ length: waiters }, (_, at) =>
      all[at % CLIENTS]!.mutex("crowd").run(() => {}),
    );
    const sum = (read: (store: CountingStore) => number): number =>
      stores.reduce((total, store) => total + read(store), 0);
    while (sum(({ waits }) => waits) < waiters) await new Promise((next) => setTimeout(next, 20));
    const woken = sum((store) => store.woken);
    const calls = sum((store) => store.calls);
    const startedAt = performance.now();
    await held.release();
    await Promise.all(waiting);
    return {
      wokenPerRelease: (sum((store) => store.woken) - woken) / waiters,
      callsPerRelease: (sum((store) => store.calls) - calls) / waiters,
      msPerRelease: (performance.now() - startedAt) / waiters,
      renewals: sum(({ renewals }) => renewals),
      renewalsLost: sum(({ renewalsLost }) => renewalsLost),
    };
  } finally {
    for (const locks of all) await locks.stop();
    for (const one of opened) await one.close();
  }
}

async function takeover(
  options: BenchOptions,
  kind: ServerKind,
  server: StartedServer,
): Promise<Row | undefined> {
  const ttlMs = options.quick ? 2_000 : 3_000;
  return measured(options, {
    case: `${kind.name}: takeover after the holder is killed, TTL ${ttlMs} ms`,
    unit: "ms",
    ours: () =>
      withLocks(kind, server, async (locks) => {
        const holder = await HolderProcess.start(kind.name, server.port, "orphaned", ttlMs);
        const waiting = locks.mutex("orphaned").acquire();
        while ((await locks.mutex("orphaned").list()).length < 2);
        const killedAt = performance.now();
        holder.kill();
        const held = await waiting;
        const value = performance.now() - killedAt;
        await held.release();
        return { value };
      }),
    goal: ({ ours }) => {
      const goal = ttlMs * (1 + 2 * RENEWAL_INTERVAL);
      return { goal, met: ours <= goal };
    },
  });
}

async function withLocks<R>(
  kind: ServerKind,
  server: StartedServer,
  run: (locks: Locks) => Promise<R>,
): Promise<R> {
  const opened = await kind.open(server.port, REQUEST_TIMEOUT_MS);
  const locks = createLocks(opened.store, { ttlMs: TTL_MS });
  try {
    return await run(locks);
  } finally {
    await locks.stop();
    await opened.close();
  }
}

async function quorateBaseline({ port }: StartedServer): Promise<Baseline> {
  const { client, transport } = await connectQuorate(port);
  return {
    write: () => client.put("written", "1"),
    peers: {},
    close: async () => {
      await client.stop();
      await transport.stop();
    },
  };
}

/** redlock.bench.ts has the comparison with another Redis lock. */
async function redisBaseline({ port }: StartedServer): Promise<Baseline> {
  const client = await createRedisClient({ url: `redis://127.0.0.1:${port}` }).connect();
  return {
    write: () => client.set("written", "1"),
    peers: {},
    close: async () => client.destroy(),
  };
}

async function etcdBaseline({ port }: StartedServer): Promise<Baseline> {
  const client = new Etcd3({ hosts: `http://127.0.0.1:${port}` });
  return {
    write: () => client.put("written").value("1").exec(),
    peers: {
      "npm etcd3 1.1.2": async () => {
        const lock = await client
          .lock("etcd3")
          .ttl(TTL_MS / 1_000)
          .acquire();
        await lock.release();
      },
    },
    close: async () => client.close(),
  };
}

async function postgresBaseline({ port }: StartedServer): Promise<Baseline> {
  const pool = poolOf(port);
  await pool.query("CREATE TABLE written (id int PRIMARY KEY, count int)");
  await pool.query("INSERT INTO written VALUES (1, 0)");
  return {
    write: () => pool.query("UPDATE written SET count = count + 1 WHERE id = 1"),
    peers: {},
    close: () => pool.end(),
  };
}

async function zooKeeperBaseline({ port }: StartedServer): Promise<Baseline> {
  const client = createClient(`127.0.0.1:${port}`, { sessionTimeout: TTL_MS });
  const connected = once(client, "connected");
  client.connect();
  await connected;
  const write = (): Promise<void> =>
    new Promise((resolve, reject) => {
      client.setData("/", Buffer.from("1"), (error) => {
        if (error) reject(new Error(String(error)));
        else resolve();
      });
    });
  return { write, peers: {}, close: async () => client.close() };
}
