import { Ledger } from "@quorate/replication/compliance";
import { memberCases, membershipSafetyCases } from "@quorate/test-kit/log-cases";
import { bytes } from "@quorate/test-kit/explorer";
import { describe, expect, it } from "vitest";
import { VirtualRaftCluster } from "./virtual-raft-cluster.ts";

type Cluster = VirtualRaftCluster<Ledger>;

function started(options: object = {}): Promise<Cluster> {
  return new VirtualRaftCluster(3, () => new Ledger(), options).start();
}

async function propose(cluster: Cluster, text: string): Promise<void> {
  const { log } = await cluster.leader();
  expect(await cluster.settled(log.propose(bytes(text)))).toMatchObject({ kind: "committed" });
}

const SNAPSHOTS = { snapshotAfterBytes: 2_000, catchUpEntries: 5 };

memberCases(started);
membershipSafetyCases(started);

describe("members of a Raft cluster", () => {
  it("a node that lost its disk is replaced in one change, which survives snapshots and restarts", async () => {
    const cluster = await started(SNAPSHOTS);
    await propose(cluster, "a");
    const first = await cluster.leader();
    const lost = cluster.members.find((member) => member !== first)!;
    await lost.stop();
    await cluster.boot("n4");
    const voters = ["n1", "n2", "n3", "n4"].filter((name) => name !== lost.name);
    const outcome = first.log.reconfigure({ voters }, { timeoutMs: 20_000 });
    expect(await cluster.settled(outcome)).toMatchObject({ kind: "committed", result: voters });
    for (let at = 0; at < 100; at++) await propose(cluster, `line ${at} ${"x".repeat(50)}`);
    await cluster.until(() =>
      cluster.members.every(
        ({ log }) => log.status().role === "stopped" || log.status().firstIndex > 50,
      ),
    );
    const running = cluster.members.filter((member) => member !== lost);
    for (const member of running) await member.stop();
    for (const { name, disk } of running) await cluster.boot(name, disk);
    await propose(cluster, "b");
    for (const { name, log } of cluster.members) {
      if (name !== lost.name) expect(log.status().voters).toEqual(voters);
    }
    await cluster.stop();
  });

  it("explain() names a joining node until it has caught up", async () => {
    const cluster = await started();
    const first = await cluster.leader();
    await propose(cluster, "a");
    const outcome = first.log.reconfigure({ add: "n9" }, { timeoutMs: 300 });
    await cluster.pass(100);
    expect(first.log.explain()).toEqual([expect.stringMatching(/^n9 is joining .* has 0 of \d/)]);
    await cluster.settled(outcome);
    await cluster.stop();
  });
});
