import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Ledger } from "@quorate/replication/compliance";
import { bootWithoutId, identityCases } from "@quorate/test-kit/log-cases";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";
import { createRaftNode, recoverRaft } from "../src/index.ts";
import { decodeHardState } from "../src/storage/hard-state-record.ts";
import { type Member, VirtualRaftCluster } from "./virtual-raft-cluster.ts";

identityCases("raft", (size, options) => new VirtualRaftCluster(size, () => new Ledger(), options));

it("a voter that missed a removal does not stop the node that was added again", async () => {
  const cluster = await new VirtualRaftCluster(4, () => new Ledger()).start();
  const leader = await cluster.leader();
  await cluster.pass(100);
  const [absent, wiped] = cluster.members.filter((member) => member !== leader);
  await absent!.stop();
  const removal = await cluster.settled(leader.log.reconfigure({ remove: wiped!.name }));
  expect(removal.kind).toBe("committed");
  await wiped!.stop();
  const back = await cluster.boot(wiped!.name);
  const addition = await cluster.settled(leader.log.reconfigure({ add: back.name }));
  expect(addition.kind).toBe("committed");
  await cluster.boot(absent!.name, absent!.disk);
  await cluster.pass(300);
  expect(back.log.status()).toMatchObject({ role: "follower", isVoter: true });
  expect(back.log.explain()).toEqual([]);
  await cluster.stop();
});

/** Replaces a voter's disk while another is down. Three voters remain, of which one is running. */
async function replacedUnnoticed() {
  const cluster = await new VirtualRaftCluster(5, () => new Ledger()).start();
  const leader = await cluster.leader();
  await cluster.pass(100);
  const [absent, first, ...spares] = cluster.members.filter((member) => member !== leader);
  await absent!.stop();
  const change = async (requested: Parameters<typeof leader.log.reconfigure>[0]) => {
    expect((await cluster.settled(leader.log.reconfigure(requested))).kind).toBe("committed");
  };
  const replace = async (old: typeof leader) => {
    await old.stop();
    await change({ remove: old.name });
    const replacement = await cluster.boot(old.name);
    await change({ add: old.name });
    await cluster.pass(100);
    return replacement;
  };
  const second = await replace(first!);
  const third = await replace(second);
  await change({ voters: [leader.name, absent!.name, third.name] });
  await cluster.pass(100);
  for (const member of [...spares, third]) await member.stop();
  return { cluster, absent: absent!, disks: { first: first!, second, third } };
}

it("a replacement that restarts is accepted by a voter that never saw it", async () => {
  const { cluster, absent, disks } = await replacedUnnoticed();
  await cluster.boot(absent.name, absent.disk);
  await cluster.pass(1_000);
  const back = await cluster.boot(disks.third.name, disks.third.disk);
  await cluster.pass(1_000);
  expect(back.log.explain()).toEqual([]);
  expect(back.log.status()).toMatchObject({ role: "follower", isVoter: true });
  await cluster.stop();
});

it.each(["first", "second"] as const)(
  "a node that returns with its %s disk is not mistaken for its replacement",
  async (which) => {
    const { cluster, absent, disks } = await replacedUnnoticed();
    await cluster.boot(absent.name, absent.disk);
    await cluster.pass(1_000);
    const outdated = await cluster.boot(disks[which].name, disks[which].disk);
    await cluster.pass(1_000);
    expect(outdated.log.explain().join()).toContain("has lost its data");
    await cluster.stop();
  },
);

it("a node that is added again while it cannot reach a voter is not stopped", async () => {
  const cluster = await new VirtualRaftCluster(3, () => new Ledger(), { bootstrap: true }).start();
  const leader = await cluster.leader();
  await cluster.pass(100);
  const [other, wiped] = cluster.members.filter((member) => member !== leader);
  const removal = await cluster.settled(leader.log.reconfigure({ remove: wiped!.name }));
  expect(removal.kind).toBe("committed");
  await wiped!.stop();
  cluster.network.partition(wiped!.name, other!.name);
  const back = await cluster.boot(wiped!.name, undefined, undefined, [leader.name, other!.name]);
  const addition = leader.log.reconfigure({ add: back.name });
  await cluster.pass(500);
  const whileCutOff = back.log.explain().join();
  cluster.heal();
  await cluster.pass(1_000);
  expect(await cluster.settled(addition)).toMatchObject({ kind: "committed" });
  expect(back.log.explain()).toEqual([]);
  expect(back.log.status()).toMatchObject({ role: "follower", isVoter: true });
  expect(whileCutOff).toContain(`waiting for ${other!.name}`);
  await cluster.stop();
});

it("a new node with `bootstrap: true` joins even if all its `voters` are outdated", async () => {
  const cluster = await new VirtualRaftCluster(3, () => new Ledger(), { bootstrap: true }).start();
  const leader = await cluster.leader();
  await cluster.boot("n4", undefined, undefined, ["gone"]);
  const addition = await cluster.settled(leader.log.reconfigure({ add: "n4" }));
  expect(addition.kind).toBe("committed");
  await cluster.stop();
});

it("a node with data from before a recovery does not stop a node that joined since", async () => {
  const cluster = await new VirtualRaftCluster(3, () => new Ledger(), { bootstrap: true }).start();
  await cluster.until(() => cluster.members.every(({ log }) => log.status().clusterId));
  await cluster.stop();
  const [survivor, outdated] = cluster.members;
  await recoverRaft({ directory: "/n1", nodeId: "n1" }, { fileSystem: survivor!.disk });
  const { log } = await cluster.boot("n1", survivor!.disk);
  await cluster.until(() => log.status().role === "leader");
  const add = async (name: string, voters: string[]): Promise<Member<Ledger>> => {
    const member = await cluster.boot(name, undefined, undefined, voters);
    expect(await cluster.settled(log.reconfigure({ add: name }))).toMatchObject({
      kind: "committed",
    });
    return member;
  };
  const second = await add("n2", ["n1"]);
  const third = await add("n3", ["n1", "n2"]);
  await cluster.pass(100);
  await second.stop();
  await third.stop();
  // n2 must respond to n3 before it finds out that its data is outdated.
  cluster.network.partition("n1", "n2");
  const { transport } = await cluster.boot("n2", outdated!.disk);
  await cluster.pass(20);
  transport.request = () => new Promise(() => {});
  const restarted = await cluster.boot("n3", third.disk, undefined, ["n1", "n2"]);
  await cluster.pass(500);
  expect(restarted.log.status()).toMatchObject({ role: "follower", isVoter: true });
  await cluster.stop();
});

it("recoverRaft rejects the directory of a running node, which continues", async () => {
  const directory = await mkdtemp(join(tmpdir(), "running-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const transport = createMemoryNetwork().transport("a");
  await transport.start();
  await using node = createRaftNode(
    { voters: ["a"], directory },
    { transport, machine: new Ledger() },
  );
  await node.start();
  await expect(recoverRaft({ directory, nodeId: "a" })).rejects.toMatchObject({ code: "in-use" });
  const outcome = await node.propose(Uint8Array.of(1), { forward: true });
  expect(outcome.kind).toBe("committed");
});

it("recoverRaft rejects a misspelled dryRun instead of changing the cluster", async () => {
  const options = { directory: "/n1", nodeId: "n1", dryrun: true };
  await expect(recoverRaft(options)).rejects.toMatchObject({ code: "invalid-option" });
});

it.each([
  ["null", "version"],
  ['{"version":1,"nodeId":"a","voters":["a"],"term":"2"}', "term"],
  ['{"version":1,"nodeId":"a","term":2}', "voters"],
  ['{"version":1,"nodeId":"a","voters":["a"],"term":2,"births":{"a":"x"}}', "births"],
])("the hard state %s is reported as damaged", (json, field) => {
  expect(() => decodeHardState(Buffer.from(json))).toThrow(
    expect.objectContaining({ code: "damaged", message: expect.stringContaining(field) }),
  );
});

it("a wiped voter is recognized even after both other voters were replaced", async () => {
  const cluster = await new VirtualRaftCluster(3, () => new Ledger(), { bootstrap: true }).start();
  const leader = await cluster.leader();
  await cluster.pass(1_000);
  const others = cluster.members.filter((member) => member !== leader);
  for (const { name } of others) {
    await cluster.settled(leader.log.reconfigure({ remove: name }));
    await cluster.members.find((member) => member.name === name)!.stop();
    await cluster.boot(name, undefined, undefined, leader.log.status().voters);
    expect((await cluster.settled(leader.log.reconfigure({ add: name }))).kind).toBe("committed");
    await cluster.pass(1_000);
  }
  await leader.stop();
  const failures: string[] = [];
  await cluster.boot(leader.name, undefined, (log) =>
    log.onFailure(({ code }) => failures.push(code)),
  );
  await cluster.pass(3_000);
  expect(failures).toEqual(["data-lost"]);
  await cluster.stop();
});

it("a node that reuses the name of the former sole voter does not elect itself", async () => {
  const options = { bootstrap: true, snapshotAfterBytes: 2_000, catchUpEntries: 0 };
  const cluster = await new VirtualRaftCluster(1, () => new Ledger(), options).start();
  const first = await cluster.leader();
  const second = await cluster.boot("n2");
  await cluster.settled(first.log.reconfigure({ addLearner: "n2" }));
  await cluster.settled(first.log.propose(new Uint8Array(3_000)));
  await cluster.until(() => second.log.status().snapshotIndex > 0);
  await cluster.settled(first.log.reconfigure({ voters: ["n2"] }));
  await first.stop();
  await cluster.until(() => second.log.status().role === "leader");

  const back = await cluster.boot("n1", undefined, undefined, ["n2"]);
  // The snapshot lists n1 as the only voter. No entry after it arrives.
  const send = second.transport.send.bind(second.transport);
  second.transport.send = (...message) => back.log.status().lastIndex === 0 && send(...message);
  await cluster.settled(second.log.reconfigure({ addLearner: "n1" }));
  await cluster.pass(2_000);
  expect(back.log.status()).toMatchObject({ role: "follower", voters: ["n1"] });
  expect(back.log.explain().join()).toContain("before the point at which it joined");

  cluster.isolate("n1");
  await back.stop();
  const restarted = await cluster.boot("n1", back.disk, undefined, ["n2"]);
  await cluster.pass(2_000);
  expect(restarted.log.status()).toMatchObject({ role: "follower", voters: ["n1"] });
  await cluster.stop();
});

it("voters that return after a node was replaced do not accuse it of losing its data", async () => {
  const cluster = await new VirtualRaftCluster(3, () => new Ledger(), { bootstrap: true }).start();
  const leader = await cluster.leader();
  await cluster.pass(1_000);
  const [absent, wiped] = cluster.members.filter((member) => member !== leader);
  const change = async (to: Parameters<typeof leader.log.reconfigure>[0]): Promise<void> => {
    expect((await cluster.settled(leader.log.reconfigure(to))).kind).toBe("committed");
    await cluster.pass(300);
  };
  await change({ voters: [leader.name] });
  await wiped!.stop();
  const back = await cluster.boot(wiped!.name, undefined, undefined, [leader.name]);
  await change({ add: back.name });
  cluster.network.partition(back.name, absent!.name);
  await change({ add: absent!.name });
  await back.stop();
  cluster.heal();
  cluster.network.partition(back.name, leader.name);
  const restarted = await cluster.boot(back.name, back.disk, undefined, [leader.name]);
  await cluster.pass(300);
  expect(restarted.log.status().role).not.toBe("stopped");

  // The returned voter has recorded the new ID, so it still detects a wipe.
  await restarted.stop();
  const failures: string[] = [];
  await cluster.boot(back.name, undefined, (log) =>
    log.onFailure(({ code }) => failures.push(code)),
  );
  await cluster.pass(300);
  expect(failures).toEqual(["data-lost"]);
  await cluster.stop();
});

it("a joining node that never received data can vote in another cluster", async () => {
  const old = await new VirtualRaftCluster(1, () => new Ledger(), { bootstrap: true }).start();
  const { log } = await old.leader();
  for (let count = 0; count < 20; count++) await old.settled(log.propose(Uint8Array.of(1)));
  await old.settled(log.reconfigure({ addLearner: "absent" }));
  const { disk } = await old.boot("n2");
  await old.pass(200);
  await old.stop();

  const cluster = await new VirtualRaftCluster(1, () => new Ledger(), { bootstrap: true }).start();
  const first = await cluster.leader();
  const second = await cluster.boot("n2", disk);
  await cluster.settled(first.log.reconfigure({ voters: ["n2"] }));
  await cluster.pass(2_000);
  expect(second.log.status().role).toBe("leader");
  await cluster.stop();
});

it("voters that joined later still detect lost data after a restart", async () => {
  const cluster = await new VirtualRaftCluster(1, () => new Ledger(), { bootstrap: true }).start();
  const first = await cluster.leader();
  const joined = [];
  for (const name of ["n2", "n3"]) {
    joined.push(await cluster.boot(name, undefined, undefined, ["n1"]));
    await cluster.settled(first.log.reconfigure({ add: name }));
  }
  await cluster.pass(1_000);
  await first.stop();
  for (const member of joined) {
    await member.stop();
    await cluster.boot(member.name, member.disk, undefined, ["n1"]);
  }
  await cluster.pass(1_000);

  const failures: string[] = [];
  const wiped = await cluster.boot("n1", undefined, undefined, ["n1", "n2", "n3"]);
  wiped.log.onFailure(({ code }) => failures.push(code));
  await cluster.pass(1_000);
  expect(failures).toEqual(["data-lost"]);
  await cluster.stop();
});

it("empty voters do not elect a survivor without a cluster ID that they heard before each other", async () => {
  const cluster = new VirtualRaftCluster(3, () => new Ledger());
  const voters = ["n1", "n2", "n4"];
  for (const name of voters) await bootWithoutId(cluster, name, undefined, undefined, voters);
  await cluster.leader();
  await cluster.pass(200);
  await cluster.settled(cluster.stop());
  cluster.network.partition("n1", "n2");
  const { disk } = cluster.members[2]!;
  const survivor = await bootWithoutId(cluster, "n4", disk, undefined, voters);
  const { term } = survivor.log.status();
  for (const name of ["n1", "n2"])
    await cluster.boot(name, undefined, (log) => log.trustBlankMajority!());
  await cluster.pass(1_000);
  cluster.heal();
  await cluster.until(() => !cluster.members[0]!.log.explain().join().includes("has no data"));
  cluster.network.partition("n1", "n2");
  await cluster.pass(2_000);
  expect(survivor.log.status().term).toBe(term);
  await cluster.settled(cluster.stop());
});
