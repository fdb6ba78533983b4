import { execFile, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { BenchOptions } from "@quorate/bench";
import { createKvClient } from "@quorate/kv";
import { Cluster } from "ioredis";
import { RedisCluster } from "@quorate/servers/redis-cluster";
import { ended, ProcessCluster } from "../cluster/process-cluster.ts";
import {
  createShardAdmin,
  createShardedKv,
  type Groups,
  hashed,
  type MoveOutcome,
} from "@quorate/sharding";
import { key, storesInMemory, VALUE, type Write } from "./workload.ts";

/** A set of keys that are all on one of two shards. */
export interface KeySpace {
  readonly write: Write;
  /** Moves all keys to the other shard. */
  readonly move: () => Promise<{ readonly frozenMs: number }>;
  stop(): Promise<void>;
}

const NODE = new URL("../cluster/kv-node-process.ts", import.meta.url);
const MOVER = fileURLToPath(new URL("mover-process.ts", import.meta.url));
/**
 * Matches a cluster of 1.6 million keys. Redis migrates one slot at a time, so fewer keys per slot
 * would slow it down.
 */
const KEYS_A_SLOT = 100;

/** Two stores, their callers and the mover, all in this process. */
export async function inMemory(): Promise<KeySpace> {
  const stores = await storesInMemory(2);
  const admin = createShardAdmin({ groups: stores.groups });
  const space = await sharded(stores.groups, (to) => admin.move(key(0), { to }));
  return { ...space, stop: () => stores.stop() };
}

/** Two single-node stores with fdatasync, and the mover, as separate processes over TCP. */
export async function inProcesses(options: BenchOptions): Promise<KeySpace> {
  const start = (): Promise<ProcessCluster> => ProcessCluster.start(options, NODE, {}, ["n1"]);
  const clusters = await Promise.all([start(), start()]);
  const clientOf = ({ names, client }: ProcessCluster) =>
    createKvClient({ nodes: names }, { transport: client });
  const groups = { g1: clientOf(clusters[0]), g2: clientOf(clusters[1]) };
  const mover = fork(MOVER, [JSON.stringify({ g1: clusters[0].peers, g2: clusters[1].peers })]);
  const space = await sharded(groups, async (to) => {
    mover.send(to);
    return ((await once(mover, "message")) as [MoveOutcome])[0];
  });
  const stop = async (): Promise<void> => {
    await Promise.all([ended(mover), groups.g1.stop(), groups.g2.stop()]);
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  };
  return { ...space, stop };
}

async function sharded(
  groups: Groups,
  moveTo: (group: string) => Promise<MoveOutcome>,
): Promise<Omit<KeySpace, "stop">> {
  await createShardAdmin({ groups }).initialize("g1");
  const db = createShardedKv({ groups });
  let moves = 0;
  return {
    write: async (at) => {
      const { kind } = await db.put(key(at), VALUE);
      if (kind !== "committed") throw new Error(`a put was ${kind}`);
    },
    move: async () => {
      const outcome = await moveTo(moves++ % 2 === 0 ? "g2" : "g1");
      if (outcome.kind !== "moved") throw new Error(`the move ended so: ${outcome.kind}`);
      return outcome;
    },
  };
}

/**
 * Starts Redis nodes that fsync before they respond. Keys are moved with `redis-cli --cluster
 * reshard`, which takes a node's lowest slots.
 */
export async function inRedisCluster(keys: number): Promise<KeySpace> {
  const cluster = await RedisCluster.start();
  const db = new Cluster([{ host: "127.0.0.1", port: cluster.ports[0]! }]);
  const cli = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)("redis-cli", args, { maxBuffer: 2 ** 26 })).stdout.trim();
  const ids = await Promise.all(
    cluster.ports.map((port) => cli("-p", `${port}`, "cluster", "myid")),
  );
  const tags = tagsOfSlotsBelow(keys / KEYS_A_SLOT);
  let moves = 0;
  return {
    write: (at) => db.set(`${tags[at % tags.length]}${key(at)}`, VALUE),
    move: async () => {
      const [from, to] = [ids[moves++ % 2]!, ids[moves % 2]!];
      await cli(
        "--cluster",
        "reshard",
        `127.0.0.1:${cluster.ports[0]}`,
        "--cluster-yes",
        "--cluster-from",
        from,
        "--cluster-to",
        to,
        "--cluster-slots",
        `${tags.length}`,
      );
      return { frozenMs: 0 };
    },
    stop: async () => {
      db.disconnect();
      await cluster.stop();
    },
  };
}

function tagsOfSlotsBelow(count: number): readonly string[] {
  const tags = new Map<number, string>();
  for (let at = 0; tags.size < count; at++) {
    // `hashed` prefixes a key with its Redis Cluster slot, in hexadecimal.
    const slot = Number.parseInt(hashed(`{${at}}`), 16);
    if (slot < count) tags.set(slot, `{${at}}`);
  }
  return [...tags.values()];
}
