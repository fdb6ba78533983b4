import type {
  CommittedOutcome,
  Outcome,
  ReplicationStatus,
  WaitOptions,
} from "@quorate/replication";
import { Ledger } from "@quorate/replication/compliance";
import type { MembershipChange, ConsensusNode } from "@quorate/replication/driver";
import { describe, expect, it } from "vitest";
import type { VirtualCluster } from "../virtual-cluster.ts";

/** A node that supports membership changes and leadership transfer. */
export interface ReconfigurableNode extends ConsensusNode<
  Ledger,
  ReplicationStatus & { readonly isVoter: boolean }
> {
  reconfigure(change: MembershipChange, options?: WaitOptions): Promise<Outcome<readonly string[]>>;
  transferLeadership(to?: string): Promise<string>;
}

type Cluster = VirtualCluster<Ledger, ReconfigurableNode>;
type Member = Cluster["members"][number];

const COMMITTED = { kind: "committed" };

async function propose(cluster: Cluster, text: string): Promise<void> {
  const { log } = await cluster.leader();
  const outcome = log.propose(new TextEncoder().encode(text));
  expect(await cluster.settled(outcome)).toMatchObject(COMMITTED);
}

/**
 * Declares the cases for membership changes, retries, restores and leadership transfer. `started`
 * must return a running cluster of three nodes.
 */
export function memberCases(started: (options: object) => Promise<Cluster>): void {
  describe("membership changes", () => {
    it("a new node catches up automatically, from a snapshot, and votes once it is added", async () => {
      const cluster = await started({ snapshotAfterBytes: 2_000, catchUpEntries: 5 });
      for (let at = 0; at < 100; at++) await propose(cluster, `line ${at} ${"x".repeat(50)}`);
      const joiner = await cluster.boot("n4");
      expect(joiner.log.explain().join()).toContain("does not vote");
      const { log } = await cluster.leader();
      const outcome = log.reconfigure({ add: "n4" }, { timeoutMs: 20_000 });
      expect(await cluster.settled(outcome)).toMatchObject({
        ...COMMITTED,
        result: ["n1", "n2", "n3", "n4"],
      });
      expect(joiner.log.metrics().snapshotsReceived).toBeGreaterThan(0);
      await cluster.until(() => joiner.machine.lines.length === 100);
      expect(joiner.log.status()).toMatchObject({ isVoter: true, voters: log.status().voters });
      await cluster.stop();
    });

    it("a change is rejected by a follower, and while another change is in progress", async () => {
      const cluster = await started({});
      const { name: leader, log } = await cluster.leader();
      const follower = cluster.members.find(({ name }) => name !== leader)!;
      await cluster.until(() => follower.log.status().leader === leader);
      expect(await follower.log.reconfigure({ remove: "n3" })).toEqual({
        kind: "rejected",
        reason: "not-leader",
        leader,
      });
      const one = log.reconfigure({ remove: follower.name });
      expect(await log.reconfigure({ add: "n9" })).toEqual({
        kind: "rejected",
        reason: "overloaded",
      });
      expect(await cluster.settled(one)).toMatchObject(COMMITTED);
      for (const voters of [[], ["n1", "n1"]]) {
        await expect(log.reconfigure({ voters })).rejects.toMatchObject({ code: "invalid-option" });
      }
      await cluster.stop();
    });

    it("adding an unresponsive node is abandoned at the caller's timeout", async () => {
      const cluster = await started({});
      const { log } = await cluster.leader();
      const outcome = log.reconfigure({ add: "n9" }, { timeoutMs: 300 });
      expect(await cluster.settled(outcome)).toEqual({ kind: "unknown", reason: "timeout" });
      const other = log.reconfigure({ voters: ["n1", "n2", "n3"] });
      expect(await cluster.settled(other)).toMatchObject(COMMITTED);
      await cluster.stop();
    });
  });

  describe("a retry of an applied command", () => {
    it("gets the original result from every node that applied it, without a new log entry", async () => {
      const cluster = await started({});
      const { log } = await cluster.leader();
      const opened = await cluster.settled(log.openSession());
      const sessionId = opened.kind === "committed" ? opened.result : 0;
      const session = { sessionId, sequence: 1, answeredBelow: 0 };
      const line = new TextEncoder().encode("once");
      const first = await cluster.settled(log.propose(line, { session }));
      expect(first).toMatchObject(COMMITTED);
      const { index: _, ...answer } = first as CommittedOutcome<Uint8Array>;
      await cluster.until(() => cluster.members.every(({ machine }) => machine.lines.length === 1));
      const { lastIndex } = log.status();
      for (const member of cluster.members) {
        expect(await member.log.propose(line, { session })).toMatchObject(answer);
      }
      expect(log.status().lastIndex).toBe(lastIndex);
      await cluster.stop();
    });
  });

  describe("a leader whose connections close", () => {
    const TIMING = { electionTimeoutMs: 10_000, heartbeatMs: 1_000 };

    it("is replaced within a heartbeat if it has exited, and forwarded commands follow", async () => {
      const cluster = await started(TIMING);
      await propose(cluster, "before");
      const leader = await cluster.leader();
      const follower = cluster.members.find((member) => member !== leader)!;
      await leader.transport.stop();
      const exitedMs = cluster.clock.now();
      const outcome = follower.log.propose(new TextEncoder().encode("after"), { forward: true });
      expect(await cluster.settled(outcome)).toMatchObject(COMMITTED);
      expect(cluster.clock.now() - exitedMs).toBeLessThan(TIMING.heartbeatMs);
      await cluster.stop();
    });

    it("stays the leader if they open again, at once or after a short partition", async () => {
      const cluster = await started(TIMING);
      await propose(cluster, "before");
      const leader = await cluster.leader();
      const { term } = leader.log.status();
      for (const { name } of cluster.members) {
        if (name !== leader.name) cluster.network.disconnect(name, leader.name);
      }
      await cluster.pass(2 * TIMING.heartbeatMs);
      cluster.isolate(leader.name);
      await cluster.pass(2 * TIMING.heartbeatMs);
      cluster.heal();
      await propose(cluster, "after");
      for (const { log } of cluster.members) expect(log.status().term).toBe(term);
      await cluster.stop();
    });
  });

  describe("a retry of a pending command", () => {
    it("waits for the existing log entry and gets its result", async () => {
      const cluster = await started({ electionTimeoutMs: 2_000 });
      const leader = await cluster.leader();
      const opened = await cluster.settled(leader.log.openSession());
      const sessionId = opened.kind === "committed" ? opened.result : 0;
      const session = { sessionId, sequence: 1, answeredBelow: 0 };
      const line = new TextEncoder().encode("once");
      cluster.isolate(leader.name);
      const ask = (): Promise<Outcome> => leader.log.propose(line, { session, timeoutMs: 100 });
      expect(await cluster.settled(ask())).toEqual({ kind: "unknown", reason: "timeout" });
      const { lastIndex } = leader.log.status();
      for (let time = 0; time < 5; time++) {
        expect(await cluster.settled(ask())).toEqual({ kind: "unknown", reason: "timeout" });
      }
      expect(leader.log.status().lastIndex).toBe(lastIndex);
      const last = leader.log.propose(line, { session });
      cluster.heal();
      expect(await cluster.settled(last)).toMatchObject(COMMITTED);
      expect(leader.machine.lines).toEqual(["once"]);
      await cluster.stop();
    });
  });

  describe("a node that restores its state", () => {
    /** Blocks `machine.restore` until the returned function is called. The node keeps running. */
    const hold = (machine: Ledger, begins = (): void => {}): (() => void) => {
      let open = (): void => {};
      const isOpen = new Promise<void>((resolve) => (open = resolve));
      const restore = machine.restore.bind(machine);
      machine.restore = async (chunks) => {
        begins();
        await isOpen;
        await restore(chunks);
      };
      return open;
    };

    it("votes and stores the leader's entries, but serves no requests", async () => {
      const cluster = await started({ snapshotAfterBytes: 2_000, catchUpEntries: 5 });
      for (let at = 0; at < 100; at++) await propose(cluster, `line ${at} ${"x".repeat(50)}`);
      await cluster.stop();
      const [first, second] = cluster.members.splice(0) as [Member, Member];
      let slow!: Member["log"];
      let open!: () => void;
      const starting = cluster.boot(second.name, second.disk, (log) => {
        slow = log;
        open = hold(log.machine);
      });
      await cluster.boot(first.name, first.disk);
      await propose(cluster, "after");
      await cluster.pass(2_000);
      expect((await cluster.leader()).name).toBe(first.name);
      expect(slow.explain().join()).toContain("is restoring a snapshot");
      expect(await slow.propose(new Uint8Array(1))).toMatchObject({ reason: "stopped" });
      await expect(slow.read(() => {})).rejects.toMatchObject({ code: "stopped" });
      open();
      const { machine } = await cluster.settled(starting);
      await cluster.until(() => machine.lines.length === 101);
      await cluster.stop();
    });

    it.each(["before", "while"])(
      "can be stopped %s it restores: the start fails and no file stays open",
      async (when) => {
        const cluster = await started({ snapshotAfterBytes: 2_000, catchUpEntries: 5 });
        for (let at = 0; at < 100; at++) await propose(cluster, `line ${at} ${"x".repeat(50)}`);
        await cluster.stop();
        const [{ name, disk }] = cluster.members.splice(0) as [Member];
        let stopped!: Promise<void>;
        const starting = cluster.boot(name, disk, (log) => {
          const stop = (): void => {
            stopped = log.stop();
            open();
          };
          const open = hold(log.machine, when === "while" ? stop : undefined);
          if (when === "before") stop();
        });
        await expect(starting).rejects.toMatchObject({ code: "stopped" });
        await stopped;
        expect(disk.openFiles).toBe(0);
        await (await cluster.boot(name, disk)).stop();
      },
    );
  });

  describe("a departing leader", () => {
    it("transfers leadership on request, and returns the new leader", async () => {
      const cluster = await started({});
      await propose(cluster, "a");
      const first = await cluster.leader();
      const { name } = cluster.members.find((member) => member !== first)!;
      expect(await cluster.settled(first.log.transferLeadership(name))).toBe(name);
      await expect(first.log.transferLeadership()).rejects.toMatchObject({ code: "unavailable" });
      await propose(cluster, "b");
      await cluster.stop();
    });

    it("costs no election timeout when it is stopped, even under load", async () => {
      const cluster = await started({ electionTimeoutMs: 2_000 });
      const first = await cluster.leader();
      await propose(cluster, "a");
      for (let at = 0; at < 100; at++) void first.log.propose(new Uint8Array(1));
      await first.log.stop();
      await cluster.pass(300);
      const roles = cluster.members.map(({ log }) => log.status().role);
      expect(roles.toSorted()).toEqual(["follower", "leader", "stopped"]);
      await propose(cluster, "b");
      await cluster.stop();
    });
  });
}
