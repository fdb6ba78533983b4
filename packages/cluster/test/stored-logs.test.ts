import { mkdir, mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { readStoredLogs, recordLogs, withStoredLogs } from "../src/app/stored-logs.ts";
import { createDefaultLog } from "../src/nodes/create-shard.ts";
import { type NodeOptions, startNode } from "../src/nodes/start-node.ts";
import { freePorts } from "../src/supervisor/free-ports.ts";

const STORES = ["a", "b"];
/** The choice of the recipe. */
const MIXED: Partial<NodeOptions> = {
  replication: "raft",
  createLog: (log) =>
    createDefaultLog({ ...log, replication: log.name === "b" ? "paxos" : "raft" }),
};
let cluster: { path: string; nodeIds: string[] };

beforeEach(async () => {
  // The second node has yet to join.
  cluster = { path: await mkdtemp(join(tmpdir(), "quorate-logs-")), nodeIds: ["n1", "n2"] };
});
afterEach(() => rm(cluster.path, { recursive: true }));

/** Starts and stops n1 with the options that `up` would give it. */
async function run(chosen: Partial<NodeOptions>): Promise<void> {
  const [port = 0] = await freePorts(1);
  const options = {
    nodeId: "n1",
    clusterId: "test",
    directory: join(cluster.path, "n1"),
    nodes: { n1: { host: "127.0.0.1", port } },
    voters: ["n1"],
    bootstrap: true,
    shards: STORES,
    ...chosen,
  };
  const logs = await readStoredLogs(cluster, STORES);
  await using node = await startNode(await withStoredLogs(options, logs));
  expect(node.damages).toEqual([]);
}

it.each([
  [MIXED, { coordination: "raft", a: "raft", b: "paxos" }],
  [{ replication: "paxos" }, { coordination: "paxos", a: "paxos", b: "paxos" }],
  [{}, undefined],
] as const)(
  "a program that chooses no algorithm opens unrecorded data of %j",
  async (chosen, logs) => {
    await run(chosen);
    const before = await readdir(join(cluster.path, "n1"));
    await run({});
    expect(await readStoredLogs(cluster, STORES)).toEqual(logs);
    expect(await readdir(join(cluster.path, "n1"))).toEqual(before);
  },
);

it("a program that chooses another algorithm is rejected, and does not change the record", async () => {
  await run(MIXED);
  await recordLogs(cluster, STORES);
  await expect(run({ replication: "multi-raft" })).rejects.toThrow("was created with replication");
  await expect(run({ replication: "raft" })).rejects.toThrow("was created with paxos");
  await run({});
});

it("a store in a storage of the program's own is not opened as an empty one", async () => {
  await run({ replication: "raft", shards: ["a"] });
  await mkdir(join(cluster.path, "n1/b/lmdb"), { recursive: true });
  await expect(run({})).rejects.toThrow("was created with replication");
});
