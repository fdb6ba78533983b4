import type { ReplicationError } from "@quorate/replication";
import { Ledger } from "@quorate/replication/compliance";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { BackgroundLedger, loseParts, type StateVolume } from "@quorate/test-kit/ledger";
import { bytes } from "@quorate/test-kit/explorer";
import { describe, expect, it } from "vitest";
import { VirtualRaftCluster } from "./virtual-raft-cluster.ts";

type Cluster = VirtualRaftCluster<Ledger>;

const newCluster = (size = 3, options = {}): Cluster =>
  new VirtualRaftCluster(size, () => new Ledger(), options);

async function commit(cluster: Cluster, text: string): Promise<void> {
  const outcome = (await cluster.leader()).log.propose(bytes(text));
  await cluster.pass(100);
  expect(await outcome).toMatchObject({ kind: "committed" });
}

describe("a voter without its data", () => {
  it("does not vote again, so that no acknowledged command is lost", async () => {
    const cluster = await newCluster().start();
    const first = await cluster.leader();
    const [helper, late] = cluster.members.filter((member) => member !== first);
    cluster.isolate(late!.name);
    await commit(cluster, "acknowledged");
    await first.stop();
    await helper!.stop();
    cluster.heal();
    const failures: ReplicationError[] = [];
    const swapped = await cluster.boot(helper!.name, new MemoryFileSystem());
    swapped.log.onFailure((error) => failures.push(error));
    await cluster.pass(5_000);
    expect(failures).toMatchObject([{ code: "data-lost" }]);
    expect(failures[0]!.message).toMatch(/Give it the disk or directory that it had/);
    expect(late!.log.status().role).not.toBe("leader");
    await cluster.boot(first.name, first.disk);
    await cluster.leader();
    await cluster.pass(500);
    expect(late!.machine.lines).toEqual(["acknowledged"]);
    await cluster.stop();
  });

  it("votes again with an empty directory once all others have admitted it", async () => {
    const cluster = await newCluster().start();
    await commit(cluster, "a");
    const lost = cluster.members.find(({ log }) => log.status().role === "follower")!;
    await lost.stop();
    await commit(cluster, "b");
    const others = cluster.members.filter((member) => member !== lost);
    // The current leader still counts the lost node's acknowledgements. A new leader does not.
    await (await cluster.leader()).stop();
    for (const { name, disk, log } of others) {
      if (log.status().role === "stopped") await cluster.boot(name, disk);
    }
    await cluster.leader();
    for (const member of cluster.members) {
      if (member.name !== lost.name) await member.log.admitWithoutData(lost.name);
    }
    const back = await cluster.boot(lost.name, new MemoryFileSystem());
    await commit(cluster, "c");
    await cluster.pass(1_000);
    expect(back.machine.lines).toEqual(["a", "b", "c"]);
    await (await cluster.leader()).stop();
    await cluster.leader();
    await cluster.stop();
  });

  it("fails to start if `bootstrap` is false", async () => {
    const cluster = newCluster(1, { bootstrap: false });
    await expect(cluster.boot("n1")).rejects.toMatchObject({ code: "data-lost" });
  });

  it("stops despite `bootstrap: true` if another voter knows its earlier data", async () => {
    const cluster = await newCluster(3, { bootstrap: true }).start();
    await commit(cluster, "a");
    const [one] = cluster.members;
    await one!.stop();
    const swapped = await cluster.boot(one!.name);
    await cluster.pass(1_000);
    expect(swapped.log.explain().join()).toContain("has lost its data");
    await cluster.stop();
  });

  it("fails at every start if only its log is missing", async () => {
    const cluster = await newCluster().start();
    await commit(cluster, "a");
    const { disk } = cluster.members[0]!;
    await cluster.stop();
    await loseParts(disk, "/n1", ["log"]);
    const refusal = { code: "damaged", message: expect.stringContaining("empty /n1.") };
    await expect(cluster.boot("n1", disk)).rejects.toMatchObject(refusal);
    await expect(cluster.boot("n1", disk)).rejects.toMatchObject(refusal);
  });

  it.each([
    { part: "log", isSameCluster: true },
    { part: "log", isSameCluster: false },
    { part: "snapshots", isSameCluster: false },
  ])("fails to start with a part of another node's data: %j", async ({ part, isSameCluster }) => {
    const [own, other] = [newCluster(), newCluster()];
    // Each boot has the next seed, so the two clusters then generate different IDs.
    for (const name of ["n1", "n2", "n3"]) await (await other.boot(name)).stop();
    for (const cluster of [own, other]) {
      await cluster.start();
      await commit(cluster, "a");
      await cluster.pass(1_000);
      await cluster.settled(cluster.members[1]!.log.takeSnapshot());
      await cluster.stop();
    }
    const { disk } = own.members[0]!;
    const source = (isSameCluster ? own : other).members[1]!.disk;
    await loseParts(disk, "/n1", [part]);
    for (const name of await source.list(`/n2/${part}`)) {
      const from = await source.open(`/n2/${part}/${name}`);
      const content = new Uint8Array(Math.min(await from.size(), 65_536));
      await from.read(content, 0);
      await (await disk.open(`/n1/${part}/${name}`, { create: "new" })).write(content, 0);
    }
    await expect(own.boot("n1", disk)).rejects.toMatchObject({ code: "wrong-directory" });
  });

  it("is reported as damaged if only its term and vote are missing", async () => {
    const cluster = await newCluster(1).start();
    await commit(cluster, "a");
    const [only] = cluster.members;
    await only!.stop();
    for (const name of await only!.disk.list("/n1/hard-state")) {
      await only!.disk.remove(`/n1/hard-state/${name}`);
    }
    await expect(cluster.boot("n1", only!.disk)).rejects.toMatchObject({ code: "damaged" });
  });
});

describe("a first start without `bootstrap`", () => {
  /** Only the first nodes get `bootstrap: true`. */
  async function startedBy(size: number, names: string[]) {
    const options: { bootstrap?: boolean } = { bootstrap: true };
    const cluster = newCluster(size, options);
    for (const name of names) await cluster.boot(name);
    delete options.bootstrap;
    await commit(cluster, "a");
    return cluster;
  }

  it("creates a cluster only once all voters are running", async () => {
    const cluster = newCluster(3);
    await cluster.boot("n1");
    await cluster.boot("n2");
    await cluster.pass(5_000);
    expect(cluster.members.map(({ log }) => log.status().term)).toEqual([0, 0]);
    expect(cluster.members[0]!.log.explain().join()).toMatch(/: n3 must say.*bootstrap: true/);
    await cluster.boot("n3");
    await commit(cluster, "a");
    await cluster.stop();
  });

  it("does not form a new cluster with a wiped voter while the survivor is down", async () => {
    const cluster = await startedBy(3, ["n1", "n2"]);
    const [survivor, lost] = cluster.members;
    await survivor!.stop();
    await lost!.stop();
    const wiped = await cluster.boot("n2", new MemoryFileSystem());
    const late = await cluster.boot("n3");
    await cluster.pass(5_000);
    expect([wiped.log.status().term, late.log.status().term]).toEqual([0, 0]);
    await cluster.stop();
  });

  it("joins a cluster that has run without it", async () => {
    const cluster = await startedBy(3, ["n1", "n2"]);
    await cluster.boot("n3");
    await cluster.pass(500);
    expect(cluster.members[2]!.machine.lines).toEqual(["a"]);
    await (await cluster.leader()).stop();
    await cluster.pass(1_000);
    const rest = cluster.members.filter(({ log }) => log.status().role !== "stopped");
    expect(rest.some(({ log }) => log.status().role === "leader")).toBe(true);
    await cluster.stop();
  });

  it("asks again the voters that had no data themselves", async () => {
    const cluster = await startedBy(5, ["n1", "n2", "n3"]);
    for (const name of ["n4", "n5"]) cluster.network.partition(name, "n3");
    const cutOff = await cluster.boot("n4");
    await cluster.boot("n5");
    await cluster.pass(1_000);
    expect(cutOff.log.explain().join()).toContain("n3 must say");
    cluster.heal();
    cluster.network.partition("n4", "n3");
    await cluster.pass(2_000);
    expect(cutOff.log.explain().join()).not.toContain("must say");
    await cluster.stop();
  });

  it("waits if only an absent voter could know whether it had data", async () => {
    const cluster = await startedBy(3, ["n1", "n2"]);
    const first = cluster.members[0]!;
    await first.stop();
    const late = await cluster.boot("n3");
    await cluster.pass(2_000);
    expect(late.log.explain().join()).toContain("n1 must say");
    await cluster.boot("n1", first.disk);
    await commit(cluster, "b");
    await cluster.pass(500);
    expect(late.machine.lines).toEqual(["a", "b"]);
    await cluster.stop();
  });
});

describe("a durable state from another log", () => {
  it("is not taken as a snapshot until the node's own log has passed it", async () => {
    const volumes: StateVolume[] = [{}, {}, {}];
    let starts = 0;
    const cluster: Cluster = new VirtualRaftCluster(
      3,
      () => new BackgroundLedger(volumes[starts++] ?? volumes[0]!, cluster.clock, 0),
    );
    await cluster.start();
    await commit(cluster, "a");
    const late = await cluster.boot("n4", undefined, undefined, ["n1", "n2", "n3"]);
    await cluster.settled(late.log.takeSnapshot());
    expect(late.log.metrics().snapshotsTaken).toBe(0);
    await cluster.settled((await cluster.leader()).log.reconfigure({ add: "n4" }));
    await commit(cluster, "b");
    await cluster.settled(late.log.takeSnapshot());
    expect(late.log.status().snapshotIndex).toBe(late.log.status().commitIndex);
    expect(late.machine.lines).toEqual(["a", "b"]);
    await cluster.stop();
  });
});

describe("a node that is stopped while it starts", () => {
  it("neither votes nor writes, and its start fails", async () => {
    const cluster = newCluster(3);
    const disk = new MemoryFileSystem();
    await cluster.boot("n1");
    const booting = cluster.boot("n2", disk, (log) => void log.stop());
    await expect(booting).rejects.toMatchObject({ code: "stopped" });
    let writes = 0;
    disk.onOperation = ({ operation }) => void (operation === "writeDurably" && writes++);
    await cluster.pass(5_000);
    expect(cluster.members[0]!.log.status()).toMatchObject({ role: "follower", term: 0 });
    expect(writes).toBe(0);
    await cluster.stop();
  });
});
