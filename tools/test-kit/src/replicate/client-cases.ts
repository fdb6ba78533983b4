import type { Consensus } from "@quorate/replication/member";
import { expect, test } from "vitest";
import { booking } from "./booking.ts";
import { A, B, buy, C, createLab, D, PEERS, second, soupOf } from "./lab.ts";

const SHOP = { serveClients: true, queries: { soup: soupOf } };
const actionsOf = (events: readonly any[]): unknown[] =>
  events.map(({ kind, action, args }) => (kind === "gap" ? "gap" : [action, ...args]));

export function clientCases(consensus: Consensus): void {
  test("calls are applied in order, queries see them, and errors keep name, message and code", async () => {
    const { startAll, connect, done } = createLab(consensus, { ...booking, serveClients: true });
    await startAll();
    const client = await connect();
    const calls = [client.actions.hold("1A", "ada"), client.actions.hold("1A", "bob")];
    const [, taken] = await done(Promise.allSettled(calls));
    expect(taken).toMatchObject({ reason: { name: "SeatTaken", message: "1A", code: "taken" } });
    expect(await done(client.queries.holderOf("1A"))).toBe("ada");
    expect(client.metrics()).toEqual({ calls: 3, failedCalls: 0, pendingCalls: 0 });
  });

  test.each([0, 4, 8, 12, 16, 20, 24])(
    "a call whose node is cut off after %i ms is applied once, with its result",
    async (afterMs) => {
      const { startAll, connect, done, clock, network } = createLab(consensus, SHOP);
      const nodes = await startAll();
      const client = await connect();
      await done(client.actions.buy(1));
      const call = client.actions.buy(2);
      await clock.advance(afterMs);
      const { address } = nodes.find((node) => node.status().isLeader)!;
      for (const other of [...PEERS, "client-1"])
        if (other !== address) network.partition(address, other);
      expect([await done(call), await done(client.queries.soup())]).toEqual([7, 7]);
    },
  );

  test("a client leaves a node that replies to every call, but only after its timeout", async () => {
    const { startAll, connect, done, replyDelaysMs } = createLab(consensus, SHOP);
    const nodes = await startAll();
    const client = await connect(PEERS, { timeoutMs: 1_000 });
    await done(client.actions.buy(1));
    replyDelaysMs.set(nodes.find((node) => node.status().isLeader)!.address, 1_200);
    await expect(done(client.actions.buy(1))).rejects.toMatchObject({ code: "outcome-unknown" });
    expect(await done(client.actions.buy(1))).toBe(7);
  });

  test("without a majority, a call is unavailable and never applied", async () => {
    const { startAll, start, connect, done, clock } = createLab(consensus, SHOP);
    const [a, b] = await startAll();
    const client = await connect();
    await done(Promise.all([a.stop(), b.stop()]));
    await clock.advance(5_000);
    await expect(done(client.actions.buy(1))).rejects.toMatchObject({ code: "unavailable" });
    await start(A);
    expect(await done(client.queries.soup())).toBe(10);
  });

  test("a client follows a new member and a new version without a failed call", async () => {
    const { startAll, start, connect, done, clock } = createLab(consensus, {
      ...SHOP,
      state: { soup: 1e6 },
    });
    const [a] = await startAll();
    const client = await connect([A]);
    const results: number[] = [];
    let isBuying = true;
    const buying = (async () => {
      // oxlint-disable-next-line no-unmodified-loop-condition
      while (isBuying) results.push(await client.actions.buy(1));
    })();
    await start(D, { peers: undefined, join: A });
    await done(a.leave());
    for (const address of [B, C, D]) {
      await start(address, { ...second, ...(address === D && { peers: undefined, join: B }) });
      await clock.advance(1_000);
    }
    isBuying = false;
    await done(buying);
    expect(results).toEqual(results.map((_, at) => 1e6 - at - 1));
  });

  test("any number of concurrent calls get results of 64 KiB", async () => {
    const actions = { run: () => new Uint8Array(65_536) };
    const { start, connect, done } = createLab(consensus, { ...SHOP, actions });
    await start(A, { peers: [A] });
    const client = await connect([A]);
    const results = await done(
      Promise.all(Array.from({ length: 200 }, () => client.actions.run())),
    );
    expect(new Set(results.map(({ length }) => length))).toEqual(new Set([65_536]));
  });

  test("a query that no node has is rejected without waiting for the timeout", async () => {
    const { startAll, connect, done } = createLab(consensus, SHOP);
    await startAll();
    const client = await connect();
    await expect(done(client.queries.missing())).rejects.toThrow(/^the definition has no query/);
  });

  test("a call that cannot be served fails alone, and says why", async () => {
    const actions = { buy, run: () => new URL("a:b") };
    const { startAll, connect, done } = createLab(consensus, { ...SHOP, actions });
    await startAll();
    const { actions: calls, queries } = await connect();
    const outcomes = await done(
      Promise.allSettled([
        calls.missing(),
        calls.buy(1),
        calls.buy("x".repeat(2 ** 20)),
        calls.run(),
        queries.missing(),
      ]),
    );
    const reason = (code: string, text: string) => ({
      reason: { code, message: expect.stringContaining(text) },
    });
    expect(outcomes).toMatchObject([
      reason("unavailable", 'the action "missing"'),
      { value: 9 },
      reason("too-large", "maxRequestBytes"),
      reason("not-storable", "the result is an instance of URL"),
      reason("unavailable", 'no query "missing"'),
    ]);
  });

  test("nodes serve no clients by default, and no more than maxClients", async () => {
    const { start, connect, done } = createLab(consensus, { peers: [A] });
    await start(A);
    const first = await connect([A]);
    await expect(done(first.actions.buy(1))).rejects.toThrow(
      "starting, stopping, or running without serveClients: true",
    );
    await start(A, { serveClients: { maxClients: 1 } });
    expect(await done(first.actions.buy(1))).toBe(9);
    const other = await connect([A]);
    await expect(done(other.actions.buy(1))).rejects.toMatchObject({ code: "overloaded" });
    await done(first.stop());
    expect(await done(other.actions.buy(1))).toBe(8);
    await expect(first.actions.buy(1)).rejects.toMatchObject({ code: "stopped" });
  });
}

export function listenerCases(consensus: Consensus): void {
  test("a node and a client get each applied action in order, after a first gap", async () => {
    const run = (_state: unknown, list: number[]): void => void list.pop();
    const actions = { ...booking.actions, run };
    const { startAll, connect, done, clock } = createLab(consensus, {
      ...booking,
      actions,
      serveClients: true,
    });
    const [a, b] = await startAll();
    const client = await connect();
    const seen: any[][] = [[], []];
    b.onChange((event) => seen[0]!.push(event), { eachAction: true });
    client.onChange((event) => seen[1]!.push(event), { eachAction: true });
    await clock.advance(100);
    await done(
      Promise.allSettled([
        client.actions.hold("1A", "ada", 1_000),
        client.actions.hold("1A", "bob"),
      ]),
    );
    await done(a.actions.run([1, 2]));
    await clock.advance(2_000);
    expect(actionsOf(seen[0]!)).toEqual([
      "gap",
      ["hold", "1A", "ada", 1_000],
      ["run", [1, 2]],
      ["expire", "1A"],
    ]);
    expect(seen[0]!.slice(2)).toMatchObject([
      { hasChanged: false },
      { hasChanged: true, timer: "1A" },
    ]);
    expect(seen[1]!.slice(1)).toEqual(seen[0]!.slice(1));
  });

  test("a client's listener misses nothing in a failover, and gets a gap for a migration", async () => {
    const { startAll, connect, kill, done, clock } = createLab(consensus, SHOP);
    const nodes = await startAll();
    const client = await connect();
    const seen: any[] = [];
    client.onChange((event) => seen.push(event), { eachAction: true });
    await done(client.queries.soup());
    await clock.advance(100);
    await done(client.actions.buy(1));
    await kill(nodes.find((node) => node.status().isLeader)!.address);
    await done(client.actions.buy(2));
    await clock.advance(3_000);
    expect(actionsOf(seen)).toEqual(["gap", ["buy", 1], ["buy", 2]]);
    await startAll(second);
    await clock.advance(3_000);
    expect(actionsOf(seen).at(-1)).toBe("gap");
  });

  test("a node that lags behind a client does not make it hear an action twice", async () => {
    const lab = createLab(consensus, { ...SHOP, log: { electionTimeoutMs: 4_000 } });
    const { startAll, connect, done, clock, network } = lab;
    const nodes = await startAll();
    const leader = nodes.find((node) => node.status().isLeader)!;
    const lagging = nodes.find((node) => node !== leader)!.address;
    const client = await connect();
    const seen: any[] = [];
    network.partition(lagging, "client-1");
    client.onChange((event) => seen.push(event), { eachAction: true });
    await clock.advance(3_000);
    lab.isolate(lagging);
    await done(leader.actions.buy(1));
    await clock.advance(100);
    network.heal(lagging, "client-1");
    for (const node of PEERS) if (node !== lagging) network.partition(node, "client-1");
    await clock.advance(5_000);
    network.heal();
    await clock.advance(10_000);
    expect(actionsOf(seen)).toEqual(["gap", ["buy", 1]]);
  });

  test("a client that falls behind the history gets a gap", async () => {
    const { start, connect, done, clock, network } = createLab(consensus, {
      ...SHOP,
      actions: { run: () => {} },
    });
    const node = await start(A, { peers: [A] });
    const client = await connect([A]);
    const seen: any[] = [];
    client.onChange((event) => seen.push(event), { eachAction: true });
    await clock.advance(3_000);
    network.partition(A, "client-1");
    for (let count = 0; count < 5; count++) await done(node.actions.run("x".repeat(4e6)));
    network.heal();
    await clock.advance(5_000);
    expect(seen.map(({ kind }) => kind)).toEqual(["gap", "gap"]);
  });
}

export function localReadCases(consensus: Consensus): void {
  test("readLocalBeforeReady serves the stored state without a majority, and no uncommitted call", async () => {
    const { startAll, start, done, isolate } = createLab(consensus);
    const nodes = await startAll();
    const leader = nodes.find((node) => node.status().isLeader)!;
    await done(leader.actions.buy(1));
    isolate(leader.address);
    await expect(done(leader.actions.buy(2))).rejects.toMatchObject({ code: "outcome-unknown" });
    const plain = await start(leader.address);
    expect(() => plain.readLocal(soupOf)).toThrow("not yet caught up");
    const early = await start(leader.address, { readLocalBeforeReady: true });
    expect(early.readLocal(soupOf)).toBe(9);
    await expect(done(early.read(soupOf))).rejects.toMatchObject({ code: "unavailable" });
  });

  test("readLocalBeforeReady serves neither a new node's initial state nor another version's", async () => {
    const { startAll, start, isolate } = createLab(consensus, { readLocalBeforeReady: true });
    const empty = await start(A);
    expect(() => empty.readLocal(soupOf)).toThrow("cannot read the state");
    await startAll();
    isolate(A);
    const upgraded = await start(A, second);
    expect(() => upgraded.readLocal(soupOf)).toThrow("cannot read the state");
  });
}
