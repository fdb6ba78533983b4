import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { connectKv, startKvNode } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { paxosConsensus } from "@quorate/paxos/log";
import { raftConsensus } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { releases, storedData } from "./releases.ts";
import { contents } from "./stored-kv.ts";

const PEERS = ["a:1", "b:1", "c:1"];
const JOINED = "d:1";
const WRITTEN = Object.fromEntries(
  ["snapshot", "log", "last"].flatMap((prefix) =>
    Array.from({ length: 10 }, (_, at) => [`${prefix}/${at}`, `value ${at}`]),
  ),
);

describe.each(releases("kv-nodes"))("a cluster on LMDB written by $release", (recording) => {
  it.each([
    ["raft", raftConsensus],
    ["paxos", paxosConsensus],
  ])("%s: every node starts in the same cluster and has every key", async (name, consensus) => {
    const stored = join(await storedData(recording), name);
    const identity = JSON.parse(await readFile(`${stored}.json`, "utf8"));
    const network = createMemoryNetwork();
    const createTransport = (address: string) => network.transport(address);
    const start = async (listen: string) => {
      const engine = LmdbEngine.open(join(stored, listen[0], "state"));
      onTestFinished(() => engine.close());
      const directory = join(stored, listen[0], "log");
      const cluster = listen === JOINED ? { join: PEERS } : { peers: PEERS };
      const options = { directory, listen, consensus, ...cluster };
      const node = await startKvNode(options, { engine, createTransport });
      onTestFinished(() => node.stop());
      return node;
    };
    const nodes = await Promise.all([...PEERS, JOINED].map(start));
    await using kv = await connectKv(
      { nodes: PEERS, timeoutMs: 30_000 },
      { createTransport: () => createTransport("client") },
    );
    expect(await kv.put("new", "value")).toMatchObject({ kind: "committed" });
    expect(await contents(kv)).toEqual({ ...WRITTEN, new: "value" });

    const hashes = await Promise.all(
      nodes.map(({ log }) => log.read((machine) => machine.hash(), { timeoutMs: 30_000 })),
    );
    for (const [at, node] of nodes.entries()) {
      expect(node.log.status()).toMatchObject(identity);
      expect(hashes[at].value).toEqual(hashes[0].value);
    }
  });
});
