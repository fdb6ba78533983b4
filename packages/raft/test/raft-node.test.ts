import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { ReplicationError } from "@quorate/replication";
import { Ledger } from "@quorate/replication/compliance";
import { FileSystemError } from "@quorate/runtime";
import { batchingCases } from "@quorate/test-kit/log-cases";
import { bytes } from "@quorate/test-kit/explorer";
import { describe, expect, it } from "vitest";
import { createRaftNode } from "../src/index.ts";
import { type Member, VirtualRaftCluster } from "./virtual-raft-cluster.ts";

type Cluster = VirtualRaftCluster<Ledger>;

async function started(options = {}, size = 3): Promise<Cluster> {
  return new VirtualRaftCluster(size, () => new Ledger(), options).start();
}

async function propose(cluster: Cluster, member: Member<Ledger>, text: string): Promise<string> {
  let kind = "";
  void member.log.propose(bytes(text)).then((outcome) => (kind = outcome.kind));
  await cluster.until(() => kind !== "");
  return kind;
}

batchingCases(() => new VirtualRaftCluster(3, () => new Ledger(), {}));

describe("a Raft node", () => {
  it("a failed fsync is reported and stops the node", async () => {
    const cluster = await started();
    const failing = await cluster.leader();
    await propose(cluster, failing, "before");
    const failures: ReplicationError[] = [];
    failing.log.onFailure((error) => failures.push(error));
    failing.disk.onOperation = ({ operation, path }) => {
      if (operation !== "writeDurably" && operation !== "sync") return;
      throw new FileSystemError("io-error", path, "EIO: the disk is gone");
    };
    const outcome = failing.log.propose(bytes("lost"));
    await cluster.until(() => failures.length > 0);
    expect(failures).toMatchObject([{ code: "storage-failed" }]);
    expect(await outcome).toMatchObject({ kind: "unknown", reason: "stopped" });
    expect(failing.log.status().role).toBe("stopped");
    expect(failing.log.explain().join()).toContain("EIO");
    failing.disk.onOperation = () => {};
    const next = await cluster.leader();
    expect(next.name).not.toBe(failing.name);
    expect(await propose(cluster, next, "after")).toBe("committed");
    await cluster.stop();
  });

  it("with `snapshotAfterPercent`, a snapshot waits until the log has grown by that share", async () => {
    const snapshotsWith = async (snapshotAfterPercent: number): Promise<number> => {
      const options = { snapshotAfterBytes: 200, snapshotAfterPercent };
      const cluster = await started(options, 1);
      const only = await cluster.leader();
      for (let at = 0; at < 200; at++) await propose(cluster, only, `a line with the number ${at}`);
      await cluster.stop();
      return only.log.metrics().snapshotsTaken;
    };
    const often = await snapshotsWith(0);
    const seldom = await snapshotsWith(100);
    expect(often).toBeGreaterThan(20);
    expect(seldom).toBeGreaterThan(2);
    expect(seldom).toBeLessThan(10);
  });

  it("a snapshot that was delayed for its cost is taken without a further write", async () => {
    const cluster = await started({ snapshotAfterBytes: 200, maxSnapshotAfterPercent: 100 }, 1);
    const only = await cluster.leader();
    const taken = (): number => only.log.metrics().snapshotsTaken;
    only.disk.onOperation = ({ operation }) =>
      operation === "rename" ? new Promise((done) => cluster.clock.setTimer(100, done)) : undefined;
    await propose(cluster, only, "x".repeat(2_000));
    await cluster.until(() => taken() === 1);
    await propose(cluster, only, "x".repeat(300));
    await cluster.pass(4_000);
    expect(taken()).toBe(1);
    await cluster.pass(2_000);
    expect(taken()).toBe(2);
    await cluster.stop();
  });

  it("an exception from the state machine stops the node: its state cannot be trusted", async () => {
    const cluster = await started({}, 1);
    const only = await cluster.leader();
    only.machine.apply = () => {
      throw new Error("division by zero");
    };
    const failures: ReplicationError[] = [];
    only.log.onFailure((error) => failures.push(error));
    expect(await propose(cluster, only, "a")).toBe("unknown");
    expect(failures).toMatchObject([
      { code: "invariant-broken", cause: { message: "division by zero" } },
    ]);
    await cluster.stop();
  });

  it("all acknowledged commands survive a simultaneous power loss on all nodes", async () => {
    const cluster = await started();
    const first = await cluster.leader();
    const texts = Array.from({ length: 30 }, (_, at) => `${at}`);
    for (const text of texts) expect(await propose(cluster, first, text)).toBe("committed");
    for (const member of Array.from(cluster.members)) {
      member.disk.crash();
      await member.stop().catch(() => {});
    }
    for (const { name, disk } of Array.from(cluster.members)) await cluster.boot(name, disk);
    await cluster.leader();
    for (const { machine } of cluster.members) {
      await cluster.until(() => machine.lines.length === texts.length);
      expect(machine.lines).toEqual(texts);
    }
    await cluster.stop();
  });

  it("§7: snapshots bound the log, and a restart restores the state and the sessions", async () => {
    const cluster = await started({ snapshotAfterBytes: 500, catchUpEntries: 5 });
    const first = await cluster.leader();
    const session = { sessionId: 0, sequence: 1, answeredBelow: 1 };
    void first.log.openSession().then((outcome) => {
      if (outcome.kind === "committed") session.sessionId = outcome.result;
    });
    await cluster.until(() => session.sessionId > 0);
    void first.log.propose(bytes("once"), { session });
    for (let at = 0; at < 100; at++) await propose(cluster, first, `line ${at}`);
    await cluster.until(() => first.log.metrics().snapshotsTaken > 2);
    const { firstIndex, lastIndex, snapshotIndex } = first.log.status();
    expect(firstIndex).toBeGreaterThan(50);
    expect(snapshotIndex).toBeGreaterThan(firstIndex);
    expect(lastIndex - firstIndex).toBeLessThan(60);
    await cluster.stop();
    for (const { name, disk } of Array.from(cluster.members)) await cluster.boot(name, disk);
    const next = await cluster.leader();
    let again: unknown;
    void next.log.propose(bytes("once"), { session }).then((outcome) => (again = outcome));
    await cluster.until(() => again !== undefined);
    expect(again).toMatchObject({ kind: "committed", result: bytes("1") });
    expect(next.machine.lines).toHaveLength(101);
    await cluster.stop();
  });

  it("a follower behind the compacted log gets a snapshot, larger than any message", async () => {
    const cluster = await started({ snapshotAfterBytes: 300_000, catchUpEntries: 0 });
    const first = await cluster.leader();
    const [behind] = cluster.members.filter((member) => member !== first);
    cluster.isolate(behind!.name);
    const line = "x".repeat(100_000);
    for (let at = 0; at < 30; at++) await propose(cluster, first, `${at} ${line}`);
    await cluster.until(() => first.log.status().firstIndex > 20);
    cluster.heal();
    await cluster.until(() => behind!.machine.lines.length === 30);
    expect(behind!.log.metrics().snapshotsReceived).toBeGreaterThan(0);
    expect(behind!.machine.lines).toEqual(first.machine.lines);
    expect(behind!.log.status().snapshotIndex).toBeGreaterThan(0);
    await cluster.stop();
  });

  it("a follower catches up through several disk reads while proposals continue", async () => {
    const cluster = await started({ maxLogBytesInMemory: 100_000 });
    const first = await cluster.leader();
    const behind = cluster.members.find((member) => member !== first)!;
    cluster.isolate(behind.name);
    for (let at = 0; at < 12; at++) await propose(cluster, first, `${at}`.padEnd(200_000));
    cluster.heal();
    while (behind.machine.lines.length < 12) await propose(cluster, first, "later");
    await cluster.until(() => behind.machine.lines.length === first.machine.lines.length);
    expect(behind.machine.lines).toEqual(first.machine.lines);
    expect(behind.log.metrics().snapshotsReceived).toBe(0);
    await cluster.stop();
  });

  it("a leader replaces its corrupt snapshot when a follower needs it", async () => {
    const cluster = await started({ snapshotAfterBytes: 300, catchUpEntries: 0 });
    const first = await cluster.leader();
    const [behind] = cluster.members.filter((member) => member !== first);
    cluster.isolate(behind!.name);
    for (let at = 0; at < 30; at++) await propose(cluster, first, `line ${at}`);
    await cluster.until(() => first.log.status().snapshotIndex > 20);
    const directory = `/${first.name}/snapshots`;
    const [name] = await first.disk.list(directory);
    first.disk.file(`${directory}/${name}`).flipBit(20, 3);
    cluster.heal();
    await cluster.until(() => behind!.machine.lines.length === 30);
    expect(behind!.machine.lines).toEqual(first.machine.lines);
    await cluster.stop();
  });

  it("a snapshot with a flipped bit fails the start and never reaches the state machine", async () => {
    const given: Uint8Array[] = [];
    class Watched extends Ledger {
      override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
        for await (const chunk of chunks) given.push(chunk);
      }
    }
    const options = { snapshotAfterBytes: 300, catchUpEntries: 0 };
    const cluster = await new VirtualRaftCluster(1, () => new Watched(), options).start();
    const only = await cluster.leader();
    for (let at = 0; at < 30; at++) await propose(cluster, only, `line ${at}`);
    await cluster.stop();
    const [name] = await only.disk.list("/n1/snapshots");
    // Flip a bit in the length of the sessions, at the start of the body, making it 2^32 times as
    // large.
    only.disk.file(`/n1/snapshots/${name}`).flipBit(15, 1);
    await expect(cluster.boot("n1", only.disk)).rejects.toMatchObject({ code: "damaged" });
    expect(given).toEqual([]);
  });

  it("a proposal whose entry was replaced by a snapshot gets an outcome", async () => {
    const cluster = await started({ snapshotAfterBytes: 300, catchUpEntries: 0 });
    const first = await cluster.leader();
    cluster.isolate(first.name);
    let outcome: unknown;
    void first.log
      .propose(bytes("lost"), { timeoutMs: 600_000 })
      .then((found) => (outcome = found));
    const others = cluster.members.filter((member) => member !== first);
    await cluster.until(() => others.some(({ log }) => log.status().role === "leader"));
    const next = others.find(({ log }) => log.status().role === "leader")!;
    for (let at = 0; at < 50; at++) await propose(cluster, next, `line ${at}`);
    cluster.heal();
    await cluster.until(() => outcome !== undefined);
    expect(outcome).toMatchObject({ kind: "unknown" });
    await cluster.until(() => first.machine.lines.length === 50);
    await cluster.stop();
  });

  it("a command of many megabytes is committed", async () => {
    const cluster = await started({ maxCommandBytes: 10_000_000 });
    const first = await cluster.leader();
    expect(await propose(cluster, first, "x".repeat(9_000_000))).toBe("committed");
    for (const { machine } of cluster.members) {
      await cluster.until(() => machine.lines.length === 1);
    }
    await cluster.stop();
  });

  it("a paused node counts the pause as one tick and does not depose the leader", async () => {
    const cluster = await started();
    const first = await cluster.leader();
    const { term } = first.log.status();
    // A paused process sees its timers fire late, so the clock jumps between two of them.
    const steady = cluster.clock.now.bind(cluster.clock);
    cluster.clock.now = () => steady() + 60_000;
    await cluster.pass(500);
    cluster.clock.now = steady;
    expect(first.log.status()).toMatchObject({ role: "leader", term });
    await cluster.stop();
  });

  it("concurrent linearizable reads on a follower all complete", async () => {
    const cluster = await started();
    const first = await cluster.leader();
    await propose(cluster, first, "a");
    const [follower] = cluster.members.filter((member) => member !== first);
    let done = 0;
    for (let at = 0; at < 100; at++) {
      void follower!.log.read(({ lines }) => lines.length).then(({ value }) => (done += value));
    }
    await cluster.until(() => done === 100);
    expect(done).toBe(100);
    await cluster.stop();
  });

  it("a follower catches up even if its acknowledgement of a snapshot is lost", async () => {
    const cluster = await started({ snapshotAfterBytes: 2_000, catchUpEntries: 5 });
    const first = await cluster.leader();
    const [late, third] = cluster.members.filter((member) => member !== first);
    cluster.isolate(late!.name);
    for (let at = 0; at < 100; at++) await propose(cluster, first, `line ${at} ${"x".repeat(50)}`);
    late!.disk.onOperation = ({ operation, path }) => {
      if (operation === "rename" && path.includes("snapshots")) cluster.isolate(late!.name);
    };
    cluster.heal();
    await cluster.until(() => late!.log.metrics().snapshotsReceived > 0);
    await cluster.pass(100);
    late!.disk.onOperation = () => {};
    cluster.heal();
    await third!.stop();
    expect(await propose(cluster, first, "after")).toBe("committed");
    await cluster.stop();
  });

  it("an interrupted snapshot transfer resumes even if the leader has newer snapshots", async () => {
    const sizes = { snapshotAfterBytes: 5_000, catchUpEntries: 5, catchUpBytes: 100_000 };
    const cluster = await started({ ...sizes, maxSnapshotBytesPerSecond: 40_000 });
    const first = await cluster.leader();
    const [late] = cluster.members.filter((member) => member !== first);
    const write = async (lines: number): Promise<void> => {
      for (let at = 0; at < lines; at++) await propose(cluster, first, "x".repeat(500));
    };
    cluster.isolate(late!.name);
    await write(60);
    let pieces = 0;
    late!.disk.onOperation = ({ operation, path }) => {
      const isPiece = operation === "write" && path.includes("received");
      if (isPiece && ++pieces === 4) cluster.isolate(late!.name);
    };
    cluster.heal();
    await cluster.until(() => pieces === 4);
    const { snapshotIndex } = first.log.status();
    await write(30);
    expect(first.log.status().snapshotIndex).toBeGreaterThan(snapshotIndex);
    cluster.heal();
    await cluster.until(() => late!.machine.lines.length === 90);
    expect(first.log.metrics()).toMatchObject({ snapshotsSent: 1, snapshotsResumed: 1 });
    await cluster.stop();
  });

  it.each([
    [{ voters: ["n1", "n1"] }, "voter names must be unique"],
    [{ voters: [] }, "1 to 15"],
    [{ voters: ["n1"], heartbeatMs: 100, electionTimeoutMs: 300 }, "at least 4 × heartbeatMs"],
    [{ voters: ["n1"], maxAppendBytes: 0 }, "maxAppendBytes must be an integer of at least 1"],
    [{ voters: ["n1"], maxCommandBytes: 2 ** 30 }, "maxCommandBytes must be an integer from 1 to"],
    [
      { voters: ["n1"], maxInflightBytes: 2 ** 30 },
      "maxInflightBytes must be an integer from 1 to",
    ],
    [{ voters: ["n1"], maxCommandBytes: 2 ** 24 }, "less than the transport's maxMessageBytes"],
    [{ voters: ["n1"], directory: "" }, "directory must be a non-empty string"],
  ])("an invalid option is rejected by name: %j", async (options, message) => {
    const cluster = await started({}, 1);
    const [{ transport }] = cluster.members as [Member<Ledger>];
    const all = { directory: "/data", ...options };
    expect(() => createRaftNode(all, { transport, machine: new Ledger() })).toThrow(message);
    await cluster.stop();
  });

  it("diagnostics channels report leaders, snapshots and failures", async () => {
    const seen: string[] = [];
    const names = ["leader", "snapshot", "failed"].map((name) => `quorate:raft:${name}`);
    const listener = (_: unknown, name: string | symbol): void => void seen.push(String(name));
    for (const name of names) subscribe(name, listener);
    const cluster = await started({ snapshotAfterBytes: 100 }, 1);
    const only = await cluster.leader();
    for (let at = 0; at < 20; at++) await propose(cluster, only, `line ${at}`);
    await cluster.until(() => only.log.metrics().snapshotsTaken > 0);
    only.disk.onOperation = () => {
      throw new Error("EIO");
    };
    await propose(cluster, only, "lost");
    await cluster.stop();
    for (const name of names) unsubscribe(name, listener);
    expect(new Set(seen)).toEqual(new Set(names));
  });
});
