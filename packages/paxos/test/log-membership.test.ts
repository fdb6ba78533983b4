import { createEntry } from "@quorate/replication/internal";
import { isolated } from "@quorate/sim/stepped-cores";
import { describe, expect, it } from "vitest";
import { encodeMembership } from "../src/log/core/configuration.ts";
import type { MembershipChange } from "../src/log/index.ts";
import type { ChangeEnd } from "@quorate/replication/internal";
import { LogCoreCluster } from "../sim/scripted-log.ts";

/** Starts `size` nodes, of which the first `voters` vote. `n1` leads and has committed "a". */
function started(size: number, voters: number = size): LogCoreCluster {
  const cluster = new LogCoreCluster(size, {}, "test", voters);
  cluster.elect("n1");
  cluster.run(100);
  cluster.propose("n1", "a");
  cluster.run(20);
  return cluster;
}

function run(cluster: LogCoreCluster, ms: number): void {
  for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += 10) {
    cluster.run(10);
    cluster.transferSnapshots(true);
  }
}

/** Runs a change at `n1` and returns as soon as it finishes, or undefined if it does not. */
function change(
  cluster: LogCoreCluster,
  request: MembershipChange,
  force = false,
): ChangeEnd | undefined {
  cluster.reconfigure("n1", request, force);
  const id = cluster.lastChange;
  const result = (): ChangeEnd | undefined => cluster.changesEnded.find((end) => end.id === id);
  for (let step = 0; step < 50 && !result(); step++) run(cluster, 10);
  return result();
}

function membersOf(cluster: LogCoreCluster, id: string): object {
  const { configurations, decided } = cluster.acceptor(id);
  const { nodes, learners } = configurations.at(decided + 1);
  return { voters: nodes, learners };
}

const COMMITTED = { index: expect.any(Number) as number };

describe("a change whose new quorum is unreachable", () => {
  it("is rejected, even if the missing voter responded a moment ago", () => {
    const cluster = started(3);
    cluster.connect(isolated("n3"));
    expect(change(cluster, { remove: "n2" })).toMatchObject({ rejected: "no-quorum" });
    cluster.propose("n1", "b");
    cluster.run(20);
    expect(cluster.appliedBy("n2")).toEqual(["a", "b"]);
    expect(change(cluster, { remove: "n3" })).toMatchObject(COMMITTED);
  });

  it("is rejected if the quorum would depend on a voter that lost its data", () => {
    const cluster = started(3);
    cluster.wipe("n3");
    expect(change(cluster, { remove: "n2" })).toMatchObject({ rejected: "no-quorum" });
  });

  it("is decided with force", () => {
    const cluster = started(3);
    cluster.connect(isolated("n3"));
    change(cluster, { remove: "n2" }, true);
    expect(cluster.acceptor("n1").configurations.latest.nodes).toEqual(["n1", "n3"]);
  });
});

describe("a committed change", () => {
  it("survives an immediate restart without the old voters", () => {
    const cluster = started(3, 1);
    expect(change(cluster, { voters: ["n1", "n2", "n3"] })).toMatchObject(COMMITTED);
    for (const id of cluster.voters) cluster.boot(id);
    cluster.connect(isolated("n1"));
    run(cluster, 1_000);
    expect(cluster.leaders).toHaveLength(1);
    expect(cluster.leaders).not.toContain("n1");
  });

  it("takes effect although it needs the leader's own promise, which came after its election", () => {
    const cluster = new LogCoreCluster(3);
    cluster.disksAreFast = false;
    cluster.elect("n1");
    for (const id of ["n2", "n3"]) cluster.completeWrites(id);
    cluster.settle();
    expect(cluster.leaders).toEqual(["n1"]);
    cluster.disksAreFast = true;
    cluster.run(100);
    expect(change(cluster, { remove: "n3" })).toMatchObject(COMMITTED);
    cluster.propose("n1", "a");
    cluster.run(20);
    expect(cluster.appliedBy("n2")).toEqual(["a"]);
  });

  it("takes effect although it removes the leader only until the next recovered change", () => {
    const cluster = new LogCoreCluster(3);
    cluster.allowForgery();
    // Two deposed leaders have each left a configuration on a majority.
    const entries = [["n2"], ["n1", "n2", "n3"]].map((nodes, at) => {
      const voters = nodes.map((node) => ({ node, storageId: undefined }));
      return createEntry(2 - at, "configuration", encodeMembership({ voters }));
    });
    const ballot = { round: 2, node: "n2", incarnation: 1 };
    for (const id of cluster.voters) {
      cluster.disk(id).promised = ballot;
      entries.forEach((entry, at) =>
        cluster.disk(id).accepted.set(at + 1, { slot: at + 1, ballot, entry }),
      );
      cluster.boot(id);
    }
    cluster.elect("n1");
    cluster.run(500);
    cluster.propose(cluster.leaders[0]!, "a");
    cluster.run(20);
    expect(cluster.appliedBy("n3")).toEqual(["a"]);
  });

  it("is not reported before a quorum has persisted that it is in effect", () => {
    const cluster = started(2);
    cluster.disksAreFast = false;
    cluster.reconfigure("n1", { remove: "n1" });
    for (let step = 0; step < 50 && cluster.changesEnded.length === 0; step++) {
      for (const id of cluster.voters) cluster.completeWrites(id, 1);
      cluster.run(10);
    }
    expect(cluster.changesEnded).toMatchObject([COMMITTED]);
    cluster.boot("n2");
    expect(membersOf(cluster, "n2")).toEqual({ voters: ["n2"], learners: [] });
  });
});

describe("a voter that is added again", () => {
  it.each([
    ["removed and wiped", true, (cluster: LogCoreCluster) => cluster.wipe("n3")],
    ["wiped before the leader noticed", false, (cluster: LogCoreCluster) => cluster.wipe("n3")],
    [
      "removed and restored to an empty copy of its data",
      true,
      (cluster: LogCoreCluster) => {
        const { identity } = cluster.disk("n3");
        cluster.allowForgery().wipe("n3");
        cluster.disk("n3").identity = identity;
        cluster.boot("n3");
      },
    ],
  ])("catches up and votes after it was %s", (_, isRemoved, loseData) => {
    const cluster = started(3);
    if (isRemoved) expect(change(cluster, { remove: "n3" })).toMatchObject(COMMITTED);
    loseData(cluster);
    expect(change(cluster, { add: "n3" })).toMatchObject(COMMITTED);
    cluster.connect(isolated("n2"));
    cluster.propose("n1", "b");
    cluster.run(50);
    expect(cluster.appliedBy("n3")).toEqual(["a", "b"]);
    expect(cluster.core("n3").server.isVoter).toBe(true);
  });

  it("is asked for a new promise if the quorum needs it", () => {
    const cluster = started(2);
    change(cluster, { remove: "n2" });
    cluster.wipe("n2");
    expect(change(cluster, { add: "n2" })).toMatchObject(COMMITTED);
    cluster.propose("n1", "b");
    cluster.run(50);
    expect(cluster.appliedBy("n2")).toEqual(["a", "b"]);
  });
});

describe("a removed node", () => {
  it("learns of a removal that it missed, from a snapshot if necessary, and stops campaigning", () => {
    const cluster = started(3);
    change(cluster, { remove: "n2" });
    change(cluster, { add: "n2" });
    cluster.connect(isolated("n3"));
    change(cluster, { voters: ["n1"] });
    run(cluster, 300);
    cluster.compact("n1", 0);
    const { promised } = cluster.acceptor("n1");
    cluster.connect(isolated("n2"));
    run(cluster, 1_000);
    expect(membersOf(cluster, "n3")).toEqual({ voters: ["n1"], learners: [] });
    expect(cluster.core("n3").role).toBe("follower");
    expect(cluster.acceptor("n1").promised).toEqual(promised);
  });

  it("gets no pre-vote, even while the cluster has no leader", () => {
    const cluster = started(3);
    const { decided, promised } = cluster.acceptor("n3");
    change(cluster, { remove: "n3" });
    cluster.boot("n2");
    const request = { type: "canvass", round: promised.round + 1, decided: decided + 8 } as const;
    cluster.act("n2", (core) => core.receive("n3", request));
    expect(cluster.sentOf("canvass-reply").at(-1)!.message.granted).toBe(false);
  });

  it("cannot depose the leader with a higher ballot", () => {
    const cluster = started(3);
    change(cluster, { remove: "n3" });
    const { promised: ballot } = cluster.acceptor("n1");
    const promised = { ...ballot, round: ballot.round + 1 };
    cluster.act("n1", (core) => core.receive("n3", { type: "nack", ballot, promised }));
    expect(cluster.leaders).toEqual(["n1"]);
  });

  it("that was the leader hands over without an election timeout", () => {
    const cluster = started(3);
    expect(change(cluster, { remove: "n1" })).toMatchObject(COMMITTED);
    cluster.run(20);
    expect(cluster.leaders).toHaveLength(1);
    expect(cluster.leaders).not.toContain("n1");
  });

  it("passes the log on to new voters that missed the change which replaced all voters", () => {
    const cluster = started(2, 1);
    const { configurations } = cluster.acceptor("n1");
    cluster.delivers = () => !configurations.latest.has("n2");
    change(cluster, { voters: ["n2"] });
    expect(cluster.leaders).toEqual([]);
    cluster.connect(() => true);
    run(cluster, 1_000);
    expect(cluster.leaders).toEqual(["n2"]);
  });
});

describe("a learner", () => {
  it("receives the log, but neither counts in a quorum nor campaigns", () => {
    const cluster = started(3, 2);
    expect(change(cluster, { addLearner: "n3" })).toMatchObject(COMMITTED);
    cluster.run(20);
    expect(cluster.appliedBy("n3")).toEqual(["a"]);
    expect(cluster.act("n1", (core) => core.handOver("n3"))).toBe(false);
    cluster.connect(isolated("n2"));
    cluster.propose("n1", "b");
    cluster.run(1_000);
    expect(cluster.appliedBy("n1")).toEqual(["a"]);
    expect(cluster.sentOf("prepare").filter(({ from }) => from === "n3")).toEqual([]);
    expect(cluster.core("n3").role).toBe("follower");
  });

  it("stays in the configuration across snapshots, restarts and other changes", () => {
    const cluster = started(4, 3);
    change(cluster, { addLearner: "n4" });
    change(cluster, { remove: "n3" });
    for (const id of ["n1", "n2"]) {
      cluster.compact(id, 0);
      cluster.boot(id);
    }
    cluster.wipe("n4");
    run(cluster, 1_000);
    cluster.propose(cluster.leaders[0]!, "b");
    cluster.run(50);
    expect(membersOf(cluster, "n4")).toEqual({ voters: ["n1", "n2"], learners: ["n4"] });
    expect(cluster.appliedBy("n4")).toEqual(["b"]);
  });

  it("is promoted by add", () => {
    const cluster = started(2, 1);
    change(cluster, { addLearner: "n2" });
    expect(change(cluster, { add: "n2" })).toMatchObject(COMMITTED);
    expect(membersOf(cluster, "n2")).toEqual({ voters: ["n1", "n2"], learners: [] });
  });

  it("is not promoted while it is unreachable", () => {
    const cluster = started(4, 3);
    change(cluster, { addLearner: "n4" });
    cluster.connect(isolated("n4"));
    expect(change(cluster, { add: "n4" })).toBeUndefined();
  });

  it("learns of a removal that it missed", () => {
    const cluster = started(2, 1);
    change(cluster, { addLearner: "n2" });
    cluster.run(20);
    cluster.connect(isolated("n2"));
    change(cluster, { remove: "n2" });
    run(cluster, 300);
    cluster.connect(() => true);
    run(cluster, 500);
    expect(membersOf(cluster, "n2")).toEqual({ voters: ["n1"], learners: [] });
  });
});

describe("a leadership transfer", () => {
  it("leaves the leader in place if the successor has just died", () => {
    const cluster = started(3);
    cluster.connect(isolated("n2"));
    expect(cluster.act("n1", (core) => core.handOver("n2"))).toBe(true);
    expect(cluster.core("n1").isTransferring).toBe(true);
    cluster.run(150);
    expect(cluster.leaders).toEqual(["n1"]);
    expect(cluster.propose("n1", "b")).toBeTypeOf("number");
  });

  it("waits for a lagging successor", () => {
    const cluster = started(3);
    cluster.connect(isolated("n2"));
    for (let at = 0; at < 30; at++) cluster.propose("n1", `${at}`);
    cluster.run(20);
    cluster.act("n1", (core) => core.handOver("n2"));
    cluster.settle();
    cluster.connect(() => true);
    cluster.run(80);
    expect(cluster.leaders).toEqual(["n2"]);
  });
});

it.each([8, 256])("a node that needs a snapshot is no voter yet, with a window of %i", (window) => {
  const cluster = new LogCoreCluster(2, { window }, "test", 1);
  cluster.elect("n1");
  cluster.run(100);
  expect(change(cluster, { addLearner: "n2" })).toMatchObject(COMMITTED);
  cluster.run(100);
  cluster.connect(isolated("n2"));
  cluster.propose("n1", "a");
  cluster.run(20);
  cluster.compact("n1", 0);
  cluster.connect(() => true);
  cluster.reconfigure("n1", { add: "n2" });
  cluster.run(300);
  expect(cluster.acceptor("n1").configurations.latest.nodes).toEqual(["n1"]);
  run(cluster, 300);
  expect(cluster.changesEnded).toMatchObject([COMMITTED, COMMITTED]);
});
