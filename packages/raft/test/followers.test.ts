import { Ledger } from "@quorate/replication/compliance";
import { FailureDetector } from "@quorate/replication/internal";
import { pause } from "@quorate/runtime";
import { lostWritesCases, transferCases } from "@quorate/test-kit/log-cases";
import { smallDisk, VirtualCluster } from "@quorate/test-kit/virtual-cluster";
import { describe, expect, it, vi } from "vitest";
import { createRaftNode, type RaftNode, WalStorage } from "../src/index.ts";
import { VirtualRaftCluster } from "./virtual-raft-cluster.ts";

function create(size: number, options: object, delayMs: number): VirtualRaftCluster<Ledger> {
  return new VirtualRaftCluster(size, () => new Ledger(), options, delayMs);
}

function createQuiescing(
  size: number,
  options: object,
  delayMs: number,
): VirtualCluster<Ledger, RaftNode<Ledger>> {
  return new VirtualCluster(
    size,
    () => new Ledger(),
    ({ name, voters, disk, ...parts }) => {
      const directory = `/${name}`;
      const storage = new WalStorage({ directory, nodeId: name, voters }, disk);
      const failureDetector = new FailureDetector(parts, { intervalMs: 10, suspectAfterMs: 30 });
      return createRaftNode(
        { voters, directory, ...options },
        { ...parts, storage, failureDetector },
      );
    },
    delayMs,
  );
}

lostWritesCases(create);
transferCases(create);

describe("with quiescence", () => {
  lostWritesCases(createQuiescing);
  transferCases(createQuiescing);
});

describe.each([
  ["an active", create],
  ["a quiescent", createQuiescing],
])("a proposal that is forwarded in %s group", (_, createCluster) => {
  const TIMING = { electionTimeoutMs: 200, heartbeatMs: 20 };

  async function idleFor(idleMs: number) {
    const cluster = await createCluster(3, TIMING, 2).start(smallDisk);
    const leader = await cluster.leader();
    await cluster.pass(idleMs);
    const [follower, third] = cluster.members.filter((member) => member !== leader);
    const propose = () => follower!.log.propose(Buffer.from("a"), { forward: true });
    return { cluster, leader, follower: follower!, third: third!, propose };
  }

  it.each([100, 250, 1_000])(
    "is committed if a transfer overtakes its response on a slow link, after %i idle ms",
    async (idleMs) => {
      const { cluster, leader, follower, third, propose } = await idleFor(idleMs);
      const delayMs = TIMING.electionTimeoutMs / 2;
      const send = leader.transport.send.bind(leader.transport);
      const slow = vi.spyOn(leader.transport, "send").mockImplementation((to, ...rest) => {
        if (to !== follower.name) return send(to, ...rest);
        cluster.clock.setTimer(delayMs, () => send(to, ...rest));
        return true;
      });
      const request = follower.transport.request.bind(follower.transport);
      vi.spyOn(follower.transport, "request").mockImplementationOnce(async (...call) => {
        const response = await request(...call);
        await pause(cluster.clock, delayMs);
        return response;
      });
      const outcome = propose();
      await cluster.settled(leader.log.transferLeadership(third.name));
      expect(await cluster.settled(outcome)).toMatchObject({ kind: "committed" });
      slow.mockRestore();
      await cluster.pass(delayMs);
      await cluster.settled(cluster.stop());
    },
  );

  it("ends soon after a silent leader is replaced, although more proposals follow", async () => {
    const { cluster, leader, follower, propose } = await idleFor(500);
    vi.spyOn(leader.transport, "send").mockReturnValue(true);
    vi.spyOn(follower.transport, "request").mockReturnValue(new Promise(() => {}));
    const ended = vi.fn<(outcome: unknown) => void>();
    void propose().then(ended);
    await cluster.until(() => {
      void propose();
      return (follower.log.status().leader ?? leader.name) !== leader.name;
    });
    await cluster.pass(2 * TIMING.heartbeatMs);
    expect(ended).toHaveBeenCalledWith({ kind: "unknown", reason: "leadership-lost" });
    await cluster.settled(cluster.stop());
  });

  it("is committed after the connection to the leader was interrupted", async () => {
    const { cluster, leader, follower, propose } = await idleFor(500);
    const states: string[] = [];
    follower.transport.onPeer(({ state }) => states.push(state));
    cluster.network.partition(leader.name, follower.name);
    await cluster.until(() => states.includes("down"));
    cluster.heal();
    expect(await cluster.settled(propose())).toMatchObject({ kind: "committed" });
    await cluster.settled(cluster.stop());
  });
});
