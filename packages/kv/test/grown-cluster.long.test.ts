import { paxosConsensus, recoverPaxosLog } from "@quorate/paxos/log";
import { recoverZab, zabConsensus } from "@quorate/zab";
import { raftConsensus, recoverRaft } from "@quorate/raft";
import { pause, seededRandom } from "@quorate/runtime";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { MemberCluster } from "./member-cluster.ts";

const [A, B, C, D, E] = ["a:1", "b:1", "c:1", "d:1", "e:1"];
const peers = [A, B, C];
const added = [D, E];

describe.each([
  ["Raft", raftConsensus, recoverRaft],
  ["Paxos", paxosConsensus, recoverPaxosLog],
  ["Zab", zabConsensus, recoverZab],
] as const)("a %s cluster that has grown beyond its peers", (_, consensus, recover) => {
  async function grow(joiners: readonly string[] = added, hasId: boolean = true) {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const cluster = new MemberCluster(consensus);
    const { clock, network } = cluster;
    cluster.withholdsClusterId = !hasId;
    await cluster.create(peers);
    for (const address of joiners) await cluster.start(address, { peers });
    await clock.advance(2_000);
    const wipe = async (addresses: readonly string[]): Promise<void> => {
      await clock.until(Promise.all(addresses.map((address) => cluster.node(address).stop())));
      for (const address of addresses) cluster.wipe(address);
    };
    return {
      cluster,
      clock,
      network,
      wipe,
      idOf: (address: string) => cluster.node(address).log.status().clusterId,
      explain: (address: string) => cluster.node(address).explain().join("\n"),
      cutOff: (from: readonly string[], to: readonly string[]): void => {
        for (const one of from) for (const other of to) network.partition(one, other);
      },
      /** Each node runs for `pauseMs` before the next one starts. */
      start: async (addresses: readonly string[], pauseMs: number = 1_500): Promise<void> => {
        for (const address of addresses) {
          await cluster.start(address, { peers });
          await clock.advance(pauseMs);
        }
      },
      recoverNode: (nodeId: string, dryRun: boolean = false) => {
        const dependencies = { fileSystem: cluster.disk(nodeId), random: seededRandom("recovery") };
        return clock.until(recover({ directory: "/data", nodeId, dryRun }, dependencies));
      },
    };
  }

  it("wiped peers wait for the other members, and join the one that is recovered", async () => {
    const { cluster, clock, wipe, start, explain, recoverNode } = await grow();
    await wipe(peers);
    await start(peers);
    for (const address of added) await cluster.stop(address);
    await clock.advance(15_000);
    for (const address of peers) expect(explain(address)).toMatch(/cluster of d:1, e:1 once/);
    await recoverNode(D);
    await start([D]);
    for (const address of peers) expect(await cluster.read(address)).toEqual(["first"]);
  });

  it("a new cluster that reuses the address of one former member stays separate", async () => {
    const { cluster, clock, wipe, idOf } = await grow([]);
    await wipe([C]);
    const others = [C, D, E];
    for (const address of others) {
      await cluster.start(address, { peers: others });
      await clock.advance(1_500);
    }
    await cluster.write(D, "other");
    expect(await cluster.read(D)).toEqual(["other"]);
    expect(await cluster.read(A)).toEqual(["first"]);
    expect(idOf(D)).not.toBe(idOf(A));
  });

  it("all wiped peers wait if a member reaches only one of them", async () => {
    const { cluster, clock, wipe, start, cutOff, explain } = await grow();
    await wipe(peers);
    cutOff(added, [B, C]);
    await clock.advance(3_000);
    await start(peers);
    for (const address of peers) expect(explain(address)).toMatch(/cluster of d:1, e:1 once/);
    expect(peers.map((address) => cluster.node(address).log.status().term)).toEqual([0, 0, 0]);
  });

  it("wiped peers join the other members if those are a majority", async () => {
    const { cluster, wipe, start } = await grow([...added, "f:1", "g:1"]);
    await wipe(peers);
    await start(peers);
    for (const address of peers) expect(await cluster.read(address)).toEqual(["first"]);
  });

  it.each([
    ["no leader", added],
    ["a leader", [...added, "f:1", "g:1"]],
  ])(
    "a second cluster neither takes the ID of members with %s nor removes them",
    async (_kind, rest) => {
      const { cluster, clock, network, wipe, start, cutOff, idOf, explain } = await grow(rest);
      const id = idOf(D);
      await wipe(peers);
      cutOff(rest, peers);
      await clock.advance(3_000);
      await start(peers, 0);
      await clock.advance(30);
      network.heal();
      await clock.advance(8_000);
      for (const address of peers) {
        expect(idOf(address)).not.toBe(id);
        expect(explain(address)).toMatch(/d:1 belongs to another cluster/);
      }
      for (const address of rest) {
        expect(explain(address)).not.toMatch(/no longer a member/);
        expect(cluster.node(address).log.machine.lines).toEqual(["first"]);
      }
    },
  );

  it.each([
    ["all its nodes", []],
    ["only a node that they never met", [A, B]],
  ])(
    "a second cluster does not remove members whose cluster has no ID yet, if they reach %s",
    async (_kind, unreachable) => {
      const { cluster, clock, network, wipe, start, cutOff, idOf, explain } = await grow([], false);
      // The later members never learn the storage ID of this voter.
      await wipe([C]);
      await start(added);
      await wipe([A, B]);
      expect(idOf(D)).toBeUndefined();
      cluster.withholdsClusterId = false;
      cutOff(added, peers);
      await clock.advance(3_000);
      await start(peers);
      for (let line = 0; line < 30; line++) await cluster.write(A, "other");
      const { leader } = cluster.node(A).log.status();
      if (leader !== C) await clock.until(cluster.node(leader!).log.transferLeadership(C));
      network.heal();
      cutOff(added, unreachable);
      await clock.advance(8_000);
      for (const address of added) {
        expect(explain(address)).not.toMatch(/no longer a member/);
        expect(cluster.node(address).log.machine.lines).toEqual(["first"]);
      }
    },
  );

  it("a second cluster does not remove a member without a cluster ID while another one starts", async () => {
    const { cluster, clock, network, wipe, start, cutOff, explain } = await grow(added, false);
    await clock.until(cluster.node(E).log.takeSnapshot());
    await cluster.stop(E);
    await wipe(peers);
    cluster.withholdsClusterId = false;
    cutOff(added, peers);
    await clock.advance(3_000);
    await start(peers);
    // Until it has opened its snapshot, a node reports its storage ID and only the initial voters.
    const disk = cluster.disk(E);
    const open = disk.open.bind(disk);
    vi.spyOn(disk, "open").mockImplementation(async (path, options) => {
      if (path.includes("snapshot-")) await pause(clock, 8_000);
      return open(path, options);
    });
    network.heal();
    await cluster.start(E, { peers });
    expect(explain(D)).not.toMatch(/no longer a member/);
    expect(cluster.node(D).log.machine.lines).toEqual(["first"]);
  });

  it("a node that was removed before its cluster had an ID stops when it returns", async () => {
    const { cluster, clock, network, cutOff, idOf, explain } = await grow([D], false);
    cutOff([D], peers);
    await clock.until(cluster.node(A).remove(D));
    cluster.withholdsClusterId = false;
    await clock.advance(8_000);
    expect([idOf(A), idOf(D)]).toEqual([expect.any(String), undefined]);
    network.heal();
    await clock.advance(8_000);
    expect(explain(D)).toMatch(/no longer a member/);
  });

  it("a node without a cluster ID that saw its peers' volumes replaced stops after its removal", async () => {
    const { cluster, clock, wipe, start, idOf } = await grow([], false);
    for (const address of [A, B]) {
      await wipe([address]);
      await clock.advance(2_000);
      await start([address], 5_000);
      await cluster.write(address, "replaced");
    }
    expect(idOf(C)).toBeUndefined();
    await cluster.stop(C);
    await clock.advance(2_000);
    await clock.until(cluster.node(A).remove(C));
    cluster.withholdsClusterId = false;
    await clock.advance(5_000);
    await expect(start([C])).rejects.toThrow(/no longer a member/);
  });

  it("a new cluster is created once the other members have been wiped too", async () => {
    const { cluster, clock, wipe, start } = await grow();
    await wipe(peers);
    await start(peers, 500);
    await wipe(added);
    await start(added);
    await clock.advance(12_000);
    await cluster.write(E, "new");
    expect(await cluster.read(A)).toEqual(["new"]);
  });

  it("a node outside peers that is already running does not delay a first start", async () => {
    const { cluster, wipe, start } = await grow([D]);
    await wipe([...peers, D]);
    await start([D, A, B]);
    await start([C], 0);
    expect(cluster.node(C).explain().join()).not.toMatch(/has no data, and/);
    await cluster.write(D, "new");
  });

  it("a node that was removed starts after its recovery, but not after a dry run", async () => {
    const { cluster, clock, wipe, recoverNode } = await grow([D]);
    await clock.until(cluster.node(D).leave());
    await wipe(peers);
    await recoverNode(D, true);
    await expect(cluster.start(D, { peers })).rejects.toThrow(/no longer a member/);
    await recoverNode(D);
    await cluster.start(D, { peers });
    expect(await cluster.read(D)).toEqual(["first"]);
  });
});
