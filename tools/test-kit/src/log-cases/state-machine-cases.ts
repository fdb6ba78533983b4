import type { ReplicationError } from "@quorate/replication";
import { Ledger } from "@quorate/replication/compliance";
import type { ConsensusNode } from "@quorate/replication/driver";
import { FileSystemError, pause } from "@quorate/runtime";
import { expect, it } from "vitest";
import { useLiveSnapshots } from "../ledger/live-snapshots.ts";
import type { Member, VirtualCluster } from "../virtual-cluster.ts";

type Cluster = VirtualCluster<Ledger, ConsensusNode<Ledger>>;
type Node = Member<Ledger, ConsensusNode<Ledger>>;
type CreateCluster = (size: number, createMachine: () => Ledger, options: object) => Cluster;

const LINE = new TextEncoder().encode("a line");

/** Starts a single node and commits one line. */
async function started(
  create: CreateCluster,
  createMachine = () => new Ledger(),
): Promise<{ cluster: Cluster; node: Node; failures: ReplicationError[] }> {
  const cluster = await create(1, createMachine, {}).start();
  const node = await cluster.leader();
  const failures: ReplicationError[] = [];
  node.log.onFailure((error) => failures.push(error));
  await cluster.settled(node.log.propose(LINE));
  return { cluster, node, failures };
}

/** Declares the cases for `takeSnapshot`, and for state machines that are slow or fail. */
export function stateMachineCases(create: CreateCluster): void {
  it("a generator over live state does not capture commands that commit while it runs", async () => {
    const { cluster, node } = await started(create);
    useLiveSnapshots(node.machine, cluster.clock);
    await cluster.settled(Promise.all([node.log.takeSnapshot(), node.log.propose(LINE)]));
    await node.stop();
    const again = await cluster.boot(node.name, node.disk);
    const lines = await cluster.settled(again.log.read((ledger) => ledger.lines.length));
    expect(lines.value).toBe(2);
    await cluster.stop();
  });

  it("takeSnapshot covers everything applied before the call, and writes nothing when idle", async () => {
    const { cluster, node } = await started(create);
    let release = (): void => {};
    const released = new Promise<void>((resolve) => (release = resolve));
    node.disk.onOperation = ({ path }) => (path.endsWith(".part") ? released : undefined);
    const first = node.log.takeSnapshot();
    await cluster.settled(node.log.propose(LINE));
    const later = [node.log.takeSnapshot(), node.log.takeSnapshot()];
    release();
    await cluster.settled(Promise.all([first, ...later]));
    await cluster.settled(node.log.takeSnapshot());
    await cluster.until(() => node.log.metrics().snapshotsTaken === 2);
    await node.stop();
    expect(node.log.metrics().snapshotsTaken).toBe(2);
    const again = await cluster.boot(node.name, node.disk);
    expect(again.machine.lines).toHaveLength(2);
    await cluster.stop();
  });

  it("takeSnapshot rejects on a full disk and after stop, and the node survives the former", async () => {
    const { cluster, node, failures } = await started(create);
    node.disk.onOperation = ({ path }) => {
      if (path.endsWith(".part")) throw new FileSystemError("no-space", path, "ENOSPC");
    };
    await expect(node.log.takeSnapshot()).rejects.toMatchObject({ code: "storage-failed" });
    node.disk.onOperation = () => {};
    await node.log.takeSnapshot();
    await cluster.settled(node.log.propose(LINE));
    const interrupted = node.log.takeSnapshot().catch((error: unknown) => error);
    await node.stop();
    expect(await interrupted).toMatchObject({ code: "stopped" });
    await expect(node.log.takeSnapshot()).rejects.toMatchObject({ code: "stopped" });
    expect(failures).toEqual([]);
  });

  it("takeSnapshot settles while a follower restores a snapshot from the leader", async () => {
    const options = { catchUpEntries: 0, catchUpBytes: 0 };
    const cluster = await create(3, () => new Ledger(), options).start();
    const leader = await cluster.leader();
    const follower = cluster.members.find((member) => member !== leader)!;
    await cluster.settled(leader.log.propose(LINE));
    await cluster.until(() => follower.machine.lines.length === 1);
    cluster.isolate(follower.name);
    await cluster.settled(leader.log.propose(LINE));
    await cluster.settled(leader.log.takeSnapshot());
    const restore = follower.machine.restore.bind(follower.machine);
    let taken: Promise<void> | undefined;
    follower.machine.restore = (chunks) => {
      taken = follower.log.takeSnapshot();
      return restore(chunks);
    };
    cluster.heal();
    await cluster.until(() => taken !== undefined && follower.machine.lines.length === 2);
    await expect(cluster.settled(taken!)).resolves.toBeUndefined();
    await cluster.stop();
  });

  it("a slow restore does not overwrite a later snapshot that arrives while it runs", async () => {
    const options = { catchUpEntries: 0, catchUpBytes: 0 };
    const cluster = await create(3, () => new Ledger(), options).start();
    const leader = await cluster.leader();
    const follower = cluster.members.find((member) => member !== leader)!;
    await cluster.settled(leader.log.propose(LINE));
    await cluster.until(() => follower.machine.lines.length === 1);
    const restore = follower.machine.restore.bind(follower.machine);
    const delaysMs = [10_000];
    const restoredLines: number[] = [];
    follower.machine.restore = async (chunks) => {
      await pause(cluster.clock, delaysMs.pop() ?? 0, []);
      await restore(chunks);
      restoredLines.push(follower.machine.lines.length);
    };
    for (const count of [1, 2]) {
      cluster.isolate(follower.name);
      await cluster.settled(leader.log.propose(LINE));
      await cluster.settled(leader.log.takeSnapshot());
      cluster.heal();
      await cluster.until(() => follower.log.metrics().snapshotsReceived === count);
    }
    expect(restoredLines).toEqual([]);
    await cluster.until(() => restoredLines.length === 2);
    expect(restoredLines).toEqual([2, 3]);
    await cluster.stop();
  });

  it("a snapshot that throws stops the node as state-machine-failed", async () => {
    const { cluster, node, failures } = await started(create);
    node.machine.snapshot = () => {
      throw new Error("circular structure");
    };
    const failure = { code: "state-machine-failed", cause: { message: "circular structure" } };
    await expect(node.log.takeSnapshot()).rejects.toMatchObject(failure);
    expect(failures).toMatchObject([failure]);
    await cluster.stop();
  });

  it("a restore that throws fails the start, and corrected code then finds all data", async () => {
    const machines: Ledger[] = [];
    const { cluster, node } = await started(create, () => machines.pop() ?? new Ledger());
    await node.log.takeSnapshot();
    await node.stop();
    const restore = (): Promise<void> => Promise.reject(new Error("unknown format"));
    machines.push(Object.assign(new Ledger(), { restore }));
    await expect(cluster.boot(node.name, node.disk)).rejects.toMatchObject({
      code: "state-machine-failed",
      message: "the state machine's restore() could not load the snapshot: unknown format",
    });
    expect((await cluster.boot(node.name, node.disk)).machine.lines).toHaveLength(1);
    await cluster.stop();
  });

  it("an apply that throws stops the node with the entry's index, even after a pause", async () => {
    const { cluster, node, failures } = await started(create);
    const index = node.log.status().lastIndex + 1;
    useLiveSnapshots(node.machine, cluster.clock);
    node.machine.apply = () => {
      throw new Error("division by zero");
    };
    await cluster.settled(Promise.allSettled([node.log.takeSnapshot(), node.log.propose(LINE)]));
    const message = `the state machine's apply() failed on log entry ${index}: division by zero`;
    expect(failures).toMatchObject([{ code: "invariant-broken", message }]);
    await cluster.stop();
  });
}
