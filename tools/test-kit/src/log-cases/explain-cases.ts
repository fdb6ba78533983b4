import { Ledger } from "@quorate/replication/compliance";
import type { ConsensusNode } from "@quorate/replication/driver";
import { expect, it } from "vitest";
import type { VirtualCluster } from "../virtual-cluster.ts";

type Cluster = VirtualCluster<Ledger, ConsensusNode<Ledger>>;
type CreateCluster = (size: number, createMachine: () => Ledger, options: object) => Cluster;

const COMMAND = Uint8Array.of(97);

/** Declares the cases that distinguish a busy node from a stalled one. */
export function explainCases(create: CreateCluster): void {
  it("is empty on every node while writes are always in flight to slow disks", async () => {
    const cluster = await create(3, () => new Ledger(), {}).start();
    const { log } = await cluster.leader();
    await cluster.settled(log.propose(COMMAND));
    for (const { disk } of cluster.members) {
      disk.onOperation = () => new Promise((resolve) => void cluster.clock.setTimer(15, resolve));
    }
    const outcomes = [];
    for (let step = 0; step < 300; step++) {
      outcomes.push(log.propose(COMMAND));
      await cluster.pass(7);
      expect(log.status().commitIndex).toBeLessThan(log.status().lastIndex);
      expect(cluster.members.flatMap((member) => member.log.explain())).toEqual([]);
    }
    const kinds = (await cluster.settled(Promise.all(outcomes))).map(({ kind }) => kind);
    expect(new Set(kinds)).toEqual(new Set(["committed"]));
    for (const { disk } of cluster.members) disk.onOperation = () => undefined;
    await cluster.settled(cluster.stop());
  });

  it("names a stalled entry, a hung disk and silent followers, until they recover", async () => {
    // The leader must not step down during the stall.
    const cluster = await create(3, () => new Ledger(), { electionTimeoutMs: 5_000 }).start();
    const leader = await cluster.leader();
    await cluster.settled(leader.log.propose(COMMAND));
    let release = (): void => {};
    const released = new Promise<void>((resolve) => (release = resolve));
    leader.disk.onOperation = () => released;
    const outcome = leader.log.propose(COMMAND);
    cluster.isolate(leader.name);
    await cluster.pass(1_500);
    expect(leader.log.explain()).toEqual(
      expect.arrayContaining([
        expect.stringMatching(/^(entry \d+ is not committed|slot \d+ is not decided)/),
        expect.stringContaining("has been waiting for its disk"),
      ]),
    );
    await cluster.until(() => leader.log.explain().join().includes("has not responded recently"));
    release();
    cluster.heal();
    await cluster.settled(outcome);
    await cluster.until(() => leader.log.explain().length === 0);
    await cluster.stop();
  });
}
