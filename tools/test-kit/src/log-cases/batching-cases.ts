import type { Ledger } from "@quorate/replication/compliance";
import type { ConsensusNode } from "@quorate/replication/driver";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { VirtualCluster } from "../virtual-cluster.ts";

type Cluster = VirtualCluster<Ledger, ConsensusNode<Ledger>>;

/** Declares the cases for proposals that arrive one by one. `create` must not start the nodes. */
export function batchingCases(create: () => Cluster): void {
  /** Starts a cluster whose leader's disk completes no write until `resume` is called. */
  async function withBusyDisk() {
    const cluster = await create().start();
    const leader = await cluster.leader();
    await cluster.pass(1_000);
    let resume = (): void => {};
    const resumed = new Promise<void>((resolve) => (resume = resolve));
    leader.disk.onOperation = () => resumed;
    onTestFinished(() => (resume(), cluster.stop()));
    const send = vi.spyOn(leader.transport, "send");
    const outcomes: string[] = [];
    /** Proposes in a turn of its own, as a server does for each request. No time passes. */
    const propose = async (bytes: number = 1): Promise<void> => {
      const command = new Uint8Array(bytes).fill(120);
      void leader.log.propose(command).then(({ kind }) => outcomes.push(kind));
      for (let turn = 0; turn < 3; turn++) await Promise.resolve();
    };
    return { cluster, send, outcomes, propose };
  }

  describe("proposals that arrive one by one", () => {
    it("share messages while the first awaits its quorum, and do not need the leader's disk", async () => {
      const { cluster, send, outcomes, propose } = await withBusyDisk();
      for (let count = 0; count < 50; count++) await propose();
      expect(send).toHaveBeenCalledTimes(2);
      await cluster.until(() => outcomes.length === 50);
      expect(new Set(outcomes)).toEqual(new Set(["committed"]));
      expect(send.mock.calls.length).toBeLessThan(15);
    });

    it("are sent at once if all earlier ones are committed, although the disk is busy", async () => {
      const { cluster, send, outcomes, propose } = await withBusyDisk();
      for (let count = 1; count <= 3; count++) {
        send.mockClear();
        await propose();
        expect(send).toHaveBeenCalledTimes(2);
        await cluster.until(() => outcomes.length === count);
      }
    });

    it("are sent without waiting once they are large together", async () => {
      const { send, propose } = await withBusyDisk();
      await propose();
      for (let count = 0; count < 3; count++) await propose(40_000);
      expect(send.mock.calls.length).toBeGreaterThan(2);
    });
  });
}
