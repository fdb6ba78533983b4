// Writes PART/stored.tar.gz next to this script, for the parts named as arguments or for all.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cp, mkdir, mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { Restore } from "@quorate/cluster/backup";
import { EncryptedFileSystem, secretKey } from "@quorate/encryption";
import { createFileSystem, createStorageNode } from "@quorate/file-system";
import { withPrefix } from "@quorate/kv";
import { Archive, folderObjects } from "@quorate/kv/archive";
import { createLeaderlessClient, LeaderlessSets, startLeaderlessNode } from "@quorate/leaderless-store";
import { createShardAdmin, createShardedKv } from "@quorate/sharding";
import { createMemoryNetwork } from "@quorate/transport";
import { clock, crashPoint, FIFTY_YEARS_MS, openKv } from "../b963372/writing.mjs";
import { startSingleNode } from "../single-node.ts";

/** A file with three data keys, each of which encrypts more frames than one index frame lists. */
async function writeRotatedFile() {
  const all = [1, 2, 3].map((year) => secretKey(`202${year}`, Buffer.alloc(32, year)));
  let current = 0;
  const keys = {
    wrap: (...args) => all[current].wrap(...args),
    unwrap: (wrapped, ...args) => all[Number(wrapped.keyId) - 2021].unwrap(wrapped, ...args),
  };
  const fileSystem = new EncryptedFileSystem({ keys });
  const file = await fileSystem.open("stored/file", { create: "new" });
  for (let at = 0; at < 210; at++) {
    if (at === 70 || at === 140) {
      current++;
      assert(await fileSystem.rotate("stored/file"));
    }
    await file.writeDurably(Buffer.from(`${at},`.padStart(4, "0")), 4 * at);
    if (at !== 100) continue;
    // An index frame also lists an overwrite and a truncation.
    await file.write(Buffer.from("new,"), 4);
    await file.truncate(400);
  }
  await file.close();
}

/** The archive of a store that was restored to revision 3, and then wrote another revision 5. */
async function writeHistories() {
  let minutes = 0;
  const wallTime = () => clock.wallTime() + minutes * 60_000;
  const archive = new Archive({ objects: folderObjects("stored/archive") }, { clock: { ...clock, wallTime } });
  async function putAndBackUp({ kv }, key, value) {
    await kv.put(key, value);
    await archive.create(kv);
    minutes++;
  }
  const original = await openKv("original");
  await putAndBackUp(original, "order/1", "soup"); // revision 2
  await putAndBackUp(original, "order/2", "Käsespätzle");
  await putAndBackUp(original, "order/3", "original");
  await putAndBackUp(original, "order/4", "tea"); // revision 5
  const copy = await openKv("stored/store");
  await archive.restore(copy.kv, { revision: 3 });
  await putAndBackUp(copy, "order/3", "copy"); // revision 5
  await putAndBackUp(copy, "order/1", "rice");
  await original.stop();
  await copy.stop();
}

/** A place with two restore points, and a node into which the second one was restored. */
async function writeRestorePoints() {
  // These are what `backup create` uses. The command itself needs a gateway.
  const source = import.meta.resolve("@quorate/cluster/backup");
  const { BackupWriter } = await import(new URL("backup-writer.ts", source));
  const { openPlace } = await import(new URL("place.ts", source));
  let minutes = 0;
  const wallTime = () => clock.wallTime() + minutes * 60_000;
  const { cluster, stock, queue, carts } = await startSingleNode("original", { bootstrap: true });
  const writer = new BackupWriter(cluster.backup, await openPlace("stored/backups"), {}, { ...clock, wallTime });
  await cluster.coordination.advanceRevision(5_000);
  await queue.createTopic("orders");
  const orders = queue.topic("orders");
  for (const dish of ["soup", "Käse"]) {
    await stock.put("dish", dish);
    await cluster.coordination.put("decision", dish);
    await cluster.config.set("special", dish);
    await orders.publish({ value: dish });
    await cluster.files.writeFile(`/menus/${minutes}`, dish);
    await carts.put("cart", dish, { context: (await carts.get("cart")).context });
    if (minutes === 0) {
      await cluster.files.writeFile("/log", "an order\n".repeat(20_000));
      await cluster.files.writeFile("/draft", "draft");
    } else {
      await cluster.files.append("/log", "closed");
      await cluster.files.remove("/draft");
      await orders.publish({ value: "later", delayMs: FIFTY_YEARS_MS });
      await orders.publish({ value: "tea" });
      let worker;
      await new Promise((resolve) => (worker = orders.work({ group: "cooks" }, ({ value }) => value === "tea" && resolve())));
      await worker.stop();
    }
    await writer.add();
    minutes++;
  }
  const copy = await startSingleNode("stored/restored", { bootstrap: true });
  await (await Restore.open("stored/backups")).into(copy.cluster.backup);
  // A stopping queue writes a checkpoint, after which its restore commands are not replayed.
  await cp("stored/restored/queue", "running-queue", { recursive: true });
  assert(!(await readFile("running-queue/topics/checkpoint")).includes("orders"));
  await copy[Symbol.asyncDispose]();
  await rm("stored/restored/queue", { recursive: true });
  execFileSync("cp", ["-r", "--sparse=always", "running-queue", "stored/restored/queue"]);
}

/** One node of three. Its log was compacted while n3 was missing every write. */
async function writeCompactedLeaderless() {
  const network = createMemoryNetwork();
  const started = [];
  let client;
  for (const [name, directory] of [["n1", "stored/n1"], ["n2", "n2"]]) {
    const transport = network.transport(name);
    await transport.start();
    started.push(await startLeaderlessNode({ directory, nodes: ["n1", "n2", "n3"], syncEveryMs: 50 }, { transport }));
    client ??= createLeaderlessClient({ nodes: ["n1", "n2"], copies: 2 }, { transport });
  }
  await setTimeout(1_000); // Both nodes finish their recovery.
  const context = async (key) => ({ context: (await client.get(key)).context });
  const put = async (key, value, options) => assert.equal((await client.put(key, value, options)).kind, "written");
  const sets = new LeaderlessSets(client);
  const remove = (dish) => (elements) => ({ remove: [...elements].filter(([, each]) => each === dish).map(([id]) => id) });
  async function change(when) {
    for (const dish of ["soup", "Käse"]) await put(`siblings/${when}`, dish);
    await put(`deleted/${when}`, "old");
    await client.delete(`deleted/${when}`, await context(`deleted/${when}`));
    await sets.update("cart", () => ({ add: [`kept ${when}`, `removed ${when}`] }));
    await sets.update("cart", remove(`removed ${when}`));
  }
  await change("before");
  // A compaction starts at 16 MiB.
  for (let at = 0; at < 34; at++) await put("filler", new Uint8Array(2 ** 19), await context("filler"));
  await client.delete("filler", await context("filler"));
  await change("after");
  for (const node of started) await node.stop();
}

/** Two storage nodes. n2 was down while a file was collected, so it has a tombstone. */
async function writeTombstones() {
  const { kv, stop } = await openKv("stored/names");
  const network = createMemoryNetwork();
  const nodes = [];
  for (const name of ["n1", "n2"]) {
    const transport = network.transport(name);
    await transport.start();
    const node = createStorageNode({ directory: `stored/${name}`, graceMs: 200 }, { kv, transport });
    await node.start();
    nodes.push({ node, fs: createFileSystem({ copies: 2 }, { kv, transport }) });
  }
  await setTimeout(2_000); // The nodes find each other.
  const { fs } = nodes[0];
  await fs.writeFile("/kept", "kept\n".repeat(20_000));
  await fs.writeFile("/removed", "gone\n".repeat(20_000));
  await nodes[1].node.stop();
  await fs.remove("/removed");
  const count = async (name) => (await kv.range(withPrefix(`fs/tombstones/${name}/`))).count;
  while ((await count("n2")) === 0 || (await count("n1")) > 0) await setTimeout(50);
  await nodes[0].node.stop();
  await stop();
}

/** A move of b/ to g2 that crashed after g1 stored `dropped`, and before it deleted the keys. */
async function writeDroppedRange() {
  const stores = await Promise.all(["g1", "g2"].map((name) => openKv(`stored/${name}`)));
  const [g1, g2] = stores.map(({ kv }) => kv);
  const admin = createShardAdmin({ groups: { g1, g2 } });
  await admin.initialize("g1");
  const db = createShardedKv({ groups: { g1, g2 } });
  for (const range of "ab") for (let at = 0; at < 5; at++) await db.put(`${range}/${at}`, `Käse ${range}${at}`);
  assert(await admin.split("b/"));
  const { reached, hang } = crashPoint();
  const isDropped = ({ value }) => value && Buffer.from(value).includes('"state":"dropped"');
  const crashing = {
    read: (...args) => g1.read(...args),
    range: (...args) => g1.range(...args),
    watch: (...args) => g1.watch(...args),
    async transaction(request, options) {
      const outcome = await g1.transaction(request, options);
      return request.success.some(isDropped) ? hang() : outcome;
    },
  };
  const move = createShardAdmin({ groups: { g1: crashing, g2 } }).move("b/", { to: "g2" });
  await Promise.race([reached, move.then(() => assert.fail("the move finished"))]);
  assert(await g1.get("b/0"));
  assert(await g2.get("\0created"));
  for (const store of stores) await store.stop();
}

const WRITERS = {
  "rotated-file": writeRotatedFile,
  histories: writeHistories,
  "restore-points": writeRestorePoints,
  "compacted-leaderless": writeCompactedLeaderless,
  tombstones: writeTombstones,
  "dropped-range": writeDroppedRange,
};
for (const part of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(WRITERS)) {
  const directory = await mkdtemp(join(tmpdir(), "quorate-fixture-"));
  process.chdir(directory);
  await mkdir("stored");
  await WRITERS[part]();
  await mkdir(join(import.meta.dirname, part), { recursive: true });
  execFileSync("tar", ["--sparse", "-czf", join(import.meta.dirname, part, "stored.tar.gz"), "stored"]);
  process.chdir(import.meta.dirname);
  await rm(directory, { recursive: true });
  console.log(`wrote ${part}`);
}
process.exit();
