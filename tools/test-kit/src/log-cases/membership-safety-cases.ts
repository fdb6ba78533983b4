import type { Ledger } from "@quorate/replication/compliance";
import type { MembershipChange, ReconfigurableNode } from "@quorate/replication/driver";
import { MAX_LEARNERS } from "@quorate/replication/internal";
import { describe, expect, it } from "vitest";
import type { VirtualCluster } from "../virtual-cluster.ts";

type Cluster = VirtualCluster<Ledger, ReconfigurableNode<Ledger>>;
type Member = Cluster["members"][number];

const COMMITTED = { kind: "committed" };
const NO_QUORUM = { kind: "rejected", reason: "no-quorum" };

async function propose(cluster: Cluster, text: string, through?: Member): Promise<void> {
  const { log } = through ?? (await cluster.leader());
  const outcome = log.propose(new TextEncoder().encode(text), { forward: true });
  expect(await cluster.settled(outcome)).toMatchObject(COMMITTED);
}

async function change(
  cluster: Cluster,
  requested: MembershipChange,
  force = false,
): Promise<unknown> {
  const { log } = await cluster.leader();
  return cluster.settled(log.reconfigure(requested, { force }));
}

/** Commits a command, and returns the leader and the two followers. */
async function roles(cluster: Cluster): Promise<[Member, Member, Member]> {
  await propose(cluster, "first");
  const leader = await cluster.leader();
  const [one, other] = cluster.members.filter((member) => member !== leader);
  return [leader, one!, other!];
}

/**
 * Declares the cases for learners, the quorum check of membership changes, and wiped nodes that
 * rejoin. `started` must return a running cluster of three nodes.
 */
export function membershipSafetyCases(started: (options: object) => Promise<Cluster>): void {
  describe("the quorum check of a membership change", () => {
    it("rejects the removal of a live voter although the other one died only just now", async () => {
      const cluster = await started({});
      const [, dead, alive] = await roles(cluster);
      await dead.stop();
      expect(await change(cluster, { remove: alive.name })).toEqual(NO_QUORUM);
      await propose(cluster, "still available");
      expect(await change(cluster, { remove: dead.name })).toMatchObject(COMMITTED);
      await cluster.stop();
    });

    it("is skipped with force, and the change completes when the quorum returns", async () => {
      const cluster = await started({});
      const [, dead, alive] = await roles(cluster);
      await dead.stop();
      expect(await change(cluster, { remove: alive.name }, true)).not.toEqual(NO_QUORUM);
      const { log } = await cluster.boot(dead.name, dead.disk);
      await cluster.until(() => !log.status().voters.includes(alive.name));
      await cluster.stop();
    });
  });

  describe("the arguments of reconfigure", () => {
    it("are validated", async () => {
      const cluster = await started({});
      const [{ log, name }] = await roles(cluster);
      const invalid = [undefined, "n4", {}, { add: 4 }, { add: "" }, { voters: "n1" }];
      for (const requested of [...invalid, { add: "n4", remove: "n1" }, { addLearner: name }]) {
        const outcome = log.reconfigure(requested as MembershipChange);
        await expect(outcome).rejects.toMatchObject({ code: "invalid-option" });
      }
      await expect(log.reconfigure({ add: "n4" }, { timeoutMs: NaN })).rejects.toThrow("timeoutMs");
      await cluster.stop();
    });
  });

  describe("a voter that is removed and wiped", () => {
    it("catches up when it is immediately added again under its name", async () => {
      const cluster = await started({});
      const [leader, wiped, other] = await roles(cluster);
      expect(await change(cluster, { remove: wiped.name })).toMatchObject(COMMITTED);
      await wiped.stop();
      const voters = [leader.name, other.name];
      const { machine } = await cluster.boot(wiped.name, undefined, undefined, voters);
      expect(await change(cluster, { add: wiped.name })).toMatchObject(COMMITTED);
      await other.stop();
      await propose(cluster, "second");
      await cluster.until(() => machine.lines.length === 2);
      await cluster.stop();
    });
  });

  describe("a learner", () => {
    it("replicates, reads and forwards without a vote, until it is promoted", async () => {
      const cluster = await started({});
      const learner = await cluster.boot("n4");
      const result = ["n1", "n2", "n3"];
      await propose(cluster, "first");
      expect(await change(cluster, { addLearner: "n4" })).toMatchObject({ ...COMMITTED, result });
      await propose(cluster, "second", learner);
      await propose(cluster, "third");
      const read = await cluster.settled(learner.log.read(({ lines }) => lines.length));
      expect(read.value).toBe(3);
      expect(learner.log.status()).toMatchObject({ isVoter: false, learners: ["n4"] });
      expect(learner.log.explain()).toEqual([]);
      expect(await change(cluster, { add: "n4" })).toMatchObject({ result: [...result, "n4"] });
      await cluster.until(() => learner.log.status().isVoter);
      expect(learner.log.status().learners).toEqual([]);
      await cluster.stop();
    });

    it("stays a member through changes of voters, snapshots and restarts, until it is removed", async () => {
      const cluster = await started({ snapshotAfterBytes: 1_000, catchUpEntries: 2 });
      const [, removed] = await roles(cluster);
      expect(await change(cluster, { addLearner: "n4" })).toMatchObject(COMMITTED);
      expect(await change(cluster, { remove: removed.name })).toMatchObject(COMMITTED);
      await removed.stop();
      for (let at = 0; at < 10; at++) await propose(cluster, `${at}`.padEnd(400, "."));
      const running = cluster.members.filter((member) => member !== removed);
      for (const member of running) await member.stop();
      for (const { name, disk } of running) await cluster.boot(name, disk);
      const { log, machine } = await cluster.boot("n4");
      await cluster.until(() => machine.lines.length === 11);
      expect(log.metrics().snapshotsReceived).toBeGreaterThan(0);
      expect(log.status().learners).toEqual(["n4"]);
      expect(await change(cluster, { remove: "n4" })).toMatchObject(COMMITTED);
      await cluster.until(() => log.status().learners.length === 0);
      await cluster.stop();
    });

    it("cannot be added beyond the limit", async () => {
      const cluster = await started({});
      await propose(cluster, "first");
      for (let at = 0; at < MAX_LEARNERS; at++) {
        expect(await change(cluster, { addLearner: `learner-${at}` })).toMatchObject(COMMITTED);
      }
      await expect(change(cluster, { addLearner: "n4" })).rejects.toThrow(`${MAX_LEARNERS}`);
      await cluster.stop();
    });
  });

  describe("a leadership transfer", () => {
    it("delays forwarded proposals on every node instead of rejecting them", async () => {
      const cluster = await started({});
      const [leader] = await roles(cluster);
      const transferred = leader.log.transferLeadership();
      const outcomes = cluster.members.map(({ name, log }) =>
        log.propose(new TextEncoder().encode(name), { forward: true }),
      );
      const all = await cluster.settled(Promise.all(outcomes));
      expect(all).toMatchObject([COMMITTED, COMMITTED, COMMITTED]);
      await cluster.settled(transferred);
      await cluster.stop();
    });

    it("fails if a node other than the requested one is elected", async () => {
      const cluster = await started({});
      const [leader, requested, other] = await roles(cluster);
      cluster.isolate(requested.name);
      const failure = leader.log.transferLeadership(requested.name).catch(String);
      expect(await cluster.settled(leader.log.transferLeadership(other.name))).toBe(other.name);
      expect(await failure).toContain(`${other.name} was elected instead of ${requested.name}`);
      await cluster.stop();
    });
  });
}
