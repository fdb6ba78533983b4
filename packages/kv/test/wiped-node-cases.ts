import { recoverRaft } from "@quorate/raft";
import type { Consensus } from "@quorate/replication/member";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, onTestFinished, vi } from "vitest";
import { connectKv, type KvNode, type KvNodeOptions, startKvNode } from "../src/index.ts";

export const A = "a:1";
const B = "b:1";
const C = "c:1";
const peers = [A, B, C];

/** Starts three nodes that store `k = v`, either grown from A or created with `peers`. */
export async function createStore(consensus: Consensus, origin: "grown" | "peers") {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const clock = new VirtualClock();
  const random = seededRandom("wiped nodes");
  const network = createMemoryNetwork({ latencyMs: { min: 1, max: 5 } }, { clock, random });
  const disks = new Map<string, MemoryFileSystem>();
  const nodes = new Map<string, KvNode>();
  const running: { stop(): Promise<void> }[] = [];
  onTestFinished(async () => {
    for (const each of running.toReversed()) await clock.until(each.stop());
    warn.mockRestore();
  });
  const start = async (listen: string, options: Partial<KvNodeOptions> = {}) => {
    const fileSystem = disks.get(listen) ?? new MemoryFileSystem();
    disks.set(listen, fileSystem);
    const createTransport = (address: string) => network.transport(address);
    const dependencies = { clock, random: random.fork(`${running.length}`), fileSystem };
    const node = await clock.until(
      startKvNode(
        { directory: "/data", listen, consensus, ...options },
        { ...dependencies, createTransport },
      ),
    );
    nodes.set(listen, node);
    running.push(node);
    return node;
  };
  const stop = async (...addresses: string[]) => {
    for (const address of addresses) await clock.until(nodes.get(address)!.stop());
  };
  const wipe = async (...addresses: string[]) => {
    await stop(...addresses);
    for (const address of addresses) disks.delete(address);
  };
  const connect = async (seeds: string[]) => {
    const createTransport = () => network.transport(`client ${running.length}`);
    const kv = await clock.until(connectKv(seeds, { clock, random, createTransport }));
    running.push(kv);
    return { kv, get: () => clock.until(kv.getString("k")) };
  };
  await start(A, origin === "peers" ? { peers } : {});
  for (const address of [B, C]) await start(address, origin === "peers" ? { peers } : { join: A });
  const { kv, get } = await connect(peers);
  expect(await clock.until(kv.put("k", "v"))).toMatchObject({ kind: "committed" });
  await clock.advance(1_500);
  return { clock, network, disks, start, stop, wipe, connect, kv, get };
}

export function wipeCases(consensus: Consensus, recover: typeof recoverRaft): void {
  it("a wiped first node joins the members that reach it, and serves no empty state", async () => {
    const { clock, start, wipe, connect, get } = await createStore(consensus, "grown");
    await wipe(A);
    const wiped = await start(A);
    await clock.advance(10_000);
    expect(wiped.log.status()).toMatchObject({
      isVoter: true,
      voters: expect.arrayContaining(peers),
    });
    const { kv } = await connect([A]);
    expect(await clock.until(kv.getString("k"))).toBe("v");
    expect(await clock.until(kv.put("k", "w"))).toMatchObject({ kind: "committed" });
    expect(await get()).toBe("w");
  });

  it("a first node that has kept only its member record joins the other members", async () => {
    const { clock, disks, start, stop, connect } = await createStore(consensus, "grown");
    await stop(A);
    const disk = disks.get(A)!;
    for (const part of await disk.list("/data")) {
      if (part === "member.json") continue;
      for (const name of await disk.list(`/data/${part}`))
        await disk.remove(`/data/${part}/${name}`);
    }
    const wiped = await start(A);
    await clock.advance(10_000);
    expect(wiped.log.status()).toMatchObject({
      isVoter: true,
      voters: expect.arrayContaining(peers),
    });
    expect(await (await connect([A])).get()).toBe("v");
  });

  it("clients never use the empty cluster of a wiped first node", async () => {
    const { clock, network, start, wipe, connect, kv, get } = await createStore(consensus, "grown");
    await wipe(A);
    // The other members cannot make A stop, so only the clients' own checks protect them.
    for (const address of [B, C]) network.partition(A, address);
    await start(A);
    expect(await get()).toBe("v");
    for (const seeds of [[B, C], peers]) expect(await (await connect(seeds)).get()).toBe("v");
    await clock.advance(2_000);
    expect(kv.explain()).toEqual([expect.stringMatching(/a:1 belongs to another cluster/)]);
  });

  it("a client waits for its cluster while only a wiped node responds", async () => {
    const { clock, start, stop, wipe, get } = await createStore(consensus, "grown");
    await stop(B, C);
    await wipe(A);
    await start(A);
    await expect(get()).rejects.toMatchObject({ code: "unavailable" });
    for (const address of [B, C]) await start(address);
    await clock.advance(2_000);
    expect(await get()).toBe("v");
  });

  it("a first node that has restarted is not stopped by the nodes of an older cluster", async () => {
    const { clock, start, stop, wipe } = await createStore(consensus, "grown");
    await stop(B, C);
    await wipe(A);
    await start(A);
    await clock.advance(3_000);
    await stop(A);
    const established = await start(A);
    for (const address of [B, C]) await start(address);
    await clock.advance(6_000);
    expect(established.log.status().role).toBe("leader");
  });

  it("a wiped first node stops, does not restart, and can join again", async () => {
    const { clock, network, start, wipe, connect } = await createStore(consensus, "grown");
    await wipe(A);
    for (const address of [B, C]) network.partition(A, address);
    const duplicate = await start(A);
    await clock.advance(3_000);
    network.heal();
    await clock.advance(4_000);
    expect(duplicate.log.status().role).toBe("stopped");
    expect(duplicate.explain()).toEqual([expect.stringMatching(/second, empty cluster/)]);
    await expect(start(A)).rejects.toMatchObject({ code: "data-lost" });
    await wipe(A);
    await start(A, { join: B });
    expect(await (await connect([A])).get()).toBe("v");
  });

  it.each(["grown", "peers"] as const)("a client follows a wiped store (%s)", async (origin) => {
    const { start, wipe, get } = await createStore(consensus, origin);
    await wipe(...peers);
    await start(A, origin === "peers" ? { peers } : {});
    for (const address of [B, C])
      await start(address, origin === "peers" ? { peers } : { join: A });
    expect(await get()).toBeUndefined();
  });

  it("a wiped majority creates no second store, and joins the survivor once it is recovered", async () => {
    const { clock, disks, start, stop, wipe, get } = await createStore(consensus, "peers");
    await stop(A);
    await wipe(B, C);
    await start(B, { peers });
    const empty = await start(C, { peers });
    await clock.advance(6_000);
    expect(empty.explain()[0]).toMatch(/waiting for a:1, which may have the cluster's data/);
    await start(A, { peers });
    await clock.advance(4_000);
    expect(empty.explain()[0]).toMatch(/run recoverRaft or recoverPaxosLog/);
    await stop(A);
    const dependencies = { fileSystem: disks.get(A)!, random: seededRandom("recovery") };
    await clock.until(recover({ directory: "/data", nodeId: A }, dependencies));
    await start(A, { peers });
    await clock.advance(4_000);
    expect([empty.health().isCaughtUp, await get()]).toEqual([true, "v"]);
  });

  it("the survivor of a wiped majority warns that it has the only copy", async () => {
    const { clock, start, stop, wipe, connect, get } = await createStore(consensus, "peers");
    await stop(A);
    await wipe(B, C);
    for (const address of [B, C]) await start(address, { peers, waitForAllPeers: false });
    await clock.advance(6_000);
    await expect(get()).rejects.toMatchObject({ code: "unavailable" });
    const survivor = await start(A, { peers });
    await clock.advance(4_000);
    expect(survivor.explain().join()).toMatch(/only copy, which recoverRaft or recoverPaxosLog/);
    await expect(connect(peers)).rejects.toThrow(/belong to different clusters/);
  });

  it.each([
    ["grown", C],
    ["peers", A],
  ] as const)("a store (%s) is recovered from %s, and its client follows", async (origin, last) => {
    const { clock, disks, start, stop, wipe, get } = await createStore(consensus, origin);
    const lost = peers.filter((address) => address !== last);
    await wipe(...lost);
    await stop(last);
    const dependencies = { fileSystem: disks.get(last)!, random: seededRandom("recovery") };
    await clock.until(recover({ directory: "/data", nodeId: last }, dependencies));
    const node = await start(last, origin === "peers" ? { peers } : { join: A });
    expect(await get()).toBe("v");
    for (const address of lost) await start(address, { join: last });
    expect(node.members().voters.toSorted()).toEqual(peers);
    await stop(last);
    expect(await get()).toBe("v");
  });
}
