import type { Consensus } from "@quorate/replication/member";
import { expect, test } from "vitest";
import { A, createLab, type Node, type Options, second, soupOf } from "./lab.ts";

const stockOf = (state: { stock: { soup: number } }): number => state.stock.soup;

export function restartCases(consensus: Consensus): void {
  test("a large state is not rewritten between calls, but is after a pause, for a new version", async () => {
    const state = { soup: 100, menu: "x".repeat(2e6) };
    const { start, kill, done, clock } = createLab(consensus, { peers: [A], state });
    const node = await start(A);
    await done(node.ready());
    await clock.advance(3_000);
    const { snapshotsTaken } = node.metrics();
    for (let count = 0; count < 10; count++) {
      await done(node.actions.buy(1));
      await clock.advance(500);
    }
    expect(node.metrics()).toMatchObject({ snapshotsTaken });
    await clock.advance(2_000);
    await kill(A);
    expect(await done((await start(A, second)).read(stockOf))).toBe(90);
  });

  test.each([
    [200_000, 500],
    [1_000_000, 2_000],
  ])("snapshots of %i bytes stay within the budget with a call every %i ms", async (bytes, ms) => {
    const state = { soup: 100, menu: "x".repeat(bytes) };
    const { start, done, clock } = createLab(consensus, { peers: [A], state });
    const node = await start(A);
    for (let count = 0; count < 20; count++) {
      await done(node.actions.buy(1));
      await clock.advance(ms);
    }
    expect(node.metrics().snapshotsTaken).toBeLessThanOrEqual((40 * clock.now()) / bytes + 3);
  });

  /**
   * Stops the followers one after the other, with one sale before each stop. A third sale then
   * reaches only the leader's log.
   *
   * @param crashesFirst Whether the first follower crashes, before a snapshot covers both sales.
   */
  async function leaveCallBehind(crashesFirst: boolean = false) {
    const lab = createLab(consensus);
    const { done, clock } = lab;
    const nodes = await lab.startAll();
    const leader = nodes.find((node) => node.status().isLeader)!;
    const [early, late] = nodes.filter((node) => node !== leader) as [Node, Node];
    await done(leader.actions.buy(1));
    if (!crashesFirst) await done(early.stop());
    await done(leader.actions.buy(1));
    await clock.advance(120);
    if (crashesFirst) await lab.kill(early.address);
    await done(late.stop());
    const outcome = leader.actions.buy(1).catch((error) => error.code);
    await clock.advance(50);
    /** Starts the former leader first, so that its last entry is committed. */
    const upgradeMajority = async (code: Options = second): Promise<[Node, Node]> => {
      const started: [Node, Node] = [
        await lab.start(leader.address, code),
        await lab.start(early.address, code),
      ];
      await clock.advance(10_000);
      return started;
    };
    return { ...lab, late, outcome, upgradeMajority };
  }

  test("a call that no node applied before stop() does not block a new version", async () => {
    const { late, outcome, upgradeMajority, start, done, errors } = await leaveCallBehind();
    const majority = await upgradeMajority();
    expect(await outcome).toBe("outcome-unknown");
    expect(majority[0].explain()[0]).toContain(`Start ${late.address}`);
    const nodes = [...majority, await start(late.address, second)];
    expect(await done(Promise.all(nodes.map((node) => node.read(stockOf))))).toEqual([8, 8, 8]);
    expect(errors).toEqual([]);
  });

  test("a migration that fails after such a stop leaves every call to the old version", async () => {
    const { late, upgradeMajority, start, startAll, done } = await leaveCallBehind();
    const broken = { ...second, migrate: undefined };
    const [newest] = await upgradeMajority(broken);
    await start(late.address, broken);
    await expect(done(newest.ready())).rejects.toThrow("the migrate option is missing");
    const nodes = await startAll();
    expect(await done(Promise.all(nodes.map((node) => node.read(soupOf))))).toEqual([7, 7, 7]);
  });

  test("after a crash, the error names the crashed node, and repair() accepts only the newest state", async () => {
    const { late, upgradeMajority, start, done, clock } = await leaveCallBehind(true);
    const [newest, stale] = await upgradeMajority();
    await start(late.address, second);
    await clock.advance(5_000);
    const advice = new RegExp(`call repair\\(\\) on (${newest.address}|${late.address})`);
    const error = await done(stale.read(stockOf).catch((reason) => reason));
    expect(error.code).toBe("out-of-sync");
    expect(error.message).toContain("version 2, and cannot replay the calls of version 1");
    expect(error.message).toContain(`no stop() is recorded on ${stale.address}.`);
    expect(error.message).toMatch(advice);

    const rejection = { code: "out-of-sync", message: expect.stringMatching(advice) };
    await expect(done(stale.repair())).rejects.toMatchObject(rejection);
    await done(newest.repair());
    await clock.advance(1_000);
    expect(await done(stale.read(stockOf))).toBe(8);
  });

  test("repair() does not drop calls that the new version cannot run on the old state", async () => {
    const { start, kill, done, clock } = createLab(consensus, { peers: [] });
    expect(await done((await start(A)).actions.buy(1))).toBe(9);
    await clock.advance(120); // Long enough for a checkpoint, but not for a snapshot.
    await kill(A);
    const upgraded = await start(A, second);
    await clock.advance(5_000);
    expect(upgraded.explain()[0]).toMatch(/stop it with stop\(\)$/);
    await expect(done(upgraded.repair())).rejects.toThrow('the action "buy" at log index');
    expect(await done((await start(A)).read(soupOf))).toBe(9);
    expect(await done((await start(A, second)).read(stockOf))).toBe(9);
  });

  test("an earlier stop() does not let a new version discard a call that preceded a crash", async () => {
    const { start, kill, done } = createLab(consensus, { peers: [] });
    await done((await start(A)).ready());
    expect(await done((await start(A)).actions.buy(1))).toBe(9);
    await kill(A);
    await expect(done((await start(A, second)).ready())).rejects.toThrow("no stop() is recorded");
    expect(await done((await start(A)).read(soupOf))).toBe(9);
  });
}
