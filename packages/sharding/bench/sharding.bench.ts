import {
  alternating,
  type BenchOptions,
  defineBench,
  measured,
  percentile,
  type Row,
} from "@quorate/bench";
import { type KvClient, scan, withPrefix } from "@quorate/kv";
import { type LocalKv, startLocalKv } from "@quorate/kv/local";
import { createShardAdmin, createShardedKv, type ShardedKv } from "../src/index.ts";

const CLIENTS = 64;
const VALUE: Uint8Array = new Uint8Array(256).fill(120);
const key = (at: number): string => `order/${String(at).padStart(7, "0")}`;

/** Stores in this process, over a network in memory: what is measured is the way to them. */
class Stores {
  readonly #stores: readonly LocalKv[];
  readonly clients: readonly KvClient[];

  private constructor(stores: readonly LocalKv[], clients: readonly KvClient[]) {
    this.#stores = stores;
    this.clients = clients;
  }

  static async start(count: number): Promise<Stores> {
    const stores = await Promise.all(Array.from({ length: count }, () => startLocalKv()));
    return new Stores(stores, await Promise.all(stores.map((store) => store.client())));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#stores.map((store) => store[Symbol.asyncDispose]()));
  }

  get groups(): Readonly<Record<string, KvClient>> {
    return Object.fromEntries(this.clients.map((client, at) => [`g${at + 1}`, client]));
  }
}

interface Writes {
  put(key: string, value: Uint8Array): Promise<unknown>;
}

let written = 0;

/** Writes a second, over these keys again and again. */
async function writing(kv: Writes, keys: number, isOver: (done: number) => boolean) {
  const latenciesMs: number[] = [];
  const beganMs = performance.now();
  const client = async (): Promise<void> => {
    while (!isOver(latenciesMs.length)) {
      const sentMs = performance.now();
      await kv.put(key(written++ % keys), VALUE);
      latenciesMs.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  const value = (1_000 * latenciesMs.length) / (performance.now() - beganMs);
  return { value, p99Ms: percentile(latenciesMs, 99) };
}

/** Ours is to be so much of a peer's. */
function share(part: number, ours: number, peer: number): { goal: number; met: boolean } {
  return { goal: part * peer, met: ours >= part * peer };
}

async function sharded(
  groups: number,
  keys: number,
): Promise<{ stores: Stores; db: ShardedKv; admin: ReturnType<typeof createShardAdmin> }> {
  const stores = await Stores.start(groups);
  const admin = createShardAdmin({ groups: stores.groups });
  await admin.found("g1");
  const db = createShardedKv({ groups: stores.groups });
  await writing(db, keys, (done) => done >= keys);
  return { stores, db, admin };
}

export default defineBench(async (options) => {
  const keys = options.quick ? 2_000 : 20_000;
  return [...(await routed(options, keys)), ...(await moved(options, keys))];
});

async function routed(options: BenchOptions, keys: number): Promise<(Row | undefined)[]> {
  const { stores, db, admin } = await sharded(4, keys);
  const plain = await Stores.start(1);
  const [client] = plain.clients as [KvClient];
  await writing(client, keys, (done) => done >= keys);
  const scanned = async (pages: AsyncIterable<unknown>): Promise<{ value: number }> => {
    const beganMs = performance.now();
    let count = 0;
    for await (const _ of pages) count++;
    return { value: (1_000 * count) / (performance.now() - beganMs) };
  };
  const to = (kv: Writes) => async (writes: number) => {
    await writing(kv, keys, (done) => done >= writes);
  };
  const slices = { count: options.quick ? 1 : 10, requests: 2_000 };
  const { runs } = alternating({ sharded: to(db), plain: to(client) }, slices);
  try {
    const rows = [
      await measured(options, {
        case: `writes of 256 bytes, ${CLIENTS} clients, one group`,
        unit: "writes/s",
        ours: runs.sharded,
        peers: { "the store's own client": runs.plain },
        goal: ({ ours, peers }) => share(0.95, ours, peers["the store's own client"]),
      }),
    ];
    for (const at of [1, 2, 3]) {
      await admin.split(key((at * keys) / 4));
      await admin.move(key((at * keys) / 4), { to: `g${at + 1}` });
    }
    rows.push(
      await measured(options, {
        case: "scan over four groups",
        unit: "keys/s",
        ours: () => scanned(db.scan(withPrefix("order/"))),
        peers: { "the same keys in one store": () => scanned(scan(client, withPrefix("order/"))) },
        goal: ({ ours, peers }) => share(0.8, ours, peers["the same keys in one store"]),
      }),
    );
    return rows;
  } finally {
    await Promise.all([stores.stop(), plain.stop()]);
  }
}

async function moved(options: BenchOptions, keys: number): Promise<(Row | undefined)[]> {
  const { stores, db, admin } = await sharded(2, keys);
  let to = "g1";
  let [frozenMs, keysMoved, movingMs] = [0, 0, 0];
  const move = async (): Promise<void> => {
    to = to === "g1" ? "g2" : "g1";
    const beganMs = performance.now();
    const outcome = await admin.move(key(0), { to });
    if (outcome.kind !== "moved") throw new Error("the move was given up");
    movingMs += performance.now() - beganMs;
    keysMoved += outcome.keys;
    frozenMs = Math.max(frozenMs, outcome.frozenMs);
  };
  const withMove = async (): ReturnType<typeof writing> => {
    let isOver = false;
    const moving = move().finally(() => (isOver = true));
    const sample = await writing(db, keys, () => isOver);
    await moving;
    return sample;
  };
  const withoutMove = (): ReturnType<typeof writing> => writing(db, keys, (done) => done >= keys);
  const once = { ...options, runs: 1 };
  try {
    return [
      await measured(options, {
        case: `writes while all of ${keys.toLocaleString("en")} keys move`,
        unit: "writes/s",
        ours: withMove,
        peers: { "the same without a move": withoutMove },
        goal: ({ ours, peers }) => share(0.8, ours, peers["the same without a move"]),
      }),
      await measured(options, {
        case: "time within which 99 % of such writes are answered",
        unit: "ms",
        ours: async () => ({ value: (await withMove()).p99Ms }),
        peers: { "the same without a move": async () => ({ value: (await withoutMove()).p99Ms }) },
        goal: ({ ours, peers }) => {
          const goal = 1.4 * peers["the same without a move"];
          return { goal, met: ours <= goal };
        },
      }),
      await measured(once, {
        case: "keys of 256 bytes moved, under these writes",
        unit: "keys/s",
        ours: async () => ({ value: (1_000 * keysMoved) / movingMs }),
        goal: ({ ours }) => ({ goal: 5_500, met: ours >= 5_500 }),
      }),
      await measured(once, {
        case: "longest time for which the keys could not be reached",
        unit: "ms",
        ours: async () => ({ value: frozenMs }),
        goal: ({ ours }) => ({ goal: 100, met: ours <= 100 }),
      }),
    ];
  } finally {
    await stores.stop();
  }
}
