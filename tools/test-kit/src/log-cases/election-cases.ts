import type { Ledger } from "@quorate/replication/compliance";
import type { ConsensusNode, ReconfigurableNode } from "@quorate/replication/driver";
import { describe, expect, it, onTestFinished } from "vitest";
import type { VirtualCluster } from "../virtual-cluster.ts";

type Cluster = VirtualCluster<Ledger, ConsensusNode<Ledger>>;
type Member = Cluster["members"][number];

const TIMEOUT_MS = 1_000;
const HEARTBEAT_MS = 100;
const TIMING = { electionTimeoutMs: TIMEOUT_MS, heartbeatMs: HEARTBEAT_MS };
/** Each election has another order of succession. */
const ELECTIONS = 6;

/** Declares the cases for the timing of elections. `create` must not start the nodes. */
export function electionCases(
  create: (size: number, options: object, delayMs: number) => Cluster,
): void {
  function unstarted(size: number, delayMs: number = 0): Cluster {
    const cluster = create(size, TIMING, delayMs);
    onTestFinished(() => cluster.stop());
    return cluster;
  }

  describe("a leader that falls silent", () => {
    it.each([3, 5])("is replaced right after one election timeout, of %i voters", async (size) => {
      const cluster = await unstarted(size).start();
      for (let round = 0; round < ELECTIONS; round++) {
        const leader = await commit(cluster);
        const tookMs = await replace(cluster, [leader]);
        expect(tookMs).toBeGreaterThanOrEqual(TIMEOUT_MS);
        expect(tookMs).toBeLessThan(TIMEOUT_MS + HEARTBEAT_MS);
      }
    });

    it.each([
      ["is silent too", (cluster: Cluster, follower: Member) => cluster.isolate(follower.name)],
      ["lacks the last entry", withholdEntry],
    ])("is replaced one turn later if its first successor %s", async (_, harm) => {
      for (let position = 0; position < 4; position++) {
        const cluster = await unstarted(5).start();
        const leader = await commit(cluster);
        await harm(cluster, cluster.members.filter((each) => each !== leader)[position]!, leader);
        expect(await replace(cluster, [leader])).toBeLessThan(TIMEOUT_MS + 2 * HEARTBEAT_MS);
      }
    });

    it.each([40, 120])("is replaced in one election if a message takes %i ms", async (delayMs) => {
      const cluster = await unstarted(3, delayMs).start();
      for (let round = 0; round < ELECTIONS; round++) {
        await cluster.pass(2 * TIMEOUT_MS);
        const leader = await commit(cluster);
        const follower = cluster.members.filter((each) => each !== leader)[round % 2]!;
        await cluster.pass(TIMEOUT_MS);
        // The follower misses a heartbeat, which can make two turns coincide.
        cluster.network.partition(leader.name, follower.name);
        await cluster.pass(round < ELECTIONS / 2 ? HEARTBEAT_MS : 0);
        expect(await replace(cluster, [leader])).toBeLessThan(2 * TIMEOUT_MS);
      }
    });

    it("is replaced soon after the timeout of the follower that heard it last", async () => {
      for (const position of [0, 1]) {
        const cluster = await unstarted(3).start();
        const leader = await commit(cluster);
        const follower = cluster.members.filter((each) => each !== leader)[position]!;
        cluster.network.partition(leader.name, follower.name);
        await cluster.pass(2 * HEARTBEAT_MS);
        expect(await replace(cluster, [leader])).toBeLessThan(TIMEOUT_MS + 2 * HEARTBEAT_MS);
      }
    });
  });

  describe("a cluster that starts", () => {
    it.each([1, 3, 5])("elects its first leader within a heartbeat, of %i voters", async (size) => {
      const cluster = await unstarted(size).start();
      expect(await timeToLeader(cluster)).toBeLessThan(HEARTBEAT_MS);
    });

    it("as a majority gives an absent voter an election timeout to report that the others had data", async () => {
      const cluster = unstarted(3);
      for (const name of ["n1", "n2"])
        await cluster.boot(name, undefined, (log) =>
          (log as ReconfigurableNode<Ledger>).trustBlankMajority!(),
        );
      expect(await timeToLeader(cluster)).toBeGreaterThanOrEqual(TIMEOUT_MS);
    });

    it("waits for an absent voter, which may know that the others had data", async () => {
      const cluster = unstarted(3);
      for (const name of ["n1", "n2"]) await cluster.boot(name);
      await cluster.pass(10 * TIMEOUT_MS);
      expect(cluster.members.map(({ log }) => log.status().term)).toEqual([0, 0]);
      await cluster.boot("n3");
      expect(await timeToLeader(cluster)).toBeLessThan(TIMEOUT_MS);
    });

    it.each([0, 1, 2])("elects soon after a majority is back, without voter %i", async (absent) => {
      const cluster = await unstarted(3).start();
      await commit(cluster);
      await cluster.stop();
      const [first, second] = cluster.members.filter((_, at) => at !== absent);
      await cluster.boot(first!.name, first!.disk);
      await cluster.pass(5 * TIMEOUT_MS);
      await cluster.boot(second!.name, second!.disk);
      expect(await timeToLeader(cluster)).toBeLessThan(4 * HEARTBEAT_MS);
    });
  });

  describe("followers that restart", () => {
    it.each([0, 30, 150])("leave a new leader in office, if %i ms apart", async (gapMs) => {
      const cluster = await unstarted(3).start();
      const leader = await cluster.leader();
      const { term } = leader.log.status();
      for (let round = 0; round < ELECTIONS; round++) {
        for (const follower of cluster.members.filter((each) => each !== leader)) {
          await follower.stop();
          await cluster.boot(follower.name, follower.disk);
          await cluster.pass(gapMs);
        }
        await cluster.pass(TIMEOUT_MS + 10);
      }
      expect(leader.log.status()).toMatchObject({ role: "leader", term });
    });
  });
}

/** Commits a command once all nodes follow the leader, and returns that leader. */
async function commit(cluster: Cluster): Promise<Member> {
  await cluster.leader();
  await cluster.pass(3 * HEARTBEAT_MS);
  const leader = await cluster.leader();
  await cluster.settled(leader.log.propose(Uint8Array.of(1)));
  return leader;
}

async function withholdEntry(cluster: Cluster, follower: Member, leader: Member): Promise<void> {
  cluster.network.partition(leader.name, follower.name);
  await cluster.settled(leader.log.propose(Uint8Array.of(2)));
}

/** Cuts nodes off until another one leads, and returns how long that took. */
async function replace(cluster: Cluster, silent: readonly Member[]): Promise<number> {
  for (const { name } of silent) cluster.isolate(name);
  const tookMs = await timeToLeader(cluster, silent);
  cluster.heal();
  return tookMs;
}

async function timeToLeader(cluster: Cluster, except: readonly Member[] = []): Promise<number> {
  const startMs = cluster.clock.now();
  await cluster.until(() =>
    cluster.members.some((each) => !except.includes(each) && each.log.status().role === "leader"),
  );
  return cluster.clock.now() - startMs;
}
