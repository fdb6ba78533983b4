import type { Consensus } from "@quorate/replication/member";
import { seededRandom } from "@quorate/runtime";
import { expect, test } from "vitest";
import { A, B, buy, createLab, PEERS } from "./lab.ts";

const whole = (state: object): object => state;
const remove = (state: any, name: string): boolean => delete state[name];
const WITH_TIPS = {
  state: { soup: 10, tipCents: 0 },
  actions: { buy: remove, run: (state: any, cents: number) => (state.tipCents += cents) },
};

export function propertyCases(consensus: Consensus): void {
  test("is added once during a rollout, before the first call or read of its node", async () => {
    const { startAll, start, done, warn } = createLab(consensus);
    await done((await startAll())[0].actions.buy(1));
    for (const [at, address] of PEERS.entries()) {
      const node = await start(address, WITH_TIPS);
      expect(await done(node.read(whole))).toEqual({ soup: 9, tipCents: 200 * at });
      expect(await done(node.actions.run(200))).toBe(200 * (at + 1));
    }
    expect(warn.mock.calls).toEqual([]);
  });

  test("needs no migrate with a new version, unless another has gone as in a renaming", async () => {
    const { start, done } = createLab(consensus, { peers: [] });
    await done((await start(A)).actions.buy(1));
    const renamed = await start(A, { version: 2, state: { stew: 10 } });
    await expect(done(renamed.ready())).rejects.toThrow('does not have "stew"');
    const extended = await start(A, { ...WITH_TIPS, version: 2 });
    expect(await done(extended.read(whole))).toEqual({ soup: 9, tipCents: 0 });
  });

  test("stops the rollout if it replaces another without a new version, and changes nothing", async () => {
    const { startAll, start, done } = createLab(consensus);
    const [, b] = await startAll();
    await done(b.actions.buy(1));
    const renamed = await start(A, { state: { stew: 10 }, migrate: whole });
    await expect(done(renamed.ready())).rejects.toMatchObject({
      code: "version-mismatch",
      message: expect.stringContaining('gained "stew" and lost "soup" without a new version'),
    });
    expect([renamed.health().isCaughtUp, await done(b.read(whole))]).toEqual([false, { soup: 9 }]);
    const both = await start(A, { state: { soup: 10, stew: 1 } });
    expect(await done(both.read(whole))).toEqual({ soup: 9, stew: 1 });
  });

  test.each([1, 2])(
    "is added beside the properties that actions have created, in version %i",
    async (version) => {
      const run = (state: any): void => void (state.extra = 5);
      const { start, done } = createLab(consensus, { peers: [] });
      await done((await start(A, { actions: { run } })).actions.run());
      expect(await done((await start(A, { ...WITH_TIPS, version })).actions.run(1))).toBe(1);
    },
  );

  test("is added again after a migration has dropped it", async () => {
    const { start, done } = createLab(consensus, { peers: [] });
    await done((await start(A, WITH_TIPS)).actions.run(5));
    await done((await start(A, { version: 2, migrate: ({ soup }) => ({ soup }) })).ready());
    expect(await done((await start(A, { ...WITH_TIPS, version: 3 })).actions.run(1))).toBe(1);
  });

  test("is added again inside an object after a migration has dropped it", async () => {
    const { start, done } = createLab(consensus, { peers: [] });
    const [full, reduced] = [{ totals: { sold: 0, tips: 5 } }, { totals: { sold: 0 } }];
    await done((await start(A, { state: full })).ready());
    await done((await start(A, { state: reduced, version: 2, migrate: () => reduced })).ready());
    expect(await done((await start(A, { state: full, version: 3 })).read(whole))).toEqual(full);
  });

  test("keeps the value that an action has already given it", async () => {
    const run = (state: any): void => void (state.tipCents = 5);
    const { start, done } = createLab(consensus, { peers: [] });
    await done((await start(A, { actions: { run } })).actions.run());
    expect(await done((await start(A, WITH_TIPS)).actions.run(1))).toBe(6);
  });

  test("stays deleted after a crash, a migration and a restore, while a further one is added", async () => {
    const { start, kill, done } = createLab(consensus, { peers: [] });
    await done((await start(A, { actions: { buy } })).ready());
    const first = await start(A, WITH_TIPS);
    await done(Promise.all([first.actions.buy("soup"), first.actions.buy("tipCents")]));
    await done(first.backup("/backup"));
    await kill(A);
    expect(await done((await start(A, WITH_TIPS)).read(whole))).toEqual({});
    const later = { state: { ...WITH_TIPS.state, bread: [1] }, version: 2, migrate: whole };
    expect(await done((await start(A, later)).read(whole))).toEqual({ bread: [1] });
    const restored = await start(A, { ...later, directory: "/restored" });
    await done(restored.restore("/backup"));
    expect(await done(restored.read(whole))).toEqual({ bread: [1] });
  });

  test.each([
    ["2027-01-10", "2027-01-11", "2027-01-12"],
    ["f81d4fae-7dec", "0b9c1e55-a2d3", "c0ffee00-1234"],
  ])("is not an initial record whose key is computed anew at each start (%s)", async (...keys) => {
    const { start, done } = createLab(consensus, { peers: [] });
    for (const key of keys) {
      const node = await start(A, { state: { lists: { [key]: { name: "Inbox" } } } });
      expect(await done(node.read(whole))).toEqual({ lists: { [keys[0]]: { name: "Inbox" } } });
    }
    const node = await start(A, { state: { lists: { [keys[2]]: {}, archive1: 0 } } });
    expect(await done(node.read((state: any) => Object.keys(state.lists)))).toEqual([
      keys[0],
      "archive1",
    ]);
  });

  test("has its initial value in a local read before the node is ready", async () => {
    const { startAll, start, isolate } = createLab(consensus);
    await startAll();
    isolate(B);
    const node = await start(B, { ...WITH_TIPS, readLocalBeforeReady: true });
    expect(node.readLocal(whole)).toEqual({ soup: 10, tipCents: 0 });
  });

  test("is added inside an object while the old leader is busy, and readable before that", async () => {
    const state = { totals: { sold: 0 } };
    const run = (all: any, name: string): number => ++all.totals[name];
    const { startAll, start, done, isolate, heal } = createLab(consensus, {
      state,
      actions: { run },
    });
    const nodes = await startAll();
    const leader = nodes.find((node) => node.status().isLeader)!;
    const { address } = nodes.find((node) => node !== leader)!;
    const next = { state: { totals: { sold: 0, tips: { count: 5 }, refunds: 0 } } };
    isolate(address);
    const node = await start(address, { ...next, readLocalBeforeReady: true });
    expect(node.readLocal(whole)).toEqual(next.state);
    heal();
    const load = new AbortController();
    let sold = 0;
    const selling = (async () => {
      while (!load.signal.aborted) sold = await leader.actions.run("sold");
    })();
    expect(await done(node.actions.run("refunds"))).toBe(1);
    load.abort();
    await done(selling);
    expect(await done(leader.read(whole))).toEqual({
      totals: { sold, tips: { count: 5 }, refunds: 1 },
    });
  });

  test.each(["1", "2", "3", "4"])(
    "is added exactly once at any depth, through rollbacks, versions and restores (seed %s)",
    async (seed) => {
      const random = seededRandom(seed);
      const pick = <T>(items: readonly T[]): T => items[Math.floor(random.next() * items.length)]!;
      const at = (root: any, path: string[]): any =>
        path.reduce((value, key) => value?.[key], root);
      const run = (state: any, path: string[], value?: number): void => {
        const parent = at(state, path.slice(0, -1));
        if (parent && value === undefined) delete parent[path.at(-1)!];
        else if (typeof parent?.[path.at(-1)!] === "number") parent[path.at(-1)!] = value;
      };
      const { start, done } = createLab(consensus, { peers: [], actions: { run } });
      /** Release N has the first N of these. */
      const added: { path: string[]; isObject: boolean }[] = [];
      const addTo = (root: object, { path, isObject }: (typeof added)[number]): void => {
        const parent = at(root, path.slice(0, -1));
        if (parent) parent[path.at(-1)!] = isObject ? {} : 7;
      };
      const expected = {};
      let [version, directory] = [1, "/data"];
      let backup: string | undefined;
      for (let step = 0; step < 25; step++) {
        const isRollback = added.length > 0 && random.next() < 0.3;
        for (let count = isRollback ? 0 : pick([1, 2]); count > 0; count--) {
          const parent = pick([[], ...added.filter((one) => one.isObject).map((one) => one.path)]);
          added.push({ path: [...parent, `p${added.length}`], isObject: random.next() < 0.5 });
          addTo(expected, added.at(-1)!);
        }
        const state = {};
        for (const one of isRollback ? added.slice(0, pick([...added.keys()])) : added)
          addTo(state, one);
        // A migration forgets a deleted property that its release does not declare.
        const change = pick(["code", "restore", ...(isRollback ? [] : ["version", "migrate"])]);
        if (change === "version" || change === "migrate") version++;
        if (change === "restore" && backup) directory = `/restored-${step}`;
        const node = await start(A, {
          state,
          version,
          directory,
          ...(change === "migrate" && { migrate: whole }),
        });
        if (change === "restore" && backup) await done(node.restore(backup));
        expect(await done(node.read(whole))).toEqual(expected);
        const args = [pick(added).path, pick([step, step, undefined])] as const;
        await done(node.actions.run(...args));
        run(expected, ...args);
        await done(node.backup((backup = `/backup-${step}`)));
      }
    },
  );

  test("is not added to a table of initial records that was too large to record", async () => {
    const users = (count: number): object =>
      Object.fromEntries(Array.from({ length: count }, (_, id) => [`user-${id}`, id]));
    const run = (state: any): boolean => delete state.users["user-1"];
    const { start, done } = createLab(consensus, { peers: [], actions: { run } });
    await done((await start(A, { state: { users: users(50_000) } })).actions.run());
    const node = await start(A, { state: { users: users(3) } });
    expect(await done(node.read((state) => "user-1" in state.users))).toBe(false);
  });

  test.each([
    [{ totals: { sold: {} } }, '"totals.sold" has the type object in the state option, but number'],
    [{ totals: new Map() }, '"totals" has the type map in the state option, but object'],
    [[], "the state has the type array"],
  ])(
    "is refused if it changes its type, until a migration converts it: %o",
    async (state, problem) => {
      const { start, done } = createLab(consensus, { peers: [] });
      await done((await start(A, { state: { totals: { sold: 0 } } })).ready());
      for (const version of [1, 2]) {
        await expect(done((await start(A, { state, version })).ready())).rejects.toMatchObject({
          code: "version-mismatch",
          message: expect.stringContaining(problem),
        });
      }
      const node = await start(A, { state, version: 2, migrate: () => state });
      expect(await done(node.read(whole))).toEqual(state);
    },
  );

  test("may change to or from null, and to a type that actions have already given it", async () => {
    const run = (state: any, limit: unknown): void => void (state.limit = limit);
    const { start, done } = createLab(consensus, { peers: [], actions: { run } });
    for (const [limit, stored] of [
      [null, 5],
      [0, "none"],
      ["none", 5],
      ["none", 5],
      [null, 5],
    ]) {
      const node = await start(A, { state: { limit } });
      await done(node.actions.run(stored));
      expect(await done(node.read(whole))).toEqual({ limit: stored });
    }
  });

  test.each([
    ["nothing", () => {}, true],
    ["a list", (state: any) => void state.tips.list.push(1), false],
    ["a counter", (state: any) => void state.tips.nextId--, false],
    ["a new key", (state: any) => void (state.tips.ada = 0), false],
  ])("follows a rolled-back one only if that has no data: %s", async (_, run, isServed) => {
    const { start, done } = createLab(consensus, { peers: [], actions: { run } });
    const tips = { list: [], nextId: 1, byName: new Map() };
    await done((await start(A, { state: { soup: 10, tips } })).actions.run());
    const ready = done((await start(A, { state: { soup: 10, coupons: [] } })).ready());
    expect(
      await ready.then(
        () => "served",
        ({ code }) => code,
      ),
    ).toBe(isServed ? "served" : "version-mismatch");
  });

  test("does not keep a node whose code does not fit from writing a backup", async () => {
    const { start, done } = createLab(consensus, { peers: [] });
    await done((await start(A, { version: 2 })).actions.buy(1));
    const outdated = await start(A);
    await expect(done(outdated.ready())).rejects.toThrow("upgrade this node");
    await done(outdated.backup("/backup"));
    const restored = await start(A, { version: 2, directory: "/restored" });
    await done(restored.restore("/backup"));
    expect(await done(restored.read(whole))).toEqual({ soup: 9 });
  });
}
