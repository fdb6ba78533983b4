import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createKvClient, type KvClient } from "@quorate/kv";
import { createLeaderlessClient } from "@quorate/leaderless-store";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { freePorts } from "../src/supervisor/free-ports.ts";
import { connectCoordination } from "../src/nodes/coordination.ts";
import { ConnectedNodes, type ConnectedProcesses } from "../src/nodes/connected-nodes.ts";
import { KnownNodes } from "../src/nodes/known-nodes.ts";
import { fetchNodeReport } from "../src/nodes/node-report.ts";
import { fetchNodeStatuses, shardsOf } from "../src/nodes/node-status.ts";
import { ConfigClient } from "../src/nodes/shared-config.ts";
import { type NodeOptions, type StartedNode, startNode } from "../src/nodes/start-node.ts";

const NODES = ["n1", "n2", "n3"];

describe("three nodes with two stores", () => {
  let directory: string;
  let options: (nodeId: string) => NodeOptions;
  let started: Map<string, StartedNode>;
  let client: KnownNodes;
  let stores: KvClient[];

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-node-"));
    const ports = await freePorts(NODES.length);
    const peers = Object.fromEntries(
      NODES.map((id, at) => [id, { host: "127.0.0.1", port: ports[at]! }]),
    );
    const all = { clusterId: directory, nodes: peers, voters: NODES, shards: ["soups", "teas"] };
    options = (nodeId) => ({
      ...all,
      nodeId,
      directory: join(directory, nodeId),
      bootstrap: true,
      count: (store) => ({ twice: 2 * store.size }),
      leaderless: ["carts"],
    });
    started = new Map();
    for (const id of NODES) started.set(id, await startNode(options(id)));
    client = KnownNodes.connect({ nodeId: "client", clusterId: directory, peers });
    await client.transport.start();
    stores = [];
  });

  afterEach(async () => {
    await Promise.all(stores.map((store) => store.stop()));
    await client.transport.stop();
    await Promise.all([...started.values()].map((node) => node.stop()));
    await rm(directory, { recursive: true });
  });

  function connect(store: string): KvClient {
    const kv = createKvClient({ nodes: client.ids, store }, { transport: client.transport });
    stores.push(kv);
    return kv;
  }

  it("keep the stores separate, report their state, and tolerate one failure", async () => {
    const [soups, teas] = [connect("soups"), connect("teas")];
    const coordination = connectCoordination(client.ids, client.transport);
    stores.push(coordination);
    expect(await soups.put("ramen", "12")).toMatchObject({ kind: "committed" });
    expect(await teas.get("ramen")).toBeUndefined();
    expect(await coordination.get("ramen")).toBeUndefined();

    await started.get("n1")!.stop();
    started.delete("n1");
    expect(await soups.put("pho", "11")).toMatchObject({ kind: "committed" });
    const config = new ConfigClient(client.transport, client.ids);
    expect(await config.set("open", "late")).toEqual({ open: "late" });
    const reports = ["n2", "n3"].map((id) => fetchNodeReport(client.transport, id, 5_000));
    const shards = (await Promise.all(reports)).map((report) => report.shards);
    const keys = Math.max(...shards.map(([first]) => first!.state.keys));
    expect([keys, shards[0]!.map(({ name }) => name)]).toEqual([2, ["soups", "teas"]]);
    expect(shards[0]![0]!.state).toHaveProperty("twice");
    const process = { pid: 1, isUp: true, restarts: 0, downReason: undefined, halted: undefined };
    const nodes = await fetchNodeStatuses(
      client.transport,
      NODES.map((id) => ({ ...process, id, isUp: id !== "n1" })),
    );
    expect(nodes.map(({ state }) => state)).toEqual(["down", "up", "up"]);
    expect(nodes[1]!.report!.otherParts).toMatchObject([
      { name: "coordination", log: { nodeId: "n2" } },
      { name: "carts" },
    ]);
    expect(["n2", "n3"]).toContain(shardsOf(nodes, ["soups"])[0]!.leader);

    started.set("n1", await startNode({ ...options("n1"), bootstrap: false }));
    expect(started.get("n1")!.damages).toEqual([]);
  });

  it("gain a store while they run, and the cluster has a leader in the meantime", async () => {
    const processes = { directory: {}, processes: NODES.map((id) => ({ id, isUp: true })) };
    const gateway = new ConnectedNodes(processes as unknown as ConnectedProcesses, client, {
      shards: ["soups", "teas"],
      laterShards: ["cakes"],
      timeoutMs: 30_000,
    });
    stores.push(...gateway.stores.values(), gateway.coordination);
    await expect.poll(() => gateway.status(), { timeout: 30_000 }).toHaveProperty("leader");
    expect((await gateway.status()).shards.at(-1)).toEqual({
      name: "cakes",
      term: 0,
      commitIndex: 0,
    });

    const cakes = gateway.stores.get("cakes")!;
    const written = cakes.put("cheese", "4");
    const voters = ["n2", "n3"];
    for (const id of voters) await started.get(id)!.addStore("cakes", { voters, isNew: true });
    expect(await written).toMatchObject({ kind: "committed" });
    await started.get("n2")!.stop();
    started.set("n2", await startNode({ ...options("n2"), addedStores: { cakes: { voters } } }));
    expect(await cakes.getString("cheese")).toBe("4");
  });

  it("accept leaderless writes on a single node, and replicate them when the others return", async () => {
    const { ids: nodes, transport } = client;
    const carts = createLeaderlessClient({ nodes, name: "carts" }, { transport });
    const textOf = async (copies: number): Promise<string> =>
      String((await carts.get("ada", { copies })).values[0]);
    for (const id of ["n1", "n2"]) await started.get(id)!.stop();
    expect(await carts.put("ada", "soup", { copies: 1 })).toMatchObject({ kind: "written" });
    expect(await textOf(1)).toBe("soup");
    for (const id of ["n1", "n2"]) {
      started.set(id, await startNode({ ...options(id), bootstrap: false }));
    }
    expect(await textOf(3)).toBe("soup");
  });

  it("report corruption in a leaderless store, and then do not participate", async () => {
    await started.get("n1")!.stop();
    const file = join(directory, "n1", "carts", "log", "0000000000000001.wal");
    const bytes = await readFile(file);
    bytes[100]! ^= 1;
    await writeFile(file, bytes);
    started.set("n1", await startNode({ ...options("n1"), bootstrap: false }));
    expect(started.get("n1")!.damages).toMatchObject([{ part: "carts", folder: "carts", file }]);
  });

  it("lock their data directories against a second process", async () => {
    await expect(startNode(options("n1"))).rejects.toMatchObject({ code: "already-running" });
  });
});

it.each(["multi-raft", "raft", "paxos"])(
  "a node of %s refuses any other replication",
  async (own) => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-node-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    const options = {
      nodeId: "n1",
      clusterId: "c",
      directory,
      nodes: {},
      voters: ["n1"],
      shards: ["a"],
    };
    const run = async (replication, bootstrap = false) => {
      await using node = await startNode({ ...options, replication, bootstrap });
      await node.untilLeaderKnown("a");
      return node.damages;
    };
    await run(own, true);
    for (const other of ["multi-raft", "raft", "paxos"].filter((name) => name !== own)) {
      await expect(run(other)).rejects.toThrow(new RegExp(`was created with .*${own}.*unchanged`));
    }
    expect(await run(own)).toEqual([]);
  },
);
