import type { Consensus } from "@quorate/replication/member";
import { pause } from "@quorate/runtime";
import { expect, test } from "vitest";
import { A, B, buy, C, createLab, type Node, PEERS, second, SoldOut, soupOf } from "./lab.ts";

const STOCK = 1_000_000;

export function deploymentCases(consensus: Consensus): void {
  /** A cluster in which each node that is passed to `load` sells soup until it stops. */
  async function underLoad() {
    // No call times out, so each rejection is one that the node made without waiting.
    const lab = createLab(consensus, { state: { soup: STOCK }, timeoutMs: 1e9 });
    const nodes = await lab.startAll();
    const sales = new Map<Node, number>();
    const codes = new Set<string>();
    const loops: Promise<void>[] = [];
    let isFinished = false;
    const sell = async (node: Node, action: "buy" | "run"): Promise<void> => {
      while (node.health().isAlive) {
        if (isFinished) return;
        await node.actions[action](1).then(
          () => sales.set(node, (sales.get(node) ?? 0) + 1),
          (error) => error.code !== "stopped" && codes.add(error.code),
        );
        await pause(lab.clock, 10);
      }
    };
    const load = (node: Node, action: "buy" | "run" = "buy"): void =>
      void loops.push(sell(node, action));
    /** Stops the load, and returns the stock that must be left. */
    const finish = async (): Promise<number> => {
      isFinished = true;
      await lab.done(Promise.all(loops));
      return [...sales.values()].reduce((left, sold) => left - sold, STOCK);
    };
    for (const node of nodes) load(node);
    return { ...lab, nodes, sales, codes, load, finish };
  }

  test("adding an action fails no call and starves no node", async () => {
    const { nodes, start, load, finish, done, clock, sales, codes, errors } = await underLoad();
    for (const [at, address] of PEERS.entries()) {
      nodes[at] = await start(address, { actions: { buy, run: buy } });
      load(nodes[at], "run");
      await clock.advance(500);
      const before = new Map(sales);
      await clock.advance(1_500);
      for (const node of nodes) expect(sales.get(node)).toBeGreaterThan(before.get(node) ?? 0);
    }
    const left = await finish();
    expect(await done(nodes[0].read(soupOf))).toBe(left);
    expect([...codes, ...errors]).toEqual([]);
  });

  test("an action that other nodes do not have keeps its order, errors and onChange", async () => {
    const { startAll, start, done } = createLab(consensus);
    const [, b] = await startAll();
    const { actions } = await start(A, { actions: { buy, run: buy } });
    const changes: string[] = [];
    b.onChange((change) => changes.push(...change.actions));
    await expect(done(actions.run(99))).rejects.toThrow(SoldOut);
    expect(await done(Promise.all([actions.run(1), actions.buy(2)]))).toEqual([9, 7]);
    expect(await done(b.read(soupOf))).toBe(7);
    expect(changes).toEqual(["run", "buy"]);
  });

  test("a new version passes the probes at every step, and rejected calls are safe to retry", async () => {
    const { nodes, start, load, finish, done, clock, codes, errors } = await underLoad();
    for (const [at, address] of PEERS.entries()) {
      nodes[at] = await start(address, second);
      load(nodes[at]);
      await clock.advance(2_000);
      expect(nodes.map((node) => node.health().isCaughtUp)).toEqual([true, true, true]);
    }
    const left = await finish();
    expect(await done(nodes[0].read((state) => state.stock.soup))).toBe(left);
    expect([...codes, ...errors]).toEqual(["unavailable", "version-mismatch"]);

    const rolledBack = await start(C);
    await expect(done(rolledBack.ready())).rejects.toMatchObject({ code: "version-mismatch" });
    await clock.advance(500);
    expect(rolledBack.health().isCaughtUp).toBe(false);
  });

  test.each([
    ["is missing", undefined],
    ["throws", (state: any) => buy(state, 2 * STOCK)],
  ])("a migration that %s stops the deployment at its first node", async (_, migrate) => {
    const { start, finish, done, clock, codes, warnings } = await underLoad();
    const a = await start(A, { ...second, migrate });
    for (let probe = 0; probe < 200; probe++) {
      expect(a.health()).toEqual({ isAlive: true, isCaughtUp: false });
      await clock.advance(10);
    }
    expect(warnings("QUORATE_MIGRATION_FAILED")).toEqual(a.explain());
    expect(a.explain()[0]).toContain("cannot migrate");
    const left = await finish();
    expect(await done((await start(A)).read(soupOf))).toBe(left);
    expect([...codes]).toEqual([]);
  });

  test("an upgraded node fails the probe until its trial migration has passed", async () => {
    const { startAll, start, clock } = createLab(consensus);
    await startAll();
    const probes: boolean[] = [];
    const probe = (): number => probes.push(a.health().isCaughtUp);
    const migrate = (state: object): object => {
      probe();
      return { stock: state };
    };
    const a: Node = await start(A, { ...second, migrate });
    await clock.advance(2_000);
    probe();
    expect(probes).toEqual([false, true]);
  });

  test("ready() waits for a deployment, and so does a call once a majority has started", async () => {
    const { startAll, start, done } = createLab(consensus);
    await startAll();
    const a = await start(A, second);
    const ready = a.ready();
    await expect(done(a.actions.buy(1))).rejects.toMatchObject({ code: "unavailable" });
    await expect(done(a.read(soupOf))).rejects.toMatchObject({ code: "unavailable" });
    expect(a.metrics()).toMatchObject({
      calls: 1,
      failedCalls: 1,
      stateVersion: 1,
      codeVersion: 2,
    });
    await start(B, second);
    expect(await done(Promise.all([a.actions.buy(1), ready]))).toEqual([9, undefined]);
  });

  test("calls succeed right after all nodes have restarted with a new version", async () => {
    const { startAll, start, done } = createLab(consensus);
    await done(Promise.all((await startAll()).map((node) => node.stop())));
    const calls: Promise<number>[] = [];
    for (const address of PEERS) calls.push((await start(address, second)).actions.buy(1));
    expect(new Set(await done(Promise.all(calls)))).toEqual(new Set([9, 8, 7]));
  });
}
