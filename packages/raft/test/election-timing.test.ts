import { Ledger } from "@quorate/replication/compliance";
import { electionCases } from "@quorate/test-kit/log-cases";
import { expect, it } from "vitest";
import { VirtualRaftCluster } from "./virtual-raft-cluster.ts";

electionCases(
  (size, options, delayMs) => new VirtualRaftCluster(size, () => new Ledger(), options, delayMs),
);

it("voters that restart wait out their read leases, and then elect a leader at once", async () => {
  const options = { electionTimeoutMs: 1_000, heartbeatMs: 100, readLeases: true };
  const cluster = await new VirtualRaftCluster(3, () => new Ledger(), options).start();
  await cluster.leader();
  await cluster.pass(100);
  await cluster.stop();
  for (const { name, disk } of cluster.members) await cluster.boot(name, disk);
  await cluster.pass(990);
  for (const { log } of cluster.members) expect(log.status().role).toBe("follower");
  await cluster.pass(100);
  expect(cluster.members.map(({ log }) => log.status().role)).toContain("leader");
  await cluster.stop();
});
