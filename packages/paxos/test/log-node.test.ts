import type { Outcome } from "@quorate/replication";
import type { ReplicationError } from "@quorate/replication";
import { Ledger } from "@quorate/replication/compliance";
import { FileSystemError } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import {
  batchingCases,
  electionCases,
  memberCases,
  membershipSafetyCases,
} from "@quorate/test-kit/log-cases";
import { describe, expect, it } from "vitest";
import { VirtualPaxosCluster } from "./log-virtual-cluster.ts";

type Cluster = VirtualPaxosCluster<Ledger>;
type Member = Cluster["members"][number];

function propose(cluster: Cluster, member: Member, text: string): Promise<Outcome> {
  return cluster.settled(member.log.propose(new TextEncoder().encode(text)));
}

function started(size: number, options: object = {}): Promise<Cluster> {
  return new VirtualPaxosCluster(size, () => new Ledger(), options).start();
}

batchingCases(() => new VirtualPaxosCluster(3, () => new Ledger(), {}));
electionCases(
  (size, options, delayMs) => new VirtualPaxosCluster(size, () => new Ledger(), options, delayMs),
);
memberCases((options) => started(3, options));
membershipSafetyCases((options) => started(3, options));

describe("a Multi-Paxos node", () => {
  it("says that a peer has lost its data only once that peer has reported other data", async () => {
    const cluster = await started(3);
    const first = await cluster.leader();
    await cluster.pass(200);
    cluster.isolate(first.name);
    await cluster.settled(first.stop());
    const { log } = await cluster.leader();
    expect(log.explain().join()).not.toContain("lost its data");
    cluster.heal();
    await cluster.boot(first.name);
    await cluster.until(() => log.explain().join().includes(`${first.name} has lost its data`));
    await cluster.stop();
  });

  it("reports no trouble when a new leader has nothing to propose", async () => {
    const cluster = await started(3);
    const first = await cluster.leader();
    await propose(cluster, first, "a");
    await cluster.pass(1_000);
    await cluster.settled(first.stop());
    await cluster.boot(first.name, first.disk);
    const { log } = await cluster.leader();
    await cluster.pass(3_000);
    expect(log.explain()).toEqual([]);
    await cluster.stop();
  });

  it("reports a failed fsync and stops serving", async () => {
    const cluster = await started(3);
    const failing = await cluster.leader();
    await propose(cluster, failing, "before");
    const failures: ReplicationError[] = [];
    failing.log.onFailure((error) => failures.push(error));
    failing.disk.onOperation = ({ operation, path }) => {
      if (operation !== "writeDurably" && operation !== "sync") return;
      throw new FileSystemError("io-error", path, "EIO: the disk is gone");
    };
    const outcome = failing.log.propose(new Uint8Array(1));
    await cluster.until(() => failures.length > 0);
    expect(failures).toMatchObject([{ code: "storage-failed" }]);
    expect(await outcome).toMatchObject({ kind: "unknown", reason: "stopped" });
    const next = await cluster.leader();
    expect(await propose(cluster, next, "after")).toMatchObject({ kind: "committed" });
    await cluster.stop();
  });

  it("keeps every acknowledged command when all nodes lose power together", async () => {
    const cluster = await started(3);
    const first = await cluster.leader();
    for (let at = 0; at < 50; at++) await propose(cluster, first, `${at}`);
    const disks = cluster.members.map(({ name, disk }) => ({ name, disk }));
    for (const member of Array.from(cluster.members)) {
      member.disk.crash();
      await member.stop().catch(() => {});
    }
    for (const { name, disk } of disks) await cluster.boot(name, disk);
    const next = await cluster.leader();
    await cluster.settled(next.log.read(() => 0));
    expect(next.machine.lines).toEqual(Array.from({ length: 50 }, (_, at) => `${at}`));
    await cluster.stop();
  });

  it("does not vote after its disk is wiped, until it is added again", async () => {
    const cluster = await started(3);
    const first = await cluster.leader();
    await propose(cluster, first, "a");
    await cluster.pass(1_000); // The leader pins the voters to their data.
    const victim = cluster.members.find((member) => member !== first)!;
    await victim.stop();
    const again = await cluster.boot(victim.name, new MemoryFileSystem());
    await cluster.until(() => again.machine.lines.length === 1);
    expect(again.log.status().isVoter).toBe(false);
    expect(first.log.explain().join()).toContain("lost its data");
    const outcome = await cluster.settled(first.log.reconfigure({ add: victim.name }));
    expect(outcome.kind).toBe("committed");
    await cluster.until(() => again.log.status().isVoter);
    await cluster.stop();
  });

  it.each([
    [{ voters: [] }, "voters"],
    [{ voters: ["n1", "n1"] }, "voter names must be unique"],
    [{ window: 0 }, "window"],
    [{ window: 100_000 }, "window"],
    [{ window: "64" }, "window"],
    [{ voters: "n1" }, "voters"],
    [{ bootstrap: "false" }, "bootstrap"],
    [{ bootstrapp: false }, 'unknown option "bootstrapp"'],
    [{ directory: "" }, "directory"],
    [{ electionTimeoutMs: 10, heartbeatMs: 10 }, "electionTimeoutMs"],
    [{ group: "a/b" }, "group"],
    [{ maxUncommittedBytes: 2 ** 30 }, "maxUncommittedBytes"],
  ])("rejects %j and names the option", async (options, name) => {
    const error = await started(1, options).catch((reason: unknown) => reason);
    expect(error).toMatchObject({ code: "invalid-option" });
    expect((error as Error).message).toContain(name);
  });
});
