import type { Consensus } from "@quorate/replication/member";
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
    const renamed = await start(A, { state: { stew: 10 }, migrate: whole });
    await expect(done(renamed.ready())).rejects.toMatchObject({
      code: "version-mismatch",
      message: expect.stringContaining('gained "stew" and lost "soup" without a new version'),
    });
    expect([renamed.health().isCaughtUp, await done(b.read(whole))]).toEqual([false, { soup: 10 }]);
    const both = await start(A, { state: { soup: 10, stew: 1 } });
    expect(await done(both.read(whole))).toEqual({ soup: 10, stew: 1 });
  });

  test("is added beside the properties that actions have created", async () => {
    const run = (state: any): void => void (state.extra = 5);
    const { start, done } = createLab(consensus, { peers: [] });
    await done((await start(A, { actions: { run } })).actions.run());
    expect(await done((await start(A, WITH_TIPS)).actions.run(1))).toBe(1);
  });

  test("is added again after a migration has dropped it", async () => {
    const { start, done } = createLab(consensus, { peers: [] });
    await done((await start(A, WITH_TIPS)).actions.run(5));
    await done((await start(A, { version: 2, migrate: ({ soup }) => ({ soup }) })).ready());
    expect(await done((await start(A, { ...WITH_TIPS, version: 3 })).actions.run(1))).toBe(1);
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

  test("has its initial value in a local read before the node is ready", async () => {
    const { startAll, start, isolate } = createLab(consensus);
    await startAll();
    isolate(B);
    const node = await start(B, { ...WITH_TIPS, readLocalBeforeReady: true });
    expect(node.readLocal(whole)).toEqual({ soup: 10, tipCents: 0 });
  });
}
