import { isolated } from "@quorate/sim/stepped-cores";
import { describe, expect, it } from "vitest";
import { CoreCluster } from "../sim/scripted-raft.ts";

/** Five nodes, of which the first three are voters and `n1` is the leader. */
function led(options = {}): CoreCluster {
  const cluster = new CoreCluster(5, options, "members", 3);
  cluster.elect("n1");
  cluster.propose("n1", "a");
  cluster.settle();
  return cluster;
}

function votersOf(cluster: CoreCluster, id: string): readonly string[] {
  return cluster.core(id).server.voters.ids;
}

describe("cluster membership changes (§6)", () => {
  it("one request replaces several voters, through the joint configuration", () => {
    const cluster = led();
    cluster.reconfigure("n1", { voters: ["n1", "n4", "n5"] });
    cluster.run(400);
    const configured = Array.from(cluster.core("n1").server.log.slice(1)).filter(isConfiguration);
    expect(
      configured.map(({ record }) => JSON.parse(String.fromCharCode(...record.slice(7)))),
    ).toEqual([
      { voters: ["n1", "n4", "n5"], outgoing: ["n1", "n2", "n3"] },
      { voters: ["n1", "n4", "n5"] },
    ]);
    expect(cluster.changesEnded).toEqual([{ id: 1, index: 5 }]);
    for (const id of ["n1", "n4", "n5"]) expect(votersOf(cluster, id)).toEqual(["n1", "n4", "n5"]);
    cluster.delivers = isolated("n2", "n3");
    cluster.propose("n1", "b");
    cluster.run(100);
    expect(cluster.appliedBy("n5")).toEqual(["a", "b"]);
  });

  it("new servers join as non-voting members, and vote when they have caught up", () => {
    const cluster = led();
    cluster.delivers = isolated("n4");
    cluster.reconfigure("n1", { add: "n4" });
    cluster.run(400);
    expect(votersOf(cluster, "n1")).toEqual(["n1", "n2", "n3"]);
    cluster.delivers = () => true;
    cluster.run(400);
    expect(votersOf(cluster, "n4")).toEqual(["n1", "n2", "n3", "n4"]);
    expect(cluster.appliedBy("n4")).toEqual(["a"]);
  });

  it("agreement requires separate majorities from both the old and new configurations", () => {
    const cluster = led();
    cluster.reconfigure("n1", { voters: ["n1", "n4", "n5"] });
    // The new voters catch up, and become unreachable during the joint configuration.
    for (let ms = 0; !cluster.core("n1").server.voters.isJoint && ms < 400; ms++) cluster.run(1, 1);
    cluster.delivers = isolated("n4", "n5");
    const index = cluster.propose("n1", "old majority alone");
    cluster.run(80);
    expect(cluster.core("n1").server.commitIndex).toBeLessThan(index as number);
    cluster.delivers = () => true;
    cluster.run(300);
    expect(cluster.core("n1").server.commitIndex).toBeGreaterThanOrEqual(index as number);
  });

  it("a removed leader commits its removal and then transfers leadership immediately", () => {
    const cluster = led();
    cluster.reconfigure("n1", { remove: "n1" });
    cluster.run(150);
    expect(cluster.changesEnded).toEqual([{ id: 1, index: 4 }]);
    const [leader] = cluster.leaders;
    expect(["n2", "n3"]).toContain(leader);
    cluster.run(1_000);
    expect(cluster.core("n1").role).toBe("follower");
    expect(cluster.leaders).toEqual([leader]);
  });

  it("changes run one at a time, and a withdrawn change unblocks the next", () => {
    const cluster = led();
    cluster.delivers = isolated("n4");
    expect(cluster.reconfigure("n1", { add: "n4" })).toBe("begun");
    cluster.run(300);
    expect(cluster.reconfigure("n1", { add: "n5" })).toBe("overloaded");
    cluster.act("n1", (core) => core.withdrawChange(1));
    expect(cluster.reconfigure("n1", { add: "n5" })).toBe("begun");
    cluster.run(300);
    expect(votersOf(cluster, "n1")).toEqual(["n1", "n2", "n3", "n5"]);
  });

  it("a configuration is undone when another leader overwrites its entry", () => {
    const cluster = led();
    cluster.run(200);
    cluster.delivers = isolated("n1");
    cluster.reconfigure("n1", { remove: "n3" }, true);
    expect(votersOf(cluster, "n1")).toEqual(["n1", "n2", "n3"]);
    expect(cluster.core("n1").server.voters.isJoint).toBe(true);
    cluster.run(1_000);
    cluster.propose(
      cluster.leaders.find((id) => id !== "n1")!,
      "b",
    );
    cluster.delivers = () => true;
    cluster.run(300);
    expect(cluster.core("n1").server.voters.isJoint).toBe(false);
    expect(votersOf(cluster, "n1")).toEqual(["n1", "n2", "n3"]);
  });

  it("a new leader completes a joint configuration that it finds in its log", () => {
    const cluster = led();
    cluster.reconfigure("n1", { add: "n4" });
    for (let ms = 0; !cluster.core("n2").server.voters.isJoint && ms < 400; ms++) cluster.run(1, 1);
    cluster.delivers = isolated("n1");
    cluster.run(1_000);
    const leader = cluster.leaders.find((id) => id !== "n1")!;
    expect(cluster.core(leader).server.voters.isJoint).toBe(false);
    expect(votersOf(cluster, leader)).toEqual(["n1", "n2", "n3", "n4"]);
  });

  it("§7: a snapshot has the latest configuration as of its last entry", () => {
    const cluster = led();
    cluster.reconfigure("n1", { voters: ["n1", "n2", "n4"] });
    cluster.run(400);
    cluster.propose("n1", "b");
    cluster.run(50);
    cluster.compact("n1", 0);
    cluster.reconfigure("n1", { add: "n5" });
    for (let round = 0; round < 10; round++) {
      cluster.run(50);
      cluster.transferSnapshots(true);
    }
    expect(votersOf(cluster, "n5")).toEqual(["n1", "n2", "n4", "n5"]);
    cluster.boot("n5");
    expect(votersOf(cluster, "n5")).toEqual(["n1", "n2", "n4", "n5"]);
    cluster.boot("n1");
    expect(votersOf(cluster, "n1")).toEqual(["n1", "n2", "n4", "n5"]);
  });
});

describe("a removed node", () => {
  it("learns of its removal when it returns, and then stays silent", () => {
    const cluster = led();
    cluster.delivers = isolated("n3");
    cluster.reconfigure("n1", { remove: "n3" });
    cluster.run(500);
    const { term } = cluster.core("n1").server;
    cluster.delivers = () => true;
    cluster.run(700);
    expect(votersOf(cluster, "n3")).toEqual(["n1", "n2"]);
    const sent = cluster.sent.length;
    cluster.run(500);
    expect(cluster.sent.slice(sent).filter(({ from }) => from === "n3")).toEqual([]);
    expect(cluster.core("n1").server).toMatchObject({ leader: "n1", term });
  });

  it("is not added on the strength of what it acknowledged before it was wiped", () => {
    const cluster = led();
    cluster.reconfigure("n1", { add: "n4" });
    cluster.run(30);
    cluster.reconfigure("n1", { remove: "n4" });
    cluster.settle();
    cluster.wipe("n4");
    cluster.delivers = ({ message }) => message.type !== "append-rejected";
    cluster.reconfigure("n1", { add: "n4" });
    cluster.run(50);
    expect(votersOf(cluster, "n1")).toEqual(["n1", "n2", "n3"]);
    cluster.delivers = () => true;
    cluster.run(100);
    expect(votersOf(cluster, "n4")).toEqual(["n1", "n2", "n3", "n4"]);
  });

  it("does not vote for a candidate with an old configuration after it was wiped", () => {
    const cluster = led();
    const request = { type: "vote-request", term: 9, last: { index: 1, term: 1 } } as const;
    cluster.act("n4", (core) => core.receive("n3", request));
    expect(cluster.core("n4").server.votedFor).toBeUndefined();
  });
});

describe("a learner", () => {
  function withLearner(options = {}): CoreCluster {
    const cluster = led(options);
    cluster.reconfigure("n1", { addLearner: "n4" });
    cluster.run(100);
    return cluster;
  }

  it("counts for no quorum, never campaigns and cannot be given leadership", () => {
    const cluster = withLearner();
    expect(cluster.act("n1", (core) => core.handOver("n4"))).toBe(false);
    cluster.delivers = ({ from, to }) => [from, to].every((id) => id === "n1" || id === "n4");
    cluster.propose("n1", "b");
    cluster.run(1_000);
    expect(cluster.logOf("n4")).toContain("1:b");
    expect(cluster.appliedBy("n4")).toEqual(["a"]);
    expect(cluster.leaders).toEqual([]);
    expect(cluster.core("n4").role).toBe("follower");
    expect(cluster.core("n4").server.leader).toBeUndefined();
  });

  it.each([false, true])("refills after a wipe without any write (quiescence: %s)", (quiesces) => {
    const cluster = withLearner({ quiesces });
    cluster.wipe("n4");
    cluster.run(300);
    expect(cluster.appliedBy("n4")).toEqual(["a"]);
  });

  it("learns of a removal that it missed", () => {
    const cluster = withLearner();
    cluster.delivers = isolated("n4");
    cluster.reconfigure("n1", { remove: "n4" });
    cluster.run(500);
    cluster.delivers = () => true;
    cluster.run(500);
    expect(cluster.core("n4").server.isLearner).toBe(false);
  });
});

describe("leadership transfer (dissertation, §3.10)", () => {
  it("the target campaigns immediately, and the leader's followers vote for it", () => {
    const cluster = led();
    cluster.run(50);
    expect(cluster.act("n1", (core) => core.handOver("n3"))).toBe(true);
    cluster.settle();
    expect(cluster.leaders).toEqual(["n3"]);
  });

  it("rejects proposals, and is abandoned after an election timeout if the target is down", () => {
    const cluster = led();
    cluster.delivers = isolated("n3");
    cluster.act("n1", (core) => core.handOver("n3"));
    expect(cluster.propose("n1", "b")).toBe("overloaded");
    cluster.run(110);
    expect(cluster.propose("n1", "b")).toBe(3);
    cluster.settle();
    expect(cluster.appliedBy("n2")).toEqual(["a", "b"]);
  });

  it("requires a voter as its target", () => {
    const cluster = led();
    expect(cluster.act("n1", (core) => core.handOver("n4"))).toBe(false);
    expect(cluster.act("n2", (core) => core.handOver())).toBe(false);
  });
});

describe("a single command", () => {
  it("is announced as committed to all followers without waiting for a heartbeat", () => {
    const cluster = led();
    cluster.run(50);
    cluster.propose("n1", "b");
    cluster.settle();
    for (const id of ["n1", "n2", "n3"]) expect(cluster.appliedBy(id)).toEqual(["a", "b"]);
  });
});

function isConfiguration({ kind }: { readonly kind: string }): boolean {
  return kind === "configuration";
}
