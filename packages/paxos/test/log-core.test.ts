import { createEntry, Entries, nextEra } from "@quorate/replication/internal";
import { seededRandom } from "@quorate/runtime";
import { isolated } from "@quorate/sim/stepped-cores";
import { bytes, textOf } from "@quorate/test-kit/explorer";
import { describe, expect, it } from "vitest";
import { compareBallots } from "../src/core/ballot.ts";
import { encodeMembership } from "../src/log/core/configuration.ts";
import { Phase1 } from "../src/log/core/phase1.ts";
import type { Message as LogMessage } from "../src/log/core/message.ts";
import { LogCoreCluster } from "../sim/scripted-log.ts";

/** Returns a cluster in which `n1` leads and the voters are pinned to their data. */
function led(size = 3, options = {}): LogCoreCluster {
  const cluster = new LogCoreCluster(size, options);
  cluster.elect("n1");
  cluster.run(100);
  expect(cluster.leaders).toEqual(["n1"]);
  return cluster;
}

function configurationsOf(cluster: LogCoreCluster, id: string): readonly (readonly string[])[] {
  const { decided } = cluster.acceptor(id).configurations;
  return decided.map(({ voters }) => voters.map(({ node }) => node));
}

describe("a restarted proposer never reuses a ballot", () => {
  it("its ballots differ from those before the restart, even if none was persisted", () => {
    const cluster = new LogCoreCluster(3);
    // No other node sees the ballots either, so only the incarnation can make them differ.
    cluster.delivers = ({ message }) => message.type !== "prepare";
    const ballots = new Set<string>();
    let prepares = 0;
    for (let restarts = 0; restarts < 5; restarts++) {
      cluster.disksAreFast = false; // No write completes before the crash.
      for (const id of cluster.voters) cluster.boot(id); // No node has a leader.
      for (let at = 0; at < 100; at++) {
        cluster.tick("n1", 10);
        for (const id of ["n2", "n3"]) cluster.completeWrites(id);
        cluster.settle();
      }
      const sent = cluster.sentOf("prepare").slice(prepares);
      prepares += sent.length;
      expect(sent.length).toBeGreaterThan(0);
      const ofThisRun = new Set(sent.map(({ message }) => JSON.stringify(message.ballot)));
      for (const ballot of ofThisRun) {
        expect(ballots).not.toContain(ballot);
        ballots.add(ballot);
      }
    }
  });
});

describe("a promise for an earlier ballot does not count for the current one", () => {
  it("a candidate ignores promises for its previous ballots", () => {
    const cluster = new LogCoreCluster(3);
    const kept: LogMessage[] = [];
    cluster.delivers = ({ message, to }) => {
      if (message.type === "promise" && to === "n1") kept.push(message);
      return message.type !== "promise";
    };
    cluster.elect("n1");
    cluster.run(1_000);
    cluster.connect(isolated("n1"));
    const { ballot } = cluster.sentOf("prepare").at(-1)!.message;
    const stale = kept.filter(
      (message) => "ballot" in message && message.ballot.round < ballot.round,
    );
    expect(stale.length).toBeGreaterThan(0);
    for (const message of stale) {
      for (const from of ["n2", "n3"]) cluster.act("n1", (core) => core.receive(from, message));
    }
    expect(cluster.core("n1").role).not.toBe("leader");
  });
});

describe("promise and accept are on disk before the reply", () => {
  it("no promise and no acceptance is sent while the write is pending", () => {
    const cluster = new LogCoreCluster(3);
    cluster.disksAreFast = false;
    cluster.elect("n1");
    expect(cluster.sentOf("prepare").length).toBeGreaterThan(0);
    expect(cluster.sentOf("promise")).toEqual([]);
    for (const id of cluster.voters) cluster.completeWrites(id);
    cluster.settle();
    cluster.propose("n1", "a");
    cluster.settle();
    expect(cluster.sentOf("accept").length).toBeGreaterThan(0);
    expect(cluster.sentOf("accepted")).toEqual([]);
  });

  it("a leader does not count its own acceptance before it is on its disk", () => {
    const cluster = led();
    const before = cluster.acceptor("n1").decided;
    cluster.disksAreFast = false;
    cluster.propose("n1", "a");
    cluster.settle();
    cluster.completeWrites("n2");
    cluster.settle();
    expect(cluster.acceptor("n1").decided).toBe(before);
    cluster.completeWrites("n1");
    expect(cluster.acceptor("n1").decided).toBe(before + 1);
  });
});

describe("accept raises the promise too", () => {
  it("a node that accepted a ballot without promising it rejects a lower one", () => {
    const cluster = led();
    const { promised } = cluster.acceptor("n3");
    const ballot = { round: promised.round + 5, node: "n2", incarnation: 1 };
    const accept = { type: "accept", ballot, first: 1, entries: Entries.NONE, decided: 0 } as const;
    cluster.act("n3", (core) => core.receive("n2", accept));
    expect(cluster.acceptor("n3").promised).toEqual(ballot);
    expect(compareBallots(cluster.disk("n3").promised, ballot)).toBe(0);
    const lower = { ...accept, ballot: promised };
    cluster.act("n3", (core) => core.receive("n1", lower));
    expect(cluster.sent.at(-1)).toMatchObject({ to: "n1", message: { type: "nack" } });
  });
});

describe("a new leader", () => {
  it("adopts the entry of the highest ballot, with its original term", () => {
    const cluster = led(5);
    const slot = cluster.acceptor("n1").decided + 1;
    // The first entry reaches only n1, and the second only the next leader and one more node.
    cluster.connect(isolated("n1"));
    cluster.propose("n1", "first");
    cluster.run(400);
    const second = cluster.leaders.find((id) => id !== "n1")!;
    const witness = cluster.voters.find((id) => id !== "n1" && id !== second)!;
    cluster.connect(({ from, to }) => [from, to].every((id) => id === second || id === witness));
    cluster.propose(second, "second");
    cluster.settle();
    const { term } = cluster.acceptor(second).log.entryAt(slot)!;
    cluster.connect(({ from, to }) => from !== second && to !== second);
    cluster.run(2_000);
    const [third] = cluster.leaders.filter((id) => id !== second);
    const entry = cluster.acceptor(third!).log.entryAt(slot)!;
    expect(textOf(entry)).toBe("second");
    expect(entry.term).toBe(term);
    expect(cluster.core(third!).server.term).toBeGreaterThan(term);
  });

  it("recovers every undecided slot, fills gaps with no-ops, and applies in order", () => {
    const cluster = led(3, { maxAppendBytes: 1 });
    const slot = cluster.acceptor("n1").decided + 1;
    // Only the last of three proposals is delivered.
    cluster.delivers = ({ message }) => message.type === "accept" && message.first === slot + 2;
    for (const text of ["a", "b", "c"]) cluster.propose("n1", text);
    cluster.settle();
    expect(cluster.acceptor("n2").log.entryAt(slot)).toBeUndefined();
    expect(cluster.acceptor("n2").decided).toBe(slot - 1);
    cluster.boot("n1");
    cluster.connect(isolated("n1"));
    cluster.run(2_000);
    const [next] = cluster.leaders;
    const { log, decided } = cluster.acceptor(next!);
    expect(decided).toBeGreaterThanOrEqual(slot + 2);
    expect([slot, slot + 1].map((each) => log.entryAt(each)!.kind)).toEqual(["noop", "noop"]);
    expect(textOf(log.entryAt(slot + 2)!)).toBe("c");
    const indices = [...cluster.applied.get(next!)!.keys()];
    expect(indices).toEqual(indices.map((_, at) => indices[0]! + at));
  });

  it("continues a chunked promise at the first slot that is still undecided", () => {
    const ballot = { round: 1, node: "n1", incarnation: 1 };
    const storageIdentity = { storageId: 2, votes: true };
    const chunk = { type: "promise", ballot, storageIdentity, accepted: [] } as const;
    const phase1 = new Phase1(ballot, 1);
    phase1.add("n2", { ...chunk, from: 1, next: 3 });
    phase1.decidedUpTo(5); // n2 may compact these slots, and could then never report them.
    expect(phase1.cursorOf("n2")).toBe(6);
    expect(phase1.add("n2", { ...chunk, from: 6, next: 0 })).toBe(true);
    expect(phase1.cursorOf("n2")).toBeUndefined();
  });

  it("receives a large promise in chunks, and counts it once it is complete", () => {
    const cluster = led(3, { maxAppendBytes: 20, window: 64 });
    cluster.delivers = ({ message }) => message.type === "accept";
    for (let at = 0; at < 20; at++) cluster.propose("n1", `command ${at}`);
    for (let at = 0; at < 20; at++) cluster.run(10);
    cluster.boot("n1");
    cluster.connect(isolated("n1"));
    cluster.run(2_000);
    const chunks = cluster.sentOf("promise").filter(({ message }) => message.next > 0);
    expect(chunks.length).toBeGreaterThan(0);
    for (const { message } of chunks) {
      const size = message.accepted.reduce((sum, { entry }) => sum + entry.record.length, 0);
      expect(message.accepted.length === 1 || size <= 20).toBe(true);
    }
    expect(cluster.leaders).toHaveLength(1);
  });
});

describe("acceptances", () => {
  it("count once per acceptor, even if they are duplicated", () => {
    const cluster = led(5);
    cluster.delivers = ({ to, from, message }) =>
      message.type !== "accept" || to === "n2" || from === "n2";
    const slot = cluster.propose("n1", "a") as number;
    cluster.settle();
    const accepted = cluster.sentOf("accepted").findLast(({ from }) => from === "n2")!.message;
    expect(accepted.match).toBe(slot);
    for (let times = 0; times < 5; times++) {
      cluster.act("n1", (core) => core.receive("n2", accepted));
    }
    expect(cluster.acceptor("n1").decided).toBe(slot - 1);
    cluster.act("n1", (core) =>
      core.receive("n9", { ...accepted, storageIdentity: { storageId: 1, votes: true } }),
    );
    expect(cluster.acceptor("n1").decided).toBe(slot - 1);
  });
});

describe("duelling proposers make progress", () => {
  it.each(Array.from({ length: 20 }, (_, at) => `duel ${at}`))("%s", (seed) => {
    const cluster = new LogCoreCluster(5, {}, seed);
    // An asymmetric partition: n1 can send but not receive.
    cluster.connect(({ to }) => to !== "n1");
    for (const id of cluster.voters) cluster.tick(id, 199);
    cluster.run(2_000);
    const leaders = cluster.leaders.filter((id) => id !== "n1");
    expect(leaders).toHaveLength(1);
    const index = cluster.propose(leaders[0]!, "a");
    cluster.run(100);
    expect(cluster.acceptor(leaders[0]!).decided).toBeGreaterThanOrEqual(index as number);
  });
});

describe("a node that lost its data", () => {
  it("does not vote under its old identity, but still receives the log", () => {
    const cluster = led();
    cluster.propose("n1", "a");
    cluster.run(50);
    cluster.wipe("n3");
    cluster.run(100);
    expect(cluster.core("n3").server.isVoter).toBe(false);
    expect(cluster.appliedBy("n3")).toEqual(["a"]);
    cluster.connect(isolated("n2"));
    const index = cluster.propose("n1", "b") as number;
    cluster.run(50);
    expect(cluster.acceptor("n3").match).toBe(index);
    expect(cluster.acceptor("n1").decided).toBe(index - 1);
  });

  it("votes again once it is added again", () => {
    const cluster = led();
    cluster.wipe("n3");
    cluster.run(50);
    cluster.reconfigure("n1", { add: "n3" });
    const change = cluster.lastChange;
    cluster.run(200);
    expect(cluster.changesEnded).toMatchObject([{ id: change }]);
    expect(cluster.core("n3").server.isVoter).toBe(true);
    cluster.connect(isolated("n2"));
    const index = cluster.propose("n1", "b") as number;
    cluster.run(50);
    expect(cluster.acceptor("n1").decided).toBe(index);
  });
});

describe("a reconfiguration decided at slot i is used from i+α on, never before", () => {
  it("the old voters decide earlier slots, and the new voters later ones", () => {
    const window = 8;
    const cluster = new LogCoreCluster(4, { window }, "test", 3);
    cluster.elect("n1");
    cluster.run(100);
    cluster.reconfigure("n1", { add: "n4" });
    cluster.run(200);
    const { configurations } = cluster.acceptor("n1");
    const { index } = configurations.decided.at(-1)!;
    expect(configurations.at(index + window - 1).nodes).toEqual(["n1", "n2", "n3"]);
    expect(configurations.at(index + window).nodes).toEqual(["n1", "n2", "n3", "n4"]);
    expect(cluster.changesEnded).toEqual([{ id: 1, index }]);
    // Two of four voters are not a quorum.
    cluster.connect(isolated("n3", "n4"));
    const next = cluster.propose("n1", "a") as number;
    cluster.run(50);
    expect(cluster.acceptor("n1").decided).toBe(next - 1);
  });

  it("a new node catches up automatically from a snapshot", () => {
    const cluster = new LogCoreCluster(4, {}, "test", 3);
    cluster.elect("n1");
    cluster.run(100);
    for (const text of ["a", "b", "c"]) cluster.propose("n1", text);
    cluster.run(50);
    cluster.compact("n1", 0);
    cluster.reconfigure("n1", { add: "n4" });
    for (let round = 0; round < 20; round++) {
      cluster.run(20);
      cluster.transferSnapshots(true);
    }
    expect(configurationsOf(cluster, "n4").at(-1)).toEqual(["n1", "n2", "n3", "n4"]);
    expect(cluster.acceptor("n4").snapshot.index).toBeGreaterThan(0);
    expect(cluster.core("n4").server.isVoter).toBe(true);
  });

  it("a snapshot is accepted only after its configurations are known and persisted", () => {
    const cluster = new LogCoreCluster(4, {}, "test", 3);
    cluster.elect("n1");
    cluster.run(100);
    const last = { index: cluster.acceptor("n1").decided, term: 1 };
    const { decided: configurations } = cluster.acceptor("n1").configurations;
    expect(configurations.length).toBeGreaterThan(0);
    expect(cluster.core("n4").wantsSnapshot(1, last)).toBe(false);
    cluster.disksAreFast = false;
    const known = { type: "configurations", upTo: last.index, configurations } as const;
    cluster.act("n4", (core) => core.receive("n1", known));
    expect(cluster.core("n4").wantsSnapshot(1, last)).toBe(false);
    cluster.completeWrites("n4");
    expect(cluster.core("n4").wantsSnapshot(1, last)).toBe(true);
  });

  it("a removed leader commits nothing more, and another one leads", () => {
    const cluster = led();
    cluster.reconfigure("n1", { remove: "n1" });
    cluster.run(100);
    expect(cluster.propose("n1", "late")).toBeUndefined();
    cluster.run(1_000);
    const [next] = cluster.leaders;
    expect(["n2", "n3"]).toContain(next);
    cluster.propose(next!, "a");
    cluster.run(50);
    expect(cluster.appliedBy(next!)).toEqual(["a"]);
    expect(cluster.core("n1").role).toBe("follower");
  });

  it("indices continue without a gap", () => {
    const cluster = led();
    cluster.reconfigure("n1", { remove: "n3" });
    cluster.run(200);
    cluster.reconfigure("n1", { add: "n3" });
    cluster.run(200);
    const indices = [...cluster.applied.get("n1")!.keys()];
    expect(indices).toEqual(indices.map((_, at) => at + 1));
  });
});

describe("a prepare for a trimmed slot", () => {
  it('gets the response "trimmed" and a snapshot, not an empty promise', () => {
    const cluster = led();
    cluster.connect(isolated("n3"));
    for (const text of ["a", "b"]) cluster.propose("n1", text);
    cluster.run(50);
    cluster.compact("n2", 0);
    const { base } = cluster.acceptor("n2").log;
    const before = cluster.acceptor("n2").promised;
    cluster.boot("n2"); // It now has no leader.
    const ballot = { round: before.round + 1, node: "n3", incarnation: 7 };
    const from = base.index;
    cluster.act("n2", (core) => core.receive("n3", { type: "prepare", ballot, from }));
    const responses = cluster.sent.filter(({ to }) => to === "n3").slice(-2);
    expect(responses.map(({ message }) => message)).toMatchObject([
      { type: "trimmed", base: base.index },
      { type: "configurations" },
    ]);
    expect(cluster.acceptor("n2").promised).toEqual(before);
    cluster.connect(() => true);
    cluster.settle();
    cluster.transferSnapshots(true);
    expect(cluster.acceptor("n3").snapshot.index).toBe(base.index);
  });
});

it("a node keeps the last window of applied slots in memory, for a candidate that lags", () => {
  const cluster = led(3, { maxLogBytesInMemory: 2 ** 24, window: 8 });
  for (let at = 0; at < 20; at++) {
    cluster.propose("n1", `${at}`.padEnd(20_000));
    cluster.settle();
  }
  cluster.run(50);
  for (const id of ["n1", "n2", "n3"]) {
    const { log, decided } = cluster.acceptor(id);
    expect(log.firstInMemory).toBe(decided - 8 + 1);
  }
});

describe("a log larger than maxLogBytesInMemory", () => {
  it("sends evicted entries from disk to a lagging node, in order", () => {
    const cluster = led(3, { maxLogBytesInMemory: 100, maxAppendBytes: 60 });
    cluster.connect(isolated("n3"));
    const texts = Array.from({ length: 100 }, (_, at) => `command ${at}`);
    for (const text of texts) {
      cluster.propose("n1", text);
      cluster.settle();
    }
    const { log } = cluster.acceptor("n1");
    expect(log.firstInMemory).toBeGreaterThan(80);
    cluster.connect(() => true);
    cluster.run(500);
    expect(cluster.appliedBy("n3")).toEqual(texts);
    expect(cluster.snapshotsToSend).toEqual([]);
  });

  it("never evicts entries that are not on disk yet", () => {
    const cluster = led(3, { maxLogBytesInMemory: 0 });
    const { log } = cluster.acceptor("n1");
    const before = log.firstInMemory;
    cluster.disksAreFast = false;
    for (let at = 0; at < 5; at++) cluster.propose("n1", `${at}`);
    for (const id of ["n2", "n3"]) {
      cluster.settle();
      cluster.completeWrites(id);
    }
    cluster.settle();
    expect(cluster.acceptor("n1").decided).toBe(before + 4);
    expect(log.firstInMemory).toBe(before);
    cluster.completeWrites("n1");
    expect(log.firstInMemory).toBe(before + 5);
  });

  it("sends evicted entries to a lagging candidate instead of an incomplete promise", () => {
    const cluster = led(3, { maxLogBytesInMemory: 0 });
    cluster.connect(isolated("n3"));
    for (let at = 0; at < 10; at++) cluster.propose("n1", `${at}`);
    cluster.run(50);
    // n1 is unreachable, and n2 cannot campaign.
    cluster.delivers = ({ from, to, message }) =>
      from !== "n1" && to !== "n1" && (from !== "n2" || message.type !== "canvass");
    cluster.run(2_000);
    expect(cluster.sentOf("chosen").some(({ to }) => to === "n3")).toBe(true);
    expect(cluster.leaders).toContain("n3");
    expect(cluster.appliedBy("n3")).toHaveLength(10);
  });
});

describe("no stale read", () => {
  it("a partitioned leader confirms no read, and abandons it when it steps down", () => {
    const cluster = led();
    cluster.connect(isolated("n1"));
    cluster.act("n1", (core) => core.read(1));
    cluster.run(80);
    expect(cluster.reads.get("n1")).toEqual([]);
    cluster.run(2_000);
    expect(cluster.abandonedReads.get("n1")).toEqual([1]);
  });

  it("heartbeat replies from before a read do not confirm it", () => {
    const cluster = led();
    cluster.run(50);
    cluster.connect(isolated("n1"));
    const replies = cluster
      .sentOf("heartbeat-reply")
      .map(({ from, message }) => ({ from, message }));
    cluster.act("n1", (core) => core.read(1));
    for (const { from, message } of replies)
      cluster.act("n1", (core) => core.receive(from, message));
    expect(cluster.reads.get("n1")).toEqual([]);
  });

  it("a paused leader that was replaced serves no read when it resumes", () => {
    const cluster = led();
    cluster.connect(isolated("n1"));
    for (let at = 0; at < 200; at++) {
      for (const id of ["n2", "n3"]) {
        cluster.tick(id, 10);
        cluster.settle();
      }
    }
    const next = cluster.leaders.find((id) => id !== "n1")!;
    cluster.propose(next, "new");
    cluster.settle();
    cluster.act("n1", (core) => core.read(1));
    cluster.connect(() => true);
    cluster.run(100);
    expect(cluster.reads.get("n1")).toEqual([]);
    expect(cluster.abandonedReads.get("n1")).toEqual([1]);
  });

  it("a read that new voters confirm includes every slot of the earlier voters", () => {
    const cluster = led(3, { window: 1 });
    const slot = cluster.acceptor("n1").decided + 1;
    cluster.delivers = ({ to }) => to !== "n1";
    cluster.reconfigure("n1", { voters: ["n1"] }, true);
    cluster.settle();
    const lateAcceptance = cluster.sentOf("accepted").findLast(({ from }) => from === "n2");
    cluster.connect(isolated("n1"));
    for (let at = 0; at < 200; at++) {
      for (const id of ["n2", "n3"]) cluster.tick(id, 10);
      cluster.settle();
    }
    expect(Math.max(...["n2", "n3"].map((id) => cluster.acceptor(id).decided))).toBe(slot);
    cluster.act("n1", (core) => core.read(1));
    cluster.act("n1", (core) => core.receive("n2", lateAcceptance.message));
    expect(cluster.reads.get("n1")).toEqual([{ id: 1, index: slot }]);
  });
});

describe("lost messages are retransmitted", () => {
  it.each(["prepare", "promise", "accept", "accepted", "heartbeat"] as const)("%s", (type) => {
    const cluster = new LogCoreCluster(3);
    let lost = 0;
    cluster.delivers = ({ message }) => message.type !== type || ++lost > 6;
    cluster.run(1_000);
    const [leader] = cluster.leaders;
    cluster.propose(leader!, "a");
    cluster.run(500);
    expect(lost).toBeGreaterThan(6);
    for (const id of cluster.voters) expect(cluster.appliedBy(id)).toEqual(["a"]);
  });
});

describe("a stable leader", () => {
  it("is not deposed by a node that returns from a partition", () => {
    const cluster = led();
    const { promised } = cluster.acceptor("n1");
    cluster.connect(isolated("n3"));
    cluster.run(2_000);
    cluster.connect(() => true);
    cluster.run(1_000);
    expect(cluster.leaders).toEqual(["n1"]);
    expect(cluster.acceptor("n1").promised).toEqual(promised);
  });

  it("steps down when no quorum responds", () => {
    const cluster = led();
    cluster.connect(isolated("n1"));
    cluster.run(300);
    expect(cluster.core("n1").role).not.toBe("leader");
  });

  it("knows the voters of the slots that its state machine applied before a restart", () => {
    const cluster = led();
    for (const text of ["a", "b"]) cluster.propose("n1", text);
    cluster.run(50);
    const { decided } = cluster.acceptor("n1");
    cluster.boot("n1");
    expect(cluster.acceptor("n1").knownConfigurations.upTo).toBeLessThan(decided);
    cluster.act("n1", (core) => core.appliedBefore(decided));
    expect(cluster.acceptor("n1").knownConfigurations.upTo).toBe(decided);
  });

  it("does not make a durable state machine wait for its own slow disk", () => {
    const cluster = led();
    cluster.act("n1", (core) => core.appliedBefore(0));
    cluster.disksAreFast = false;
    cluster.propose("n1", "a");
    cluster.settle();
    for (const id of ["n2", "n3"]) cluster.completeWrites(id);
    cluster.settle();
    expect(cluster.disk("n1").pending).not.toEqual([]);
    expect(cluster.appliedBy("n1")).toEqual(["a"]);
  });

  it("does not treat its own entries as decided if its state machine has applied others", () => {
    const cluster = led();
    cluster.connect(isolated("n1"));
    const slot = cluster.propose("n1", "lost") as number;
    cluster.run(500);
    const leader = cluster.leaders[0]!;
    expect(cluster.propose(leader, "chosen")).toBe(slot);
    cluster.run(20);
    const applied = { index: slot, term: cluster.core(leader).server.term };
    cluster.boot("n1");
    cluster.act("n1", (core) => core.appliedBefore(applied.index, applied.term));
    expect(cluster.acceptor("n1").decided).toBeLessThan(slot);
    cluster.allowForgery();
    expect(cluster.act("n1", (core) => core.compact(applied, 10))).toEqual(applied);
    expect(cluster.acceptor("n1").decided).toBe(slot);
    expect(cluster.appliedBy("n1")).not.toContain("lost");
  });

  it("replaces its own entry with a decided one that is reported under a lower ballot", () => {
    const cluster = led();
    cluster.connect(isolated("n1"));
    const slot = cluster.propose("n1", "own") as number;
    const own = cluster.acceptor("n1").promised;
    const entry = createEntry(own.round + 1, "command", bytes("chosen"));
    const decided = [{ slot, ballot: { ...own, incarnation: own.incarnation - 1 }, entry }];
    cluster.allowForgery();
    cluster.act("n1", (core) => core.receive("n2", { type: "chosen", decided }));
    expect(cluster.appliedBy("n1")).toEqual(["chosen"]);
    expect(cluster.disk("n1").accepted.get(slot)).toEqual({ slot, ballot: own, entry });
  });

  it("takes a recovered cluster's snapshot only once it has that era and its voters", () => {
    const cluster = new LogCoreCluster(2, {}, "test", 1);
    const ballot = { round: nextEra(1, seededRandom("era")), node: "n1", incarnation: 1 };
    const configurations = [{ index: 3, voters: [{ node: "n1", storageId: 1 }] }];
    const deliver = (message: LogMessage): void =>
      cluster.deliver({ from: "n1", to: "n2", message });
    const wants = (): boolean =>
      cluster.core("n2").wantsSnapshot(ballot.round, { index: 20, term: ballot.round });
    deliver({ type: "configurations", upTo: 20, configurations });
    expect(wants()).toBe(false);
    deliver({ type: "heartbeat", ballot, decided: 20, readRound: 0 });
    expect(wants()).toBe(false);
    deliver({ type: "configurations", upTo: 20, configurations });
    expect(wants()).toBe(true);
    expect(configurationsOf(cluster, "n2")).toEqual([["n1"]]);
  });

  it("applies no reported configuration before it is on disk, although later slots are known", () => {
    const cluster = new LogCoreCluster(2, {}, "test", 1);
    cluster.disksAreFast = false;
    const ballot = { round: 1, node: "n1", incarnation: 1 };
    const membership = { voters: [{ node: "n1", storageId: 1 }] };
    const entries = [createEntry(1, "configuration", encodeMembership(membership))];
    const messages: LogMessage[] = [
      { type: "configurations", upTo: 20, configurations: [{ index: 1, ...membership }] },
      { type: "accept", ballot, first: 1, entries: Entries.of(entries), decided: 20 },
    ];
    cluster.allowForgery();
    for (const message of messages) cluster.deliver({ from: "n1", to: "n2", message });
    expect(cluster.applied.get("n2")!.size).toBe(0);
    cluster.completeWrites("n2");
    expect(cluster.applied.get("n2")!.size).toBe(1);
  });

  it("announces decided slots immediately, even with nothing else to send", () => {
    const cluster = led();
    cluster.propose("n1", "a");
    cluster.settle();
    for (const id of cluster.voters) expect(cluster.appliedBy(id)).toEqual(["a"]);
  });

  it("has no more than `window` slots undecided", () => {
    const cluster = led(3, { window: 8 });
    const { decided } = cluster.acceptor("n1");
    cluster.connect(isolated("n1"));
    for (let at = 0; at < 20; at++) cluster.propose("n1", `${at}`);
    expect(cluster.acceptor("n1").log.lastIndex).toBe(decided + 8);
    cluster.connect(() => true);
    cluster.run(200);
    expect(cluster.appliedBy("n2")).toHaveLength(20);
  });

  it("is the only leader of its round, because an acceptor promises one ballot per round", () => {
    const cluster = new LogCoreCluster(3);
    const ballot = { round: 3, node: "n1", incarnation: 1 };
    const rival = { round: 3, node: "n2", incarnation: 1 };
    cluster.act("n3", (core) => core.receive("n1", { type: "prepare", ballot, from: 1 }));
    cluster.act("n3", (core) => core.receive("n2", { type: "prepare", ballot: rival, from: 1 }));
    expect(cluster.sent.map(({ to, message }) => [to, message.type])).toEqual([
      ["n1", "promise"],
      ["n2", "nack"],
    ]);
  });

  it("gets no promise from a node that promised a rival in that round and then followed it", () => {
    const cluster = new LogCoreCluster(3);
    const rival = { round: 3, node: "n1", incarnation: 1 };
    const ballot = { round: 3, node: "n2", incarnation: 1 };
    const heartbeat = { type: "heartbeat", ballot, decided: 0, readRound: 0 } as const;
    cluster.act("n3", (core) => core.receive("n1", { type: "prepare", ballot: rival, from: 1 }));
    cluster.act("n3", (core) => core.receive("n2", heartbeat));
    cluster.boot("n3");
    cluster.act("n3", (core) => core.receive("n2", { type: "prepare", ballot, from: 1 }));
    expect(cluster.sent.at(-1)!.message).toMatchObject({ type: "nack", promised: { round: 4 } });
  });
});

describe("a leader whose window is full", () => {
  /** Fills a window of one slot, then queues two commands that time out after 20 ms. */
  function congested(): LogCoreCluster {
    const cluster = led(3, { window: 1 });
    cluster.delivers = ({ message }) => message.type !== "accept";
    cluster.propose("n1", "first");
    cluster.act("n1", (core) => core.propose(bytes("abandoned"), undefined, 20, true));
    cluster.act("n1", (core) => core.propose(bytes("retried"), undefined, 20, false));
    cluster.run(30);
    return cluster;
  }

  it("drops an expired command, unless a retry may be waiting for its slot", () => {
    const cluster = congested();
    cluster.connect(() => true);
    cluster.run(100);
    expect(cluster.appliedBy("n2")).toEqual(["first", "retried"]);
  });

  it("rejects a proposal that would time out in the queue", () => {
    const cluster = congested();
    expect(cluster.act("n1", (core) => core.propose(bytes("impatient"), undefined, 20))).toBe(
      "overloaded",
    );
    expect(cluster.act("n1", (core) => core.propose(bytes("patient"), undefined, 500))).toBeTypeOf(
      "number",
    );
  });
});

it("a leader does not commit its entry because one follower knows the slot as decided", () => {
  const cluster = led(5);
  cluster.connect(isolated("n1"));
  const slot = cluster.propose("n1", "stale") as number;
  cluster.run(10);
  const { promised: ballot } = cluster.acceptor("n1");
  const { storageIdentity } = cluster.core("n2").server;
  cluster.core("n1").receive("n2", {
    type: "heartbeat-reply",
    ballot,
    storageIdentity,
    decided: slot,
    readRound: 0,
  });
  expect(cluster.acceptor("n1").log.lastIndex).toBe(slot);
  expect(cluster.acceptor("n1").decided).toBe(slot - 1);
});
