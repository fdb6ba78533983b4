import { isolated } from "@quorate/sim/stepped-cores";
import { describe, expect, it } from "vitest";
import { CoreCluster } from "../sim/scripted-raft.ts";

/** Three nodes with n1 as the leader and an election timeout of 100 ms. */
function quiescent(): CoreCluster {
  const cluster = new CoreCluster(3, { quiesces: true });
  cluster.elect("n1");
  cluster.propose("n1", "first");
  cluster.run(400);
  return cluster;
}

const quiescentIn = (cluster: CoreCluster): string[] =>
  cluster.voters.filter((id) => cluster.core(id).quiescentWith);

describe("a busy group that can be quiescent", () => {
  it("sends heartbeats only to the followers that its appends do not reach", () => {
    const cluster = quiescent();
    cluster.connect(isolated("n3"));
    cluster.settle();
    cluster.sent.length = 0;
    for (let count = 0; count < 50; count++) {
      cluster.propose("n1", `${count}`);
      cluster.settle();
      cluster.run(5, 5);
    }
    expect(new Set(cluster.sentOf("heartbeat").map(({ to }) => to))).toEqual(new Set(["n3"]));
    expect(cluster.leaders).toEqual(["n1"]);
  });
});

describe("an idle group", () => {
  it("sends nothing indefinitely, and keeps its leader", () => {
    const cluster = quiescent();
    expect(quiescentIn(cluster)).toEqual(["n1", "n2", "n3"]);
    const sent = cluster.sent.length;
    cluster.run(10_000);
    expect(cluster.sent.length).toBe(sent);
    expect(cluster.leaders).toEqual(["n1"]);
  });

  it("commits the next command immediately, on all nodes", () => {
    const cluster = quiescent();
    cluster.propose("n1", "second");
    cluster.settle();
    for (const id of cluster.voters) expect(cluster.appliedBy(id)).toEqual(["first", "second"]);
    cluster.run(400);
    expect(quiescentIn(cluster)).toHaveLength(3);
  });

  it("confirms reads with a quorum, so a deposed leader serves none", () => {
    const cluster = quiescent();
    cluster.connect(isolated("n1"));
    cluster.run(50);
    cluster.act("n1", (core) => core.read(1));
    cluster.run(50);
    expect(cluster.reads.get("n1")).toEqual([]);
  });

  it("elects a new leader when the current one is unreachable", () => {
    const cluster = quiescent();
    cluster.connect(isolated("n1"));
    cluster.run(400);
    expect(cluster.leaders.filter((id) => id !== "n1")).toHaveLength(1);
    expect(cluster.core("n1").role).not.toBe("leader");
  });

  it("keeps its leader when a follower suspects it wrongly", () => {
    const cluster = quiescent();
    const { term } = cluster.core("n1").server;
    cluster.act("n2", (core) => core.wake(50));
    cluster.run(1_000);
    expect(cluster.core("n1")).toMatchObject({ role: "leader", server: { term } });
    expect(quiescentIn(cluster)).toHaveLength(3);
  });

  it("elects a new leader when the leader's process restarts", () => {
    const cluster = quiescent();
    cluster.run(10);
    cluster.boot("n1");
    cluster.run(400);
    expect(cluster.leaders).toHaveLength(1);
  });

  it("needs only a majority, and lets a returning node catch up", () => {
    const cluster = quiescent();
    cluster.connect(isolated("n3"));
    cluster.propose("n1", "second");
    cluster.run(800);
    expect(quiescentIn(cluster)).toEqual(["n1", "n2"]);
    cluster.connect(() => true);
    cluster.run(800);
    expect(cluster.appliedBy("n3")).toEqual(["first", "second"]);
    expect(quiescentIn(cluster)).toHaveLength(3);
  });

  it("stays awake if a follower has no failure detector", () => {
    const cluster = new CoreCluster(3);
    cluster.elect("n1");
    const { term, commitIndex } = cluster.core("n1").server;
    cluster.run(100);
    const quiesce = { type: "quiesce", term, index: commitIndex } as const;
    cluster.act("n2", (core) => core.receive("n1", quiesce));
    expect(cluster.core("n2").quiescentWith).toBeUndefined();
    expect(cluster.sent.at(-1)).toMatchObject({ from: "n2", message: { type: "heartbeat-reply" } });
  });

  it("stays awake if a follower's version does not support quiescence", () => {
    const cluster = new CoreCluster(3, { quiesces: true });
    cluster.connect(() => true);
    cluster.delivers = ({ to, message }) => !(to === "n2" && message.type === "quiesce");
    cluster.elect("n1");
    cluster.run(2_000);
    expect(cluster.leaders).toEqual(["n1"]);
    expect(cluster.core("n1").quiescentWith).toBeUndefined();
  });
});
