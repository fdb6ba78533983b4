import type { Ledger } from "@quorate/replication/compliance";
import type { ReconfigurableNode } from "@quorate/replication/driver";
import { describe, expect, it, vi } from "vitest";
import { smallDisk, type VirtualCluster } from "../virtual-cluster.ts";

type Cluster = VirtualCluster<Ledger, ReconfigurableNode<Ledger>>;
type CreateCluster = (size: number, options: object, delayMs: number) => Cluster;

const TIMING = { electionTimeoutMs: 100, heartbeatMs: 20 };
/** A round trip is longer than a step, so the phases include each one with replies in flight. */
const DELAY_MS = 6;
const STEP_MS = 10;
const COMMAND = Uint8Array.of(97);

/** Declares the cases in which a healthy leader must find a live successor. */
export function transferCases(create: CreateCluster): void {
  describe.each(["stop", "transferLeadership"] as const)("%s() on a healthy leader", (call) => {
    /** The leader's transport stays up, so only a transfer can replace it this soon. */
    async function expectTransfer(cluster: Cluster, when: string): Promise<void> {
      const leader = await cluster.leader();
      const { term } = leader.log.status();
      await Promise.all([leader.log[call](), cluster.pass(TIMING.electionTimeoutMs / 2)]);
      const statuses = cluster.members.map(({ log }) => log.status());
      expect(statuses.find(({ role }) => role === "leader")?.term, when).toBeGreaterThan(term);
      if (call !== "stop") return;
      await leader.stop();
      await cluster.boot(leader.name, leader.disk);
    }

    it.each(["idle", "busy"])(
      "transfers at every phase of the quorum check when %s, with a follower down",
      async (load) => {
        const cluster = await create(5, TIMING, DELAY_MS).start(smallDisk);
        for (let phaseMs = 0; phaseMs <= TIMING.electionTimeoutMs; phaseMs += STEP_MS) {
          const leader = await cluster.leader();
          await cluster.pass(TIMING.heartbeatMs);
          const [down, ...live] = cluster.members.filter((member) => member !== leader);
          // Its connections stay open, so only its silence shows that it is down.
          const send = vi.spyOn(down!.transport, "send").mockReturnValue(true);
          for (let ms = 0; ms < 3 * TIMING.heartbeatMs + phaseMs; ms += STEP_MS) {
            if (load === "busy") void leader.log.propose(COMMAND);
            await cluster.pass(STEP_MS);
            const { followers } = leader.log.status();
            expect(live.every(({ name }) => followers![name]!.active)).toBe(true);
          }
          await expectTransfer(cluster, `at ${phaseMs} ms`);
          send.mockRestore();
        }
        await cluster.settled(cluster.stop());
      },
    );

    it("avoids a follower whose connection has just closed", async () => {
      const cluster = await create(5, TIMING, DELAY_MS).start(smallDisk);
      const leader = await cluster.leader();
      await cluster.pass(TIMING.electionTimeoutMs);
      await cluster.members.find((member) => member !== leader)!.stop();
      await cluster.pass(DELAY_MS);
      await expectTransfer(cluster, "before a missed heartbeat");
      await cluster.settled(cluster.stop());
    });

    it("transfers right after its election, with a follower down", async () => {
      const cluster = await create(5, TIMING, DELAY_MS).start(smallDisk);
      const { log } = await cluster.leader();
      await cluster.pass(TIMING.electionTimeoutMs);
      const [down, next] = cluster.members.filter((member) => member.log !== log);
      await down!.log.stop();
      log.transferLeadership(next!.name).catch(() => {}); // It may see only the leader after that.
      for (let ms = 0; ms < TIMING.electionTimeoutMs; ms++) {
        if (next!.log.status().role !== "leader") await cluster.pass(1);
      }
      await expectTransfer(cluster, "before any reply");
      await cluster.settled(cluster.stop());
    });
  });

  it("transferLeadership() chooses again if its successor has just fallen silent", async () => {
    const cluster = await create(3, TIMING, DELAY_MS).start(smallDisk);
    const leader = await cluster.leader();
    await cluster.pass(TIMING.electionTimeoutMs);
    const [down, live] = cluster.members.filter((member) => member !== leader);
    await down!.log.stop();
    expect(await cluster.settled(leader.log.transferLeadership())).toBe(live!.name);
    await cluster.settled(cluster.stop());
  });
}
