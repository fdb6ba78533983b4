import { channel } from "node:diagnostics_channel";
import type { DurableState } from "@quorate/replication";
import { Ledger } from "@quorate/replication/compliance";
import type { ConsensusNode } from "@quorate/replication/driver";
import { FileSystemError } from "@quorate/runtime";
import type { Fault, MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import type { Member, VirtualCluster } from "../virtual-cluster.ts";
import { explainCases } from "./explain-cases.ts";
import { stateMachineCases } from "./state-machine-cases.ts";

type Cluster = VirtualCluster<Ledger, ConsensusNode<Ledger>>;
type Node = Member<Ledger, ConsensusNode<Ledger>>;

interface Options {
  readonly snapshotAfterBytes?: number;
  readonly catchUpEntries?: number;
  readonly catchUpBytes?: number;
  readonly maxUncommittedBytes?: number;
}

/** The election timeout that the clusters under test must use. */
const ELECTION_TIMEOUT_MS = 200;
const SMALL = { snapshotAfterBytes: 2_000, catchUpEntries: 5 };

/** A ledger whose lines and log records survive a restart, if the test reuses the instance. */
class DurableLedger extends Ledger {
  readonly #records = new Map<string, Uint8Array>();
  readonly durable: DurableState = {
    batch: (run) => run(),
    flush: async () => {},
    get: (name) => this.#records.get(name),
    set: (name, value) => void this.#records.set(name, value),
    delete: (name) => void this.#records.delete(name),
    startingWith: (prefix) => [...this.#records].filter(([name]) => name.startsWith(prefix)),
  };
}

async function write(cluster: Cluster, node: Node, count: number, length = 20): Promise<void> {
  for (let at = 0; at < count; at++) {
    const outcome = node.log.propose(new Uint8Array(length).fill(97));
    await cluster.pass(1);
    expect(await outcome).toMatchObject({ kind: "committed" });
  }
}

/** Returns the leader, a stopped follower that will need a snapshot, and the third node. */
async function lagging(cluster: Cluster): Promise<{ first: Node; late: Node; third: Node }> {
  const first = await cluster.leader();
  const [late, third] = cluster.members.filter((member) => member !== first);
  await late!.stop();
  await cluster.pass(1_000); // Long enough that the leader stops retaining entries for it.
  await write(cluster, first, 170);
  return { first, late: late!, third: third! };
}

const isSnapshotFile = ({ path }: Fault): boolean => path.endsWith(".part");

/** Blocks snapshot writes until `release` is called. `opened` counts the snapshot files opened. */
function holdSnapshots(disk: MemoryFileSystem): { release: () => void; opened: () => number } {
  let release = (): void => {};
  let opened = 0;
  const released = new Promise<void>((resolve) => (release = resolve));
  disk.onOperation = (fault) => {
    if (!isSnapshotFile(fault)) return undefined;
    if (fault.operation === "open") opened++;
    return fault.operation === "write" ? released : undefined;
  };
  return { release, opened: () => opened };
}

function throwNoSpace({ path }: Fault): never {
  throw new FileSystemError("no-space", path, "ENOSPC: the disk is full");
}

/** Creates a cluster that has not been started. */
type CreateCluster = (size: number, createMachine: () => Ledger, options: Options) => Cluster;

/**
 * Declares the cases for disk and network faults that the shared driver handles under every
 * algorithm. `name` is the algorithm's name in its diagnostics channels, such as `raft`.
 */
export function driverFaultCases(name: string, create: CreateCluster): void {
  describe(`elections of ${name}`, () => {
    electionCases(create);
  });
  describe(`snapshots of ${name}`, () => {
    snapshotCases(name, create);
  });
  describe(`the state machine of ${name}`, () => {
    stateMachineCases(create);
  });
  describe(`a voter of ${name} that has lost its data`, () => {
    lostDataCases(create);
  });
  describe(`explain() of ${name}`, () => {
    explainCases(create);
  });
  describe(`proposals to ${name}`, () => {
    proposalCases(create);
  });
  describe(`${name} with a durable state machine`, () => {
    durableMachineCases(create);
  });
}

function electionCases(create: CreateCluster): void {
  it("take less than an election timeout after a full restart, when there is no leader to wait for", async () => {
    const cluster = await create(3, () => new Ledger(), {}).start();
    const tookMs: number[] = [];
    for (let round = 0; round < 5; round++) {
      await write(cluster, await cluster.leader(), 3);
      const { members } = cluster;
      await Promise.all(members.map((member) => member.stop()));
      for (const { name, disk } of Array.from(members)) await cluster.boot(name, disk);
      const startedMs = cluster.clock.now();
      await cluster.leader();
      tookMs.push(cluster.clock.now() - startedMs);
    }
    expect(tookMs.toSorted((a, b) => a - b)[2]).toBeLessThan(ELECTION_TIMEOUT_MS);
    await cluster.stop();
  });
}

function snapshotCases(name: string, create: CreateCluster): void {
  const started = (options: Options = SMALL, size = 3): Promise<Cluster> =>
    create(size, () => new Ledger(), options).start();

  it("a follower that stored a snapshot continues from it, even if its response was lost", async () => {
    const cluster = await started();
    const { first, late, third } = await lagging(cluster);
    const events = channel(`quorate:${name}:snapshot`);
    let isLost = false;
    const loseAnswer = (event: unknown): void => {
      const { nodeId, kind } = event as { nodeId: string; kind: string };
      if (isLost || nodeId !== late.name || kind !== "received") return;
      isLost = true;
      cluster.network.partition(first.name, late.name);
      cluster.clock.setTimer(50, () => cluster.heal());
    };
    events.subscribe(loseAnswer);
    await cluster.boot(late.name, late.disk);
    await cluster.until(() => isLost);
    await cluster.pass(1_000);
    events.unsubscribe(loseAnswer);
    await third.stop();
    await write(cluster, await cluster.leader(), 3);
    await cluster.stop();
  });

  it("a transfer continues when the leader steps down and is elected again", async () => {
    const cluster = await started();
    const { first, late, third } = await lagging(cluster);
    await third.stop();
    const { release, opened } = holdSnapshots(late.disk);
    const again = await cluster.boot(late.name, late.disk);
    await cluster.until(() => opened() > 0);
    const { term } = first.log.status();
    let recover = (): void => {};
    const hangs = new Promise<void>((resolve) => (recover = resolve));
    first.disk.onOperation = ({ operation }) => (operation === "writeDurably" ? hangs : undefined);
    void first.log.propose(new Uint8Array(1));
    await cluster.until(() => first.log.status().role !== "leader");
    first.disk.onOperation = () => {};
    recover();
    await cluster.until(() => first.log.status().role === "leader");
    expect(first.log.status().term).toBeGreaterThan(term);
    await cluster.pass(1_000);
    release();
    await cluster.until(() => again.machine.lines.length >= 170);
    expect(opened()).toBe(1);
    await cluster.stop();
  });

  it("transfers to a follower with a full disk back off, and succeed once it has space", async () => {
    const cluster = await started();
    const { late } = await lagging(cluster);
    let tries = 0;
    late.disk.onOperation = (fault) => {
      if (!isSnapshotFile(fault) || fault.operation !== "write") return;
      tries++;
      throwNoSpace(fault);
    };
    const again = await cluster.boot(late.name, late.disk);
    await cluster.pass(60_000);
    expect(tries).toBeGreaterThan(5);
    expect(tries).toBeLessThan(30);
    expect(again.log.status().role).toBe("follower");
    late.disk.onOperation = () => {};
    await cluster.until(() => again.machine.lines.length === 170);
    await cluster.stop();
  });

  it("a node with no space for a snapshot keeps running, reports it, and takes one later", async () => {
    const cluster = await started(SMALL, 1);
    const only = await cluster.leader();
    only.disk.onOperation = (fault) => {
      if (isSnapshotFile(fault) && fault.operation === "write") throwNoSpace(fault);
    };
    await write(cluster, only, 200);
    expect(only.log.explain().join()).toContain("no snapshot can be written");
    only.disk.onOperation = () => {};
    await cluster.pass(5_000);
    await write(cluster, only, 1);
    await cluster.until(() => only.log.metrics().snapshotsTaken === 1);
    expect(only.log.explain()).toEqual([]);
    await cluster.stop();
  });

  it("entries written during a transfer are retained for the receiver", async () => {
    const cluster = await started({ ...SMALL, catchUpBytes: 10_000 });
    const { first, late } = await lagging(cluster);
    const { release, opened } = holdSnapshots(late.disk);
    const again = await cluster.boot(late.name, late.disk);
    await cluster.until(() => opened() > 0);
    const { snapshotsTaken } = first.log.metrics();
    await write(cluster, first, 500);
    expect(first.log.metrics().snapshotsTaken).toBeGreaterThan(snapshotsTaken + 3);
    release();
    await cluster.until(() => again.machine.lines.length === 670);
    expect(again.log.metrics().snapshotsReceived).toBe(1);
    await cluster.stop();
  });

  it("at most `catchUpBytes` of entries are retained before a snapshot", async () => {
    const options = { snapshotAfterBytes: 10_000, catchUpEntries: 1_000, catchUpBytes: 5_000 };
    const cluster = await started(options, 1);
    const only = await cluster.leader();
    await write(cluster, only, 100, 1_000);
    const { firstIndex, lastIndex } = only.log.status();
    expect(lastIndex - firstIndex).toBeLessThan(15);
    await cluster.stop();
  });
}

function lostDataCases(create: CreateCluster): void {
  it("does not vote again, so that no acknowledged command is lost", async () => {
    const cluster = await create(3, () => new Ledger(), {}).start();
    const first = await cluster.leader();
    const [helper, late] = cluster.members.filter((member) => member !== first);
    cluster.isolate(late!.name);
    await write(cluster, first, 1);
    await first.stop();
    await helper!.stop();
    cluster.heal();
    const swapped = await cluster.boot(helper!.name);
    await cluster.pass(5_000);
    expect(swapped.log.explain().join()).toContain("lost its data");
    expect(late!.log.status().role).not.toBe("leader");
    await cluster.boot(first.name, first.disk);
    await cluster.until(() => late!.machine.lines.length === 1);
    await cluster.stop();
  });
}

function proposalCases(create: CreateCluster): void {
  it("are overloaded while the leader's disk is behind, and the node keeps running", async () => {
    const options = { maxUncommittedBytes: 100_000 };
    const cluster = await create(3, () => new Ledger(), options).start();
    const first = await cluster.leader();
    await write(cluster, first, 1);
    let recover = (): void => {};
    const hangs = new Promise<void>((resolve) => (recover = resolve));
    first.disk.onOperation = ({ operation }) => (operation === "writeDurably" ? hangs : undefined);
    const kinds: string[] = [];
    for (let at = 0; at < 50; at++) {
      void first.log.propose(new Uint8Array(10_000)).then((outcome) => {
        kinds.push(outcome.kind === "rejected" ? outcome.reason : outcome.kind);
      });
      await cluster.pass(1);
    }
    expect(kinds.filter((kind) => kind === "committed")).toHaveLength(9);
    expect(kinds.filter((kind) => kind === "overloaded")).toHaveLength(41);
    first.disk.onOperation = () => {};
    recover();
    await write(cluster, first, 1);
    await cluster.stop();
  });

  it("with an invalid session or timeout are rejected as invalid-option", async () => {
    const cluster = await create(1, () => new Ledger(), {}).start();
    const { log } = await cluster.leader();
    const command = new Uint8Array(1);
    const session = { sessionId: 1, sequence: -1, answeredBelow: 0 };
    const refused = { code: "invalid-option" };
    await expect(log.propose(command, { session })).rejects.toMatchObject(refused);
    await expect(log.propose(command, { timeoutMs: Number.NaN })).rejects.toMatchObject(refused);
    await expect(log.read(() => 0, { timeoutMs: Number.NaN })).rejects.toMatchObject(refused);
    await cluster.stop();
  });
}

function durableMachineCases(create: CreateCluster): void {
  it("a follower gets a whole snapshot while others are taken, and restarts", async () => {
    const machines: DurableLedger[] = [];
    const cluster = await create(3, () => machines.shift() ?? new DurableLedger(), SMALL).start();
    const { first, late } = await lagging(cluster);
    // The leader's periodic snapshot is due while it writes the file for the follower.
    const { release, opened } = holdSnapshots(first.disk);
    machines.push(late.machine as DurableLedger);
    const again = await cluster.boot(late.name, late.disk);
    await cluster.until(() => opened() > 0);
    await write(cluster, first, 100);
    release();
    await cluster.until(() => again.machine.lines.length === 270);
    await again.stop();
    machines.push(again.machine as DurableLedger);
    const last = await cluster.boot(late.name, late.disk);
    await cluster.until(() => last.machine.lines.length === 270);
    await cluster.stop();
  });

  it("restarts repeatedly, even when the last entry before a snapshot was a no-op", async () => {
    const machine = new DurableLedger();
    const cluster = await create(1, () => machine, { snapshotAfterBytes: 60 }).start();
    await write(cluster, await cluster.leader(), 1, 36);
    for (let start = 0; start < 15; start++) {
      const [only] = cluster.members;
      await only!.stop();
      await cluster.boot("n1", only!.disk);
      await cluster.leader();
      await cluster.pass(100);
    }
    expect(machine.lines).toHaveLength(1);
    await cluster.stop();
  });
}
