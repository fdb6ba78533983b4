import type { Outcome, ReplicationError } from "@quorate/replication";
import type { Ledger } from "@quorate/replication/compliance";
import { ByteWriter } from "@quorate/replication/internal";
import type { ReconfigurableNode } from "@quorate/replication/driver";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { copyParts, loseParts } from "../ledger/lost-files.ts";
import type { Member as AnyMember, VirtualCluster } from "../virtual-cluster.ts";

type Node = ReconfigurableNode<Ledger>;
type Cluster = VirtualCluster<Ledger, Node>;
type Member = AnyMember<Ledger, Node>;

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const idOf = ({ log }: Member): string | undefined => log.status().clusterId;

async function resultOf<R>(cluster: Cluster, pending: Promise<Outcome<R>>): Promise<R> {
  const outcome = await cluster.settled(pending);
  if (outcome.kind !== "committed") throw new Error(`${outcome.kind}: ${outcome.reason}`);
  return outcome.result;
}

function commit(cluster: Cluster, { log }: Member, text: string): Promise<Uint8Array> {
  return resultOf(cluster, log.propose(bytes(text), { forward: true }));
}

/** Lets a node create a cluster with a majority, as a member with `waitForAllPeers: false` does. */
function withMajority(log: Node): void {
  log.trustBlankMajority!();
}

/** Starts a node that proposes no cluster ID, and so writes data like that of an early release. */
export function bootWithoutId(
  cluster: Cluster,
  ...[name, disk, prepare, voters]: Parameters<Cluster["boot"]>
): Promise<Member> {
  const withholdId = (log: Node): void => {
    log.withholdsClusterId = () => true;
    prepare?.(log);
  };
  return cluster.boot(name, disk, withholdId, voters);
}

/** Lets the nodes of `bootWithoutId` propose an ID. */
function allowId(cluster: Cluster): void {
  for (const { log } of cluster.members) log.withholdsClusterId = () => false;
}

/**
 * Declares the cases for cluster IDs, session IDs and argument validation.
 *
 * @param algorithm The algorithm's name in transport protocols.
 * @param newCluster Creates a cluster without starting it.
 */
export function identityCases(
  algorithm: string,
  newCluster: (size: number, options?: object) => Cluster,
): void {
  describe("the cluster ID", () => {
    it("is the same on all nodes, survives a restart, and changes after a wipe", async () => {
      const cluster = await newCluster(3).start();
      await cluster.until(() => cluster.members.every(idOf));
      const [id, ...others] = cluster.members.map(idOf);
      expect(others).toEqual([id, id]);
      await cluster.stop();
      expect(idOf(await cluster.boot("n1", cluster.members[0]!.disk))).toBe(id);
      await cluster.stop();
      await cluster.start();
      await cluster.until(() => cluster.members.every(idOf));
      expect(idOf(cluster.members[0]!)).not.toBe(id);
      await cluster.stop();
    });

    it("is assigned when a new cluster starts with a bare majority", async () => {
      const cluster = newCluster(3);
      const first = await cluster.boot("n1", undefined, withMajority);
      await cluster.boot("n2", undefined, withMajority);
      const sessionId = await resultOf(cluster, first.log.openSession({ forward: true }));
      expect(sessionId).toBeGreaterThanOrEqual(2 ** 52);
      const late = await cluster.boot("n3");
      await cluster.until(() => idOf(late) !== undefined);
      expect(idOf(late)).toBe(idOf(first));
      await cluster.stop();
    });

    it("is assigned to data that has none, also while a member is down", async () => {
      const cluster = newCluster(3);
      for (const name of ["n1", "n2", "n3"]) await bootWithoutId(cluster, name);
      const leader = await cluster.leader();
      const sessionId = await resultOf(cluster, leader.log.openSession({ nonce: 1 }));
      await cluster.pass(1_000);
      expect(cluster.members.map(idOf)).toEqual([undefined, undefined, undefined]);
      await cluster.stop();
      const disks = cluster.members.map(({ disk }) => disk);
      const first = await cluster.boot("n1", disks[0]);
      await cluster.boot("n2", disks[1]);
      await cluster.until(() => idOf(first) !== undefined);
      const late = await cluster.boot("n3", disks[2]);
      await cluster.until(() => idOf(late) === idOf(first));
      const session = { sessionId, sequence: 1, answeredBelow: 1 };
      await resultOf(cluster, late.log.propose(bytes("a"), { session, forward: true }));
      await cluster.stop();
    });
  });

  describe("a node of another cluster", () => {
    it("cannot be added, is named by explain(), and retains its data", async () => {
      const cluster = await newCluster(3).start();
      const leader = await cluster.leader();
      await commit(cluster, leader, "ours");
      const foreign = await cluster.boot("n4", undefined, undefined, ["n4"]);
      await commit(cluster, foreign, "theirs");
      const outcome = await cluster.settled(leader.log.reconfigure({ add: "n4" }));
      expect(outcome).toEqual({ kind: "rejected", reason: "wrong-cluster" });
      expect(leader.log.explain().join()).toContain("n4 belongs to another cluster");
      await commit(cluster, leader, "more");
      expect(leader.log.status().voters).not.toContain("n4");
      expect(foreign.machine.lines).toEqual(["theirs"]);
      await cluster.stop();
    });

    it("stops with wrong-directory if it has the name of a voter, and the others continue", async () => {
      const other = await newCluster(3).start();
      await commit(other, other.members[0]!, "theirs");
      await other.until(() => other.members.every(idOf));
      await other.stop();
      const cluster = await newCluster(3).start();
      await cluster.stop(); // Both clusters have the same seeds, so skip the first IDs.
      await cluster.start();
      await commit(cluster, cluster.members[0]!, "ours");
      await cluster.until(() => cluster.members.every(idOf));
      await cluster.members[2]!.stop();
      let failure: ReplicationError | undefined;
      const foreign = await cluster.boot("n3", other.members[2]!.disk);
      foreign.log.onFailure((error) => (failure = error));
      await cluster.until(() => failure !== undefined);
      expect(failure).toMatchObject({ code: "wrong-directory" });
      expect(failure!.message).toContain("belongs to another cluster");
      await commit(cluster, cluster.members[0]!, "more");
      expect(foreign.machine.lines).not.toContain("ours");
      await cluster.stop();
    });
  });

  describe("a node that has entries but no cluster ID", () => {
    async function withoutId(options?: object): Promise<Cluster> {
      const cluster = newCluster(3, options);
      await bootWithoutId(cluster, "n1");
      await bootWithoutId(cluster, "n2");
      await commit(cluster, await bootWithoutId(cluster, "n3"), "ours");
      await cluster.until(() => cluster.members.every(({ machine }) => machine.lines.length > 0));
      return cluster;
    }

    it("refuses the snapshot of another cluster, and retains its log", async () => {
      const other = await newCluster(1).start();
      const [foreign] = other.members;
      for (const line of ["a", "b", "c"]) await commit(other, foreign!, line);
      await other.settled(foreign!.log.takeSnapshot());
      await other.stop();
      const cluster = await withoutId();
      const { disk } = cluster.members[0]!;
      await cluster.members[0]!.stop();
      await loseParts(
        foreign!.disk,
        "/n1",
        (await disk.list("/n1")).filter((part) => part !== "snapshots"),
      );
      await copyParts(foreign!.disk, disk, "/n1");
      await expect(cluster.boot("n1", disk)).rejects.toMatchObject({
        code: "wrong-directory",
        message: expect.stringContaining("belongs to another cluster"),
      });
      await loseParts(disk, "/n1", ["snapshots"]);
      const { log, machine } = await cluster.boot("n1", disk);
      expect(log.status().lastIndex).toBeGreaterThan(0);
      await cluster.until(() => machine.lines.length > 0);
      expect(machine.lines).toEqual(["ours"]);
      await cluster.stop();
    });

    it("restarts after a crash between learning the ID and storing it, despite a snapshot", async () => {
      const cluster = await withoutId();
      const stall = Promise.withResolvers<void>();
      const leader = await cluster.leader();
      leader.disk.onOperation = ({ path }) =>
        idOf(leader) && !path.includes("snapshots") ? stall.promise : undefined;
      allowId(cluster);
      await cluster.until(() => idOf(leader) !== undefined);
      const taking = leader.log.takeSnapshot();
      await cluster.pass(10);
      leader.disk.onOperation = () => {};
      const crashed = new MemoryFileSystem();
      await copyParts(leader.disk, crashed, `/${leader.name}`);
      stall.resolve();
      await cluster.settled(taking);
      await leader.stop();
      const { machine } = await cluster.boot(leader.name, crashed);
      await cluster.until(() => machine.lines.length > 0);
      expect(machine.lines).toEqual(["ours"]);
      await cluster.stop();
    });

    /** Isolates a follower while the others get the ID, and the leader compacts its log. */
    async function withLaggingFollower(): Promise<readonly [Cluster, Member]> {
      const cluster = await withoutId({ catchUpEntries: 0, catchUpBytes: 0 });
      const leader = await cluster.leader();
      await commit(cluster, leader, "more");
      await cluster.pass(100);
      const follower = cluster.members.find((member) => member !== leader)!;
      cluster.isolate(follower.name);
      allowId(cluster);
      await cluster.until(() => idOf(leader) !== undefined);
      await commit(cluster, leader, "missed");
      await cluster.settled(leader.log.takeSnapshot());
      expect(idOf(follower)).toBeUndefined();
      return [cluster, follower];
    }

    it("restarts after a crash before it has stored the ID, though it was offered a snapshot", async () => {
      const [cluster, follower] = await withLaggingFollower();
      const stall = Promise.withResolvers<void>();
      follower.disk.onOperation = ({ path }) =>
        path.includes("snapshots") ? undefined : stall.promise;
      cluster.heal();
      await cluster.until(() => idOf(follower) !== undefined);
      await cluster.pass(500);
      follower.disk.onOperation = () => {};
      const crashed = new MemoryFileSystem();
      await copyParts(follower.disk, crashed, `/${follower.name}`);
      stall.resolve();
      await cluster.settled(follower.stop());
      const { machine } = await cluster.boot(follower.name, crashed);
      await cluster.until(() => machine.lines.includes("missed"));
      expect(machine.lines).toEqual(["ours", "more", "missed"]);
      await cluster.stop();
    });
  });

  describe("a voter that was added to a cluster without an ID", () => {
    /** Adds n4, which then leads, while the `absent` nodes are down. */
    async function withAddedLeader(...absent: number[]): Promise<Cluster> {
      const cluster = newCluster(3);
      for (const name of ["n1", "n2", "n3"]) await bootWithoutId(cluster, name);
      await commit(cluster, await cluster.leader(), "first");
      await cluster.pass(200);
      for (const at of absent) await cluster.settled(cluster.members[at]!.stop());
      const added = await bootWithoutId(cluster, "n4");
      const { log } = await cluster.leader();
      await resultOf(cluster, log.reconfigure({ add: "n4" }));
      await cluster.settled(log.transferLeadership("n4"));
      await commit(cluster, added, "second");
      await cluster.pass(1_000);
      return cluster;
    }

    it("leads a voter that missed the addition", async () => {
      const cluster = await withAddedLeader(0);
      const { machine } = await bootWithoutId(cluster, "n1", cluster.members[0]!.disk);
      await cluster.until(() => machine.lines.includes("second"));
      expect(machine.lines).toEqual(["first", "second"]);
      await cluster.settled(cluster.stop());
    });

    it.each(["lose their leader", "restart"])(
      "is not elected by wiped voters that create another cluster, and then %s",
      async (event) => {
        const cluster = await withAddedLeader();
        await cluster.settled(cluster.stop());
        for (const name of ["n1", "n2"])
          await bootWithoutId(cluster, name, undefined, withMajority);
        await commit(cluster, await cluster.leader(), "new");
        cluster.network.partition("n1", "n2");
        for (const member of event === "restart" ? cluster.members.slice(0, 2) : []) {
          await cluster.settled(member.stop());
          await bootWithoutId(cluster, member.name, member.disk);
        }
        const survivor = await bootWithoutId(cluster, "n4", cluster.members[3]!.disk);
        await cluster.pass(3_000);
        expect(survivor.log.status().role).not.toBe("leader");
        cluster.heal();
        const leader = await cluster.leader();
        await commit(cluster, leader, "more");
        expect(leader.machine.lines).toEqual(["new", "more"]);
        await cluster.settled(cluster.stop());
      },
    );
  });

  describe("openSession with a nonce", () => {
    it("returns one session and uses one entry, however often it is retried", async () => {
      const cluster = await newCluster(3).start();
      const leader = await cluster.leader();
      await cluster.pass(200);
      const { lastIndex } = leader.log.status();
      for (let attempt = 0; attempt < 3; attempt++) {
        const abort = new AbortController();
        const outcome = leader.log.openSession({ nonce: 7, signal: abort.signal });
        abort.abort();
        await outcome;
      }
      const ids = new Set<number>();
      for (const { log } of cluster.members) {
        ids.add(await resultOf(cluster, log.openSession({ nonce: 7, forward: true })));
      }
      expect(leader.log.status().lastIndex).toBe(lastIndex + 1);
      await leader.stop();
      const { log } = await cluster.leader();
      ids.add(await resultOf(cluster, log.openSession({ nonce: 7 })));
      expect(ids.size).toBe(1);
      expect(ids).not.toContain(await resultOf(cluster, log.openSession({ nonce: 8 })));
      await cluster.stop();
    });
  });

  describe("a proposal", () => {
    it("with an invalid argument is rejected before it reaches the log", async () => {
      const cluster = await newCluster(1).start();
      const only = await cluster.leader();
      const { log } = only;
      const command = bytes("a");
      const calls = [
        log.propose("text" as never),
        log.propose({ add: "soup" } as never, { forward: true }),
        log.propose(command, { timeoutMs: "100" as never }),
        log.propose(command, { sesion: {} } as never),
        log.propose(command, null as never),
        log.openSession({ nonce: 0.5 }),
        log.read("lines" as never),
        log.read(() => 1, { consistency: "Stale" as never }),
      ];
      for (const result of await Promise.allSettled(calls)) {
        expect(result).toMatchObject({ reason: { code: "invalid-option" } });
      }
      await commit(cluster, only, "valid");
      expect(only.machine.lines).toEqual(["valid"]);
      await cluster.stop();
    });

    it("that is forwarded waits for a leadership transfer", async () => {
      const cluster = await newCluster(3).start();
      const leader = await cluster.leader();
      await commit(cluster, leader, "first");
      const transfer = leader.log.transferLeadership();
      const outcomes = cluster.members.map(({ log }) => log.propose(bytes("a"), { forward: true }));
      for (const outcome of outcomes) await resultOf(cluster, outcome);
      expect(await cluster.settled(transfer)).not.toBe(leader.name);
      await cluster.stop();
    });

    it("that is forwarded has an unknown outcome if the response is malformed", async () => {
      const cluster = await newCluster(3).start();
      const leader = await cluster.leader();
      const follower = cluster.members.find((member) => member !== leader)!;
      await commit(cluster, follower, "first");
      const request = follower.transport.request.bind(follower.transport);
      for (const json of ["nonsense", "null", '{"kind":"committed"}', '{"kind":"rejected"}']) {
        follower.transport.request = async (to, protocol, ...rest) =>
          protocol === `quorate/${algorithm}/forward`
            ? new ByteWriter().text(json).finish()
            : request(to, protocol, ...rest);
        const outcome = await follower.log.propose(bytes("a"), { forward: true });
        expect(outcome).toMatchObject({ kind: "unknown" });
      }
      await cluster.stop();
    });
  });
}
