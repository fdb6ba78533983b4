import type { Consensus } from "@quorate/replication/member";
import { withIdempotencyKey } from "@quorate/replication/replicate";
import { FileSystemError } from "@quorate/runtime";
import { expect, test } from "vitest";
import { diskWith, TO } from "./backup-lab.ts";
import { BACKED_UP, createHistoryLab, MINUTE, SHOP, SMALL_LOG, textOf } from "./history-lab.ts";
import { A, B, D, type Node, PEERS, second, soupOf } from "./lab.ts";

export function continuousCases(consensus: Consensus): void {
  test("the loss of all disks loses only the last seconds, and readers continue across it", async () => {
    const { startAll, done, read, buyEach, clock, loseAllDisks, operate } =
      createHistoryLab(consensus);
    const [a]: any[] = await startAll(BACKED_UP);
    await buyEach(a, [1]);
    await clock.advance(5_000);
    await done(
      Promise.all([
        withIdempotencyKey<any>(a, "order").actions.buy(2),
        a.actions.buyLater(3, MINUTE),
      ]),
    );
    await clock.advance(1_500);
    const before = await read(a, 4);
    await loseAllDisks();
    const [b]: any[] = await startAll(BACKED_UP);
    await done(withIdempotencyKey<any>(b, "order").actions.buy(2));
    expect([await done(b.read(soupOf)), b.metrics().timers]).toEqual([997, 1]);
    const [notice] = await read(b, 1, before[3].position);
    expect(notice).toMatchObject({ kind: "restored", to: before[3].position, path: [] });
    expect(await read(b, 5)).toEqual([...before, notice]);
    const moment = { position: before[1].position, isBefore: true };
    expect(await operate(B, "getAt", { moment, path: ["soup"], limit: 1 })).toMatchObject({
      value: 1_000,
    });
  });

  test("a location that fails blocks no call, shows its lag, and later gets all that it has missed", async () => {
    const { startAll, start, done, read, buyEach, clock, shared, loseAllDisks } =
      createHistoryLab(consensus);
    const options = { ...BACKED_UP, log: SMALL_LOG };
    const [a] = await startAll(options);
    await done(a.transferLeadership(A));
    await buyEach(a, [1]);
    await clock.advance(5_000);
    expect(a.status().history).toMatchObject({ backupLagMs: 0, sinceMs: expect.any(Number) });
    shared.onOperation = ({ path }) => {
      throw new FileSystemError("io-error", path, "the volume is gone");
    };
    await buyEach(a, [2, 3]);
    await clock.advance(20_000);
    expect(a.metrics().backupLagMs).toBeGreaterThanOrEqual(19_000);
    expect(a.explain().join()).toContain("the volume is gone");
    // No leader has the missed calls in memory any more.
    const nodes = await startAll(options);
    await buyEach(nodes[0], [4]);
    shared.onOperation = () => {};
    await clock.advance(MINUTE);
    expect(nodes.map((node) => [node.metrics().backupLagMs, node.explain()])).toEqual(
      nodes.map(() => [0, []]),
    );
    await loseAllDisks();
    const restored = await start(A, { ...options, peers: [] });
    expect((await read(restored, 6)).map(textOf)).toEqual([
      "created",
      "buy 1",
      "buy 2",
      "buy 3",
      "buy 4",
      "restored",
    ]);
  });

  test("a stop gives its last calls to the location, also those after a migration", async () => {
    const { start, done, buyEach, clock, disks, shared } = createHistoryLab(consensus);
    const options = { backups: { to: TO }, peers: [] };
    await buyEach(await start(A, options), [1]);
    await clock.advance(3_000);
    const migrated = await start(A, { ...options, ...second });
    await buyEach(migrated, [2]);
    await clock.advance(3_000);
    await buyEach(migrated, [3]);
    await done(migrated.stop());
    disks.set(D, diskWith(shared));
    expect(
      await done(
        (await start(D, { ...options, ...second })).read((state: any) => state.stock.soup),
      ),
    ).toBe(4);
  });

  test("a location that is slower than the calls gets a state after each hole, and shows its lag until then", async () => {
    const { start, done, buyEach, clock, shared, disks, kill } = createHistoryLab(consensus);
    const node: any = await start(A, { ...BACKED_UP, peers: [], history: { maxBytes: 1 } });
    await buyEach(node, [1]);
    await clock.advance(3_000);
    const rename = shared.rename.bind(shared);
    const stalled = Promise.withResolvers<void>();
    shared.rename = (...paths) => stalled.promise.then(() => rename(...paths));
    for (let count = 0; count < 100; count++) await done(node.actions.pad("x".repeat(900_000)));
    await buyEach(node, [2]);
    await clock.advance(5_000);
    expect(node.metrics().backupLagMs).toBeGreaterThan(4_000);
    stalled.resolve();
    await clock.advance(2_500);
    expect(node.metrics().backupLagMs).toBe(0);
    await kill(A);
    disks.set(D, diskWith(shared));
    expect(await done((await start(D, { ...BACKED_UP, peers: [] })).read(soupOf))).toBe(997);
  });

  test("a copy that has written to the location hides none of the original's history", async () => {
    const { start, done, read, buyEach, clock, shared, disks, kill } = createHistoryLab(consensus);
    const options = { ...BACKED_UP, peers: [] };
    const original = await start(A, options);
    await buyEach(original, [1]);
    await clock.advance(3_000);
    const copy = await start(B, options);
    await buyEach(copy, [500]);
    await clock.advance(2 * MINUTE);
    await done(copy.stop());
    await buyEach(original, [2]);
    await clock.advance(2 * MINUTE);
    await kill(A);
    disks.set(D, diskWith(shared));
    expect((await read(await start(D, options), 4)).map(textOf)).toEqual([
      "created",
      "buy 1",
      "buy 2",
      "restored",
    ]);
  });

  test("files that somebody removes from the location are replaced, and a restore waits at a hole", async () => {
    const { start, done, buyEach, clock, shared, disks, kill, warnings } =
      createHistoryLab(consensus);
    const options = { ...BACKED_UP, peers: [] };
    const buySlowly = async (node: Node, counts: readonly number[]): Promise<void> => {
      for (const count of counts) await buyEach(node, [count]).then(() => clock.advance(1_500));
    };
    const restore = async (lost: string, address: string): Promise<Node> => {
      await kill(lost);
      disks.set(address, diskWith(shared));
      return start(address, options);
    };
    const files = async (): Promise<string[]> =>
      (await shared.list(`${TO}/history`)).map((name) => `${TO}/history/${name}`);
    const first = await start(A, options);
    await buySlowly(first, [1, 2, 3]);
    for (const path of await files()) await shared.remove(path);
    await buySlowly(first, [4, 5, 6, 7, 8, 9, 10, 11]);
    const next = await restore(A, B);
    expect([await done(next.read(soupOf)), warnings("QUORATE_BACKUP_FAILED")]).toEqual([934, []]);
    await clock.advance(5_000);
    await buySlowly(next, [1, 2, 4]);
    const [missing, last] = (await files()).slice(-2);
    await shared.remove(missing!);
    const waiting = await restore(B, D);
    await clock.advance(MINUTE);
    expect(waiting.status().isReady).toBe(false);
    expect(warnings("QUORATE_RESTORE_WAITING")).toEqual([
      expect.stringContaining(`move ${last!.split("/").at(-1)} and the files after it`),
    ]);
    await (await shared.open(missing!, { create: "new" })).close();
    await clock.advance(MINUTE);
    expect(waiting.explain().join()).toContain(`move ${missing!.split("/").at(-1)} and the files`);
    for (const path of [missing!, last!]) await shared.remove(path);
    expect(await done(waiting.read(soupOf))).toBe(933);
  });

  test("a client's retry does not repeat a call that the restored state has", async () => {
    const { startAll, connect, done, buyEach, clock, loseAllDisks, network } =
      createHistoryLab(consensus);
    const nodes = await startAll(BACKED_UP);
    await buyEach(nodes[0], [1]);
    const client = await connect(PEERS, { timeoutMs: MINUTE });
    await clock.advance(3_000);
    // The last reply is lost.
    const cutOff = (): void => PEERS.forEach((address) => network.partition(address, "client-1"));
    for (const node of nodes) node.onChange(cutOff);
    const call = client.actions.buy(10).catch(({ code }: { code: string }) => code);
    await clock.advance(2_000);
    await loseAllDisks();
    network.heal();
    const [b] = await startAll(BACKED_UP);
    expect([await done(call), await done(b.read(soupOf))]).toEqual(["outcome-unknown", 989]);
  });

  test("a location that hangs does not hold up a stop", async () => {
    const { start, done, buyEach, clock, shared } = createHistoryLab(consensus);
    const node = await start(A, { ...BACKED_UP, peers: [] });
    await buyEach(node, [1]);
    await clock.advance(3_000);
    shared.open = () => new Promise(() => {});
    await buyEach(node, [2]);
    const startMs = clock.now();
    await done(node.stop());
    expect(clock.now() - startMs).toBeLessThan(5_000);
  });

  test("with a directory for each node, the last leader's is restored", async () => {
    const { startAll, done, buyEach, clock, kill, disks } = createHistoryLab(consensus);
    const options = { ...SHOP, backups: { to: "/own" } };
    const [a] = await startAll(options);
    for (const leader of [A, B, A]) {
      await done(a.transferLeadership(leader));
      await buyEach(a, [1]);
      await clock.advance(5_000);
    }
    for (const address of PEERS) await kill(address);
    expect(await disks.get(B)!.list("/own")).toContainEqual(expect.stringMatching(/\.backup$/));
    expect(await done((await startAll({ ...options, directory: "/new" }))[1].read(soupOf))).toBe(
      997,
    );
  });
}
