import { paxosConsensus } from "@quorate/paxos/log";
import { raftConsensus } from "@quorate/raft";
import type { Consensus } from "@quorate/replication/member";
import { replaceFile } from "@quorate/runtime/internal";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";
import { connectKv, startKvNode } from "../src/index.ts";

async function startCluster(name: string, consensus: Consensus, fileSystem: MemoryFileSystem) {
  const clock = new VirtualClock();
  const random = seededRandom(name);
  const network = createMemoryNetwork({ latencyMs: { min: 1, max: 5 } }, { clock, random });
  const peers = [1, 2, 3].map((port) => `${name}:${port}`);
  const createTransport = (address = "client") => network.transport(address);
  const starting = peers.map((listen, at) =>
    startKvNode(
      { directory: `/${name}/${at}`, listen, peers, consensus },
      { clock, random: random.fork(listen), fileSystem, createTransport },
    ),
  );
  const nodes = await clock.until(Promise.all(starting));
  await clock.until(nodes[0]!.log.read(() => {}));
  const kv = await clock.until(connectKv(peers, { clock, random, createTransport }));
  onTestFinished(async () => {
    for (const each of [kv, ...nodes]) await clock.until(each.stop());
  });
  const follower = nodes.find(({ log }) => log.status().role !== "leader")!;
  return {
    put: (key: string, value: string) => clock.until(kv.put(key, value)),
    get: (key: string) => clock.until(kv.getString(key)),
    backup: (path: string) => clock.until(follower.backup(path)),
    restore: (path: string) => clock.until(follower.restore(path)),
  };
}

it.each([
  ["Raft", "Paxos", raftConsensus, paxosConsensus],
  ["Paxos", "Raft", paxosConsensus, raftConsensus],
])(
  "a backup on %s restores every acknowledged write on %s, and overwrites nothing",
  async (_from, _to, source, target) => {
    const disk = new MemoryFileSystem();
    const old = await startCluster("old", source, disk);
    await old.put("order", "soup");
    await old.backup("/backups/good");
    await old.put("order", "noodles");
    await expect(old.backup("/backups/good")).rejects.toMatchObject({ code: "already-exists" });
    await expect(old.restore("/backups/good")).rejects.toMatchObject({ code: "not-empty" });
    expect(await disk.list("/backups")).toEqual(["good"]);

    await old.backup("/backups/truncated");
    const file = await disk.open("/backups/truncated");
    await file.truncate((await file.size()) - 1);
    await replaceFile(disk, "/backups/corrupt", "the file of another program");
    const fresh = await startCluster("new", target, disk);
    for (const code of ["truncated", "corrupt", "not-found"]) {
      await expect(fresh.restore(`/backups/${code}`)).rejects.toMatchObject({ code });
    }
    await fresh.restore("/backups/good");
    expect(await fresh.get("order")).toBe("soup");
    await expect(fresh.restore("/backups/good")).rejects.toMatchObject({ code: "not-empty" });
  },
);
