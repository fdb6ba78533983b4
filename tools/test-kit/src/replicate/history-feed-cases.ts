import type { Consensus } from "@quorate/replication/member";
import { openBackup, subscribe } from "@quorate/replication/replicate";
import { seededRandom } from "@quorate/runtime";
import { expect, test } from "vitest";
import { diskWith } from "./backup-lab.ts";
import {
  BACKED_UP,
  createHistoryLab,
  MINUTE,
  type Recover,
  SHOP,
  SMALL_LOG,
  textOf,
} from "./history-lab.ts";
import { A, B, C, D, PEERS } from "./lab.ts";

export function feedCases(consensus: Consensus, recover: Recover): void {
  test("calls of one round have their own positions and events, and a reader resumes after each", async () => {
    const { startAll, connect, done, read, clock } = createHistoryLab(consensus);
    const [a, b] = await startAll(SHOP);
    await done(Promise.allSettled([1, 5_000, 2, 3].map((count) => a.actions.buy(count))));
    await done((a.actions as any).buyLater(4, 100));
    await clock.advance(500);
    const all = await read(await connect(), 6);
    expect(all.map(textOf)).toEqual([
      "created",
      "buy 1",
      "buy 2",
      "buy 3",
      "buyLater 4,100",
      "buy 4",
    ]);
    expect(all[2]).toMatchObject({
      events: [{ topic: "sold", event: 2 }],
      hasChanged: true,
      atMs: all[1].atMs,
    });
    expect(all[5].timer).toBe("buy 4");
    for (const [at, { position }] of all.slice(0, -1).entries())
      expect(await read(b, 5 - at, position)).toEqual(all.slice(at + 1));
    expect((await read(b, 1, "now"))[0]).toMatchObject({ kind: "gap", position: all[5].position });
  });

  test("a node without backups or history stores none, and says so to a reader", async () => {
    const { startAll, connect, read, filesOn, buyEach } = createHistoryLab(consensus);
    const [a] = await startAll({ ...SHOP, history: undefined });
    await buyEach(a, [1]);
    for (const source of [a, await connect()])
      await expect(read(source, 1)).rejects.toMatchObject({
        code: "invalid-option",
        message: /backups or history/,
      });
    expect(await filesOn(A)).toEqual([]);
    await buyEach((await startAll(SHOP))[0], [1]);
    await startAll({ ...SHOP, history: undefined });
    expect(await filesOn(A)).not.toEqual([]);
    await startAll({ ...BACKED_UP, history: false });
    expect(await filesOn(A)).toEqual([]);
  });

  test("the history outlives the replacement of every disk, one after the other", async () => {
    const { startAll, start, kill, done, read, buyEach, clock, disks, shared, operate } =
      createHistoryLab(consensus);
    const options = { ...SHOP, log: SMALL_LOG };
    const nodes = await startAll(options);
    for (const [at, address] of PEERS.entries()) {
      await buyEach(nodes[(at + 1) % 3]!, [3 * at + 1, 3 * at + 2, 3 * at + 3]);
      await kill(address);
      disks.set(address, diskWith(shared));
      nodes[at] = await start(address, options);
      await done(nodes[at].ready({ timeoutMs: MINUTE }));
      await clock.advance(15_000);
    }
    await kill(A);
    const all = await read(nodes[2], 10);
    expect(all.slice(1).map(({ args }) => args[0])).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
    const moment = { position: all[2].position };
    expect(await operate(C, "getAt", { moment, path: ["soup"], limit: 1 })).toMatchObject({
      value: 997,
    });
  });

  test("listeners and subscribers that have fallen behind a snapshot miss nothing", async () => {
    const { startAll, connect, done, buyEach, clock, isolate, heal, network } =
      createHistoryLab(consensus);
    const [a, , c] = await startAll({ ...SHOP, log: SMALL_LOG });
    await done(a.transferLeadership(A));
    const client = await connect();
    const heard = [c, client].flatMap((source: any) => {
      const [actions, events]: unknown[][] = [[], []];
      source.onChange((event: any) => actions!.push(event.args?.[0] ?? event.kind), {
        eachAction: true,
      });
      subscribe(source, "sold", (update: any) => events!.push(update.event ?? update.kind));
      return [actions, events];
    });
    await clock.advance(1_000);
    isolate(C);
    for (const address of PEERS) network.partition(address, "client-1");
    const counts = Array.from({ length: 30 }, (_, at) => at + 1);
    await buyEach(a, counts);
    await clock.advance(3_000);
    heal();
    await clock.advance(10_000);
    expect(c.metrics().snapshotsReceived).toBeGreaterThan(0);
    expect(heard).toEqual(heard.map(() => ["gap", ...counts]));
  });

  test("a reader gets each call once, wherever a page ends within a round", async () => {
    const { startAll, connect, done, read } = createHistoryLab(consensus);
    const nodes: any[] = await startAll(SHOP);
    const random = seededRandom("pages");
    const labels = Array.from({ length: 90 }, (_, at) => at);
    for (let first = 0; first < labels.length; first += 9) {
      const calls = labels.slice(first, first + 9).map((label) => {
        const padding = "x".repeat(Math.floor(150_000 * random.next()));
        return nodes[label % 3].actions.announce("news", label, padding);
      });
      await done(Promise.all(calls));
    }
    for (const source of [nodes[1], await connect()]) {
      const [, ...calls] = await read(source, labels.length + 1);
      expect(calls.map(({ args }) => args[1]).sort((a, b) => a - b)).toEqual(labels);
    }
  });

  test("a listener that is several pages behind gets each call, and a subscriber only its topic", async () => {
    const { startAll, connect, done, clock, isolate, heal, network, replies } =
      createHistoryLab(consensus);
    const [a, , c]: any[] = await startAll({ ...SHOP, log: SMALL_LOG });
    await done(a.transferLeadership(A));
    const heard = [c, await connect()].flatMap((source) => {
      const [actions, events]: unknown[][] = [[], []];
      const onAction = (event: any) => {
        if (event.kind === "gap") actions!.push("gap");
        else if (event.action === "buy") actions!.push(event.args[0]);
      };
      source.onChange(onAction, { eachAction: true, ...(source !== c && { actions: ["buy"] }) });
      subscribe(source, "sold", (update: any) => events!.push(update.event ?? update.kind));
      return [actions, events];
    });
    await clock.advance(1_000);
    const counts = Array.from({ length: 24 }, (_, at) => at + 1);
    const callEach = async (some: readonly number[]): Promise<void> => {
      for (const count of some) {
        await done(a.actions.buyLater(count, 0));
        await done(a.actions.announce("private", "a secret", "x".repeat(150_000)));
      }
      await clock.advance(3_000);
    };
    const cutClientFrom = (addresses: readonly string[]): void => {
      heal();
      for (const address of addresses) network.partition(address, "client-1");
    };
    cutClientFrom(PEERS);
    isolate(C);
    await callEach(counts.slice(0, 12));
    // The client stays away, so that the node has the later calls in memory.
    cutClientFrom(PEERS);
    await clock.advance(10_000);
    await callEach(counts.slice(12));
    cutClientFrom([A, B]);
    await clock.advance(20_000);
    expect(c.metrics().snapshotsReceived).toBeGreaterThan(0);
    expect(heard).toEqual(heard.map(() => ["gap", ...counts]));
    expect(replies.some((reply) => Buffer.from(reply).includes("a secret"))).toBe(false);
  });

  test("after a recovery, a reader of lost calls is told so, and positions go on ascending", async () => {
    const { startAll, start, kill, done, read, buyEach, clock, isolate, heal, disks, operate } =
      createHistoryLab(consensus);
    const [a] = await startAll(BACKED_UP);
    await done(a.transferLeadership(A));
    await buyEach(a, [1]);
    await clock.advance(1_000);
    isolate(C);
    await buyEach(a, [2, 3]);
    await clock.advance(3_000);
    const [, kept, , lost] = await read(a, 4);
    for (const address of PEERS) await kill(address);
    heal();
    await done(
      recover(
        { directory: "/data", nodeId: C },
        { fileSystem: disks.get(C)!, random: seededRandom(1) },
      ),
    );
    const c = await start(C, { ...BACKED_UP, peers: [] });
    const [early] = await read(c, 1, lost.position);
    await buyEach(c, [4, 5, 6]);
    const later = await read(c, 4, lost.position);
    expect(later.map(textOf)).toEqual(["restored", "buy 4", "buy 5", "buy 6"]);
    expect([early, later[0].to]).toEqual([later[0], kept.position]);
    expect(await read(c, 3, early.position)).toEqual(later.slice(1));
    expect([lost, ...later].map(({ position }) => position)).toEqual(
      [lost, ...later].map(({ position }): string => position).sort(),
    );
    expect((await read(c, 3, kept.position)).map(textOf)).toEqual(["buy 4", "buy 5", "buy 6"]);
    const moment = { position: lost.position };
    await expect(operate(C, "restoreAt", { moment, path: [] })).rejects.toMatchObject({
      code: "history-missing",
    });
  });

  test("positions ascend when a repair sets the time back", async () => {
    const { start, done, read, buyEach, skewsMs, clock } = createHistoryLab(consensus);
    skewsMs.set(A, 60 * MINUTE);
    const node = await start(A, { ...SHOP, peers: [] });
    await buyEach(node, [1]);
    skewsMs.clear();
    await clock.advance(2_000);
    await done(node.repair());
    await buyEach(node, [2]);
    const [, first, next] = await read(node, 3);
    expect([next.atMs < first.atMs, next.position > first.position]).toEqual([true, true]);
    expect(await read(node, 1, first.position)).toEqual([next]);
  });

  test("a position of another store is an error", async () => {
    const { start, read, buyEach } = createHistoryLab(consensus);
    const [one, other] = [
      await start(A, { ...SHOP, peers: [] }),
      await start(D, { ...SHOP, peers: [] }),
    ];
    for (const node of [other, one, other]) await buyEach(node, [1]);
    const [, { position }] = await read(one, 2);
    await expect(read(other, 1, position)).rejects.toMatchObject({ code: "history-missing" });
  });

  test("the position of a backup continues with the first call that it lacks", async () => {
    const { start, done, read, buyEach, disks } = createHistoryLab(consensus);
    const node = await start(A, { ...SHOP, peers: [] });
    await buyEach(node, [1, 2]);
    await done(node.backup("/copy.backup"));
    await buyEach(node, [3]);
    const { position } = await openBackup("/copy.backup", { fileSystem: disks.get(A) });
    expect((await read(node, 1, position)).map(textOf)).toEqual(["buy 3"]);
  });

  test("a reader gets an error once its node has had no leader for timeoutMs, or has stopped", async () => {
    const { startAll, done, read, isolate } = createHistoryLab(consensus);
    const [a, b] = await startAll(SHOP);
    isolate(A);
    await expect(read(a, 9)).rejects.toMatchObject({ code: "unavailable" });
    const reading = expect(read(b, 9)).rejects.toMatchObject({ code: "stopped" });
    await done(Promise.all([b.stop(), reading]));
  });
}
