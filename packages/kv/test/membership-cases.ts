import type { Consensus } from "@quorate/replication/member";
import { expect, it, onTestFinished, vi } from "vitest";
import { MemberCluster } from "./member-cluster.ts";

export const A = "a:1";
export const B = "b:1";
export const C = "c:1";
export const D = "d:1";
const E = "e:1";
export const THREE = [A, B, C];

function captureWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(process, "emitWarning").mockImplementation((message) => {
    warnings.push(String(message));
  });
  onTestFinished(() => spy.mockRestore());
  return warnings;
}

export function failure(code: string, message: RegExp): object {
  return { code, message: expect.stringMatching(message) as string };
}

export function membershipCases(consensus: Consensus): void {
  it("a node without listen runs alone and keeps its data", async () => {
    const cluster = new MemberCluster(consensus);
    expect((await cluster.start(A, { listen: undefined })).address).toBe("local");
    await cluster.write(A, "one");
    await cluster.stop(A);
    await cluster.start(A, { listen: undefined });
    expect(await cluster.read(A)).toEqual(["one"]);
  });

  it("a single node grows by concurrent joins, and the new nodes receive its snapshot", async () => {
    const cluster = new MemberCluster(consensus);
    const log = { catchUpEntries: 0 };
    await cluster.create([A], { log });
    await cluster.clock.until(cluster.node(A).log.takeSnapshot());
    await cluster.clock.until(
      Promise.all([cluster.launch(B, { join: A, log }), cluster.launch(C, { join: [D, B], log })]),
    );
    expect(cluster.node(C).members().voters.toSorted()).toEqual(THREE);
    await cluster.stop(A);
    await cluster.clock.advance(3_000);
    await cluster.write(B, "second");
    expect(await cluster.read(C)).toEqual(["first", "second"]);
  });

  it("a replica serves reads and writes, does not vote, and can leave", async () => {
    const cluster = new MemberCluster(consensus);
    await cluster.create([A]);
    const replica = await cluster.start(B, { join: A, voting: false });
    await cluster.write(B, "second");
    expect(await cluster.read(B)).toEqual(["first", "second"]);
    expect(replica.members()).toEqual({ voters: [A], learners: [B] });
    expect(replica.explain()).toEqual([]);
    await cluster.clock.until(replica.leave());
    expect(cluster.node(A).members()).toEqual({ voters: [A], learners: [] });
  });

  it("every initial voter can be replaced, and a restart ignores peers and join", async () => {
    const cluster = new MemberCluster(consensus);
    await cluster.create([A, B]);
    await cluster.start(C, { join: A });
    await cluster.start(D, { join: C });
    for (const address of [cluster.leader, cluster.leader === A ? B : A]) {
      await cluster.clock.until(cluster.node(address).leave());
    }
    await cluster.start(E, { join: D });
    for (const address of [C, D, E]) await cluster.stop(address);
    await cluster.start(C);
    await cluster.start(D, { peers: [A], join: B });
    await cluster.write(D, "second");
    expect(await cluster.read(C)).toEqual(["first", "second"]);
    expect(cluster.node(C).members().voters.toSorted()).toEqual([C, D, E]);
    await expect(cluster.start(A)).rejects.toMatchObject(failure("wrong-directory", /it left/));
  });

  it("a wiped voter rejoins at its old address and votes again", async () => {
    const cluster = new MemberCluster(consensus);
    await cluster.create(THREE);
    const wiped = cluster.leader;
    const [other, survivor] = THREE.filter((address) => address !== wiped) as [string, string];
    await cluster.clock.advance(1_000);
    await cluster.stop(wiped);
    cluster.wipe(wiped);
    await cluster.start(wiped, { join: THREE });
    await cluster.clock.advance(2_000);
    await cluster.stop(other);
    await cluster.clock.advance(3_000);
    await cluster.write(survivor, "second");
    expect(await cluster.read(wiped)).toEqual(["first", "second"]);
  });

  it("the same peers take back a wiped voter, even before they can be reached", async () => {
    const cluster = new MemberCluster(consensus);
    await cluster.create(THREE);
    await cluster.clock.advance(1_000);
    await cluster.stop(C);
    cluster.wipe(C);
    for (const other of [A, B]) cluster.network.partition(C, other);
    const wiped = await cluster.start(C, { peers: THREE });
    expect(wiped.health()).toEqual({ isAlive: true, isCaughtUp: false });
    expect(wiped.explain()[0]).toMatch(/waiting for a:1, b:1/);
    cluster.network.heal();
    expect(await cluster.read(C)).toEqual(["first"]);
    await cluster.clock.advance(2_000);
    expect(wiped.metrics()).toMatchObject({ isCaughtUp: 1, voters: 3, problems: 0 });
    await cluster.stop(A);
    await cluster.clock.advance(3_000);
    await cluster.write(C, "second");
  });

  it.each([[THREE], [[...THREE, D, E]]])(
    "grows to five voters with the peers %j",
    async (peers) => {
      const cluster = new MemberCluster(consensus);
      await cluster.create(THREE);
      await cluster.clock.until(Promise.all([D, E].map((node) => cluster.launch(node, { peers }))));
      expect(await cluster.read(E)).toEqual(["first"]);
      expect(cluster.node(E).members().voters.toSorted()).toEqual([...THREE, D, E]);
    },
  );

  it("a node that waits for a peer warns once, and its calls fail without effect", async () => {
    const warnings = captureWarnings();
    const cluster = new MemberCluster(consensus);
    await cluster.start(A, { peers: [B] });
    await expect(cluster.write(A, "early")).rejects.toThrow("rejected: not-leader");
    expect(warnings).toEqual([expect.stringMatching(/waiting for b:1/)]);
    await cluster.start(B, { peers: [A] });
    expect(await cluster.read(A)).toEqual([]);
  });

  it("a cluster forms although its last node stops as soon as it has started", async () => {
    const cluster = new MemberCluster(consensus);
    for (const address of THREE) await cluster.start(address, { peers: THREE });
    await cluster.stop(C);
    await cluster.write(A, "first");
    expect(await cluster.read(B)).toEqual(["first"]);
  });

  it.each([{ peers: THREE }, { join: THREE }])(
    "a wiped voter that took itself for a new one recovers with %j",
    async (options) => {
      const cluster = new MemberCluster(consensus);
      await cluster.create(THREE);
      await cluster.clock.advance(1_000);
      await cluster.stop(C);
      cluster.wipe(C);
      for (const other of [A, B]) cluster.network.partition(C, other);
      await cluster.start(C, { peers: THREE, waitForAllPeers: false });
      await cluster.stop(C);
      cluster.network.heal();
      for (let starts = 0; starts < 2; starts++) {
        const member = await cluster.start(C, options);
        await cluster.clock.advance(5_000);
        expect([member.health().isCaughtUp, member.explain()]).toEqual([true, []]);
        expect(await cluster.read(C)).toEqual(["first"]);
        await cluster.stop(C);
      }
    },
  );

  it("a removed node reports that to onError, and is no longer alive", async () => {
    const cluster = new MemberCluster(consensus);
    await cluster.create(THREE);
    const errors = [];
    cluster.node(C).onError((error) => errors.push(error));
    await cluster.clock.until(cluster.node(A).remove(C));
    await cluster.clock.advance(3_000);
    expect(errors).toMatchObject([failure("stopped", /was removed/)]);
    expect(cluster.node(C).health()).toEqual({ isAlive: false, isCaughtUp: false });
  });

  it("a wiped first node that creates a new cluster cannot remove the old members", async () => {
    const warnings = captureWarnings();
    const cluster = new MemberCluster(consensus);
    await cluster.create([A]);
    for (const address of [B, C]) await cluster.start(address, { join: A });
    for (const address of [C, B, A]) await cluster.stop(address);
    cluster.wipe(A);
    await cluster.start(A);
    await cluster.write(A, "other");
    await cluster.start(B);
    await cluster.start(C);
    await cluster.clock.advance(4_000);
    await cluster.write(B, "second");
    expect(await cluster.read(C)).toEqual(["first", "second"]);
    expect(warnings).toContainEqual(expect.stringMatching(/a:1 belongs to another cluster/));
  });

  it("a removed node stops, whether it was running or down", async () => {
    const warnings = captureWarnings();
    const cluster = new MemberCluster(consensus);
    await cluster.create([A, B, C, D]);
    await cluster.stop(D);
    await cluster.clock.advance(3_000);
    await cluster.clock.until(cluster.node(A).remove("D:1"));
    await expect(cluster.start(D)).rejects.toMatchObject(failure("wrong-directory", /removed/));

    const removed = cluster.leader;
    await cluster.clock.until(cluster.node(removed === A ? B : A).remove(removed));
    await cluster.clock.advance(3_000);
    expect(cluster.node(removed).log.status().role).toBe("stopped");
    expect(warnings).toEqual(cluster.node(removed).explain());
    expect(warnings).toHaveLength(1);
  });

  it("rejects removing a stranger, the last voter, or a voter that the quorum needs", async () => {
    const cluster = new MemberCluster(consensus);
    await cluster.create([A]);
    const attempt = (call: Promise<void>) => expect(cluster.clock.until(call)).rejects;
    const node = cluster.node(A);
    await attempt(node.leave()).toMatchObject(failure("invalid-option", /last voter/));
    await attempt(node.remove(E)).toMatchObject(failure("invalid-option", /not a member/));
    await cluster.start(B, { join: A });
    await cluster.start(C, { join: A });
    await cluster.stop(C);
    await attempt(node.remove(B)).toMatchObject(failure("unavailable", /majority.*unchanged/));
    await cluster.write(A, "second");
    await cluster.stop(A);
    await attempt(node.remove(C)).toMatchObject({ code: "stopped" });
  });

  it("reports a removal that may be in the log as outcome-unknown", async () => {
    const cluster = new MemberCluster(consensus);
    await cluster.create([A, B, C]);
    const { leader } = cluster;
    const others = [A, B, C].filter((address) => address !== leader);
    for (const other of others) cluster.network.partition(leader, other);
    const removal = cluster.node(leader).remove(others[0]!, { force: true, timeoutMs: 3_000 });
    await expect(cluster.clock.until(removal)).rejects.toMatchObject({ code: "outcome-unknown" });
  });

  it("a join that a power loss interrupts finishes at the next start", async () => {
    for (let crashAtMs = 0; crashAtMs < 200; crashAtMs += 13) {
      const cluster = new MemberCluster(consensus, `crash ${crashAtMs}`);
      await cluster.create([A]);
      const joining = cluster.launch(B, { join: A, joinTimeoutMs: 1_000 }).catch(() => undefined);
      await cluster.clock.advance(crashAtMs);
      cluster.network.partition(A, B);
      cluster.disk(B).crash();
      const member = await cluster.clock.until(joining);
      if (member) await cluster.clock.until(member.stop().catch(() => {}));
      cluster.network.heal();
      await cluster.start(B, { join: A });
      await cluster.write(B, "second");
      expect(cluster.node(A).members().voters).toEqual([A, B]);
      expect(await cluster.read(B)).toEqual(["first", "second"]);
    }
  });

  it("nodes that disagree about the initial voters never replicate, and report it", async () => {
    const warnings = captureWarnings();
    const cluster = new MemberCluster(consensus);
    const options = { peers: THREE, waitForAllPeers: false };
    await cluster.start(A, options);
    await expect(cluster.start(B, { peers: [A, D] })).rejects.toMatchObject(
      failure("invalid-option", /same peers/),
    );
    expect(await cluster.disk(B).list("/data")).toEqual([]);
    await cluster.create([B], options);

    for (const other of [A, B]) cluster.network.partition(C, other);
    await cluster.start(C);
    await cluster.write(C, "alone");
    cluster.network.heal();
    await cluster.clock.advance(3_000);
    expect(await cluster.read(A)).toEqual(["first"]);
    expect(cluster.node(C).explain()).toEqual([expect.stringMatching(/second, empty cluster/)]);
    expect(warnings[0]).toMatch(/c:1 belongs to a cluster with the initial voters/);
    expect(warnings).toContainEqual(cluster.node(C).explain()[0]);
  });
}
