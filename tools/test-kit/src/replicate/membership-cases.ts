import type { Consensus } from "@quorate/replication/member";
import { expect, test } from "vitest";
import { A, createLab, D, PEERS } from "./lab.ts";

const LEARNER = { peers: [], join: A, voting: false };

export function membershipCases(consensus: Consensus): void {
  test("any node promotes a learner, and no node promotes a stranger", async () => {
    const { startAll, start, done } = createLab(consensus);
    const follower = (await startAll()).find((node) => !node.status().isLeader)!;
    await expect(done(follower.promote(D))).rejects.toMatchObject({ code: "invalid-option" });
    const learner = await start(D, LEARNER);
    await done(follower.promote(D));
    await done(learner.promote(D));
    await done(learner.actions.buy(1));
    expect(learner.status()).toMatchObject({ voters: [...PEERS, D], learners: [] });
  });

  test("a learner becomes a voter if it restarts with voting: true, and not otherwise", async () => {
    const { startAll, start, clock } = createLab(consensus);
    const [a] = await startAll();
    await start(D, LEARNER);
    for (const voting of [undefined, true]) {
      await start(D, { ...LEARNER, voting });
      await clock.advance(5_000);
      expect(a.status().learners).toEqual(voting ? [] : [D]);
    }
    expect(a.status().voters).toContain(D);
  });

  test("any node transfers the leadership, but not to a learner or a node that is down", async () => {
    const { startAll, start, done, kill, clock } = createLab(consensus);
    const nodes = await startAll();
    const learner = await start(D, LEARNER);
    const leaders = (): string[] =>
      nodes.filter((node) => node.status().isLeader).map((node) => node.address);
    for (const address of [...PEERS, PEERS[2]!]) {
      await done(learner.transferLeadership(address));
      expect(leaders()).toEqual([address]);
    }
    await done(nodes[0].ready());
    await done(nodes[0].transferLeadership());
    const [leader] = leaders();
    expect(PEERS.slice(0, 2)).toContain(leader);
    await expect(done(learner.transferLeadership(D))).rejects.toMatchObject({
      code: "invalid-option",
    });
    await kill(PEERS[2]!);
    await clock.advance(3_000);
    await expect(done(learner.transferLeadership(PEERS[2]))).rejects.toMatchObject({
      code: "unavailable",
    });
    expect(leaders()).toEqual([leader]);
  });

  test("status() has the cluster's ID, and on the leader the lag of a member that is down", async () => {
    const { startAll, done, kill, clock } = createLab(consensus);
    const nodes = await startAll();
    const leader = nodes.find((node) => node.status().isLeader)!;
    const [up, down] = nodes.filter((node) => node !== leader);
    await clock.advance(1_000);
    await kill(down!.address);
    for (let call = 0; call < 5; call++) await done(leader.actions.buy(1));
    await clock.advance(3_000);
    expect(leader.status().followers).toEqual({
      [up!.address]: { lag: 0, isResponsive: true },
      [down!.address]: { lag: 5, isResponsive: false },
    });
    expect(leader.status().clusterId).toEqual(expect.any(String));
    expect(up!.status()).toMatchObject({
      clusterId: leader.status().clusterId,
      followers: undefined,
    });
  });

  test("the nodes count each call of a client once", async () => {
    const { startAll, connect, done } = createLab(consensus, { serveClients: true });
    const nodes = await startAll();
    const client = await connect();
    await done(Promise.allSettled([1, 1, 99].map((count) => client.actions.buy(count))));
    await done(nodes[0].actions.buy(1));
    expect(nodes.reduce((sum, node) => sum + node.metrics().calls, 0)).toBe(4);
  });
}
