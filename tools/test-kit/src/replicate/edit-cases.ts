import type { Consensus } from "@quorate/replication/member";
import { pause } from "@quorate/runtime";
import { expect, test } from "vitest";
import { A, B, C, createLab, type Options, PEERS, second, soupOf } from "./lab.ts";

/** Every `step` gives the same source text, as when a constant or an imported function changes. */
function auction(step: number): Options {
  const run = (state: any, cents: number): number => {
    if (cents % step === 0) throw new RangeError("refused");
    return state.bids.push(cents);
  };
  return { state: { bids: [] }, actions: { run }, queries: { bidsOf }, serveClients: true };
}

function charging(fee: number): Options {
  return { actions: { run: (state: any) => (state.soup += fee) } };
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
        if (outcome === "outcome-unknown" && step !== 2) continue;
        expect(bids.indexOf(cents) + 1).toBe(typeof outcome === "number" ? outcome : 0);
      }
      for (const view of views) expect(view).toEqual(bids.slice(0, view.length));
      const reports = lab.errors.filter(({ message }) => message.includes("increase version"));
      expect(reports.length > 0).toBe(step !== 2);
      expect(reports.length).toBeLessThan(20);
    },
  );

  test("an edited follower that takes calls leaves the others in sync", async () => {
    const { startAll, start, done, clock, isolate, errors } = createLab(consensus, charging(1));
    const nodes = await startAll();
    const { address } = nodes.find((node) => !node.status().isLeader)!;
    const canary = await start(address, charging(2));
    for (let call = 0; call < 3; call++) {
      await expect(done(canary.actions.run())).rejects.toMatchObject({ code: "outcome-unknown" });
      await clock.advance(600);
    }
    isolate(address);
    for (const node of nodes.filter((each) => each.address !== address))
      expect(await done(node.read(soupOf))).toBe(13);
    expect(errors.filter(({ message }) => !message.startsWith(address))).toEqual([]);
  });

  test("a follower's results do not wait for the leader's periodic checkpoint", async () => {
    const { startAll, done, clock, start } = createLab(consensus, charging(1));
    const { address } = (await startAll()).find((node) => !node.status().isLeader)!;
    const follower = await start(address);
    await clock.advance(1_500);
    const startMs = clock.now();
    for (let call = 0; call < 10; call++) await done(follower.actions.run());
    expect(clock.now() - startMs).toBeLessThan(400);
  });

  /** Restarts two nodes with another `fee`. Each part of a transfer takes `parts.delayMs`. */
  async function deployToTwo(keepsLeader: boolean, fee: number) {
    const parts = { count: 0, delayMs: 0 };
    const createNode: Consensus["createNode"] = (options, dependencies) => {
      const node = consensus.createNode(options, dependencies);
      const propose = node.propose.bind(node);
      node.propose = async (command, ...rest) => {
        if (Buffer.from(command).includes("frame")) {
          parts.count++;
          await pause(lab.clock, parts.delayMs);
        }
        return propose(command, ...rest);
      };
      return node;
    };
    const lab = createLab({ ...consensus, createNode }, charging(1));
    const nodes = await lab.startAll();
    const last = nodes.find((node) => node.status().isLeader === keepsLeader)!;
    const others = [];
    for (const address of PEERS.filter((peer) => peer !== last.address)) {
      others.push(await lab.start(address, charging(fee)));
      await lab.done(others.at(-1)!.ready());
    }
    return { ...lab, parts, last, others };
  }

  test.each([
    [true, 1, 0],
    [true, 4, 0],
    [true, 4, 300],
    [false, 4, 0],
  ])(
    "the only replica in sync hands its state over (leader: %s, %i calls, stop after %i ms)",
    async (isLeader, calls, ms) => {
      const { last, others, done, clock } = await deployToTwo(isLeader, 2);
      for (let call = 0; call < calls; call++) {
        await done(Promise.all(others.map((node) => node.ready())));
        await done(Promise.allSettled([last.actions.run()]));
      }
      const soup = await done(last.read(soupOf));
      await clock.advance(ms);
      await done(last.stop());
      for (const node of others) expect(await done(node.read(soupOf))).toBe(soup);
    },
  );

  test("the only replica in sync hands its state over after it crashed during a copy", async () => {
    const { last, others, done, clock, parts, isolate, kill, heal, start } = await deployToTwo(
      true,
      2,
    );
    parts.delayMs = 60_000;
    await done(last.actions.run());
    await clock.advance(300);
    isolate(last.address);
    await kill(last.address);
    heal();
    parts.delayMs = 0;
    const restarted = await start(last.address);
    await done(restarted.ready());
    expect(restarted.explain().join()).toContain("suspended");
    await done(restarted.stop());
    for (const node of others) expect(await done(node.read(soupOf))).toBe(11);
  });

  test("a stop copies nothing and waits for no silent member if another is in sync", async () => {
    const { last, others, done, clock, parts, isolate } = await deployToTwo(false, 1);
    const stopped = [last, ...others].filter((node) => !node.status().isLeader);
    await done(last.actions.run());
    isolate(stopped[1]!.address);
    parts.count = 0;
    const startMs = clock.now();
    await done(stopped[0]!.stop());
    expect(parts.count).toBe(0);
    expect(clock.now() - startMs).toBeLessThan(50);
  });

  test.each([
    [true, 3_000],
    [false, 3_000],
    [true, 60_000],
    [false, 60_000],
  ])(
    "a stopping sender leaves no transfer open (leader: %s, %i ms per part)",
    async (isLeader, ms) => {
      const { last, others, done, clock, parts } = await deployToTwo(isLeader, 1);
      parts.delayMs = ms;
      void Promise.allSettled([last.repair()]);
      await clock.advance(300);
      expect(others[0]!.explain().join()).toContain("suspended");
      const startMs = clock.now();
      await done(last.stop());
      await done(others[0]!.actions.run());
      expect(clock.now() - startMs).toBeLessThan(Math.min(ms, 7_000) + 1_500);
    },
  );

  test("an action that calls Math.random neither delays repairs nor prolongs confirming", async () => {
    const run = (state: any): void => void (state.soup = Math.random());
    const { startAll, start, done, clock, blockedMs } = createLab(consensus, { actions: { run } });
    const [a, b] = await startAll();
    const nodes = [a, b, await start(C)];
    await done(nodes[2]!.ready());
    await clock.advance(100);
    for (const address of PEERS) blockedMs.set(address, 300_000);
    for (let call = 0; call < 6; call++) {
      await done(Promise.allSettled([a.actions.run()]));
      await done(Promise.all(nodes.map((node) => node.ready({ timeoutMs: 2_000 }))));
    }
    for (const address of PEERS) blockedMs.set(address, 600_000);
    expect(nodes.map((node) => node.metrics().isConfirming)).toEqual([0, 0, 0]);
  });

  test.each([
    ["once if its confirmation is slow", false],
    ["again if its node is cut off before the confirmation", true],
  ])("a client's query runs %s", async (_, isCutOff) => {
    const createNode: Consensus["createNode"] = (options, dependencies) => {
      const node = consensus.createNode(options, dependencies);
      const propose = node.propose.bind(node);
      node.propose = async (command, ...rest) => {
        if (Buffer.from(command).includes("checkpoint")) await pause(lab.clock, 6_000);
        return propose(command, ...rest);
      };
      return node;
    };
    const lab = createLab(
      { ...consensus, createNode },
      { serveClients: true, confirmResults: "always" },
    );
    const runs: string[] = [];
    const start = (address: string) =>
      lab.start(address, { queries: { run: () => runs.push(address) } });
    const nodes = [await start(A), await start(B), await start(C)];
    await lab.done(Promise.all(nodes.map((node) => node.ready())));
    const client = await lab.connect();
    const call = Promise.allSettled([nodes[0]!.actions.buy(1)]);
    await lab.clock.advance(100);
    const query = client.queries.run();
    await lab.clock.advance(100);
    if (isCutOff) lab.isolate(runs[0]!);
    await lab.done(Promise.all([call, query]));
    expect(runs.length > 1).toBe(isCutOff);
  });

  test("confirmResults detects an edit after a crash that directly follows a result", async () => {
    const lab = createLab(consensus, { peers: [], confirmResults: "always" });
    await lab.done((await lab.start(A, auction(2))).actions.run(3));
    await lab.kill(A);
    await expect(lab.done((await lab.start(A, auction(3))).ready())).rejects.toThrow(
      "increase version",
    );
  });

  test.each([
    ["the same source", {}, 0],
    ["another source", { actions: { buy: () => {} } }, 1],
  ])(
    "results wait after a restart with %s, for as long as code may differ",
    async (_, code, later) => {
      const { startAll, start, done, blockedMs } = createLab(consensus);
      const [a] = await startAll();
      expect(a.metrics().isConfirming).toBe(0);
      await done((await start(B, code)).ready());
      await done(a.ready());
      expect(a.metrics().isConfirming).toBe(1);
      blockedMs.set(A, 600_000);
      expect(a.metrics().isConfirming).toBe(later);
    },
  );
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
