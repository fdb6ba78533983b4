import type { RecoverDependencies, RecoverOptions } from "@quorate/replication/driver";
import type { Consensus } from "@quorate/replication/member";
import {
  type Change,
  openBackup,
  subscribe,
  withIdempotencyKey,
} from "@quorate/replication/replicate";
import { callOperation } from "@quorate/replication/replicate/internal";
import { FileSystemError, seededRandom } from "@quorate/runtime";
import { readFile } from "@quorate/runtime/internal";
import { describe, expect, test } from "vitest";
import { createBackupLab, diskWith, TO } from "./backup-lab.ts";
import { A, B, C, D, type Node, type Options, PEERS, second, soupOf } from "./lab.ts";

type Recover = (options: RecoverOptions, dependencies: RecoverDependencies) => Promise<unknown>;

const MINUTE = 60_000;
const SMALL_LOG = { snapshotAfterBytes: 1_000, catchUpEntries: 1 };
/** Slow heartbeats let virtual hours pass quickly. */
const QUIET_LOG = { heartbeatMs: 2_000, electionTimeoutMs: 10_000 };
const SHOP: Options = {
  state: { soup: 1_000, tenants: new Map([[7, { usage: 0, tags: new Set(), log: [] }]]) },
  events: {},
  actions: {
    buy(this: any, state: any, count: number) {
      if (count > state.soup) throw new Error("sold out");
      this.emit("sold", count);
      return (state.soup -= count);
    },
    use(state: any, id: number, usage: number) {
      const tenant =
        state.tenants.get(id) ??
        state.tenants.set(id, { usage: 0, tags: new Set(), log: [] }).get(id);
      tenant.usage += usage;
      tenant.tags.add(`used ${usage}`);
      tenant.log.push(usage);
    },
    buyLater(this: any, _state: any, count: number, afterMs: number) {
      this.schedule(`buy ${count}`, this.now + afterMs, "buy", count);
    },
    pad: (_state: any, text: string) => text.length,
  },
  serveClients: true,
  history: true,
} as Options;
const BACKED_UP: Options = { ...SHOP, backups: { to: TO } };

const textOf = (change: any): string =>
  change.kind === "action" ? `${change.action} ${change.args}` : change.kind;

function createHistoryLab(consensus: Consensus) {
  const lab = createBackupLab(consensus);
  const operator = lab.network.transport("operator");
  const started = operator.start();
  return {
    ...lab,
    read: (source: Pick<Node, "changes">, count: number, after?: string): Promise<any[]> => {
      const take = async (): Promise<Change[]> => {
        const changes: Change[] = [];
        for await (const change of source.changes({ after }))
          if (changes.push(change) === count) break;
        return changes;
      };
      return lab.done(take());
    },
    operate: (node: string, name: "getAt" | "history" | "restoreAt", args: object): Promise<any> =>
      lab.done(
        started.then(() =>
          callOperation(operator, node, name, args as never, {
            signal: new AbortController().signal,
          }),
        ),
      ),
    buyEach: async (node: Node, counts: readonly number[]): Promise<void> => {
      for (const count of counts) await lab.done(node.actions.buy(count));
    },
    /** Includes the open segments only once a snapshot or a reader has had them written. */
    filesOn: (address: string): Promise<string[]> =>
      lab.disks
        .get(address)!
        .list("/data/history")
        .catch(() => []),
  };
}

/** Declares the tests of the stored history on one algorithm. */
export function historyCases(consensus: Consensus, recover: Recover): void {
  describe("the feed", () => {
    feedCases(consensus, recover);
  });
  describe("going back", () => {
    goingBackCases(consensus);
  });
  describe("continuous backups", () => {
    continuousCases(consensus);
  });
  describe("the limits of the history", () => {
    limitCases(consensus);
  });
}

function feedCases(consensus: Consensus, recover: Recover): void {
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

function goingBackCases(consensus: Consensus): void {
  test("the history lists what each call has written to a path", async () => {
    const { startAll, done, operate, clock } = createHistoryLab(consensus);
    const [a]: any[] = await startAll(SHOP);
    await done(
      Promise.all([
        a.actions.use(7, 2),
        a.actions.buy(1),
        a.actions.use(8, 5),
        a.actions.use(7, 3),
      ]),
    );
    await clock.advance(100);
    const list = (args: object) =>
      operate(B, "history", { since: { timeMs: 0 }, path: [], limit: 100, ...args });
    const { changes, startMs } = await list({ path: ["tenants", "7"] });
    expect([startMs, changes.map(({ args }: any) => args)]).toEqual([
      null,
      [
        [7, 2],
        [7, 3],
      ],
    ]);
    expect(changes[1].writes).toEqual(
      expect.arrayContaining([
        { path: ["tenants", "7", "usage"], kind: "set", before: 2, value: 5 },
        { path: ["tenants", "7", "tags", "used 3"], kind: "set", value: "used 3" },
        { path: ["tenants", "7", "log"], kind: "splice", at: 1, before: [], value: [3] },
      ]),
    );
    expect((await list({ path: ["tenants", "8", "usage"] })).changes).toHaveLength(1);
    expect((await list({ action: "buy" })).changes).toHaveLength(1);
    expect(await list({ limit: 1, since: { position: changes[0].position } })).toMatchObject({
      changes: [{ action: "buy" }],
      isComplete: false,
    });
    expect((await list({ untilMs: changes[0].atMs - 1 })).changes).toEqual([]);
  });

  test("a path goes back under load, the rest and the timers stay, and that can be undone", async () => {
    const { startAll, done, operate, clock, read } = createHistoryLab(consensus);
    const [a]: any[] = await startAll(SHOP);
    await done(a.transferLeadership(A));
    await done(a.actions.use(7, 2));
    const moment = { timeMs: Math.ceil(clock.now()) };
    await clock.advance(10);
    await done(
      Promise.all([a.actions.use(7, 1_000), a.actions.use(8, 1), a.actions.buyLater(1, MINUTE)]),
    );
    const heard: string[] = [];
    a.onChange(({ kind }: any) => kind === "gap" && heard.push(kind), { eachAction: true });
    const load = { calls: 0, isOver: false };
    const loading = (async () => {
      for (; !load.isOver; load.calls++) await a.actions.buy(1);
    })();
    const { replaced } = await operate(A, "restoreAt", { moment, path: ["tenants", "7"] });
    await operate(B, "restoreAt", { moment, path: ["tenants", "8"] });
    load.isOver = true;
    await done(loading);
    expect(await done(a.read((state: any) => state))).toEqual({
      soup: 1_000 - load.calls,
      tenants: new Map([[7, { usage: 2, tags: new Set(["used 2"]), log: [2] }]]),
    });
    expect([a.metrics().timers, heard.length]).toEqual([1, 3]);
    expect((await read(a, 1, replaced))[0]).toMatchObject({
      kind: "restored",
      path: ["tenants", "7"],
    });
    await operate(C, "restoreAt", {
      moment: { position: replaced },
      path: ["tenants", "7", "usage"],
    });
    expect(await done(a.read((state: any) => state.tenants.get(7).usage))).toBe(1_002);
    for (const path of [
      ["tenants", "9"],
      ["tenants", "8", "usage"],
      ["soup", "x"],
    ])
      await expect(operate(A, "restoreAt", { moment, path })).rejects.toMatchObject({
        code: "invalid-option",
      });
  });

  test("the whole state goes back with its timers, and no retry repeats an undone call", async () => {
    const { startAll, done, operate, clock, read } = createHistoryLab(consensus);
    const [a]: any[] = await startAll(SHOP);
    await done(a.actions.buyLater(1, 5_000));
    await done(withIdempotencyKey<any>(a, "order").actions.buy(100));
    await done(a.actions.buyLater(2, MINUTE));
    await clock.advance(6_000);
    const [, , bad] = await read(a, 3);
    await operate(B, "restoreAt", { moment: { position: bad.position, isBefore: true }, path: [] });
    await done(withIdempotencyKey<any>(a, "order").actions.buy(100));
    await clock.advance(1_000);
    expect([await done(a.read(soupOf)), a.metrics().timers]).toEqual([999, 0]);
  });

  test("a state from before a migration is read as it was, and migrated when it is restored", async () => {
    const { startAll, done, operate, read, buyEach } = createHistoryLab(consensus);
    await buyEach((await startAll({ history: true }))[0], [1, 2]);
    const [a] = await startAll({ ...second, history: true });
    await buyEach(a, [3]);
    const all = await read(a, 5);
    expect(all.map(textOf)).toEqual(["created", "buy 1", "buy 2", "migrated", "buy 3"]);
    const valueAt = async ({ position }: Change) =>
      (await operate(B, "getAt", { moment: { position }, path: [], limit: 9 })).value;
    expect([await valueAt(all[1]), await valueAt(all[3])]).toEqual([
      { soup: 9 },
      { stock: { soup: 7 } },
    ]);
    await operate(B, "restoreAt", { moment: { position: all[1].position }, path: [] });
    expect(await done(a.read((state: any) => state))).toEqual({ stock: { soup: 9 } });
  });

  test("a restored state gets the properties that were declared after it", async () => {
    const { startAll, done, operate, read, buyEach } = createHistoryLab(consensus);
    await buyEach((await startAll({ history: true }))[0], [1]);
    const [a] = await startAll({ history: true, state: { soup: 10, rice: 5 } });
    await buyEach(a, [2]);
    const [, old, later] = await read(a, 3);
    const { value } = await operate(B, "getAt", {
      moment: { position: later.position },
      path: [],
      limit: 9,
    });
    await operate(B, "restoreAt", { moment: { position: old.position }, path: [] });
    expect([value, await done(a.read((state: any) => state))]).toEqual([
      { soup: 7, rice: 5 },
      { soup: 9, rice: 5 },
    ]);
  });
}

function continuousCases(consensus: Consensus): void {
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

function limitCases(consensus: Consensus): void {
  test("the window can be restored, what is older is deleted, and an idle reader still resumes", async () => {
    const { start, done, read, buyEach, clock, operate, filesOn, shared, disks } =
      createHistoryLab(consensus);
    const options = { ...BACKED_UP, peers: [], log: QUIET_LOG, history: { keepMs: MINUTE } };
    let node = await start(A, options);
    const times: number[] = [];
    for (let count = 1; count <= 12; count++) {
      await buyEach(node, [1]);
      times.push(Math.ceil(clock.now()));
      await clock.advance(15_000);
    }
    node = await start(A, options);
    const soupAt = async (timeMs: number) =>
      (await operate(A, "getAt", { moment: { timeMs }, path: ["soup"], limit: 1 })).value;
    expect([await soupAt(times[8]!), await soupAt(times[10]!)]).toEqual([991, 989]);
    await expect(soupAt(times[3]!)).rejects.toMatchObject({ code: "history-missing" });
    const [first] = await read(node, 1);
    const [last] = await read(node, 1, "now");
    expect(first).toMatchObject({ kind: "gap" });
    await done(node.actions.buy(5_000).catch(() => {}));
    await clock.advance(3 * MINUTE);
    node = await start(A, options);
    await clock.advance(MINUTE);
    await expect(read(node, 1, first.position)).rejects.toMatchObject({ code: "history-missing" });
    // One state is left, and one file without records.
    for (const names of [await filesOn(A), await shared.list(`${TO}/history`)])
      expect(names.map((name) => name.split(".")[1]!).sort()).toEqual(["calls", "state"]);
    const [summary] = await filesOn(A);
    expect((await readFile(disks.get(A)!, `/data/history/${summary}`)).length).toBeLessThan(80);
    await buyEach(node, [2]);
    expect((await read(node, 1, last.position)).map(textOf)).toEqual(["buy 2"]);
  });

  test("a node keeps maxBytes, and reads older changes from the location of the backups", async () => {
    const { start, done, read, clock, filesOn, disks } = createHistoryLab(consensus);
    const random = seededRandom("padding");
    const noise = Buffer.from(Array.from({ length: 600_000 }, () => 256 * random.next())).toString(
      "base64",
    );
    const options = { ...BACKED_UP, peers: [], history: { maxBytes: 5_000_000 } };
    const node: any = await start(A, options);
    await done(node.actions.buy(1));
    for (let count = 0; count < 24; count++) {
      await done(
        node.actions.pad(
          noise.slice(count * 20_000) + noise.slice(0, count * 20_000).toUpperCase(),
        ),
      );
      await clock.advance(500);
    }
    await clock.advance(15_000);
    let bytes = 0;
    for (const name of await filesOn(A))
      bytes += (await readFile(disks.get(A)!, `/data/history/${name}`)).length;
    expect(bytes).toBeLessThanOrEqual(5_000_000);
    expect(node.metrics().historyBytes).toBe(bytes);
    expect((await read(node, 26)).map(({ action }) => action)).toEqual([
      undefined,
      "buy",
      ...Array(24).fill("pad"),
    ]);
  });

  test("a disk that refuses the history stops no call and no snapshot, and is reported", async () => {
    const { start, buyEach, clock, disks, warnings } = createHistoryLab(consensus);
    disks.get(A)!.onOperation = ({ path, operation }) => {
      if (path.includes("/history/") && operation === "write")
        throw new FileSystemError("no-space", path, "it is full");
    };
    const node = await start(A, { ...SHOP, peers: [] });
    await buyEach(node, [1, 2]);
    await clock.advance(5_000);
    expect([node.explain().join(), node.metrics().snapshotsTaken > 0]).toEqual([
      expect.stringContaining("it is full"),
      true,
    ]);
    expect(warnings("QUORATE_HISTORY_FAILED")).toHaveLength(1);
    disks.get(A)!.onOperation = () => {};
    await clock.advance(15_000);
    expect(node.explain()).toEqual([]);
  });
}
