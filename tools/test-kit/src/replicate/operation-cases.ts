import type { RecoverDependencies, RecoverOptions } from "@quorate/replication/driver";
import type { Consensus } from "@quorate/replication/member";
import { describe, expect, test } from "vitest";
import { A, B, C, D, PEERS } from "./lab.ts";
import { createMemberLab } from "./member-lab.ts";

type Recover = (options: RecoverOptions, dependencies: RecoverDependencies) => Promise<unknown>;

const COMMAND = Uint8Array.of(1);
const FORWARD = { forward: true, timeoutMs: 60_000 };
const LOST = { kind: "unknown", reason: "leadership-lost" };
const JOIN = { join: A, joinTimeoutMs: 3_600_000 };

/** Declares the cases for members whose cluster changes its leader, grows or is recovered. */
export function operationCases(consensus: Consensus, recover: Recover): void {
  describe("forwarded calls", () => {
    forwardingCases(consensus);
  });
  describe("joining a large, busy cluster", () => {
    joinCases(consensus);
  });
  describe("a recovered cluster", () => {
    rivalCases(consensus, recover);
  });
  test("a node explains why its read waits, however slowly the followers respond", async () => {
    const reasons: string[] = [];
    for (const bytesPerSecond of [200, 250, 300, 400, 4_000]) {
      const { world, leader, follower, third } = await createMemberLab(consensus);
      const slow = (rate: number | undefined): Promise<unknown> => {
        for (const { address } of [follower, third])
          world.network.slow(address, leader.address, rate);
        return world.run(20_000);
      };
      await slow(bytesPerSecond);
      const waiting = new Set([leader, follower]);
      for (const node of waiting) node.log.read(() => waiting.delete(node)).catch(() => {});
      await world.run(2_000);
      reasons.push(...[...waiting].map((node) => node.explain().join()));
      await slow(undefined);
      expect([...leader.explain(), ...follower.explain()]).toEqual([]);
    }
    expect(reasons).not.toContain("");
    expect(reasons.join()).toContain("reads are waiting for");
  });
}

function forwardingCases(consensus: Consensus): void {
  async function withSession() {
    const lab = await createMemberLab(consensus);
    const opened = await lab.world.settled(lab.follower.log.openSession(FORWARD));
    if (opened.kind !== "committed") throw new Error(opened.reason);
    return { ...lab, session: { sessionId: opened.result, sequence: 1, answeredBelow: 1 } };
  }

  test.each([0, 800])(
    "end soon after a leader that froze %i ms earlier is replaced",
    async (ms) => {
      const { world, nodes, leader, follower, session } = await withSession();
      const { log } = follower;
      nodes.get(leader.address)!.pause();
      await world.run(ms);
      let electedMs = 0;
      log.onLeader(() => (electedMs = world.clock.now()));
      const removal = follower.remove(leader.address);
      const calls = Promise.all([
        log.propose(COMMAND, FORWARD),
        log.openSession(FORWARD),
        log.propose(COMMAND, { ...FORWARD, session }),
        log.openSession({ ...FORWARD, nonce: 7 }),
        log.read(() => "read"),
        // The new leader rejects this one, which says nothing about the first attempt.
        log.propose(COMMAND, { ...FORWARD, session: { ...session, sessionId: 1 } }),
      ]);
      const committed = { kind: "committed" };
      expect(await world.settled(calls)).toMatchObject([
        LOST,
        LOST,
        committed,
        committed,
        { value: "read" },
        LOST,
      ]);
      expect(world.clock.now() - electedMs).toBeLessThan(400);
      await world.settled(removal);
      expect(world.clock.now() - electedMs).toBeLessThan(1_500);
    },
  );

  test.each([50, 700, 5_000])(
    "are applied once if the response is %i ms behind a transfer",
    async (ms) => {
      const { world, leader, follower, third, session } = await withSession();
      world.network.clog(leader.address, follower.address, ms);
      const plain = follower.log.propose(COMMAND, FORWARD);
      const repeatable = follower.log.propose(COMMAND, { ...FORWARD, session });
      await world.run(30);
      await world.settled(leader.log.transferLeadership(third.address));
      expect((await world.settled(plain)).kind).toBe(ms < 1_000 ? "committed" : "unknown");
      expect((await world.settled(repeatable)).kind).toBe("committed");
      await world.run(500);
      expect(third.log.machine.applied).toBe(2);
    },
  );

  test.each(["stops", "is killed", "loses its quorum"])(
    "of a session are applied once if the leader %s before the commit",
    async (fault) => {
      const { world, nodes, leader, follower, third, session } = await withSession();
      const clogMs = fault === "loses its quorum" ? 2_500 : 60;
      for (const { address } of [follower, third])
        world.network.clog(leader.address, address, clogMs);
      const call = follower.log.propose(COMMAND, { ...FORWARD, session });
      await world.run(30);
      if (fault === "stops") void leader.stop();
      if (fault === "is killed") nodes.get(leader.address)!.kill();
      expect(await world.settled(call)).toMatchObject({ kind: "committed" });
      await world.run(500);
      expect(third.log.machine.applied).toBe(1);
    },
  );

  test("are committed by the next leader if the connection had already closed", async () => {
    const { world, nodes, leader, follower } = await createMemberLab(consensus);
    const closed = new Promise((resolve) => follower.transport.onPeer(resolve));
    nodes.get(leader.address)!.kill();
    await world.settled(closed);
    world.network.block(follower.address, leader.address);
    expect((await world.settled(follower.log.propose(COMMAND, FORWARD))).kind).toBe("committed");
  });
}

function joinCases(consensus: Consensus): void {
  /** The log can be retained for 100 seconds of writes, and is compacted every five. */
  async function busy(
    stateKb: number,
    copiedKbPerSecond: number,
    writesPerSecond: number,
    isLimited = true,
  ) {
    const log = {
      heartbeatMs: 250,
      snapshotAfterBytes: 5_000 * writesPerSecond,
      snapshotAfterPercent: 0,
      ...(isLimited && { catchUpBytes: 25_000 * writesPerSecond }),
      catchUpEntries: 1,
      maxSnapshotBytesPerSecond: 1_000 * copiedKbPerSecond,
    };
    const lab = await createMemberLab(consensus, log, stateKb);
    const write = async (seconds: number, isDone = (): boolean => false): Promise<void> => {
      for (let second = 0; second < seconds && !isDone(); second++) {
        for (let at = 0; at < writesPerSecond; at++)
          void lab.leader.log.propose(new Uint8Array(1_000));
        await lab.world.run(1_000);
      }
    };
    await write(7);
    return { ...lab, write, voters: () => lab.leader.members().voters };
  }

  test.each([
    [1, 512, 16, 1],
    [2, 1_024, 40, 5],
    [4, 512, 32, 2],
  ])("%i voters need one snapshot each: %i kB at %i kB/s, %i writes/s", async (count, ...load) => {
    const { start, write, leader, voters } = await busy(...load);
    for (let at = 0; at < count; at++) start(`new-${at}:1`, JOIN);
    await write(120, () => voters().length === 3 + count);
    expect([voters().length - 3, leader.metrics().snapshotsSent]).toEqual([count, count]);
  });

  test.each([
    [512, 16, 2],
    [1_024, 16, 4],
  ])("by default, one snapshot suffices: %i kB at %i kB/s, %i writes/s", async (...load) => {
    const { start, write, leader, voters } = await busy(...load, false);
    start(D, JOIN);
    await write(120, () => voters().includes(D));
    expect([voters().length, leader.metrics().snapshotsSent]).toEqual([4, 1]);
  });

  test("a wiped voter, a learner and a joiner that restarts get their roles with one snapshot each", async () => {
    const { start, write, leader, follower, voters, members } = await busy(512, 32, 2);
    start(follower.address, { directory: "/empty", peers: PEERS });
    const join = { ...JOIN, join: leader.address };
    start("learner:1", { ...join, voting: false });
    start(D, join);
    await write(25);
    start(D, join);
    await write(120, () => voters().length === 4 && members.size === 5);
    expect(voters().toSorted()).toEqual([...PEERS, D]);
    expect(leader.members().learners).toEqual(["learner:1"]);
    expect(leader.metrics().snapshotsSent).toBe(3);
  });

  test("a direct change that is retried after pauses needs one snapshot", async () => {
    const { start, write, leader, voters } = await busy(512, 16, 1);
    start(D, JOIN, async ({ transport }) => {
      const request = transport.request.bind(transport);
      transport.request = (to, protocol, bytes, options) =>
        Buffer.from(bytes).includes("add-voter")
          ? new Promise(() => {})
          : request(to, protocol, bytes, options);
    });
    for (let attempts = 0; attempts < 8 && !voters().includes(D); attempts++) {
      void leader.log.reconfigure({ add: D }, { timeoutMs: 2_000 });
      await write(10);
    }
    expect([voters().length, leader.metrics().snapshotsSent]).toEqual([4, 1]);
  });

  test("a join that the writes outpace is explained, and finishes once they slow down", async () => {
    const { start, write, leader, voters } = await busy(512, 32, 1);
    const isExplained = (): boolean => leader.explain().join().includes("raise catchUpBytes");
    start(D, JOIN);
    for (let second = 0; second < 40 && !isExplained(); second++) {
      void leader.log.propose(new Uint8Array(20_000));
      await write(1);
    }
    expect(isExplained()).toBe(true);
    await write(60, () => voters().includes(D) && !isExplained());
    expect([voters().length, isExplained()]).toEqual([4, false]);
  });

  test("an abandoned join leaves no member, and the log shrinks again", async () => {
    const { start, write, leader, nodes } = await busy(512, 16, 1);
    start(D, JOIN);
    await write(5);
    nodes.get(D)!.kill();
    await write(115);
    expect(leader.members()).toEqual({ voters: PEERS, learners: [] });
    expect(leader.explain()).toEqual([]);
    const { firstIndex, lastIndex } = leader.log.status();
    expect(lastIndex - firstIndex).toBeLessThan(10);
  });
}

function rivalCases(consensus: Consensus, recover: Recover): void {
  test.each([
    ["both list the other", PEERS],
    ["only one lists the other", []],
  ])("reports another recovery on both sides while it runs, if %s", async (_, peersOfB) => {
    const { world, nodes, members, start, warn } = await createMemberLab(consensus);
    const startRecovered = (nodeId: string, peers: string[]): void =>
      start(nodeId, peers.length > 0 ? { peers } : {}, ({ fileSystem, random }) =>
        recover({ directory: "/data", nodeId }, { fileSystem, random }),
      );
    const explain = (address: string): string[] => members.get(address)!.explain();
    for (const node of nodes.values()) node.kill();
    startRecovered(A, PEERS);
    // This peer stays empty, because it waits for a node that never starts.
    start(C, { directory: "/empty", peers: [C, D] });
    await world.run(5_000);
    expect(explain(A)).toEqual([]);
    warn.mockClear();

    startRecovered(B, peersOfB);
    await world.run(40_000);
    const reports = warn.mock.calls.filter(([message]) => /recoveries/.test(String(message)));
    expect(reports).toHaveLength(2);
    start(A, { peers: PEERS });
    await world.run(8_000);
    for (const address of [A, B]) {
      expect(explain(address)).toEqual([expect.stringContaining("two separate recoveries")]);
      expect(members.get(address)!.health().isCaughtUp).toBe(true);
    }

    start(B, { directory: "/empty", join: A });
    await world.run(8_000);
    expect([...explain(A), ...explain(B)]).toEqual([]);
  });
}
