import { randomUUID } from "node:crypto";
import type { Consensus } from "@quorate/replication/member";
import { withIdempotencyKey } from "@quorate/replication/replicate";
import { pause } from "@quorate/runtime";
import { expect, test } from "vitest";
import { A, B, buy, createLab, type Node, PEERS, SoldOut, soupOf } from "./lab.ts";

type Lab = ReturnType<typeof createLab>;

const roles = (nodes: readonly Node[]): { leader: Node; followers: Node[] } => ({
  leader: nodes.find((node) => node.status().isLeader)!,
  followers: nodes.filter((node) => !node.status().isLeader),
});

/** Keeps each node selling until the result is called. That resolves to the number of sales. */
function load(lab: Lab, nodes: readonly Node[]): () => Promise<number> {
  const work = { isOver: false, sales: 0 };
  const loops = nodes.map(async (node) => {
    while (!work.isOver) await node.actions.buy(1).then(() => work.sales++);
  });
  return async () => {
    work.isOver = true;
    await lab.done(Promise.all(loops));
    return work.sales;
  };
}

/** Starts three nodes, and records the size of each entry that they propose. */
async function startMeasured(consensus: Consensus, options: Parameters<Lab["start"]>[1]) {
  const sizes: number[] = [];
  const createNode: Consensus["createNode"] = (settings, dependencies) => {
    const node = consensus.createNode(settings, dependencies);
    const propose = node.propose.bind(node);
    node.propose = (command, ...rest) => {
      if (rest[0]?.forward) sizes.push(command.length);
      return propose(command, ...rest);
    };
    return node;
  };
  const lab = createLab({ ...consensus, createNode }, options);
  const nodes = await lab.startAll();
  await lab.clock.advance(1_000);
  sizes.length = 0;
  return { ...lab, ...roles(nodes), nodes, sizes };
}

export function roundCases(consensus: Consensus): void {
  test("a random result is the one that the cluster keeps, after one commit and a crash of all", async () => {
    const run = (state: any): string => state.ids[state.ids.push(randomUUID()) - 1];
    const options = { state: { ids: [] }, actions: { run }, serveClients: true };
    const { nodes, sizes, connect, done, kill, startAll } = await startMeasured(consensus, options);
    const ids: string[] = [];
    for (const caller of [...nodes, await connect()]) ids.push(await done(caller.actions.run()));
    expect(sizes).toHaveLength(4);
    for (const address of PEERS) await kill(address);
    for (const node of await startAll({ actions: {} }))
      expect(await done(node.read((state) => state.ids))).toEqual(ids);
  });

  test("a rejected call has its own error on every node, with the fields that it saw", async () => {
    class Short extends Error {
      readonly #left: number;
      constructor(left: number) {
        super(`refused at ${Math.random()}`);
        this.#left = left;
      }
      get left(): number {
        return this.#left;
      }
    }
    function run(this: any, state: any, order: { count: number }): number {
      const { count } = order;
      order.count = 0;
      if (count > state.soup) throw new Short(this.cancel("sale") ? state.soup : -1);
      this.schedule("sale", this.now + 1e9, "buy");
      return (state.soup -= count);
    }
    const { startAll, done } = createLab(consensus, { actions: { buy, run } });
    for (const node of await startAll()) {
      const soup = await done(node.read(soupOf));
      const calls = [1, 99, 1].map((count) => node.actions.run({ count }).catch((error) => error));
      const [, error, left] = await done(Promise.all(calls));
      expect([error instanceof Short, error.left, left]).toEqual([true, soup - 1, soup - 2]);
    }
  });

  test("an error that only the leader's code throws arrives with its name and fields", async () => {
    const { start, done } = createLab(consensus);
    const nodes: Node[] = [];
    for (const address of PEERS) {
      const run = (state: any): void => {
        state.soup = 0;
        if (nodes[0]!.status().leader === address)
          throw Object.assign(new RangeError("closed"), { until: 9 });
      };
      nodes.push(await start(address, { actions: { run } }));
    }
    await done(Promise.all(nodes.map((node) => node.ready())));
    const [follower] = roles(nodes).followers;
    const error = { name: "RangeError", message: "closed", until: 9 };
    await expect(done(follower!.actions.run())).rejects.toMatchObject(error);
    expect(await done(follower!.read(soupOf))).toBe(10);
  });

  test("a refusal in the log has no paths of the installation, which would change a seed's run", async () => {
    const run = (state: any): void => void (state.text = "x".repeat(20_000));
    const options = { actions: { buy, run }, quotaBytes: 10_000, serveClients: true };
    const { startAll, connect, done } = createLab(consensus, options);
    await startAll();
    const client = await connect();
    const { actions } = withIdempotencyKey(client, "key");
    await done(actions.buy(1));
    for (const [call, code] of [
      [client.actions.run, "no-space"],
      [actions.run, "key-reused"],
    ]) {
      const stack = expect.stringMatching(/^.+\n +at action "run" \(replicated state\)$/);
      await expect(done(call())).rejects.toMatchObject({ code, stack });
    }
  });

  test.each([
    ["a class instance", () => new SoldOut(), "not-storable"],
    ["over 8 MiB", () => new Uint8Array(9 * 2 ** 20), "too-large"],
  ])(
    "a result that is %s reaches every node, and rolls a client's call back",
    async (_, make, code) => {
      const run = (state: any, order: number[]): unknown => (buy(state, order.pop()!), make());
      const lab = createLab(consensus, { actions: { buy, run }, serveClients: true });
      const nodes = await lab.startAll();
      const calls = nodes.flatMap(({ actions }) => [actions.buy(1), actions.run([1])]);
      const results = await lab.done(Promise.all(calls));
      expect(results.filter((result) => result instanceof make().constructor)).toHaveLength(3);
      const client = await lab.connect();
      await expect(lab.done(client.actions.run([1]))).rejects.toMatchObject({ code });
      expect(await lab.done(nodes[0].read(soupOf))).toBe(4);
    },
  );

  test("writes beyond maxCommandBytes are applied whole, also by a node that restarts", async () => {
    const run = (state: any, id: number): void => void (state.file = Buffer.alloc(2e6, id));
    const options = { actions: { run }, log: { maxCommandBytes: 600_000 } };
    const { followers, nodes, sizes, done, start, kill } = await startMeasured(consensus, options);
    await done(Promise.all(nodes.map((node) => node.actions.run(7))));
    expect(Math.max(...sizes)).toBeLessThanOrEqual(600_000);
    await kill(followers[0]!.address);
    const restarted = await start(followers[0]!.address);
    expect(await done(restarted.read(({ file }) => file.equals(Buffer.alloc(2e6, 7))))).toBe(true);
  });

  test("writes beyond the limit are rolled back and refused, and the node starts again", async () => {
    const run = (state: any): void => {
      state.soup = 0;
      state.rows = Array.from({ length: 1_000 }).fill("x".repeat(2 ** 20));
    };
    const { start, kill, done } = createLab(consensus, { peers: [], actions: { buy, run } });
    const { actions } = await start(A);
    expect(await done(Promise.allSettled([actions.run(), actions.buy(1)]))).toMatchObject([
      {
        reason: { code: "too-large", message: expect.stringContaining("the writes of this call") },
      },
      { value: 9 },
    ]);
    await kill(A);
    expect(await done((await start(A)).read((state) => state))).toEqual({ soup: 9 });
  });

  test("calls that together write more than a batch holds are all applied, once and in order", async () => {
    const run = (state: any, order: number[]): number => {
      state.file = new Uint8Array(1.5e6);
      return state.ids.push(order.pop());
    };
    const options = { state: { ids: [] }, actions: { run }, serveClients: true };
    const { leader, followers, sizes, connect, done } = await startMeasured(consensus, options);
    const ids = Array.from({ length: 21 }, (_, at) => at + 1);
    for (const [at, { actions }] of [leader, followers[0]!, await connect()].entries()) {
      const own = ids.slice(7 * at, 7 * at + 7);
      expect(await done(Promise.all(own.map((id) => actions.run([id]))))).toEqual(own);
    }
    expect(await done(leader.read((state) => state.ids))).toEqual(ids);
    expect(Math.max(...sizes)).toBeLessThan(5e6);
  });

  test("a follower's large results stay out of the log", async () => {
    const run = (state: any): Uint8Array => new Uint8Array(1e6).fill(buy(state, 1));
    const { followers, sizes, done } = await startMeasured(consensus, { actions: { run } });
    for (const left of [9, 8]) expect((await done(followers[0]!.actions.run()))[0]).toBe(left);
    expect(Math.max(...sizes)).toBeLessThan(1_000);
  });

  test("a new action on a follower is not starved by a busy leader", async () => {
    const lab = createLab(consensus, { state: { soup: 1e6 } });
    const { leader, followers } = roles(await lab.startAll());
    const edited = await lab.start(followers[0]!.address, { actions: { buy, run: buy } });
    await lab.done(edited.ready());
    const finish = load(lab, [leader, followers[1]!]);
    await lab.clock.advance(50);
    const startMs = lab.clock.now();
    for (let call = 0; call < 5; call++) await lab.done(edited.actions.run(1));
    expect(lab.clock.now() - startMs).toBeLessThan(900);
    expect(edited.metrics().overtakenRounds).toBeGreaterThan(0);
    const sales = 5 + (await finish());
    expect(await lab.done(leader.read(soupOf))).toBe(1e6 - sales);
  });

  test("an action that blocks its own node for longer than the timeout resolves", async () => {
    const lab = createLab(consensus, { peers: [], timeoutMs: 1_000 });
    const run = (state: any): number => (lab.blockedMs.set(A, 5_000), buy(state, 1));
    expect(await lab.done((await lab.start(A, { actions: { run } })).actions.run())).toBe(9);
  });

  test("a hold whose node has died suspends calls only for its duration", async () => {
    let holder: string | undefined;
    const createNode: Consensus["createNode"] = (settings, dependencies) => {
      const node = consensus.createNode(settings, dependencies);
      const propose = node.propose.bind(node);
      node.propose = async (command, ...rest) => {
        const outcome = await propose(command, ...rest);
        const isHold = rest[0]?.forward && Buffer.from(command.subarray(0, 20)).includes("hold");
        if (isHold && node.status().role !== "leader") lab.isolate((holder = node.status().nodeId));
        return outcome;
      };
      return node;
    };
    const lab = createLab({ ...consensus, createNode }, { state: { soup: 1e6 } });
    const { leader, followers } = roles(await lab.startAll());
    const edited = await lab.start(followers[0]!.address, { actions: { buy, run: buy } });
    const finish = load(lab, [leader]);
    await lab.done(edited.ready());
    void Promise.allSettled([edited.actions.run(1).then(() => edited.actions.run(1))]);
    await lab.clock.advance(200);
    expect(holder).toBe(edited.address);
    const startMs = lab.clock.now();
    await finish();
    expect(lab.clock.now() - startMs).toBeGreaterThan(500);
    expect(lab.clock.now() - startMs).toBeLessThan(1_100);
    lab.heal();
  });

  test("calls of concurrent clients share a round, and each is applied once", async () => {
    const options = { state: { soup: 1_000 }, serveClients: true };
    const { sizes, connect, done, clock } = await startMeasured(consensus, options);
    const clients = [];
    for (let count = 0; count < 20; count++) clients.push(await connect([A, B]));
    const left = await done(
      Promise.all(
        clients.map(async ({ actions }, at) => (await pause(clock, at % 2), actions.buy(1))),
      ),
    );
    expect(new Set(left).size).toBe(20);
    expect(Math.min(...left)).toBe(980);
    expect(sizes.length).toBeLessThan(10);
  });
}
