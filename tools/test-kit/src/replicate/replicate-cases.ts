import type { Consensus } from "@quorate/replication/member";
import { replicateInMemoryWith } from "@quorate/replication/replicate/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import { backupCases } from "./backup-cases.ts";
import { clientCases, listenerCases, localReadCases } from "./client-cases.ts";
import { clientErrorCases, listenerOptionCases, signalCases } from "./client-option-cases.ts";
import { clockCases } from "./clock-cases.ts";
import { deploymentCases } from "./deployment-cases.ts";
import { inMemoryCases } from "./in-memory-cases.ts";
import { editCases, newVersionCases } from "./edit-cases.ts";
import { keyCases } from "./key-cases.ts";
import { A, B, buy, C, createLab, D, type Node, PEERS, second, SoldOut, soupOf } from "./lab.ts";
import { membershipCases } from "./membership-cases.ts";
import { propertyCases } from "./property-cases.ts";
import { rehearsalCases } from "./rehearsal-cases.ts";
import { restartCases } from "./restart-cases.ts";
import { roundCases } from "./round-cases.ts";
import { scheduledBackupCases } from "./scheduled-backup-cases.ts";
import { stopCases } from "./stop-cases.ts";
import { timerCases } from "./timer-cases.ts";
import { topicCases } from "./topic-cases.ts";
import { transferCases } from "./transfer-cases.ts";

/** Declares the tests of `replicate()` on one algorithm. */
export function replicateCases(consensus: Consensus): void {
  describe("calls", () => {
    callCases(consensus);
  });
  describe("rounds", () => {
    roundCases(consensus);
  });
  describe("idempotency keys", () => {
    keyCases(consensus);
  });
  describe("edited actions", () => {
    editCases(consensus);
  });
  describe("a new property of the state", () => {
    propertyCases(consensus);
  });
  describe("versions", () => {
    versionCases(consensus);
    newVersionCases(consensus);
  });
  describe("rolling deployments", () => {
    deploymentCases(consensus);
  });
  describe("a copy of the state", () => {
    transferCases(consensus);
  });
  stopCases(consensus);
  describe("restarts", () => {
    restartCases(consensus);
  });
  describe("clocks", () => {
    clockCases(consensus);
  });
  describe("backups", () => {
    backupCases(consensus);
  });
  describe("scheduled backups", () => {
    scheduledBackupCases(consensus);
  });
  describe("members", () => {
    membershipCases(consensus);
  });
  describe("clients", () => {
    clientCases(consensus);
    clientErrorCases(consensus);
    signalCases(consensus);
  });
  describe("timers", () => {
    timerCases(consensus);
  });
  describe("listeners of each action", () => {
    listenerCases(consensus);
    listenerOptionCases(consensus);
  });
  describe("topics", () => {
    topicCases(consensus);
  });
  describe("local reads", () => {
    localReadCases(consensus);
  });
  describe("test time", () => {
    inMemoryCases(consensus);
  });
  describe("a rehearsed migration", () => {
    rehearsalCases(consensus);
  });
  describe("lifecycle", () => {
    lifecycleCases(consensus);
  });
}

function callCases(consensus: Consensus): void {
  test("a call on any node is applied once, in order, and is visible to reads everywhere", async () => {
    const { startAll, done } = createLab(consensus);
    const [a, b, c] = await startAll();
    expect(await done(Promise.all([1, 2, 3].map((n) => b.actions.buy(n))))).toEqual([9, 7, 4]);
    expect(b.readLocal(soupOf)).toBe(4);
    expect(await done(Promise.all([a.read(soupOf), c.read(soupOf)]))).toEqual([4, 4]);
  });

  test("an action that throws rejects only its call, with its own error, and changes nothing", async () => {
    const { startAll, done } = createLab(consensus);
    const [a, b] = await startAll();
    const outcomes = await done(Promise.allSettled([1, 99, 2].map((n) => a.actions.buy(n))));
    expect(outcomes).toMatchObject([{ value: 9 }, { reason: expect.any(SoldOut) }, { value: 7 }]);
    expect(await done(b.read(soupOf))).toBe(7);
  });

  test("arguments are copied at the call, keep their types, and survive a restart", async () => {
    const run = (state: any, value: unknown): void => void (state.value = value);
    const { start, done } = createLab(consensus, { peers: [], actions: { run } });
    const value = () => [new Map([[1n, new Set(["a"])]]), new Date(5), Buffer.from("b"), undefined];
    const given = value();
    const call = (await start(A)).actions.run(given);
    given.length = 0;
    await done(call);
    expect(await done((await start(A)).read((state) => state.value))).toEqual(value());
  });

  test("a call that cannot be stored or exceeds a limit is rejected, and others continue", async () => {
    const run = (): string => "ok";
    const { start, done } = createLab(consensus, { peers: [], actions: { run } });
    const { actions } = await start(A, { log: { maxCommandBytes: 600_000 } });
    const args = [{ items: [1, new Error("x")] }, "x".repeat(700_000), "fine"];
    expect(await done(Promise.allSettled(args.map((arg) => actions.run(arg))))).toMatchObject([
      { reason: { code: "not-storable", message: expect.stringContaining("[0].items[1] is") } },
      { reason: { code: "too-large" } },
      { value: "ok" },
    ]);
    const unread = {
      get name(): never {
        throw new Error("an oversized argument was read to its end");
      },
    };
    await expect(done(actions.run([unread, "x".repeat(700_000)]))).rejects.toMatchObject({
      code: "too-large",
      message: expect.stringContaining("log.maxCommandBytes"),
    });
    const large = "x".repeat(500_000);
    const burst = await done(
      Promise.allSettled(Array.from({ length: 70 }, () => actions.run(large))),
    );
    expect([burst[0], burst.at(-1)]).toMatchObject([
      { value: "ok" },
      { reason: { code: "overloaded" } },
    ]);
  });

  test("a timeout is outcome-unknown if the call may be in the log, and unavailable if not", async () => {
    const { startAll, done, isolate, heal } = createLab(consensus);
    const leader = (await startAll()).find((node) => node.status().isLeader)!;
    // The other nodes may still be offering their initial state, which suspends calls.
    await done(leader.actions.buy(0));
    isolate(leader.address);
    await expect(done(leader.actions.buy(1))).rejects.toMatchObject({ code: "outcome-unknown" });
    await expect(done(leader.actions.buy(4))).rejects.toMatchObject({ code: "unavailable" });
    await expect(done(leader.read(soupOf))).rejects.toMatchObject({ code: "unavailable" });
    heal();
    expect(await done(leader.read(soupOf))).toBeGreaterThanOrEqual(9);
  });

  test("a call outlasts the loss of the leader", async () => {
    const { startAll, done, isolate } = createLab(consensus);
    const follower = (await startAll()).find((node) => !node.status().isLeader)!;
    const leaders: unknown[] = [];
    follower.onLeader((leader) => leaders.push(leader));
    const call = follower.actions.buy(1);
    isolate(follower.status().leader!);
    expect(await done(call)).toBe(9);
    expect(leaders.at(-1)).toBe(follower.status().leader);
  });

  test("a call that was forwarded to a frozen leader continues with its successor", async () => {
    const { startAll, done, network, clock } = createLab(consensus);
    let frozen: string | undefined;
    const createTransport = network.transport.bind(network);
    network.transport = (address) => {
      const transport = createTransport(address);
      const send = transport.send.bind(transport);
      const onRequest = transport.onRequest.bind(transport);
      transport.send = (...args) => address === frozen || send(...args);
      transport.onRequest = (protocol, handler) =>
        onRequest(protocol, (from, request, signal) =>
          address === frozen ? new Promise(() => {}) : handler(from, request, signal),
        );
      return transport;
    };
    const nodes = await startAll();
    const followers = nodes.filter((node) => !node.status().isLeader);
    await done(followers[0]!.actions.buy(0));
    frozen = followers[0]!.status().leader;
    const frozenAtMs = clock.now();
    const results = await done(Promise.all(followers.map((node) => node.actions.buy(1))));
    expect(new Set(results)).toEqual(new Set([8, 9]));
    expect(clock.now() - frozenAtMs).toBeLessThan(1_500);
    frozen = undefined;
  });

  test("this.now and this.random give every replica the same values", async () => {
    function run(this: any, state: any): void {
      state.seen.push(this.now, this.random(), this.randomUUID());
    }
    const lab = createLab(consensus, { state: { seen: [] }, actions: { run } });
    const nodes = await lab.startAll();
    await lab.done(Promise.all([nodes[0].actions.run(), nodes[0].actions.run()]));
    await lab.clock.advance(1_000);
    const [seen, ...others] = nodes.map((node) => node.readLocal((state) => state.seen));
    expect(others).toEqual([seen, seen]);
    expect(new Set(seen).size).toBe(5);
    expect(seen[2]).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
    expect(lab.errors).toEqual([]);
  });

  test("onChange reports changes made on other nodes, but not calls that threw", async () => {
    const { startAll, done, clock } = createLab(consensus);
    const [a, b] = await startAll();
    const seen: unknown[] = [];
    b.onChange(({ actions }) => seen.push([actions, b.readLocal(soupOf)]));
    await done(a.actions.buy(3));
    await done(a.actions.buy(99).catch(() => {}));
    await clock.advance(500);
    expect(seen).toEqual([[["buy"], 7]]);
  });
}

function versionCases(consensus: Consensus): void {
  test("a rolling upgrade migrates once a majority has the new version, even after kills", async () => {
    const { startAll, start, kill, done } = createLab(consensus);
    const [, , c] = await startAll();
    await kill(A);
    const a = await start(A, second);
    expect(await done(c.actions.buy(1))).toBe(9);
    await expect(done(a.actions.buy(1))).rejects.toThrow(
      "once a majority of the voters run version 2",
    );
    await kill(B);
    await start(B, second);
    expect(await done(a.actions.buy(2))).toBe(7);
    await expect(done(c.read(soupOf))).rejects.toMatchObject({ code: "version-mismatch" });
    expect(await done((await start(C, second)).read((state) => state))).toEqual({
      stock: { soup: 7 },
    });
  });

  test("a call that only its own node had applied before an upgrade keeps its effect", async () => {
    const { startAll, start, done, clock } = createLab(consensus);
    const nodes = await startAll();
    await clock.advance(500);
    const leader = nodes.find((node) => node.status().isLeader)!;
    const followers = nodes.filter((node) => node !== leader);
    await done(followers[0]!.actions.buy(1));
    // The followers stop before they learn that the second call is committed.
    const stopAll = (): Promise<unknown> => Promise.all(nodes.map((node) => node.stop()));
    await done(leader.actions.buy(1).then(stopAll));
    const actions = { buy: (state: any, count: number) => buy(state, 5 * count) };
    const edited = { version: 2, actions, migrate: (state: unknown) => state };
    for (const { address } of followers) await start(address, edited);
    await clock.advance(5_000);
    expect(await done((await start(leader.address, edited)).read(soupOf))).toBe(8);
  });

  test.each([
    ["is missing", undefined, "the migrate option is missing"],
    ["returns nothing", (state: any) => void (state.soup = 0), "must be an object"],
    ["throws", (state: any) => buy(state, 99), "sold out"],
  ])(
    "a migration that %s is reported, and the old version still works",
    async (_, migrate, text) => {
      const { start, done } = createLab(consensus, { peers: [] });
      await done((await start(A)).actions.buy(1));
      await expect(done((await start(A, { ...second, migrate })).ready())).rejects.toThrow(text);
      expect(await done((await start(A)).actions.buy(1))).toBe(8);
    },
  );
}

function lifecycleCases(consensus: Consensus): void {
  test("all nodes adopt one initial state of any size, also if it is not their own", async () => {
    const { start, done } = createLab(consensus, { log: { maxCommandBytes: 600_000 } });
    const nodes: Node[] = [];
    for (const address of PEERS) {
      nodes.push(await start(address, { state: { text: address.repeat(300_000) } }));
    }
    const texts = await done(Promise.all(nodes.map((node) => node.read((state) => state.text))));
    expect([new Set(texts).size, texts[0].length]).toEqual([1, 900_000]);
  });

  test("a cluster forms although its nodes crashed before and during the first election", async () => {
    const { start, kill, isolate, heal, disks, done, clock } = createLab(consensus);
    for (const address of PEERS) await start(address);
    await clock.advance(20);
    await kill(C);
    await clock.advance(600);
    // The next write is the first candidate's own vote.
    for (const address of [A, B]) disks.get(address)!.onOperation = () => isolate(address);
    await clock.advance(3_000);
    for (const address of [A, B]) await kill(address);
    heal();
    await start(A);
    await start(B);
    await clock.advance(3_000);
    expect(await done((await start(C)).actions.buy(1))).toBe(9);
  });

  test("a non-voting replica joins by one address, serves calls, and leaves", async () => {
    const { startAll, start, done } = createLab(consensus);
    const [a] = await startAll();
    await done(a.actions.buy(1));
    const d = await start(D, { peers: undefined, join: B, voting: false });
    expect(await done(d.actions.buy(1))).toBe(8);
    expect(d.status()).toMatchObject({ voters: PEERS, learners: [D] });
    await done(d.leave());
    await expect(d.actions.buy(1)).rejects.toMatchObject({ code: "stopped" });
    await done(a.ready());
    expect(a.status().learners).toEqual([]);
  });

  test("onLeader reports a leader that was elected before the subscription", async () => {
    const { startAll, clock } = createLab(consensus);
    const [a] = await startAll();
    const leaders: unknown[] = [];
    a.onLeader((leader) => leaders.push(leader));
    a.onLeader(() => leaders.push("unsubscribed"))();
    await clock.advance(500);
    expect(leaders).toEqual([a.status().leader]);
  });

  test("a removed node reports it through onError, and is no longer alive", async () => {
    const { startAll, done, clock, errors } = createLab(consensus);
    const [a, , c] = await startAll();
    await done(a.remove(C));
    await clock.advance(5_000);
    expect(errors).toMatchObject([{ code: "stopped", message: expect.stringMatching(/removed/) }]);
    expect(c.health()).toEqual({ isAlive: false, isCaughtUp: false });
  });

  test("stop lets pending calls finish, and rejects later ones", async () => {
    const { startAll, done } = createLab(consensus);
    const [a] = await startAll();
    const outcomes = Promise.allSettled([a.actions.buy(1), a.stop(), a.actions.buy(1)]);
    expect(await done(outcomes)).toMatchObject([{ value: 9 }, {}, { reason: { code: "stopped" } }]);
  });

  test.each<[object, string]>([
    [{ state: 5 }, "state must be an object"],
    [{ state: { created: new URL("a:b") } }, "state.created is an instance of URL"],
    [{ actions: { buy: 5 } }, "actions.buy must be a function"],
    [{ actions: { async buy() {} } }, "actions.buy must be synchronous"],
    [{ directory: undefined, dir: "/data" }, 'unknown option "dir"'],
    [{ version: "2" }, "version must be an integer"],
  ])("the options %o are rejected", async (options, message) => {
    await expect(createLab(consensus).start(A, options)).rejects.toThrow(message);
  });

  test("the in-memory cluster serves calls with one node isolated, and restarts nodes", async () => {
    const cluster = await replicateInMemoryWith(consensus, {
      state: { soup: 10 },
      actions: { buy },
    });
    onTestFinished(() => cluster.stop());
    cluster.isolate(0);
    const left: number = await cluster.nodes[1].actions.buy(2);
    cluster.heal();
    await cluster.restart(0);
    expect([left, await cluster.nodes[0].read((state) => state.soup)]).toEqual([8, 8]);
    // @ts-expect-error The types of the arguments are inferred.
    await expect(cluster.nodes[0].actions.buy(Symbol())).rejects.toThrow("is a symbol");
  });
}
