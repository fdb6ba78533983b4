import type { ReplicationError } from "@quorate/replication";
import { Ledger } from "@quorate/replication/compliance";
import { eraOf } from "@quorate/replication/internal";
import type { RecoverDependencies, RecoverOptions, Recovery } from "@quorate/replication/driver";
import { FileSystemError, integerBetween, pick, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import type { ReconfigurableNode } from "./member-cases.ts";
import type { Member as AnyMember, VirtualCluster } from "../virtual-cluster.ts";

const SEEDS = 10;
const VOTERS = ["n1", "n2", "n3"];

type Member = AnyMember<Ledger, ReconfigurableNode>;
type Cluster = VirtualCluster<Ledger, ReconfigurableNode>;

/** An algorithm that can recover from the permanent loss of a majority. */
interface Recoverable {
  /** Creates a cluster of three nodes without starting it. */
  readonly newCluster: (options: object) => Cluster;
  readonly recover: (
    options: RecoverOptions,
    dependencies: RecoverDependencies,
  ) => Promise<Recovery>;
  /** The `voters` option for a node that joins the recovered node. */
  readonly votersOfJoiner: (recovered: string) => readonly string[];
}

async function commit(cluster: Cluster, text: string): Promise<void> {
  const { log } = await cluster.leader();
  const outcome = log.propose(new TextEncoder().encode(text));
  expect(await cluster.settled(outcome)).toMatchObject({ kind: "committed" });
}

function failureOf({ log }: Member): () => ReplicationError | undefined {
  let failure: ReplicationError | undefined;
  log.onFailure((error) => (failure = error));
  return () => failure;
}

/** Declares the cases for rebuilding a cluster from one surviving node. */
export function recoveryCases({ newCluster, recover, votersOfJoiner }: Recoverable): void {
  const recovered = (
    { name, disk }: Pick<Member, "name" | "disk">,
    dryRun = false,
  ): Promise<Recovery> => {
    const options = { directory: `/${name}`, nodeId: name, dryRun };
    return recover(options, { fileSystem: disk, random: seededRandom(name) });
  };

  /** Returns three stopped nodes. The survivor is missing the last acknowledged command. */
  const stopped = async (options: object = {}, commands = 1) => {
    const cluster = await newCluster(options).start();
    for (let at = 0; at < commands; at++) await commit(cluster, `${at} ${"x".repeat(50)}`);
    await cluster.pass(500);
    const survivor = cluster.members.find(({ log }) => log.status().role === "follower")!;
    const lines = [...survivor.machine.lines];
    await survivor.stop();
    await commit(cluster, "only the lost ones have it");
    await cluster.stop();
    const lost = cluster.members.filter((member) => member !== survivor);
    return { cluster, survivor, lost, lines };
  };

  const join = async (cluster: Cluster, first: Member, name: string): Promise<void> => {
    await cluster.boot(name, new MemoryFileSystem(), () => {}, votersOfJoiner(first.name));
    await cluster.until(() => first.log.status().role === "leader");
    const outcome = first.log.reconfigure({ add: name }, { timeoutMs: 20_000 });
    expect(await cluster.settled(outcome)).toMatchObject({ kind: "committed" });
  };

  describe("a survivor of a lost majority", () => {
    it.each([
      ["its log", {}, 3],
      ["a snapshot", { snapshotAfterBytes: 2_000, catchUpEntries: 5 }, 100],
    ])("continues with all its data, and new nodes catch up from %s", async (_, options, count) => {
      const { cluster, survivor, lost, lines } = await stopped(options, count);
      const voters = ["n1", "n2", "n3"];
      expect(await recovered(survivor)).toMatchObject({ isChanged: true, voters });
      const first = await cluster.boot(survivor.name, survivor.disk);
      await commit(cluster, "after");
      expect(first.machine.lines).toEqual([...lines, "after"]);

      // Add empty nodes: two under the old names and one under a new name.
      for (const { name } of [...lost, { name: "n4" }]) await join(cluster, first, name);
      for (const member of cluster.members) await member.stop();
      for (const { name, disk } of Array.from(cluster.members)) await cluster.boot(name, disk);
      await commit(cluster, "after a restart");
      await cluster.until(() =>
        cluster.members.every(({ machine }) => machine.lines.at(-1) === "after a restart"),
      );
      for (const { machine, log } of cluster.members) {
        expect(machine.lines).toEqual([...lines, "after", "after a restart"]);
        expect(log.status().voters.toSorted()).toEqual([...voters, "n4"]);
      }
      await cluster.stop();
    });

    it("can be lost in turn, and the cluster recovered from a node that joined it", async () => {
      const { cluster, survivor, lost, lines } = await stopped();
      await recovered(survivor);
      const first = await cluster.boot(survivor.name, survivor.disk);
      for (const { name } of lost) await join(cluster, first, name);
      await commit(cluster, "after");
      await cluster.pass(500);
      await cluster.stop();
      const heir = cluster.members.find(({ name }) => name === lost[0]!.name)!;
      expect(await recovered(heir)).toMatchObject({ isChanged: true });
      const next = await cluster.boot(heir.name, heir.disk);
      await commit(cluster, "after the second loss");
      expect(next.machine.lines).toEqual([...lines, "after", "after the second loss"]);
      const back = await cluster.boot(first.name, first.disk);
      const failure = failureOf(back);
      await cluster.until(() => failure() !== undefined);
      expect(failure()).toMatchObject({ code: "wrong-directory" });
      await cluster.stop();
    });
  });

  describe("a node from before the recovery", () => {
    it("is rejected with its old disk, reports why, and does not disrupt the cluster", async () => {
      const { cluster, survivor, lost, lines } = await stopped();
      await recovered(survivor);
      const first = await cluster.boot(survivor.name, survivor.disk);
      await commit(cluster, "after");
      const { term } = first.log.status();
      for (const { name, disk } of lost) {
        const back = await cluster.boot(name, disk);
        const failure = failureOf(back);
        await cluster.until(() => failure() !== undefined);
        expect(failure()).toMatchObject({ code: "wrong-directory" });
        expect(back.log.explain().join()).toContain("from before the cluster was recovered");
        await back.stop();
      }
      expect(first.log.status()).toMatchObject({ role: "leader", term, voters: [first.name] });

      // The advice in the error works: a node that returned with old data can join with an empty
      // disk.
      for (const { name } of lost) await join(cluster, first, name);
      await cluster.until(() => cluster.members.every(({ machine }) => machine.lines.length === 2));
      for (const { machine } of cluster.members) expect(machine.lines).toEqual([...lines, "after"]);
      await cluster.stop();
    });

    it("stops leading on contact with the recovered node, which loses nothing", async () => {
      const { cluster, survivor, lost, lines } = await stopped();
      await recovered(survivor);
      const back: Member[] = [];
      for (const { name, disk } of lost) back.push(await cluster.boot(name, disk));
      await commit(cluster, "in the old cluster");
      const failures = back.map(failureOf);
      const first = await cluster.boot(survivor.name, survivor.disk);
      await cluster.until(() => failures.every((failure) => failure() !== undefined));
      for (const failure of failures) expect(failure()).toMatchObject({ code: "wrong-directory" });
      await commit(cluster, "after");
      expect(first.machine.lines).toEqual([...lines, "after"]);
      await cluster.stop();
    });

    it("does not vote with an empty disk and the old options, even while it receives the log", async () => {
      const options = { bootstrap: true, maxAppendBytes: 100, maxInflightMessages: 1 };
      const { cluster, survivor, lost, lines } = await stopped(options, 50);
      await recovered(survivor);
      const first = await cluster.boot(survivor.name, survivor.disk);
      await commit(cluster, "after");
      const joiners: Member[] = [];
      for (const { name } of lost) joiners.push(await cluster.boot(name));
      let writes = 0;
      joiners[0]!.disk.onOperation = ({ operation }) => {
        if (operation === "writeDurably" && ++writes === 6) cluster.isolate(first.name);
      };
      void first.log.reconfigure({ voters: ["n1", "n2", "n3"] }, { timeoutMs: 20_000 });
      await cluster.pass(5_000);
      await first.stop();
      for (const { log } of joiners) {
        expect(log.status().role).toBe("follower");
        expect(log.explain().join()).toContain("does not vote");
        expect(log.status().lastIndex).toBeGreaterThan(0);
        expect(log.status().lastIndex).toBeLessThan(50);
      }
      cluster.heal();
      const again = await cluster.boot(first.name, first.disk);
      await commit(cluster, "once more");
      expect(again.machine.lines).toEqual([...lines, "after", "once more"]);
      await cluster.stop();
    });

    it.each([
      ["starts while the other runs", false],
      ["is contacted by the other", true],
    ])(
      "of two recovered survivors, the one in the earlier era stops if it %s",
      async (_, isFirst) => {
        const { cluster, survivor, lost } = await stopped();
        const eras: (readonly [era: number, member: Member])[] = [];
        for (const member of [survivor, lost[0]!]) {
          await recovered(member);
          const alone = await cluster.boot(member.name, member.disk);
          eras.push([eraOf(alone.log.status().term), member]);
          await alone.stop();
        }
        eras.sort(([one], [other]) => (isFirst ? one - other : other - one));
        const both: Member[] = [];
        for (const [, { name, disk }] of eras) both.push(await cluster.boot(name, disk));
        const [earlier, later] = (isFirst ? both : both.toReversed()) as [Member, Member];
        const failure = failureOf(earlier);
        await cluster.until(() => later.log.status().role === "leader");
        if (isFirst) void later.log.reconfigure({ add: earlier.name }, { timeoutMs: 1_000 });
        await cluster.until(() => failure() !== undefined);
        await commit(cluster, "after");
        await cluster.pass(2_000);
        expect([earlier, later].map(({ log }) => log.status().role)).toEqual(["stopped", "leader"]);
        await cluster.stop();
      },
    );
  });

  /**
   * Runs a seeded sequence of starts, stops and partitions, with old or new disks and right or
   * wrong options.
   */
  const runRandomFaults = async (seed: number): Promise<void> => {
    const random = seededRandom(`adventure ${seed}`);
    const { cluster, survivor, lost, lines } = await stopped(
      seed % 2 === 0 ? { bootstrap: true } : {},
    );
    await recovered(survivor);
    const acknowledged = [...lines];
    const newDisks = new Map([[survivor.name, survivor.disk]]);
    const memberOf = (name: string) => cluster.members.find((member) => member.name === name);
    const leader = (): Member | undefined =>
      cluster.members
        .filter(({ log }) => eraOf(log.status().term) > 0)
        .find(({ log }) => log.status().role === "leader");
    const boot = async (name: string, isOld: boolean, voters: readonly string[]): Promise<void> => {
      await memberOf(name)?.stop();
      const oldDisk = lost.find((member) => member.name === name)?.disk;
      if (!newDisks.has(name)) newDisks.set(name, new MemoryFileSystem());
      const disk = isOld && oldDisk ? oldDisk : newDisks.get(name)!;
      // The node may be rejected, during its start or later.
      await cluster.boot(name, disk, (log) => log.onFailure(() => {}), voters).catch(() => {});
    };
    const rightVoters = votersOfJoiner(survivor.name);
    const actions: ((name: string, text: string) => unknown)[] = [
      (name) => boot(name, true, pick(random, [VOTERS, rightVoters])),
      (name) => boot(name, false, pick(random, [VOTERS, rightVoters])),
      (name) => memberOf(name)?.stop(),
      (name) => cluster.isolate(name),
      () => cluster.heal(),
      async (name) => {
        if (memberOf(name)?.log.status().role !== "follower") await boot(name, false, rightVoters);
        void leader()?.log.reconfigure({ add: name }, { timeoutMs: 2_000 });
      },
      async (_, text) => {
        const outcome = leader()?.log.propose(new TextEncoder().encode(text), { timeoutMs: 500 });
        if (outcome && (await cluster.settled(outcome)).kind === "committed") {
          acknowledged.push(text);
        }
      },
    ];
    await boot(survivor.name, false, VOTERS);
    for (let step = 0; step < 40; step++) {
      await pick(random, actions)(pick(random, [...VOTERS, "n4"]), `command ${step}`);
      await cluster.pass(integerBetween(random, 0, 600));
    }
    cluster.heal();
    for (const name of newDisks.keys()) await boot(name, false, rightVoters);
    await cluster.until(() => leader() !== undefined);
    const read = leader()!.log.read(({ lines: all }) =>
      all.filter((line) => acknowledged.includes(line)),
    );
    expect({ seed, kept: (await cluster.settled(read)).value }).toEqual({
      seed,
      kept: acknowledged,
    });
    await cluster.stop();
  };

  it(
    "nothing committed after a recovery is lost under random starts, stops and partitions",
    { timeout: 300_000 },
    async () => {
      for (let seed = 0; seed < SEEDS; seed++) await runRandomFaults(seed);
    },
  );

  describe("a recovery", () => {
    it("in a dry run reports the survivor's log, and changes nothing", async () => {
      const { survivor, lost } = await stopped();
      const [mine, theirs] = [await recovered(survivor, true), await recovered(lost[0]!, true)];
      expect(mine).toEqual(await recovered(survivor, true));
      expect(mine).toMatchObject({ isChanged: false, voters: ["n1", "n2", "n3"] });
      expect(theirs.last.index).toBeGreaterThan(mine.last.index);
    });

    it("is idempotent, before or after a start", async () => {
      const { cluster, survivor } = await stopped();
      expect(await recovered(survivor)).toMatchObject({ isChanged: true });
      const { last } = await recovered(survivor);
      expect(await recovered(survivor)).toEqual({
        last,
        voters: [survivor.name],
        isChanged: false,
      });
      await cluster.boot(survivor.name, survivor.disk);
      await commit(cluster, "after");
      await cluster.stop();
      expect(await recovered(survivor)).toMatchObject({ isChanged: false });
    });
  });
}

/**
 * Runs `recover` repeatedly, failing each of its disk writes in turn and then simulating a power
 * loss. `inspect` receives the resulting disk and returns whether the node is recovered.
 */
export async function crashAtEachStep(
  newDisk: () => Promise<MemoryFileSystem>,
  recover: (disk: MemoryFileSystem) => Promise<Recovery>,
  inspect: (disk: MemoryFileSystem) => Promise<boolean>,
): Promise<void> {
  const seen = new Set<boolean>();
  let hasCrashed = true;
  for (let crashAt = 1; hasCrashed; crashAt++) {
    const disk = await newDisk();
    let steps = 0;
    disk.onOperation = ({ operation, path }) => {
      if (["open", "read", "list", "size", "close"].includes(operation)) return;
      if (++steps === crashAt) throw new FileSystemError("io-error", path, "the power is gone");
    };
    const recovery = await recover(disk).catch(() => undefined);
    hasCrashed = steps >= crashAt;
    disk.onOperation = () => {};
    disk.crash(seededRandom(`crash ${crashAt}`));
    const isRecovered = await inspect(disk);
    if (recovery) expect(isRecovered).toBe(true);
    seen.add(isRecovered);
  }
  expect(seen).toEqual(new Set([true, false]));
}
