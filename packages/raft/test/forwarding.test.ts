import { Ledger } from "@quorate/replication/compliance";
import { bytes } from "@quorate/test-kit/explorer";
import { describe, expect, it } from "vitest";
import { type Member, VirtualRaftCluster } from "./virtual-raft-cluster.ts";

type Cluster = VirtualRaftCluster<Ledger>;

async function led(): Promise<{
  readonly cluster: Cluster;
  readonly leader: Member<Ledger>;
  readonly follower: Member<Ledger>;
}> {
  const cluster = await new VirtualRaftCluster(3, () => new Ledger()).start();
  await cluster.settled(cluster.members[0]!.log.read(() => 0));
  const leader = cluster.members.find(({ log }) => log.status().role === "leader")!;
  const follower = cluster.members.find((member) => member !== leader)!;
  return { cluster, leader, follower };
}

describe("a proposal with `forward`", () => {
  it("is committed from any node, and returns the state machine's result", async () => {
    const { cluster, follower, leader } = await led();
    for (const [at, { log }] of [follower, leader, follower].entries()) {
      const outcome = await cluster.settled(log.propose(bytes(`${at}`), { forward: true }));
      expect(outcome.kind === "committed" && String.fromCharCode(...outcome.result)).toBe(
        `${at + 1}`,
      );
    }
    await cluster.stop();
  });

  it("is safe to retry in a session, which any node can open", async () => {
    const { cluster, follower } = await led();
    const opened = await cluster.settled(follower.log.openSession({ forward: true }));
    if (opened.kind !== "committed") throw new Error(opened.reason);
    const session = { sessionId: opened.result, sequence: 1, answeredBelow: 1 };
    for (let tries = 0; tries < 2; tries++) {
      const outcome = follower.log.propose(bytes("once"), { forward: true, session });
      expect(await cluster.settled(outcome)).toMatchObject({ kind: "committed" });
    }
    await cluster.pass(200);
    expect(follower.machine.lines).toEqual(["once"]);
    await cluster.stop();
  });

  it("commits the values at the time of the call, if the caller reuses its buffer and session", async () => {
    const { cluster, follower } = await led();
    const opened = await cluster.settled(follower.log.openSession({ forward: true }));
    const session = { sessionId: opened.result, sequence: 0, answeredBelow: 1 };
    const buffer = Buffer.alloc(1);
    const outcomes = ["a", "b", "c"].map((text) => {
      session.sequence++;
      return follower.log.propose(buffer.fill(text), { forward: true, session });
    });
    await cluster.settled(Promise.all(outcomes));
    await cluster.pass(200);
    expect(follower.machine.lines).toEqual(["a", "b", "c"]);
    await cluster.stop();
  });

  it("waits for a leader until its timeout", async () => {
    const cluster = await new VirtualRaftCluster(3, () => new Ledger()).start();
    const [any] = cluster.members;
    const outcome = any!.log.propose(bytes("early"), { forward: true });
    expect(await cluster.settled(outcome)).toMatchObject({ kind: "committed" });
    for (const name of ["n2", "n3"]) cluster.isolate(name);
    await cluster.pass(1_000);
    const late = any!.log.propose(bytes("late"), { forward: true, timeoutMs: 300 });
    expect(await cluster.settled(late)).toEqual({ kind: "rejected", reason: "not-leader" });
    await cluster.stop();
  });

  it("is rejected if the caller aborts before there is a leader", async () => {
    const { cluster, follower } = await led();
    for (const { name } of cluster.members) cluster.isolate(name);
    await cluster.pass(5_000);
    const caller = new AbortController();
    const options = { forward: true, signal: caller.signal, timeoutMs: 60_000 };
    const outcome = follower.log.propose(bytes("never"), options);
    await cluster.pass(10);
    caller.abort();
    expect(await cluster.settled(outcome)).toEqual({ kind: "rejected", reason: "not-leader" });
    await cluster.stop();
  });

  it("is unknown if the leader received it but cannot commit it in time", async () => {
    const { cluster, follower, leader } = await led();
    const third = cluster.members.find((member) => member !== follower && member !== leader)!;
    cluster.isolate(third.name);
    let goOn = (): void => {};
    const pause = new Promise<void>((resolve) => (goOn = resolve));
    leader.disk.onOperation = () => pause;
    const outcome = follower.log.propose(bytes("lost"), { forward: true, timeoutMs: 100 });
    expect(await cluster.settled(outcome)).toEqual({ kind: "unknown", reason: "timeout" });
    goOn();
    await cluster.stop();
  });
});
