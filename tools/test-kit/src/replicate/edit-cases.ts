import type { Consensus } from "@quorate/replication/member";
import { subscribe } from "@quorate/replication/replicate";
import { pause } from "@quorate/runtime";
import { expect, test } from "vitest";
import { A, B, buy, C, createLab, type Options, PEERS, second, soupOf } from "./lab.ts";

function auction(step: number): Options {
  const run = (state: any, cents: number): number => {
    if (cents % step === 0) throw new RangeError("refused");
    return state.bids.push(cents);
  };
  return { state: { bids: [] }, actions: { run }, queries: { bidsOf }, serveClients: true };
}

const bidsOf = (state: { bids: number[] }): number[] => state.bids;

export function editCases(consensus: Consensus): void {
  test.each([
    ["stop", 3, 60],
    ["kill", 3, 150],
    ["stop", 2, 100],
  ])(
    "results are true through a rolling %s, from rule 2 to %i, with calls every %i ms",
    async (end, step, ms) => {
      const lab = createLab(consensus, auction(2));
      const nodes = await lab.startAll();
      const client = await lab.connect();
      const outcomes = new Map<number, number | string>();
      const views: number[][] = [];
      const load = { isOn: true, cents: 0 };
      const callers = [0, 1, 2, 3].map(async (at) => {
        for (; load.isOn; await pause(lab.clock, ms)) {
          const caller: any = nodes[at] ?? client;
          const cents = ++load.cents;
          const call = caller.actions.run(cents).catch((error: any) => error.code ?? "refused");
          views.push(await caller.queries.bidsOf().catch(() => []));
          outcomes.set(cents, await call);
        }
      });
      for (const [at, address] of PEERS.entries()) {
        if (end === "kill") await lab.kill(address);
        nodes[at] = await lab.start(address, auction(step));
        await lab.clock.advance(1_500);
        while (!nodes.every((node) => node.health().isCaughtUp)) await lab.clock.advance(5);
      }
      load.isOn = false;
      await lab.done(Promise.all(callers));
      const bids = await lab.done(nodes[0].read(bidsOf));
      for (const [cents, outcome] of outcomes) {
        if (outcome === "outcome-unknown" && end === "kill") continue;
        expect(bids.indexOf(cents) + 1).toBe(typeof outcome === "number" ? outcome : 0);
      }
      for (const view of views) expect(view).toEqual(bids.slice(0, view.length));
      expect(lab.errors.filter(({ message }) => !message.includes("is dead"))).toEqual([]);
    },
  );

  test("a node that returns without an action has its effect", async () => {
    const { startAll, start, done } = createLab(consensus);
    const [a, b] = await startAll({ actions: { run: (state: any) => (state.soup = 50) } });
    await done(b.stop());
    await done(a.actions.run());
    expect(await done((await start(B)).read(soupOf))).toBe(50);
  });

  test("an edit does not rewrite history after a crash", async () => {
    const { start, kill, done } = createLab(consensus, { peers: [] });
    await done((await start(A, auction(2))).actions.run(3));
    await kill(A);
    expect(await done((await start(A, auction(3))).read(bidsOf))).toEqual([3]);
  });

  test("a subscriber gets a gap for a change by a leader without events", async () => {
    const { startAll, start, done, clock } = createLab(consensus);
    const { address } = (await startAll()).find((node) => !node.status().isLeader)!;
    const emitting = function (this: any, state: any, count: number): void {
      this.emit("soup", buy(state, count));
    };
    const node = await start(address, { events: {}, actions: { buy: emitting } } as Options);
    const kinds: string[] = [];
    subscribe(node, "soup", ({ kind }) => void kinds.push(kind));
    await clock.advance(2_000);
    await done(node.actions.buy(1));
    await clock.advance(500);
    expect(kinds).toEqual(["gap", "gap"]);
  });
}

export function newVersionCases(consensus: Consensus): void {
  test("a version without migrate is rolled out under load without copying the state", async () => {
    let bytes = 0;
    const createNode: Consensus["createNode"] = (options, dependencies) => {
      const node = consensus.createNode(options, dependencies);
      const propose = node.propose.bind(node);
      node.propose = (command, ...rest) => {
        bytes += command.length;
        return propose(command, ...rest);
      };
      return node;
    };
    const lab = createLab(
      { ...consensus, createNode },
      { state: { soup: 1_000, menu: "x".repeat(100_000) }, serveClients: true },
    );
    const nodes = await lab.startAll();
    const client = await lab.connect();
    expect(bytes).toBeGreaterThan(100_000);
    bytes = 0;
    for (const [at, address] of PEERS.entries()) {
      nodes[at] = await lab.start(address, { version: 2 });
      for (let call = 0; call < 40; call++) await lab.done(client.actions.buy(1));
      expect(nodes[at].health().isCaughtUp).toBe(true);
    }
    for (const node of nodes) expect(await lab.done(node.read(soupOf))).toBe(880);
    expect(bytes).toBeLessThan(100_000);
  });

  /** The migration cuts its node off for `durationMs`, as a blocked event loop does. */
  async function migrateSlowly(durationMs: number, leaderTurn: number) {
    const lab = createLab(consensus, {
      timeoutMs: 1e6,
      log: { heartbeatMs: 500, electionTimeoutMs: 2_000 },
    });
    const nodes = await lab.startAll();
    const { leader } = nodes[0].status();
    const order = [A, B, C]
      .filter((address) => address !== leader)
      .toSpliced(leaderTurn, 0, leader!);
    const runs: string[] = [];
    const upgrade = (address: string) =>
      lab.start(address, {
        ...second,
        migrate(stock) {
          runs.push(address);
          lab.blockedMs.set(address, (lab.blockedMs.get(address) ?? 0) + durationMs);
          if (runs.length > 1) {
            lab.isolate(address);
            lab.clock.setTimer(durationMs, lab.heal);
          }
          return { stock };
        },
      });
    const first = await upgrade(order[0]!);
    while (!first.health().isCaughtUp) await lab.clock.advance(100);
    return { ...lab, runs, upgrade, order, upgraded: [first, await upgrade(order[1]!)] };
  }

  test.each([
    [3_000, 0],
    [15_000, 1],
    [15_000, 2],
    [100_000, 0],
  ])(
    "a migration of %i ms runs once after its trial, with the leader in turn %i",
    async (ms, turn) => {
      const { upgraded, runs, clock } = await migrateSlowly(ms, turn);
      await clock.advance(ms + 8_000);
      expect([runs.length, ...upgraded.map((node) => node.status().version)]).toEqual([2, 2, 2]);
    },
  );

  test("a node that dies in a slow migration is replaced", async () => {
    const { runs, clock, kill, upgrade, order } = await migrateSlowly(12_000, 2);
    while (runs.length < 2) await clock.advance(100);
    await kill(runs[1]!);
    const last = await upgrade(order[2]!);
    await clock.advance(60_000);
    expect(last.status().version).toBe(2);
  });
}
