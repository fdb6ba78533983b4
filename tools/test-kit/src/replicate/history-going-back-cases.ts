import type { Consensus } from "@quorate/replication/member";
import { type Change, withIdempotencyKey } from "@quorate/replication/replicate";
import { expect, test } from "vitest";
import { createHistoryLab, MINUTE, SHOP, textOf } from "./history-lab.ts";
import { A, B, C, second, soupOf } from "./lab.ts";

/** A collection of each kind, with keys of each type. */
function collections(keys: readonly number[], value: string) {
  const mapBy = (keyOf: (key: number) => unknown) =>
    new Map(keys.map((key) => [keyOf(key), value]));
  return {
    object: Object.fromEntries(mapBy(String)),
    byString: mapBy(String),
    byNumber: mapBy(Number),
    byBigint: mapBy(BigInt),
    strings: new Set(keys.map(String)),
    numbers: new Set(keys),
  };
}

export function goingBackCases(consensus: Consensus): void {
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

  test("the history of a path lists the writes to it, below it and above it, and no others", async () => {
    const { start, done, operate } = createHistoryLab(consensus);
    const tree = (depth: number): unknown => depth && { l: tree(depth - 1), r: tree(depth - 1) };
    const put = (state: any, keys: string): void => {
      const parent = keys
        .split("")
        .slice(0, -1)
        .reduce((object, key) => object[key], state);
      parent[keys.at(-1)!] = keys.length === 3 ? 1 : tree(3 - keys.length);
    };
    const node: any = await start(A, {
      peers: [],
      history: true,
      state: tree(3),
      actions: { put },
    });
    const paths = ["l", "r", "ll", "lr", "rl", "lll", "llr", "lrl", "rll"];
    for (const keys of paths) await done(node.actions.put(keys));
    for (const path of paths) {
      const request = { since: { timeMs: 0 }, path: path.split(""), limit: 100 };
      const { changes } = await operate(A, "history", request);
      expect(changes.map(({ args }: any) => args[0])).toEqual(
        paths.filter((keys) => keys.startsWith(path) || path.startsWith(keys)),
      );
    }
  });

  test("a key that was deleted, changed or added goes back, in each kind of collection", async () => {
    const { start, done, operate, read } = createHistoryLab(consensus);
    const old = collections([1, 2], "old");
    const assign = (state: object, values: object): void => void Object.assign(state, values);
    const node: any = await start(A, { peers: [], history: true, state: old, actions: { assign } });
    await done(node.actions.assign(collections([2, 3], "new")));
    const [{ position }] = await read(node, 1);
    for (const name of Object.keys(old)) {
      for (const key of ["1", "2", "3"])
        await operate(A, "restoreAt", { moment: { position }, path: [name, key] });
    }
    expect(await done(node.read((state: object) => state))).toEqual(collections([1, 2], "old"));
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
      ["tenants", "7", "log", "0"],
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
