import { isolated } from "@quorate/sim/stepped-cores";
import { describe, expect, it } from "vitest";
import { CoreCluster } from "../sim/scripted-raft.ts";

describe("ReadIndex (dissertation, §6.4)", () => {
  it("a quorum's replies confirm a read at the commit index of its start", () => {
    const cluster = new CoreCluster(3);
    cluster.elect("n1");
    cluster.propose("n1", "a");
    cluster.run(20);
    cluster.act("n1", (core) => core.read(7));
    expect(cluster.reads.get("n1")).toEqual([]);
    cluster.settle();
    expect(cluster.reads.get("n1")).toEqual([{ id: 7, index: 2 }]);
  });

  it("a deferred commit notice does not delay a read on a slow follower", () => {
    const cluster = new CoreCluster(3, { defersCommitNotices: true });
    cluster.elect("n1");
    cluster.run(50);
    cluster.act("n1", (core) => core.tick(1));
    for (const command of "abcdefgh") cluster.propose("n1", command);
    cluster.settle();
    cluster.propose("n1", "i");
    const slow = cluster.network.splice(
      cluster.network.findIndex(({ to }) => to === "n3"),
      1,
    );
    cluster.settle();
    const index = cluster.core("n1").server.commitIndex;
    expect(cluster.core("n2").server.commitIndex).toBeLessThan(index);
    cluster.act("n1", (core) => core.read(1));
    cluster.network.unshift(...slow);
    cluster.settle();
    expect(cluster.reads.get("n1")).toEqual([{ id: 1, index }]);
    expect(cluster.core("n3").server.commitIndex).toBe(index);
  });

  it("a follower confirms nothing", () => {
    const cluster = new CoreCluster(3);
    cluster.elect("n1");
    expect(cluster.act("n2", (core) => core.read(1))).toBe(false);
  });

  it("waits for the first commit of the leader's own term", () => {
    const cluster = new CoreCluster(3);
    cluster.delivers = ({ message }) => message.type !== "append-request";
    cluster.elect("n1");
    cluster.act("n1", (core) => core.read(1));
    cluster.settle();
    cluster.run(50);
    expect(cluster.core("n1").role).toBe("leader");
    expect(cluster.reads.get("n1")).toEqual([]);
    cluster.delivers = () => true;
    cluster.run(50);
    expect(cluster.reads.get("n1")).toEqual([{ id: 1, index: 1 }]);
  });

  it("replies that were in flight when the read started do not confirm it", () => {
    const cluster = new CoreCluster(3);
    cluster.elect("n1");
    cluster.run(50);
    // These heartbeats were sent before the read, and their replies arrive after it.
    cluster.act("n1", (core) => core.tick(10));
    const early = cluster.network.splice(0);
    cluster.act("n1", (core) => core.read(1));
    const late = cluster.network.splice(0);
    for (const envelope of early) cluster.deliver(envelope);
    cluster.settle();
    expect(cluster.reads.get("n1")).toEqual([]);
    for (const envelope of late) cluster.deliver(envelope);
    cluster.settle();
    expect(cluster.reads.get("n1")).toEqual([{ id: 1, index: 1 }]);
  });

  it("a batched read never gets the index of an older round", () => {
    const cluster = new CoreCluster(3);
    cluster.elect("n1");
    cluster.run(50);
    cluster.act("n1", (core) => core.read(1));
    const round = cluster.network.splice(0);
    cluster.propose("n1", "a");
    cluster.settle();
    cluster.act("n1", (core) => core.read(2));
    for (const envelope of round) cluster.deliver(envelope);
    cluster.settle();
    expect(cluster.reads.get("n1")).toEqual([
      { id: 1, index: 1 },
      { id: 2, index: 2 },
    ]);
  });

  it("a deposed leader confirms no read, even with late replies", () => {
    const cluster = new CoreCluster(3);
    cluster.elect("n1");
    cluster.run(50);
    cluster.delivers = isolated("n1");
    cluster.act("n1", (core) => core.read(1));
    const { readRound } = cluster.sentOf("heartbeat").at(-1)!.message;
    const { term } = cluster.core("n1").server;
    cluster.run(1_000);
    expect(cluster.abandonedReads.get("n1")).toEqual([1]);
    for (const from of ["n2", "n3"]) {
      cluster.act("n1", (core) => core.receive(from, { type: "heartbeat-reply", term, readRound }));
    }
    expect(cluster.reads.get("n1")).toEqual([]);
  });

  it("a lost round is repeated with the next heartbeat", () => {
    const cluster = new CoreCluster(3);
    cluster.elect("n1");
    cluster.run(50);
    cluster.delivers = () => false;
    cluster.act("n1", (core) => core.read(1));
    cluster.settle();
    cluster.delivers = () => true;
    cluster.run(20);
    expect(cluster.reads.get("n1")).toEqual([{ id: 1, index: 1 }]);
  });

  it("reads of the same event loop turn share one round", () => {
    const cluster = new CoreCluster(3);
    cluster.elect("n1");
    cluster.run(50);
    const before = cluster.sentOf("heartbeat").length;
    cluster.act("n1", (core) => {
      for (let id = 1; id <= 1_000; id++) core.read(id);
    });
    expect(cluster.sentOf("heartbeat").length - before).toBe(2);
    cluster.settle();
    expect(cluster.reads.get("n1")).toHaveLength(1_000);
  });

  it("a sole voter confirms immediately", () => {
    const cluster = new CoreCluster(1);
    cluster.run(300);
    cluster.act("n1", (core) => core.read(1));
    expect(cluster.reads.get("n1")).toEqual([{ id: 1, index: 1 }]);
  });

  it("reads that arrive while two rounds are in flight share the next, which starts automatically", () => {
    const cluster = new CoreCluster(3);
    cluster.elect("n1");
    cluster.run(50);
    const before = cluster.sentOf("heartbeat").length;
    for (let id = 1; id <= 100; id++) cluster.act("n1", (core) => core.read(id));
    expect(cluster.sentOf("heartbeat").length - before).toBe(2 * 2);
    cluster.settle();
    expect(cluster.sentOf("heartbeat").length - before).toBe(3 * 2);
    expect(cluster.reads.get("n1")!.map(({ id }) => id)).toEqual(
      Array.from({ length: 100 }, (_, at) => at + 1),
    );
  });
});

it.each([0, 1])(
  "a new node keeps a lease that it granted, if it restarts after %i writes",
  (writes) => {
    const cluster = new CoreCluster(3, { readLeases: true }).allowForgery();
    const message = { type: "heartbeat", term: 1, commitIndex: 0, readRound: 1 } as const;
    cluster.disksAreFast = false;
    cluster.deliver({ from: "n1", to: "n3", message });
    cluster.completeWrites("n3", writes);
    cluster.deliver({ from: "n1", to: "n3", message });
    cluster.boot("n3");
    cluster.deliver({
      from: "n2",
      to: "n3",
      message: { type: "vote-request", term: 2, last: { index: 1, term: 1 } },
    });
    const hasGranted = cluster
      .sentOf("heartbeat-reply")
      .some((reply) => reply.message.readRound > 0);
    const hasVoted = cluster.core("n3").server.votedFor !== undefined;
    expect({ hasGranted, hasVoted }).toEqual({ hasGranted: writes > 0, hasVoted: writes === 0 });
  },
);
