import { rm } from "node:fs/promises";
import { join } from "node:path";
import { utf8, withPrefix } from "@quorate/kv";
import { Archive, directoryObjects, storesIn } from "@quorate/kv/archive";
import { startLocalKv } from "@quorate/kv/local";
import { createShardAdmin, createShardedKv } from "@quorate/sharding";
import { fetchAsAdmin, flagsFor } from "@quorate/test-kit/operator";
import { afterAll, beforeAll, expect, it } from "vitest";
import { BuiltCommand } from "@quorate/test-kit/built-command";
import { COMMAND } from "../../src/all-in-one.ts";
import { releases, unpacked } from "./releases.ts";

const TIMEOUT_MS = 180_000;
const [first] = releases("data");

const quorate = new BuiltCommand(COMMAND);
let folder: string;

beforeAll(async () => {
  folder = await unpacked(first!, ["cluster-raft"]);
}, TIMEOUT_MS);

afterAll(async () => {
  await quorate.killAll();
  await rm(folder, { recursive: true });
});

it(
  `the data of a cluster of ${first?.release} moves whole into a sharded key space`,
  { timeout: TIMEOUT_MS },
  async () => {
    const small = ["--no-workload", "--services", "1", "--dispatchers", "0", "--no-live"];
    const cluster = quorate.start(
      "up",
      ...small,
      "--port",
      "0",
      "--data",
      join(folder, "cluster-raft"),
    );
    const url = await cluster.url();
    const backups = join(folder, "backups");
    const { process, stderr } = await quorate.run("backup", "create", backups, ...flagsFor(url));
    expect([process.exitCode, stderr]).toEqual([0, ""]);
    const ids = Array.from({ length: 120 }, (_, at) => `released-${String(at).padStart(3, "0")}`);
    const orders = await Promise.all(
      ids.map(async (id) => (await fetch(`${url}/orders/${id}`)).json()),
    );
    const status = (await (await fetchAsAdmin(`${url}/status`)).json()) as {
      readonly shards: readonly { readonly keys: number }[];
    };
    const keys = status.shards.reduce((sum, shard) => sum + shard.keys, 0);

    const objects = directoryObjects(backups);
    const names = (await storesIn(objects)).filter((name) => name !== "coordination");
    const locals = await Promise.all(names.map(() => startLocalKv()));
    const clients = await Promise.all(locals.map((local) => local.client()));
    const groups = Object.fromEntries(names.map((name, at) => [name, clients[at]!]));
    for (const [name, kv] of Object.entries(groups))
      await new Archive({ objects, store: name }).restore(kv, {});
    const admin = createShardAdmin({ groups });
    await admin.initialize(names[0]!);
    for (const name of names.slice(1)) await admin.adopt(name);
    await admin.balance({ maxKeys: 100 });

    const db = createShardedKv({ groups });
    const found = new Map<string, string>();
    for await (const { key, value } of db.scan(withPrefix(""))) found.set(utf8(key), utf8(value));
    expect(found.size).toBe(keys);
    for (const [at, id] of ids.entries()) {
      expect(JSON.parse(found.get(`orders/${id}`)!)).toEqual(orders[at]);
    }
    expect((await admin.ranges()).length).toBeGreaterThan(2);
    for (const local of locals) await local[Symbol.asyncDispose]();
  },
);
