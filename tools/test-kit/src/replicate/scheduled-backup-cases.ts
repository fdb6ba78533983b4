import type { Consensus } from "@quorate/replication/member";
import { FileSystemError, seededRandom } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, test } from "vitest";
import { createBackupLab, diskWith, TO } from "./backup-lab.ts";
import { A, B, C, type Node, type Options, PEERS, second, soupOf } from "./lab.ts";

const MINUTE = 60_000;
const INTERVAL_MS = 5_000;
const SCHEDULED: Options = {
  state: { soup: 1_000 },
  backups: { to: TO, intervalMs: INTERVAL_MS, keep: 3 },
};
const RESTORING: Options = { ...SCHEDULED, restoreFrom: TO };

const problemsOf = (nodes: readonly Node[]): string =>
  nodes.flatMap((node) => node.explain()).join("\n");
const sumOf = (nodes: readonly Node[], name: "backups" | "failedBackups"): number =>
  nodes.reduce((sum, node) => sum + node.metrics()[name], 0);

export function scheduledBackupCases(consensus: Consensus): void {
  /** A cluster has sold 7 soups and backed that up. Then it has lost all disks. */
  async function afterLoss() {
    const lab = createBackupLab(consensus);
    const [a] = await lab.startAll(SCHEDULED);
    for (const count of [3, 4]) {
      await lab.done(a.actions.buy(count));
      await lab.clock.advance(2 * INTERVAL_MS);
    }
    await lab.loseAllDisks();
    return lab;
  }

  test("one node writes a backup per interval, retains the newest, and skips an unchanged state", async () => {
    const { startAll, done, clock, soups, names } = createBackupLab(consensus);
    const nodes = await startAll(SCHEDULED);
    await clock.advance(2 * INTERVAL_MS);
    expect(await names()).toEqual([]);
    for (let call = 0; call < 30; call++) {
      await done(nodes[1].actions.buy(1));
      await clock.advance(1_000);
    }
    await clock.advance(2 * INTERVAL_MS);
    expect(nodes.filter((node) => node.metrics().backups > 0)).toHaveLength(1);
    expect([5, 6, 7]).toContain(sumOf(nodes, "backups"));
    expect(await soups()).toEqual([expect.any(Number), expect.any(Number), 970]);
    const before = await names();
    await done(nodes[0].actions.buy(5_000).catch(() => {}));
    await done(nodes[0].transferLeadership());
    await clock.advance(2 * INTERVAL_MS);
    await startAll(SCHEDULED);
    await clock.advance(2 * INTERVAL_MS);
    expect(await names()).toEqual(before);
  });

  test("a failed backup shows in explain() and the metrics, deletes nothing, and is retried", async () => {
    const { startAll, done, clock, soups, shared, warnings } = createBackupLab(consensus);
    const nodes = await startAll({
      ...SCHEDULED,
      backups: { to: TO, intervalMs: INTERVAL_MS, keep: 1 },
    });
    await done(nodes[0].actions.buy(1));
    await clock.advance(2 * INTERVAL_MS);
    shared.onOperation = ({ operation, path }) => {
      if (operation === "sync") throw new FileSystemError("io-error", path, "the disk is full");
    };
    await done(nodes[0].actions.buy(1));
    await clock.advance(3 * INTERVAL_MS);
    expect(problemsOf(nodes)).toBe(
      "the backup to /backups failed: the disk is full\nthe history in /backups/history cannot be kept: the disk is full",
    );
    expect(sumOf(nodes, "failedBackups")).toBeGreaterThan(1);
    expect(warnings("QUORATE_BACKUP_FAILED")).toHaveLength(2);
    expect(await soups()).toEqual([999]);
    shared.onOperation = () => {};
    await clock.advance(2 * INTERVAL_MS);
    expect([problemsOf(nodes), await soups()]).toEqual(["", [998]]);
  });

  test("a leader whose listing outlasts another's term writes no older state after that one's backup", async () => {
    const { startAll, done, clock, soups, disks } = createBackupLab(consensus);
    const [a] = await startAll(SCHEDULED);
    await done(a.transferLeadership(A));
    await done(a.actions.buy(1));
    await clock.advance(2 * INTERVAL_MS);
    const disk = disks.get(A)!;
    const list = disk.list.bind(disk);
    const mount = Promise.withResolvers<void>();
    disk.list = (path) => (path === TO ? mount.promise.then(() => list(path)) : list(path));
    await clock.advance(2 * INTERVAL_MS);
    await done(a.transferLeadership(B));
    await done(a.actions.buy(1));
    await clock.advance(2 * INTERVAL_MS);
    await done(a.transferLeadership(A));
    mount.resolve();
    await clock.advance(2 * INTERVAL_MS);
    expect(await soups()).toEqual([999, 998]);
  });

  test("a backup that the disk has corrupted is not published", async () => {
    const { startAll, done, clock, names, shared } = createBackupLab(consensus);
    const open = shared.open.bind(shared);
    shared.open = async (path, options) => {
      const file = await open(path, options);
      const write = file.write.bind(file);
      file.write = (bytes, at) => write(at === 8 ? bytes.toReversed() : bytes, at);
      return file;
    };
    const nodes = await startAll(SCHEDULED);
    await done(nodes[0].actions.buy(1));
    await clock.advance(2 * INTERVAL_MS);
    expect([problemsOf(nodes), await names()]).toEqual([expect.stringContaining("corrupt"), []]);
  });

  test("a cluster with another store ID displaces no backup, even after calls", async () => {
    const { startAll, done, clock, soups } = await afterLoss();
    await startAll({ state: SCHEDULED.state });
    const nodes = await startAll(SCHEDULED);
    for (let round = 0; round < 5; round++) {
      await done(nodes[0].actions.buy(100));
      await clock.advance(INTERVAL_MS);
    }
    expect(await soups()).toEqual([997, 993]);
    expect(problemsOf(nodes)).toMatch(/has the store ID \w{12} and this cluster has \w{12}/);
  });

  test.each([
    ["backups", SCHEDULED],
    ["restoreFrom", RESTORING],
  ])(
    "with %s, the first read of a new cluster sees the newest backup, and the backups continue",
    async (_, options) => {
      const { launchAll, done, clock, soups, warn } = await afterLoss();
      const nodes = await launchAll(() => options);
      expect(await done(Promise.all(nodes.map((node) => node.read(soupOf))))).toEqual([
        993, 993, 993,
      ]);
      await clock.advance(2 * INTERVAL_MS);
      expect(await soups()).toEqual([997, 993, 993]);
      await done(nodes[0]!.actions.buy(3));
      await clock.advance(2 * INTERVAL_MS);
      expect([problemsOf(nodes), await soups()]).toEqual(["", [997, 993, 993, 990]]);
      expect(warn).not.toHaveBeenCalled();
    },
  );

  test("a new cluster does not start empty while one member cannot list the location", async () => {
    const { launchAll, done, clock, disks } = createBackupLab(consensus);
    const volume = new MemoryFileSystem();
    disks.set(B, diskWith(volume));
    volume.onOperation = ({ path }) => {
      throw new FileSystemError("io-error", path, "the mount is stale");
    };
    const nodes = await launchAll(() => SCHEDULED);
    await clock.advance(MINUTE / 2);
    expect(nodes.map((node) => node.status().isReady)).toEqual([false, false, false]);
    expect(problemsOf(nodes)).toContain("the mount is stale");
    volume.onOperation = () => {};
    expect(await done(nodes[0]!.read(soupOf))).toBe(1_000);
  });

  test("a cluster that restores an older backup writes its own immediately, so the newer does not return", async () => {
    const { startAll, done, clock, names, loseAllDisks } = await afterLoss();
    const backups = { to: TO };
    await startAll({ ...SCHEDULED, backups, restoreFrom: `${TO}/${(await names())[0]}` });
    await clock.advance(INTERVAL_MS);
    await loseAllDisks();
    expect(await done((await startAll({ ...RESTORING, backups }))[0].read(soupOf))).toBe(997);
  });

  test("no backup is deleted before there are as many as keep", async () => {
    const { startAll, done, clock, soups } = createBackupLab(consensus);
    const [a] = await startAll({
      ...SCHEDULED,
      backups: { to: TO, intervalMs: INTERVAL_MS, keep: 5 },
    });
    for (let count = 1; count <= 6; count++) {
      await done(a.actions.buy(1));
      await clock.advance(2 * INTERVAL_MS);
      expect(await soups()).toHaveLength(Math.min(count, 5));
    }
  });

  test("restoreFrom has no effect on a cluster that has data, or on a node that joins one", async () => {
    const { startAll, start, done, kill, disks, shared } = await afterLoss();
    const restoring = { ...RESTORING, backups: undefined };
    await done((await startAll(restoring))[0].actions.buy(3));
    await startAll(restoring);
    await kill(C);
    disks.set(C, diskWith(shared));
    expect(await done((await start(C, restoring)).read(soupOf))).toBe(990);
  });

  test("restoreFrom can name an older backup, which is migrated", async () => {
    const { startAll, done, names } = await afterLoss();
    const [a] = await startAll({ ...second, restoreFrom: `${TO}/${(await names())[0]}` });
    expect(await done(a.read((state) => state.stock.soup))).toBe(997);
  });

  test.each(PEERS)(
    "a new cluster does not start empty if only %s has restoreFrom",
    async (only) => {
      const { launchAll, done } = await afterLoss();
      const others = { state: SCHEDULED.state };
      const nodes = await launchAll((address) => (address === only ? RESTORING : others));
      expect(await done(nodes[0]!.read(soupOf))).toBe(993);
    },
  );

  test("one member's restoreFrom overrides the location of the others' backups", async () => {
    const { launchAll, done, names } = await afterLoss();
    const older = { ...SCHEDULED, restoreFrom: `${TO}/${(await names())[0]}` };
    const nodes = await launchAll((address) => (address === C ? older : SCHEDULED));
    expect(await done(nodes[0]!.read(soupOf))).toBe(997);
  });

  test.each(["has no backup", "corrupt"])(
    "a new cluster serves nothing while it reports: %s",
    async (problem) => {
      const { launchAll, done, clock, names, shared, warnings } = await afterLoss();
      const [older] = await names();
      if (problem === "corrupt") await replaceFile(shared, `${TO}/${(await names())[1]}`, "torn");
      const restoreFrom = problem === "corrupt" ? TO : `${TO}/mistyped`;
      const nodes = await launchAll(() => ({ ...SCHEDULED, restoreFrom }));
      await expect(done(nodes[0]!.actions.buy(1))).rejects.toMatchObject({ code: "unavailable" });
      await clock.advance(MINUTE);
      expect(nodes.map((node) => node.health())).toEqual(
        PEERS.map(() => ({ isAlive: true, isCaughtUp: false })),
      );
      expect(problemsOf(nodes)).toContain(problem);
      expect(warnings("QUORATE_RESTORE_WAITING")).toHaveLength(problem === "corrupt" ? 1 : 3);
      await done(nodes[1]!.restore(`${TO}/${older}`));
      expect(await done(nodes[2]!.read(soupOf))).toBe(997);
    },
  );

  test.each(PEERS)(
    "if each node has its own directory, the newest backup is restored from %s",
    async (last) => {
      const { startAll, done, clock, disks, kill } = createBackupLab(consensus);
      const volumes = new Map(PEERS.map((address) => [address, new MemoryFileSystem()]));
      for (const [address, volume] of volumes) disks.set(address, diskWith(volume));
      const [a] = await startAll(SCHEDULED);
      // The last leader has the fewest backups, and so the lowest sequence number.
      const others = PEERS.filter((peer) => peer !== last);
      for (const leader of [...others, ...others, last]) {
        await done(a.transferLeadership(leader));
        await done(a.actions.buy(1));
        await clock.advance(2 * INTERVAL_MS);
      }
      const soup = await done(a.read(soupOf));
      for (const address of PEERS) await kill(address);
      for (const [address, volume] of volumes) disks.set(address, diskWith(volume));
      expect(await done((await startAll(SCHEDULED))[0].read(soupOf))).toBe(soup);
    },
  );

  test("a node reports that its leader writes no backups", async () => {
    const { launchAll, done, clock } = createBackupLab(consensus);
    const nodes = await launchAll((address) =>
      address === A ? SCHEDULED : { state: SCHEDULED.state },
    );
    await done(nodes[0]!.transferLeadership(B));
    await clock.advance(INTERVAL_MS);
    expect(problemsOf(nodes)).toContain(`the leader ${B} does not have the option backups`);
  });

  test("an invalid location or schedule is rejected at the start", async () => {
    const { start } = createBackupLab(consensus);
    const invalid = [
      { to: "gs://bucket" },
      { to: "s3://user:secret@bucket" },
      { to: TO, keep: 0 },
      { to: TO, every: 1 },
      TO,
    ];
    for (const backups of invalid) {
      const error = await start(A, { backups: backups as never }).catch(
        (thrown: unknown) => thrown,
      );
      expect(error).toMatchObject({
        code: "invalid-option",
        message: expect.not.stringContaining("secret"),
      });
    }
    await expect(start(B, { restoreFrom: "https://host/x" })).rejects.toMatchObject({
      code: "invalid-option",
    });
  });

  test.each([1, 2, 3, 4])(
    "through crashes, partitions, clock errors and disk errors, backups stay whole and in order (seed %i)",
    async (seed) => {
      const lab = createBackupLab(consensus);
      const { start, kill, done, clock, soups, shared, names } = lab;
      const random = seededRandom(`backups ${seed}`);
      const pick = (count: number): number => Math.floor(random.next() * count);
      const nodes: Node[] = await lab.startAll(SCHEDULED);
      await done(nodes[0]!.actions.buy(1));
      shared.onOperation = ({ operation, path }) => {
        if (isFaulty && pick(25) === 0)
          throw new FileSystemError("io-error", path, `${operation} failed`);
      };
      let isFaulty = false;
      let newest = Infinity;
      for (let step = 0; step < 40; step++) {
        isFaulty = true;
        const at = pick(3);
        const fault = pick(8);
        if (fault === 0) lab.isolate(PEERS[at]!);
        else if (fault === 1)
          await kill(PEERS[at]!).then(async () => (nodes[at] = await start(PEERS[at]!, RESTORING)));
        else if (fault === 2) lab.skewsMs.set(PEERS[at]!, (pick(3) - 1) * MINUTE);
        else if (fault < 6) lab.heal();
        nodes[pick(3)]!.actions.buy(1).catch(() => {});
        await clock.advance(pick(INTERVAL_MS));
        isFaulty = false;
        const all = await soups();
        expect(all).toEqual(all.toSorted((a, b) => b - a));
        expect(all.at(-1) ?? Infinity).toBeLessThanOrEqual(newest);
        newest = all.at(-1) ?? Infinity;
      }
      lab.heal();
      lab.skewsMs.clear();
      await clock.advance(3 * INTERVAL_MS);
      const last = await done(nodes[0]!.actions.buy(1));
      await clock.advance(3 * INTERVAL_MS);
      expect(await names()).toHaveLength(3);
      await lab.loseAllDisks();
      expect(await done((await lab.startAll(RESTORING))[0].read(soupOf))).toBe(last);
    },
  );
}
