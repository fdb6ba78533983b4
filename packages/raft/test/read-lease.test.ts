import { Ledger } from "@quorate/replication/compliance";
import { describe, expect, it } from "vitest";
import { type Member, VirtualRaftCluster } from "./virtual-raft-cluster.ts";

/** Election timeouts are 200 ms, and leases half as long. */
async function confirmed(): Promise<{
  readonly cluster: VirtualRaftCluster<Ledger>;
  readonly leader: Member<Ledger>;
  readonly read: (passingMs: number) => Promise<unknown>;
}> {
  const cluster = await new VirtualRaftCluster(3, () => new Ledger(), { readLeases: true }).start();
  await cluster.pass(2_000);
  const leader = cluster.members.find(({ log }) => log.status().role === "leader")!;
  const read = async (passingMs: number): Promise<unknown> => {
    const answer = leader.log.read(({ lines }) => lines.length, { timeoutMs: 50 });
    const outcome = answer.catch((error: unknown) => error);
    await cluster.pass(passingMs);
    return outcome;
  };
  expect(await read(60)).toMatchObject({ value: 0 });
  return { cluster, leader, read };
}

describe("a leader with a lease", () => {
  it("reads locally for half an election timeout after a quorum confirmed its leadership", async () => {
    const { cluster, leader, read } = await confirmed();
    cluster.isolate(leader.name);
    expect(await read(0)).toMatchObject({ value: 0 });
    await cluster.pass(40);
    expect(await read(60)).toMatchObject({ code: "unavailable" });
    await cluster.stop();
  });

  it.each([
    ["none", { readLeases: false }, 0],
    ["a shorter one", { electionTimeoutMs: 100 }, 45],
  ])("relies only on the lease that followers state: %s", async (_, others, afterMs) => {
    const optionsOf = (name: string) => ({ readLeases: true, ...(name !== "n1" && others) });
    const cluster = await new VirtualRaftCluster(3, () => new Ledger(), optionsOf).start();
    await cluster.pass(2_000);
    const { log } = cluster.members.find(({ name }) => name === "n1")!;
    const elected = cluster.members.find((each) => each.log.status().role === "leader")!;
    if (elected.name !== "n1") void elected.log.transferLeadership("n1");
    await cluster.pass(500);
    const read = () => log.read(() => "served", { timeoutMs: 50 }).catch((error: unknown) => error);
    const first = read();
    await cluster.pass(10);
    expect([await first, log.status().role]).toMatchObject([{ value: "served" }, "leader"]);
    cluster.isolate("n1");
    await cluster.pass(afterMs);
    const second = read();
    await cluster.pass(60);
    expect(await second).toMatchObject({ code: "unavailable" });
    await cluster.stop();
  });

  it("loses the lease when it starts a leadership transfer", async () => {
    const { cluster, leader, read } = await confirmed();
    cluster.isolate(leader.name);
    void leader.log.transferLeadership().catch(() => {});
    expect(await read(60)).toMatchObject({ code: "unavailable" });
    await cluster.stop();
  });

  it("serves no stale read during a partition, whenever the new leader is elected", async () => {
    let oldReads = 0;
    for (let run = 0; run < 6; run++) {
      const { cluster, leader } = await confirmed();
      const follower = cluster.members.find((member) => member !== leader)!;
      await follower.stop();
      // Each start picks different election timeouts.
      for (let boots = 0; boots < run; boots++) await (await cluster.boot("n9")).stop();
      await cluster.boot(follower.name, follower.disk);
      await cluster.pass(200 + 10 * run);
      void leader.log.read(() => 0);
      await cluster.pass(10);
      cluster.isolate(leader.name);
      let acknowledged = 0;
      for (let step = 0; step < 150; step++) {
        const atLeast = acknowledged;
        void leader.log
          .read(({ lines }) => lines.length, { timeoutMs: 1 })
          .then(
            ({ value }) => (oldReads += value < atLeast ? 1 : 0),
            () => {},
          );
        for (const { log } of cluster.members) {
          if (log === leader.log || log.status().role !== "leader") continue;
          void log.propose(new Uint8Array(1)).then(() => acknowledged++);
        }
        await cluster.pass(10);
      }
      expect(acknowledged).toBeGreaterThan(0);
      await cluster.stop();
    }
    expect(oldReads).toBe(0);
  });
});
