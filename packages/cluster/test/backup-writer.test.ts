import { createKey } from "@quorate/encryption";
import { type Clock, seededRandom, systemClock } from "@quorate/runtime";
import { copyFile, mkdtemp, rm, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { BackupWriter, type WriterOptions } from "../src/nodes/backup/backup-writer.ts";
import { Catalog } from "../src/nodes/backup/catalog.ts";
import { openPlace, type Place } from "../src/nodes/backup/place.ts";
import { pruneBackups } from "../src/nodes/backup/prune-backups.ts";
import { Restore } from "../src/nodes/backup/restore.ts";
import { verifyBackups } from "../src/nodes/backup/verify-backups.ts";
import { BackedUpCluster } from "./backed-up-cluster.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

let cluster: BackedUpCluster;
let place: Place;
let nowMs: number;
const clock = Object.create(systemClock, {
  now: { value: () => nowMs },
  wallTime: { value: () => nowMs },
}) as Clock;

beforeEach(async () => {
  cluster = await BackedUpCluster.start({ shards: ["stock"] });
  place = await openPlace(await mkdtemp(join(tmpdir(), "backups-")));
  nowMs = Math.floor(Date.now() / DAY_MS - 10) * DAY_MS;
});

afterEach(async () => {
  vi.restoreAllMocks();
  await cluster[Symbol.asyncDispose]();
  await rm(place.name, { recursive: true });
});

const writerOf = (options?: WriterOptions): BackupWriter =>
  new BackupWriter(cluster.backup, place, options, clock);

async function addChange(options?: WriterOptions): Promise<number> {
  await cluster.stock.put("tea", String(nowMs));
  cluster.list.items.push("item");
  await using writer = writerOf(options);
  return (await writer.add()).point.timeMs;
}

async function pointTimes(): Promise<readonly number[]> {
  return (await Catalog.of(place.plain)).manifests.map(({ timeMs }) => timeMs);
}

/** Truncates the newest full part of a store or section. */
async function truncateFullPart(owner: string): Promise<void> {
  const parts = await (await Catalog.of(place.plain)).newestFullParts();
  await truncate(join(place.name, parts.find(({ name }) => name.startsWith(owner))!.name), 10);
}

describe("a backup writer", () => {
  it("records the real time after a clock was ahead, and warns", async () => {
    const stderr = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    const timeAt = async (atMs: number) => (await Restore.open(place.name, { atMs })).point?.timeMs;
    const firstMs = await addChange();
    nowMs += 400 * DAY_MS;
    const wrongMs = await addChange();
    expect(await timeAt(firstMs + DAY_MS)).toBe(firstMs);
    expect(stderr).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("A clock was wrong"));
    nowMs = firstMs + HOUR_MS;
    const onWarning = vi.fn<(message: string) => void>();
    expect(await addChange({ onWarning })).toBe(nowMs);
    expect(onWarning).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("clocks was wrong"));
    expect(await timeAt(firstMs + DAY_MS)).toBe(nowMs);
    expect(await timeAt(wrongMs)).toBe(wrongMs);
    expect((await verifyBackups(place)).faults).toEqual([]);
  });

  it.for(["stock", "list"])("does not extend a truncated full part of %s", async (owner) => {
    await addChange();
    await truncateFullPart(owner);
    const onWarning = vi.fn<(message: string) => void>();
    for (let round = 0; round < 2; round++) {
      nowMs += DAY_MS;
      await addChange({ onWarning });
    }
    expect(onWarning).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("has 10 bytes"));
    const { restorePoints } = await verifyBackups(place);
    expect(restorePoints.slice(1).map(({ isBroken }) => isBroken)).toEqual([false, false]);
  });

  it("backs up a cluster that was restored to before a store was added, but no other one", async () => {
    const atMs = await addChange();
    const shards = ["stock", "prices"];
    const add = async ({ backup }: BackedUpCluster) => {
      nowMs += HOUR_MS;
      await using writer = new BackupWriter(backup, place, {}, clock);
      return await writer.add();
    };
    await using extended = await BackedUpCluster.start({ shards });
    await (await Restore.open(place.name)).into(extended.backup);
    for (const store of extended.stores.values()) await store.put("tea", "3");
    await add(extended);

    await using used = await BackedUpCluster.start({ shards });
    for (const store of [used.coordination, ...used.stores.values()]) {
      await store.put("visitor", "1");
      await store.advanceRevision(2 ** 47);
    }
    const objects = await place.plain.list();
    const ids = `${used.coordination.storeId}.*${cluster.coordination.storeId}`;
    await expect(add(used)).rejects.toThrow(new RegExp(`another cluster.*${ids}.*restore it`));
    expect(await place.plain.list()).toEqual(objects);

    await using replacement = await BackedUpCluster.start({ shards });
    await expect(add(replacement)).rejects.toThrow(/would displace it/);
    await (await Restore.open(place.name, { atMs })).into(replacement.backup);
    expect((await add(replacement)).point.stores).toMatchObject({ prices: { revision: 1 } });
  });

  it("includes a section that the cluster gains while it follows", async () => {
    const layout = await cluster.backup.layout();
    const cut = await cluster.backup.cut();
    vi.spyOn(cluster.backup, "layout").mockResolvedValueOnce({ ...layout, sections: [] });
    vi.spyOn(cluster.backup, "cut").mockResolvedValueOnce({ ...cut, sections: {} });
    await using writer = writerOf({ isFollowing: true });
    expect((await writer.add()).point.sections).toEqual({});
    expect((await writer.add()).point.sections).toHaveProperty("list");
  });

  it("continues without a section that the cluster omits while it follows", async () => {
    await using writer = writerOf({ isFollowing: true });
    await writer.add();
    await cluster.stock.put("tea", "later");
    const layout = { ...(await cluster.backup.layout()), sections: [], notIncluded: ["the list"] };
    const cut = await cluster.backup.cut();
    vi.spyOn(cluster.backup, "layout").mockResolvedValueOnce(layout);
    vi.spyOn(cluster.backup, "cut").mockResolvedValueOnce({ ...cut, sections: {} });
    expect(await writer.add()).toMatchObject({ isNew: true, notIncluded: ["the list"] });
    expect((await writer.add()).point.sections).toHaveProperty("list");
  });

  it("starts a new full part when the chain costs more than the last one", async () => {
    const kinds: string[] = [];
    for (let round = 0; round < 6; round++) {
      cluster.list.items.push("x".repeat(600_000));
      await using writer = writerOf();
      const { part } = (await writer.add()).sections.get("list")!;
      kinds.push(part?.after === undefined ? "full" : "changes");
    }
    expect(kinds).toEqual(["full", "changes", "changes", "full", "changes", "changes"]);
  });

  it("repeats a slow export less often, continues past a failed one, and records the age", async () => {
    await using writer = writerOf({ isFollowing: true });
    const add = async () => {
      cluster.list.items.push("item");
      await cluster.stock.put("tea", String(nowMs));
      return (await writer.add()).sections.get("list")!;
    };
    cluster.list.hook = () => (nowMs += 2_000);
    const { saved } = await add();
    nowMs += 17_000;
    expect(await add()).toEqual({ saved, lag: expect.stringMatching(/slow/) });
    nowMs += 1_000;
    cluster.list.hook = () => Promise.reject(new Error("no disk"));
    expect(await add()).toEqual({ saved, lag: "list: no disk" });
    cluster.list.hook = () => {};
    expect((await add()).saved.position).toBe(4);
    expect(await pointTimes()).toHaveLength(4);
  });
});

describe("a copy of the cluster that backs up to the same place", () => {
  it.for([1, 2, 3, 4])("succeeds it, until the original writes again (seed %i)", async (seed) => {
    const random = seededRandom(`${seed}`);
    const onWarning = vi.fn<(message: string) => void>();
    const newest = new Map<BackedUpCluster, number>();
    const isFollowing = seed % 2 === 0;
    await using follower = writerOf({ isFollowing, onWarning });
    const add = async (side: BackedUpCluster): Promise<void> => {
      nowMs += DAY_MS;
      if (random.next() < 0.5) await side.stock.put("tea", String(nowMs));
      await using writer = new BackupWriter(side.backup, place, { onWarning }, clock);
      const { point } = await (side === cluster && isFollowing ? follower : writer).add();
      newest.set(side, point.timeMs);
    };
    const restored = async (atMs?: number) => (await Restore.open(place.name, { atMs })).point;
    const prune = () => pruneBackups(place, { days: 0, daily: 0 }, clock);
    await add(cluster);
    await using copy = await BackedUpCluster.start({ shards: ["stock"] });
    await (await Restore.open(place.name)).into(copy.backup);
    await add(copy);
    await prune();
    expect((await restored())?.identity).toBe(copy.coordination.history);
    expect(onWarning).not.toHaveBeenCalled();

    for (let step = 0; step < 4; step++) {
      await add(step === 0 || random.next() < 0.5 ? cluster : copy);
      const times = [...newest.values()].map((timeMs) => new Date(timeMs).toISOString());
      const both = new RegExp(`and its copy.*point: ${times[0]}.*point: ${times[1]}`);
      const objects = await place.plain.list();
      await expect(restored()).rejects.toThrow(both);
      await expect(restored(nowMs + 1)).rejects.toThrow(both);
      await expect(prune()).rejects.toThrow(both);
      // A follower may add a consolidated part in the background.
      expect(await place.plain.list()).toEqual(expect.arrayContaining([...objects]));
      for (const [side, atMs] of newest) {
        expect((await restored(atMs))?.identity).toBe(side.coordination.history);
      }
    }
    expect(onWarning).toHaveBeenCalledWith(expect.stringContaining("and its copy"));
    expect((await verifyBackups(place)).faults).toEqual([]);
  });
});

describe("the first restore point after a key rotation", () => {
  let keys: string;
  let oldKey: string;
  let generated: { old: string; new: string };

  // Generating a key takes about a second, so the tests share two.
  beforeAll(async () => {
    const directory = await mkdtemp(join(tmpdir(), "generated-keys-"));
    generated = { old: await createKey(directory), new: await createKey(directory) };
    return () => rm(directory, { recursive: true });
  });

  async function addKey(file: string): Promise<string> {
    const copy = join(keys, basename(file));
    await copyFile(file, copy);
    return copy;
  }

  beforeEach(async () => {
    keys = await mkdtemp(join(tmpdir(), "keys-"));
    oldKey = await addKey(generated.old);
    place = await openPlace(place.name, keys);
    await addChange();
    nowMs += HOUR_MS;
    await addChange();
    nowMs += HOUR_MS;
    return () => rm(keys, { recursive: true });
  });

  /** Also checks that the next backup is an incremental one. */
  async function expectNoNeedOfOldKey(): Promise<void> {
    await rm(oldKey);
    place = await openPlace(place.name, keys);
    vi.spyOn(process.stdout, "write").mockReturnValue(true);
    await using copy = await BackedUpCluster.start({ shards: ["stock"] });
    await (await Restore.open(place.name, { keys })).into(copy.backup);
    expect(copy.list.items).toEqual(cluster.list.items);
    expect((await copy.stock.get("tea"))?.value).toEqual((await cluster.stock.get("tea"))?.value);
    await cluster.stock.put("tea", "last");
    await using writer = writerOf();
    expect((await writer.add()).stores.get("stock")?.part?.fromRevision).toBeGreaterThan(0);
  }

  it.for(["incremental", "differential"] as const)("needs only the new key (%s)", async (kind) => {
    await addKey(generated.new);
    const onWarning = vi.fn<(message: string) => void>();
    await addChange({ kind, onWarning });
    expect(onWarning).toHaveBeenCalledExactlyOnceWith(
      expect.stringContaining(basename(oldKey, ".pem")),
    );
    await expectNoNeedOfOldKey();
  });

  it("needs only the new key while following, even if no data has changed", async () => {
    await using writer = writerOf({ isFollowing: true });
    await writer.add();
    await addKey(generated.new);
    nowMs += 1_000;
    expect((await writer.add()).isNew).toBe(true);
    await expectNoNeedOfOldKey();
  });

  it("needs only the new key after a failed attempt", async () => {
    await addKey(generated.new);
    cluster.list.hook = () => Promise.reject(new Error("no disk"));
    await expect(addChange()).rejects.toThrow("no disk");
    cluster.list.hook = () => {};
    await addChange();
    await expectNoNeedOfOldKey();
  });

  it("is not added if its cut is the end of the old chain, and the store has moved on", async () => {
    await addKey(generated.new);
    const cut = await cluster.backup.cut();
    await cluster.stock.put("tea", "after the cut");
    vi.spyOn(cluster.backup, "cut").mockResolvedValueOnce(cut);
    await using writer = writerOf();
    await expect(writer.add()).rejects.toMatchObject({ code: "not-ready" });
    await writer.add();
    await expectNoNeedOfOldKey();
  });
});

describe("pruning", () => {
  it("retains the policy's restore points, and an interruption at any step breaks none", async () => {
    const times: number[] = [];
    for (let at = 0; at < 8; at++) {
      times.push(await addChange({ kind: at % 3 === 0 ? "full" : "incremental" }));
      nowMs += DAY_MS / 2;
    }
    const before = await place.plain.list();
    await pruneBackups(place, { days: 0, daily: 0, dryRun: true }, clock);
    expect(await place.plain.list()).toEqual(before);
    const remove = async (name: string): Promise<void> => {
      await place.plain.remove(name);
      expect((await verifyBackups(place)).faults).toEqual([]);
    };
    await pruneBackups(
      { ...place, plain: { ...place.plain, remove } },
      { days: 1, daily: 2 },
      clock,
    );
    expect(await pointTimes()).toEqual(times.slice(5));
    const { sectionParts } = await Catalog.of(place.plain);
    expect(sectionParts.map(({ timeMs }) => timeMs)).not.toContain(times[0]);
  });

  it("reads every retained restore point, also beyond one batch", async () => {
    for (let at = 0; at < 18; at++, nowMs += DAY_MS) await addChange({ kind: "full" });
    await pruneBackups(place, { days: 0, daily: 30 }, clock);
    expect(await verifyBackups(place)).toMatchObject({ restorePoints: { length: 18 }, faults: [] });
  });

  it("retains what a running backup extends, although a newer full backup exists", async () => {
    await addChange();
    nowMs += DAY_MS;
    cluster.list.hook = async () => {
      cluster.list.hook = () => {};
      nowMs += 60_000;
      await addChange({ kind: "full" });
      await pruneBackups(place, { days: 0, daily: 0 }, clock);
    };
    await addChange();
    expect(await verifyBackups(place)).toMatchObject({ restorePoints: { length: 3 }, faults: [] });
  });

  it.for(["stock", "list"])("removes nothing while the newest %s is corrupt", async (owner) => {
    for (const kind of ["full", "full", "incremental"] as const) {
      await addChange({ kind });
      nowMs += DAY_MS;
    }
    await truncateFullPart(owner);
    const { restorePoints } = await verifyBackups(place);
    expect(restorePoints.map(({ isBroken }) => isBroken)).toEqual([false, true, true]);
    const before = await place.plain.list();
    const prune = () => pruneBackups(place, { days: 0, daily: 0 }, clock);
    await expect(prune()).rejects.toThrow(/cannot be restored: .*nothing was removed/);
    expect(await place.plain.list()).toEqual(before);

    // This full backup ends in the same state as the corrupt chain, which is smaller.
    await writerOf({ kind: "full" }).add();
    nowMs += DAY_MS;
    await addChange();
    nowMs += DAY_MS;
    await prune();
    expect(await verifyBackups(place)).toMatchObject({
      restorePoints: { length: 1 },
      faults: [],
    });
  });

  it("removes nothing if a retained restore point is broken", async () => {
    await addChange();
    nowMs += DAY_MS;
    await addChange({ kind: "full" });
    const catalog = await Catalog.of(place.plain);
    await place.plain.remove(catalog.sectionParts.at(-1)!.name);
    nowMs += DAY_MS;
    const pruning = pruneBackups(place, { days: 0, daily: 0 }, clock);
    await expect(pruning).rejects.toThrow(/is missing; nothing was removed/);
    expect(await pointTimes()).toHaveLength(2);
  });
});
