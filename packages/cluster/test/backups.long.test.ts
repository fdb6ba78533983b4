import { createKey } from "@quorate/encryption";
import { Archive, directoryObjects } from "@quorate/kv/archive";
import { Command } from "commander";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { addClusterCommands, runProgram, timeOf } from "../src/gateway/commands/index.ts";
import { Restore } from "../src/nodes/backup/restore.ts";
import type { JoinedCluster } from "../src/nodes/joined-cluster.ts";
import { pauseDuringRestore } from "../src/nodes/backup/pausable-part.ts";
import { BackedUpCluster } from "./backed-up-cluster.ts";

const FORMAT = {
  kinds: { nodes: "peers", gateways: "public" },
  required: ["nodes", "gateways"],
} as const;
const TIMES = /\d{4}-\d\d-\d\dT[\d:.]+Z/g;

let directory: string;
let printed: string;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "backups-"));
  for (const stream of [process.stdout, process.stderr]) {
    vi.spyOn(stream, "write").mockImplementation((text) => (printed += String(text)) !== "");
  }
});

afterEach(async () => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  vi.useRealTimers();
  process.exitCode = undefined;
  await rm(directory, { recursive: true });
});

async function run(...args: readonly string[]): Promise<string> {
  printed = "";
  process.exitCode = undefined;
  const program = new Command("shop");
  program.command("up").option("--restore <place>");
  addClusterCommands(program, { format: FORMAT });
  await runProgram(program, ["node", "shop", "backup", ...args]);
  return printed;
}

const create = ({ port }: BackedUpCluster, ...flags: readonly string[]): Promise<string> =>
  run("create", directory, "--port", port, ...flags);
const restore = ({ port }: BackedUpCluster, ...flags: readonly string[]): Promise<string> =>
  run("restore", directory, "--port", port, ...flags);
const pathsOf = (pattern: RegExp): string[] =>
  readdirSync(directory)
    .filter((name) => pattern.test(name))
    .map((name) => join(directory, name));

async function change(cluster: BackedUpCluster, value: string): Promise<void> {
  await cluster.stock.put("tea", value);
  await cluster.coordination.put(`transactions/${value}`, "commit");
  cluster.list.items.push(value);
  cluster.settings = { value };
}

describe("`backup create` and `backup restore`", () => {
  it("restore everything at each listed time, and name what is not included", async () => {
    await using cluster = await BackedUpCluster.start();
    const states: (readonly string[])[] = [];
    for (const [value, ...flags] of [
      ["7"],
      ["40 € \0"],
      ["9", "--differential"],
      ["3", "--full"],
    ]) {
      await change(cluster, value!);
      expect(await create(cluster, ...flags)).toMatch(/Created .*\nNot included:\n[^]*the cat\n$/);
      states.push(await cluster.all());
    }
    expect(await run("verify", directory)).toMatch(
      /checked: 4\.\nAll backups can be restored\.\n$/,
    );
    const times = (await run("list", directory)).match(TIMES)!;
    expect(times).toHaveLength(4);
    for (const [at, time] of times.entries()) {
      await using copy = await BackedUpCluster.start();
      const output = await restore(copy, ...(at === 3 ? [] : ["--at", time]));
      expect(output).toContain(`Restoring the backup of ${time}.\n`);
      expect(output).toMatch(/stock: restored revision \d \(keys: 1\)[^]*Not restored:[^]*the cat/);
      expect(await copy.all()).toEqual(states[at]);
    }
  });

  it("write nothing while the cluster is idle", async () => {
    await using cluster = await BackedUpCluster.start();
    await create(cluster);
    const names = readdirSync(directory);
    expect(await create(cluster)).toMatch(/^stock: nothing new\n[^]*Nothing changed since/);
    expect(readdirSync(directory)).toEqual(names);
  });

  it("leave out the original's own keys, and continue fencing tokens above its last one", async () => {
    await using cluster = await BackedUpCluster.start();
    const { coordination } = cluster;
    const lease = await coordination.grantLease({ ttlSeconds: 600 });
    await coordination.put("locks/a", "", { lease: lease.id });
    for (const key of ["fs/a", "keys/a", "quorate/members", "derived/a", "kept"]) {
      await coordination.put(key, "x");
    }
    await coordination.advanceRevision(5_000);
    await create(cluster);
    await coordination.advanceRevision(9_000);
    await using copy = await BackedUpCluster.start();
    await restore(copy);
    expect(await copy.all()).toEqual(["{}", "coordination: kept = x"]);
    expect((await copy.coordination.get("kept"))?.createRevision).toBeGreaterThan(9_000);
  });

  it("make a full backup after a compaction, and of a restored cluster, but none of another", async () => {
    await using cluster = await BackedUpCluster.start();
    await change(cluster, "one");
    await create(cluster);
    await Promise.all(Array.from({ length: 250 }, (_, at) => cluster.stock.put("soup", `${at}`)));
    expect(await create(cluster)).toMatch(/^stock: everything to .*: the store has compacted/);
    await using other = await BackedUpCluster.start();
    expect(await create(other, "--full")).toMatch(/has the backups of another cluster/);
    await restore(other);
    await change(other, "two");
    expect(await create(other)).toMatch(/\nlist: everything/);
    await using copy = await BackedUpCluster.start();
    await restore(copy);
    expect(await copy.all()).toEqual(await other.all());
  });

  it("never restore an interrupted backup", async () => {
    await using cluster = await BackedUpCluster.start();
    await change(cluster, "one");
    cluster.list.hook = () => Promise.reject(new Error("no disk"));
    expect(await create(cluster)).toBe("shop: list: no disk\n");
    await using copy = await BackedUpCluster.start();
    for (const output of [await restore(copy), await run("verify", directory)]) {
      expect(output).toBe(`shop: ${directory} holds no complete backup\n`);
    }
  });

  it("check the cluster and every part before the first write", async () => {
    await using cluster = await BackedUpCluster.start({ placement: 1 });
    await change(cluster, "one");
    await create(cluster);
    for (const [options, message] of [
      [{ shards: ["stock"] }, "has backups of prices, stock, but the cluster has stock"],
      [{ hasList: false }, "the backup has list, but the cluster does not"],
      [{ placement: 2 }, "assigns keys to shards differently"],
    ] as const) {
      await using copy = await BackedUpCluster.start(options);
      expect(await restore(copy)).toContain(message);
      expect(await copy.all()).toEqual(["{}"]);
    }
    expect(await restore(cluster)).toMatch(
      /already has data in stock, list; .*`shop up --restore`/,
    );
    await using copy = await BackedUpCluster.start({ placement: 1 });
    expect(await restore(copy, "--at", "2001-01-01T00:00Z")).toMatch(/the oldest is from 20/);
    for (const path of pathsOf(/\.(kv|part|json)$/)) {
      const bytes = readFileSync(path);
      writeFileSync(path, bytes.subarray(0, -2));
      const name = path.slice(directory.length + 1);
      for (const output of [await restore(copy), await run("verify", directory)]) {
        expect(output).toContain(name);
      }
      expect(printed).toContain("Run `backup create --full`");
      expect(process.exitCode).toBe(2);
      writeFileSync(path, bytes);
    }
    expect(await copy.all()).toEqual(["{}"]);
  });

  it("reject a half-restored cluster, whose services stay paused", async () => {
    await using cluster = await BackedUpCluster.start();
    await change(cluster, "one");
    await create(cluster);
    for (const isFailing of [false, true]) {
      await using copy = await BackedUpCluster.start();
      const events: string[] = [];
      const part = pauseDuringRestore(async () => {
        events.push(`start with ${await copy.stock.getString("tea")}`);
        const stop = async () => void events.push(`stop with ${await copy.stock.getString("tea")}`);
        return { stop };
      });
      const joined = {
        id: "s1",
        directory: join(directory, "s1"),
        coordination: copy.coordination,
        fail: (error: Error) => events.push(error.message),
      };
      const program = await part(joined as unknown as JoinedCluster);
      if (isFailing) copy.list.hook = () => Promise.reject(new Error("no disk"));
      const output = await restore(copy);
      if (isFailing) {
        expect(output).toMatch(/shop: list: no disk; the restore is incomplete/);
        expect(await restore(copy)).toMatch(/holds an unfinished restore/);
        expect(await create(copy)).toMatch(/holds an unfinished restore/);
        await (await part(joined as unknown as JoinedCluster)).stop();
      } else await vi.waitFor(() => expect(events).toHaveLength(3), { timeout: 60_000 });
      await program.stop();
      const resumed = isFailing ? [] : ["start with one", "stop with one"];
      expect(events).toEqual(["start with undefined", "stop with undefined", ...resumed]);
    }
  });

  it("restore into a cluster with further stores, unless it has a placement", async () => {
    const shards = ["stock", "prices", "guests"];
    for (const placement of [undefined, 1]) {
      await using cluster = await BackedUpCluster.start({ placement });
      await change(cluster, "one");
      await create(cluster);
      await using copy = await BackedUpCluster.start({ shards, placement });
      expect(await restore(copy)).toMatch(
        placement ? /but the cluster has guests/ : /guests: not in the backup/,
      );
      expect(await copy.all()).toEqual(placement ? ["{}"] : await cluster.all());
    }
  });

  it("give each process an empty directory once, also if it was down during the restore", async () => {
    await using cluster = await BackedUpCluster.start();
    await create(cluster);
    await using copy = await BackedUpCluster.start();
    const found: string[][] = [];
    const own = join(directory, "s1");
    const part = pauseDuringRestore(async () => {
      mkdirSync(own, { recursive: true });
      found.push(readdirSync(own));
      writeFileSync(join(own, `run-${found.length}`), "");
      return { stop: async () => {} };
    });
    const joined = { id: "s1", directory: own, coordination: copy.coordination, warn: () => {} };
    const runOnce = async () => (await part(joined as unknown as JoinedCluster)).stop();
    await runOnce();
    await restore(copy);
    await runOnce();
    await runOnce();
    expect(found).toEqual([[], [], ["run-2"]]);
    expect(readdirSync(`${own}.before-restore-1`)).toEqual(["run-1"]);
  });

  it("of an encrypted cluster need --keys or --plaintext", async () => {
    await using cluster = await BackedUpCluster.start({ isEncrypted: true });
    for (const flags of [[], ["--full"], ["--follow"]]) {
      expect(await create(cluster, ...flags)).toMatch(/the cluster is encrypted.*--plaintext/);
    }
    expect(pathsOf(/\./)).toEqual([]);
    expect(await create(cluster, "--plaintext")).toMatch(/Created restore point/);
    const keys = join(directory, "keys");
    await createKey(keys);
    expect(await create(cluster, "--full", "--keys", keys)).toMatch(/Created restore point/);
  });

  it("keep no plaintext once those from before the first key are pruned", async () => {
    await using cluster = await BackedUpCluster.start();
    await change(cluster, "a secret");
    await create(cluster);
    const keys = join(directory, "keys");
    await createKey(keys);
    expect(await create(cluster, "--keys", keys)).toMatch(/are not encrypted, so a full backup/);
    expect(await create(cluster, "--keys", keys)).toMatch(/Nothing changed/);
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 86_400_000 });
    await run("prune", directory, "--days", "0", "--keys", keys);
    const stored = pathsOf(/\./).map((path) => readFileSync(path, "latin1"));
    expect(stored.filter((object) => object.includes("a secret"))).toEqual([]);
    await using copy = await BackedUpCluster.start();
    await restore(copy, "--keys", keys);
    expect(await copy.all()).toEqual(await cluster.all());
  });

  it("encrypt with --keys, and add no plaintext to encrypted backups", async () => {
    await using cluster = await BackedUpCluster.start();
    const keys = join(directory, "keys");
    await createKey(keys);
    await create(cluster);
    await change(cluster, "a secret");
    await create(cluster, "--keys", keys);
    await change(cluster, "a secret too");
    expect(await create(cluster)).toMatch(/are encrypted: pass the directory .* another place/);
    const otherKeys = join(directory, "other-keys");
    await createKey(otherKeys);
    expect(await create(cluster, "--keys", otherKeys)).toMatch(/cannot be continued with these/);
    await create(cluster, "--keys", keys);
    const stored = pathsOf(/\./).map((path) => readFileSync(path, "latin1"));
    expect(stored.filter((object) => object.includes("a secret"))).toEqual([]);
    expect(await run("verify", directory, "--keys", keys)).toMatch(/All backups can be restored/);
    await using copy = await BackedUpCluster.start();
    expect(await restore(copy)).toMatch(/cannot be decrypted: pass the directory of its key/);
    await restore(copy, "--keys", keys);
    expect(await copy.all()).toEqual(await cluster.all());

    expect(await create(copy, "--keys", keys)).toMatch(/^stock: .*: the last backup is of another/);
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 86_400_000 });
    const prune = (...flags: string[]) => run("prune", directory, "--days", "0", ...flags);
    const objects = pathsOf(/\./);
    expect(await prune()).toMatch(/cannot be checked; nothing was removed; pass --keys/);
    expect(await run("prune", directory, "--days", "9")).toMatch(/cannot be checked/);
    expect(pathsOf(/\./)).toEqual(objects);
    expect(await prune("--dry-run", "--no-verify")).toMatch(/^3 restore points would be removed/);
    expect(await prune("--keys", otherKeys)).toMatch(/^shop: .*decrypt/);
    expect(await prune("--keys", keys)).toMatch(/^3 restore points removed/);
    expect(await run("verify", directory, "--keys", keys)).toMatch(/All backups can be restored/);
  });
});

describe("backups of single shards", () => {
  it("can be restored despite later restore points, list what is missing, and raise fencing tokens", async () => {
    await using old = await BackedUpCluster.start();
    await old.stock.put("fence", "4000");
    // Releases without restore points wrote one archive for each shard.
    for (const [store, source] of old.stores)
      await new Archive({ objects: directoryObjects(directory), store }).create(source);
    const [time] = (await run("list", directory)).match(TIMES)!.toSorted().toReversed();
    await using cluster = await BackedUpCluster.start();
    await create(cluster);
    await using copy = await BackedUpCluster.start();
    expect(await restore(copy, "--at", time!)).toMatch(/Not restored:\n.*transaction decisions/);
    await copy.coordination.put("lock", "");
    expect((await copy.coordination.get("lock"))?.createRevision).toBeGreaterThan(4_000);
    expect(await copy.stock.getString("fence")).toBe("4000");
  });

  it("cannot be selected by a time that is not a number", async () => {
    await expect(Restore.open(directory, { atMs: NaN })).rejects.toThrow(/atMs.*NaN/);
  });
});

describe("the other `backup` commands", () => {
  it("`verify` fails if there is nothing to restore, or if any needed part is missing", async () => {
    expect(await run("verify", join(directory, "typo"))).toMatch(/holds no complete backup/);
    expect(process.exitCode).toBe(2);
    await using cluster = await BackedUpCluster.start();
    for (const value of ["one", "two"]) {
      await change(cluster, value);
      await create(cluster);
    }
    for (const path of pathsOf(/\.(kv|part)$/)) {
      const bytes = readFileSync(path);
      rmSync(path);
      expect(await run("verify", directory), path).toMatch(
        /cannot be restored:\n {2}- 20[^]*faults? in the backups/,
      );
      writeFileSync(path, bytes);
    }
    expect(await run("list", directory, "--json")).toMatch(/^{"parts":\[{.*"store":"coordination"/);
    expect(await run("prune", directory, "--days", "0")).toMatch(/^0 restore points removed\n/);
    expect(await run("prune", join(directory, "typo"), "--days", "0")).toMatch(
      /No backups were found/,
    );
    writeFileSync(pathsOf(/\.json$/)[0]!, "{}");
    expect(await run("list", directory)).toMatch(/B {2}its manifest is corrupt\n.*B\n$/);
  });

  it("report wrong options in one line", async () => {
    await using cluster = await BackedUpCluster.start();
    expect(await create(cluster, "--full", "--follow")).toMatch(/^shop: only one of .*\n$/);
    // With half of the credentials, the error comes before any request.
    vi.stubEnv("AWS_ENDPOINT_URL", `http://127.0.0.1:${cluster.port}`);
    vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true");
    vi.stubEnv("AWS_ACCESS_KEY_ID", undefined);
    vi.stubEnv("AWS_SECRET_ACCESS_KEY", "dummy");
    expect(await run("list", "s3://shop/")).toMatch(/^shop: AWS_ACCESS_KEY_ID is not set.*\n$/);
  });

  it("`--at` keeps milliseconds, and names the zone that it assumed", () => {
    printed = "";
    expect(timeOf("2026-03-01T12:00:00.400Z")).toBe(Date.UTC(2026, 2, 1, 12, 0, 0, 400));
    expect(timeOf("2026-03-01 13:00+01:00")).toBe(Date.UTC(2026, 2, 1, 12));
    expect(printed).toBe("");
    const localMs = timeOf("2026-03-01T12:00");
    expect(printed).toContain(`which gives ${new Date(localMs).toISOString()}`);
    expect(timeOf("2026-03-01")).toBe(Date.UTC(2026, 2, 1));
    expect(printed).toContain("2026-03-01 has no time zone; using UTC");
    for (const wrong of ["yesterday", "2026-02-30T12:00Z", "2026-13-01", "1772366400"]) {
      expect(() => timeOf(wrong)).toThrow(/must be a time/);
    }
  });
});
