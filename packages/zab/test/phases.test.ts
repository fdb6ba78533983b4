import { createEntry } from "@quorate/replication/internal";
import { isolated } from "@quorate/sim/stepped-cores";
import { describe, expect, it } from "vitest";
import type { Message } from "../src/core/message.ts";
import { CoreCluster } from "../sim/scripted-zab.ts";

/** A node's current epoch, and its transactions as "epoch:text". */
type Stored = readonly [currentEpoch: number, ...history: string[]];

function clusterWith(...nodes: Stored[]): CoreCluster {
  const cluster = new CoreCluster(nodes.length, { maxAppendBytes: 1 }).allowForgery();
  for (const [at, [currentEpoch, ...history]] of nodes.entries()) {
    const disk = Object.assign(cluster.disk(`n${at + 1}`), { acceptedEpoch: 9, currentEpoch });
    for (const [epoch, text] of history.map((each) => each.split(":"))) {
      disk.log.put(disk.log.lastIndex + 1, [
        createEntry(Number(epoch), "command", Buffer.from(text!)),
      ]);
    }
    cluster.boot(`n${at + 1}`);
  }
  return cluster;
}

function led(size = 3): CoreCluster {
  const cluster = new CoreCluster(size, { maxAppendBytes: 1 });
  cluster.tick("n1", 200);
  cluster.settle();
  expect(cluster.leaders).toEqual(["n1"]);
  return cluster;
}

function lose(cluster: CoreCluster, ...types: Message["type"][]): void {
  cluster.connect(({ message }) => !types.includes(message.type));
}

describe("the election", () => {
  it.each<[string, Stored, Stored]>([
    ["the later counter", [1, "1:a", "1:b"], [1, "1:a"]],
    ["the later epoch in its zxid", [1, "1:a", "2:c"], [1, "1:a", "1:b", "1:d"]],
    ["the later current epoch, despite an earlier zxid", [3, "1:a"], [2, "1:a", "2:b"]],
  ])("chooses the history with %s, whichever node times out", (_, better, worse) => {
    for (const first of ["n1", "n2"]) {
      const cluster = clusterWith(better, worse);
      cluster.tick(first, 200);
      cluster.settle();
      expect(cluster.leaders).toEqual(["n1"]);
      expect(cluster.historyOf("n2")).toEqual(better.slice(1));
    }
  });

  it.each([
    ["receives nothing", ({ to }: { to: string }) => to !== "n1"],
    [
      "is heard by only one node",
      ({ from, to }: { from: string; to: string }) => from !== "n1" || to === "n2",
    ],
  ])("passes over the best node if it %s", (_, delivers) => {
    const cluster = clusterWith([2, "2:a"], [1], [1], [1], [1]);
    cluster.connect((way) => delivers(way) && isolated("n5")(way));
    cluster.run(500);
    expect(cluster.leaders).toEqual([expect.stringMatching(/n[234]/)]);
  });

  it("does not depose a leader for a node that returns from a partition", () => {
    const cluster = led();
    cluster.connect(isolated("n3"));
    cluster.run(1_000);
    cluster.connect(() => true);
    cluster.run(1_000);
    for (const id of cluster.voters)
      expect(cluster.core(id).server).toMatchObject({ leader: "n1", term: 1 });
  });
});

describe("discovery", () => {
  it("promises an epoch to one node only, and to none after a restart", () => {
    const cluster = new CoreCluster(3);
    const propose = (from: string): void =>
      cluster.deliver({
        from,
        to: "n3",
        message: { type: "new-epoch", epoch: 1, byTransfer: false },
      });
    for (const from of ["n1", "n2", "n1"]) propose(from);
    cluster.boot("n3");
    propose("n1");
    const promises = cluster.network.map(
      ({ message }) => message.type === "ack-epoch" && message.isPromise,
    );
    expect(promises).toEqual([true, false, true, false]);
  });
});

describe("a leadership transfer", () => {
  it.each([2, 3])(
    "reaches a successor that gets a heartbeat while it stores its epoch, of %i nodes",
    (size) => {
      const cluster = led(size);
      cluster.disksAreFast = false;
      cluster.act("n1", (core) => core.handOver("n2"));
      cluster.run(10);
      cluster.disksAreFast = true;
      for (const id of cluster.voters) cluster.completeWrites(id);
      cluster.settle();
      expect(cluster.leaders).toEqual(["n2"]);
    },
  );

  it("ends the leadership of an outdated successor, even one that cannot take over", () => {
    const cluster = led();
    cluster.act("n1", (core) => core.restoring(true));
    cluster.deliver({ from: "n2", to: "n1", message: { type: "take-over", epoch: 2 } });
    expect(cluster.leaders).toEqual([]);
  });
});

describe("synchronization", () => {
  it("commits the initial history without a transaction of the new epoch", () => {
    const cluster = clusterWith([2, "1:a", "2:b"], [1, "1:a"], [0]);
    cluster.run(200);
    for (const id of cluster.voters) {
      expect(cluster.historyOf(id)).toEqual(["1:a", "2:b"]);
      expect(cluster.core(id).server.commitIndex).toBe(2);
      expect(cluster.disk(id).currentEpoch).toBe(10);
    }
  });

  it("removes a tail that spans several epochs, which one truncation cannot find", () => {
    const cluster = clusterWith(
      [7, "1:a", "2:b", "4:c", "6:d"],
      [5, "1:a", "1:x", "3:y", "5:z", "5:w"],
    );
    cluster.run(200);
    expect(cluster.historyOf("n2")).toEqual(["1:a", "2:b", "4:c", "6:d"]);
  });

  it("holds back writes and reads until a quorum has stored the new current epoch", () => {
    const cluster = clusterWith([1, "1:a"], [1], [1]);
    lose(cluster, "new-leader");
    cluster.run(200);
    expect(cluster.propose("n1", "b")).toBe(2);
    cluster.act("n1", (core) => core.read(1));
    cluster.run(500);
    for (const id of cluster.voters) {
      expect(cluster.historyOf(id)).toEqual(["1:a"]);
      expect(cluster.core(id).server.commitIndex).toBe(0);
    }
    expect(cluster.reads.get("n1")).toEqual([]);
    lose(cluster);
    cluster.run(20);
    expect([...cluster.applied.get("n2")!.keys()]).toEqual([1, 2]);
    expect(cluster.reads.get("n1")).toEqual([{ id: 1, index: 1 }]);
  });

  it("leaves the current epoch unchanged if NEWLEADER overtakes the history", () => {
    const cluster = clusterWith([1, "1:a"], [1]);
    lose(cluster, "proposal");
    cluster.run(200);
    expect(cluster.sent.some(({ message }) => message.type === "new-leader")).toBe(true);
    expect(cluster.disk("n2")).toMatchObject({ acceptedEpoch: 10, currentEpoch: 1 });
  });

  it("ignores a truncation that arrives again after later transactions", () => {
    const cluster = clusterWith([2, "1:a"], [1, "1:a", "1:x"]);
    cluster.run(200);
    cluster.propose("n1", "b");
    cluster.settle();
    cluster.deliver(cluster.sent.find(({ message }) => message.type === "truncate")!);
    expect(cluster.historyOf("n2")).toEqual(["1:a", "10:b"]);
  });
});

describe("broadcast", () => {
  it("delivers in primary order although the proposals arrive in reverse, and twice", () => {
    const cluster = led();
    for (const text of ["a", "b", "c"]) cluster.propose("n1", text);
    cluster.network = [...cluster.network.toReversed(), ...cluster.network.toReversed()];
    cluster.settle();
    for (const id of cluster.voters) {
      expect(cluster.historyOf(id)).toEqual(["1:a", "1:b", "1:c"]);
      expect([...cluster.applied.get(id)!.keys()]).toEqual([1, 2, 3]);
    }
  });

  it("resends a lost proposal once, however many reports of the loss a slow link delivers", () => {
    const cluster = led();
    cluster.connect(({ to }) => to !== "n3");
    for (const text of ["a", "b", "c"]) cluster.propose("n1", text);
    cluster.run(80);
    const delayed = cluster.sent.filter(({ to }) => to === "n3");
    cluster.connect(() => true);
    const lost = delayed.findIndex(({ message }) => message.type === "proposal");
    for (const envelope of delayed.slice(lost + 1)) cluster.deliver(envelope);
    cluster.sent.length = 0;
    cluster.settle();
    expect(cluster.sent.filter(({ message }) => message.type === "proposal")).toHaveLength(3);
    expect(cluster.historyOf("n3")).toEqual(["1:a", "1:b", "1:c"]);
  });

  it("does not confirm a read with the reply to an earlier heartbeat", () => {
    const cluster = led();
    cluster.run(10);
    const late = cluster.sent.filter(({ message }) => message.type === "pong");
    cluster.act("n1", (core) => core.read(1));
    for (const envelope of late) cluster.deliver(envelope);
    expect([late.length, cluster.reads.get("n1")]).toEqual([2, []]);
    cluster.settle();
    expect(cluster.reads.get("n1")).toEqual([{ id: 1, index: 0 }]);
  });

  it("discards the transactions after a lost one when the leader fails", () => {
    const cluster = led();
    cluster.propose("n1", "lost");
    cluster.network = [];
    cluster.propose("n1", "depends on it");
    for (const envelope of cluster.network.splice(0)) cluster.deliver(envelope);
    cluster.connect(isolated("n1"));
    cluster.run(300);
    cluster.propose(cluster.leaders[0]!, "next");
    cluster.connect(() => true);
    cluster.run(100);
    for (const id of cluster.voters) expect(cluster.historyOf(id)).toEqual(["2:next"]);
  });
});
