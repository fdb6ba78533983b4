import type { Consensus } from "@quorate/replication/member";
import { FileSystemError, seededRandom } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import { expect, test } from "vitest";
import { createBackupLab, diskWith, TO } from "./backup-lab.ts";
import { A, B, C, type Node, type Options } from "./lab.ts";

const [ORIGINAL, COPY, DRILL] = [A, B, C];
const INTERVAL_MS = 2_000;
const KEEP = 3;
/** Longer than a restored cluster leaves its predecessor's backups alone. */
const PAST_GRACE_MS = 11 * 60_000;
const SEEDS = 6;

/** Clusters of one node each, with the same options and one location. */
function createSite(consensus: Consensus) {
  const lab = createBackupLab(consensus);
  const { clock, disks, shared, names, done } = lab;
  const running = new Map<string, Node>();
  const start = async (address: string, options?: Options): Promise<Node> => {
    const node = await lab.start(address, {
      peers: [address],
      state: { orders: [] },
      actions: { run: (state: { orders: string[] }, order: string) => state.orders.push(order) },
      backups: { to: TO, intervalMs: INTERVAL_MS, keep: KEEP },
      ...options,
    });
    running.set(address, node);
    return node;
  };
  const startNew = (address: string, options?: Options): Promise<Node> => {
    disks.set(address, diskWith(shared));
    return start(address, options);
  };
  const ordersOf = (node: Node): Promise<string[]> => done(node.read(({ orders }) => [...orders]));
  const backups = async (): Promise<string[]> =>
    (await names()).filter((name) => name.includes(".backup"));
  return {
    ...lab,
    start,
    startNew,
    backups,
    orders: (address: string) => ordersOf(running.get(address)!),
    problems: (address: string) => running.get(address)!.explain().join(),
    order: (address: string) => done(running.get(address)!.actions.run(address)),
    settle: () => clock.advance(3 * INTERVAL_MS),
    /** Returns the orders that a restore would give now, or the reason why it waits. */
    drill: async (): Promise<string[] | string> => {
      const node = await startNew(DRILL, { backups: undefined, restoreFrom: TO });
      await clock.advance(INTERVAL_MS);
      const result = node.status().isReady ? await ordersOf(node) : node.explain().join();
      await lab.kill(DRILL);
      return result;
    },
    /** Follows the remedy in the report of a conflict. */
    removeFilesOf: async (report: string): Promise<void> => {
      const [, history] = /This cluster has the history (\w+)/.exec(report)!;
      for (const name of await names())
        if (name.includes(history!)) await shared.remove(`${TO}/${name}`);
    },
    /** Kills the cluster at the given operation of its next backup, or after that backup. */
    crashInBackup: async (address: string, operations: number): Promise<void> => {
      const before = shared.onOperation;
      let count = 0;
      shared.onOperation = (event) => {
        if (event.operation !== "list" && count++ >= operations)
          throw new FileSystemError("io-error", event.path, "the process is dead");
        return before(event);
      };
      await clock.advance(2 * INTERVAL_MS);
      await lab.kill(address);
      shared.onOperation = before;
    },
    /** Gives the volume room for one backup more than are retained. */
    limitVolume: (): void => {
      shared.onOperation = async ({ operation, path }) => {
        if (operation !== "write" || !path.includes(".backup")) return;
        if ((await backups()).length > KEEP + 1)
          throw new FileSystemError("io-error", path, "the volume is full");
      };
    },
  };
}

type Site = ReturnType<typeof createSite>;

async function startOriginal(consensus: Consensus): Promise<Site> {
  const site = createSite(consensus);
  await site.startNew(ORIGINAL);
  for (let count = 0; count < KEEP; count++) await site.order(ORIGINAL).then(site.settle);
  return site;
}

export function sharedLocationCases(consensus: Consensus): void {
  test("a copy deletes nothing, and stops writing once the original has changed beside it", async () => {
    const { startNew, order, settle, backups, drill, orders, problems, removeFilesOf, kill } =
      await startOriginal(consensus);
    const originals = await backups();
    await startNew(COPY, { backups: { to: TO, intervalMs: 100, keep: 1 } });
    await order(COPY).then(settle);
    expect(await backups()).toEqual([...originals, expect.any(String)]);
    // So far, the copy could also be the replacement of an original that is about to be stopped.
    expect(await drill()).toContain((await backups()).slice(-2).join(" and "));
    await order(ORIGINAL).then(settle);
    const before = await backups();
    await order(COPY).then(settle);
    expect([await backups(), await drill()]).toEqual([before, await orders(ORIGINAL)]);
    for (const cluster of [ORIGINAL, COPY]) expect(problems(cluster)).toContain("is a copy of");
    const report = problems(COPY);
    await kill(COPY);
    await removeFilesOf(report).then(settle);
    expect(problems(ORIGINAL)).toBe("");
  });

  test("an original that returns does not stop or displace the backups of its replacement", async () => {
    const {
      start,
      startNew,
      kill,
      order,
      settle,
      drill,
      orders,
      problems,
      removeFilesOf,
      ...site
    } = await startOriginal(consensus);
    await kill(ORIGINAL);
    await startNew(COPY);
    await site.clock.advance(PAST_GRACE_MS);
    for (let count = 0; count < KEEP; count++) await order(COPY).then(settle);
    expect([problems(COPY), (await site.backups()).length]).toEqual(["", KEEP]);
    await start(ORIGINAL);
    for (const cluster of [ORIGINAL, ORIGINAL, COPY]) await order(cluster).then(settle);
    expect(await drill()).toContain("ran at the same time");
    expect(problems(COPY)).toContain("have both written");
    const report = problems(ORIGINAL);
    await kill(ORIGINAL);
    await removeFilesOf(report).then(settle);
    expect([problems(COPY), await drill()]).toEqual(["", await orders(COPY)]);
  });

  test("an original that could not reach the location does not take its replacement for a copy", async () => {
    const { startNew, order, settle, drill, disks } = await startOriginal(consensus);
    const disk = disks.get(ORIGINAL)!;
    const list = disk.list.bind(disk);
    disk.list = (path) => Promise.reject(new FileSystemError("io-error", path, "unreachable"));
    await startNew(COPY).then(settle);
    disk.list = list;
    for (const cluster of [ORIGINAL, ORIGINAL, COPY]) await order(cluster).then(settle);
    expect(await drill()).toContain("ran at the same time");
  });

  test("a restore refuses interleaved backups without marks, as release 0.3.0 writes them", async () => {
    const { kill, backups, shared, drill } = await startOriginal(consensus);
    await kill(ORIGINAL);
    const [, middle, newest] = await backups();
    const foreign = middle!.replace(/\w+\.backup$/, "0123456789ab.backup");
    await shared.rename(`${TO}/${middle}`, `${TO}/${foreign}`);
    expect(await drill()).toContain(`${newest} and ${foreign}`);
  });

  test.each([0, 1, 2, 3, 4, 5, 6, 7, 8, 9])(
    "a crash at operation %i of a backup does not block the next on a full volume",
    async (operations) => {
      const site = await startOriginal(consensus);
      site.limitVolume();
      await site.order(ORIGINAL);
      await site.crashInBackup(ORIGINAL, operations);
      await site.start(ORIGINAL);
      await site.order(ORIGINAL).then(site.settle);
      expect([await site.drill(), (await site.backups()).length]).toEqual([
        await site.orders(ORIGINAL),
        KEEP,
      ]);
    },
  );

  test("a recovery on a full volume continues the backups without a manual step", async () => {
    const site = await startOriginal(consensus);
    site.limitVolume();
    await site.order(ORIGINAL);
    await site.crashInBackup(ORIGINAL, 3);
    expect((await site.backups()).at(-1)).toContain("unfinished");
    await site.startNew(ORIGINAL);
    await site.order(ORIGINAL);
    await site.clock.advance(PAST_GRACE_MS);
    expect([site.problems(ORIGINAL), await site.drill()]).toEqual([
      "",
      await site.orders(ORIGINAL),
    ]);
  });

  test("a backup is written even if no older one can be deleted", async () => {
    const { shared, order, settle, drill, orders, problems } = await startOriginal(consensus);
    shared.onOperation = ({ operation, path }) => {
      if (operation === "remove") throw new FileSystemError("io-error", path, "access denied");
    };
    for (let count = 0; count < 2; count++) await order(ORIGINAL).then(settle);
    expect([problems(ORIGINAL), await drill()]).toEqual([
      expect.stringContaining("access denied"),
      await orders(ORIGINAL),
    ]);
  });

  test("a start removes the staged files that a crash has left", async () => {
    const { kill, start, disks } = await startOriginal(consensus);
    await kill(ORIGINAL);
    const disk = disks.get(ORIGINAL)!;
    for (const name of ["operator.staged", "download.staged.new", ".operator.staged.partial-x"])
      await replaceFile(disk, `/data/${name}`, "torn");
    await start(ORIGINAL);
    expect((await disk.list("/data")).join()).not.toContain("staged");
  });

  test.each(Array.from({ length: SEEDS }, (_, seed) => seed))(
    "after any order of crashes, lost disks and copies, a restore has the original's data or refuses (seed %i)",
    async (seed) => {
      const site = await startOriginal(consensus);
      const { order, settle, orders, problems, kill, start, startNew, drill } = site;
      const random = seededRandom(`location ${seed}`);
      const pick = (count: number): number => Math.floor(random.next() * count);
      let hasCopy = false;
      const toggleCopy = async (): Promise<void> => {
        hasCopy = !hasCopy;
        if (hasCopy) {
          const backups = { to: TO, intervalMs: [200, INTERVAL_MS][pick(2)], keep: 1 + pick(KEEP) };
          const named = (await site.backups()).filter((name) => name.endsWith(".backup"));
          await startNew(COPY, { backups, restoreFrom: `${TO}/${named[pick(named.length)]}` });
          return order(COPY);
        }
        const report = problems(COPY);
        await kill(COPY);
        await site.removeFilesOf(report);
      };
      const loseDisk = async (): Promise<void> => {
        const backedUp = await orders(ORIGINAL);
        await kill(ORIGINAL);
        if (typeof (await drill()) === "string") return void (await start(ORIGINAL));
        await startNew(ORIGINAL);
        expect(await orders(ORIGINAL)).toEqual(backedUp);
      };
      const steps = [
        () => order(ORIGINAL),
        () => order(hasCopy ? COPY : ORIGINAL),
        toggleCopy,
        loseDisk,
        async () => {
          await order(ORIGINAL);
          await site.crashInBackup(ORIGINAL, pick(10));
          if (!hasCopy && pick(2) === 0) await toggleCopy();
          await start(ORIGINAL);
        },
        async () => {
          if (hasCopy) await kill(COPY).then(() => start(COPY));
        },
      ];
      for (let step = 0; step < 15; step++) {
        await steps[pick(steps.length)]!();
        await settle();
        const restored = await drill();
        if (hasCopy && typeof restored === "string")
          expect(restored).toMatch(/\.backup and .+\.backup/);
        else expect(restored).toEqual(await orders(ORIGINAL));
        const report = hasCopy ? expect.stringContaining("This cluster has the history") : "";
        for (const cluster of hasCopy ? [ORIGINAL, COPY] : [ORIGINAL])
          expect(problems(cluster)).toEqual(report);
      }
    },
  );
}
