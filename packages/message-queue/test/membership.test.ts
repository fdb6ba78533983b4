import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { recoverRaft } from "@quorate/raft";
import { expect, it, onTestFinished } from "vitest";
import { connectMessageQueue, createMessageQueue, type QueueNode } from "../src/index.ts";
import { started, upTo, valuesOf } from "./fixtures.ts";
import { SmallDisk } from "./small-disk.ts";

const PEERS = ["a:1", "b:1", "c:1"];

/** Nodes and clients on a virtual clock and an in-memory network. */
function world() {
  const clock = new VirtualClock();
  const network = createMemoryNetwork({}, { clock, random: seededRandom("network") });
  const disks = new Map<string, MemoryFileSystem>();
  const nodes = new Map<string, QueueNode>();
  let count = 0;
  const env = () => ({ clock, random: seededRandom(`process ${count++}`) });
  const start = async (listen: string, options = {}) => {
    const fileSystem = disks.get(listen) ?? new MemoryFileSystem();
    disks.set(listen, fileSystem);
    const node = await clock.until(
      createMessageQueue(
        { directory: "/q", listen, checkpointBytes: 1_024, ...options },
        { ...env(), fileSystem, createTransport: (address) => network.transport(address) },
      ),
    );
    onTestFinished(() => clock.until(node.close()));
    nodes.set(listen, node);
    return node;
  };
  const connect = (seeds: string[], options = {}) => {
    const client = connectMessageQueue(
      { nodes: seeds, ...options },
      { ...env(), createTransport: () => network.transport(`client ${count}`) },
    );
    onTestFinished(() => clock.until(client.close()));
    return client;
  };
  const publish = async (queue, values) => {
    await clock.until(queue.createTopic("t"));
    for (const value of values)
      expect(await clock.until(queue.topic("t").publish({ value }))).toMatchObject({
        kind: "committed",
      });
  };
  const read = (queue) => clock.until(valuesOf(queue.topic("t").read()));
  const stop = (address: string) => clock.until(nodes.get(address)!.close());
  return { clock, disks, nodes, start, stop, connect, publish, read };
}

it("nodes with one configuration replace a lost volume, from a snapshot", async () => {
  const { clock, disks, nodes, start, stop, publish, read } = world();
  for (const address of PEERS) await start(address, { peers: PEERS });
  const values = upTo(100).map((at) => `${at}`.padEnd(1_000));
  await publish(nodes.get("a:1"), values);
  for (const address of PEERS) {
    await stop(address);
    disks.delete(address);
    const node = await start(address, { peers: PEERS });
    await clock.advance(10_000);
    expect(node.health()).toEqual({ isAlive: true, isCaughtUp: true });
    expect(node.metrics()).toMatchObject({ voters: 3, problems: 0, snapshotsReceived: 1 });
  }
  for (const address of PEERS) await stop(address);
  for (const address of PEERS.slice(1)) await start(address, { peers: PEERS });
  expect(await read(nodes.get("b:1"))).toEqual(values);
});

it("a client outlives the only node that it was given", async () => {
  const { clock, start, connect, publish, read } = world();
  const client = connect(["a:1"]);
  const early = client.createTopic("t");
  await clock.advance(3_000);
  expect(client.explain()).toEqual([expect.stringContaining("a:1")]);
  const first = await start("a:1");
  expect(await clock.until(early)).toBe(true);
  await publish(client, [1]);
  const second = await start("b:1", { join: "a:1" });
  await clock.until(first.leave());
  await publish(client, [2]);
  expect(second.members()).toEqual({ voters: ["b:1"], learners: [] });
  expect(await read(client)).toEqual([1, 2]);
  await expect(first.topics()).rejects.toMatchObject({ code: "closed" });
});

it("a client reaches the leader through a learner, which stops when it is removed", async () => {
  const { clock, start, connect, publish } = world();
  const first = await start("a:1");
  const learner = await start("b:1", { join: "a:1", voting: false });
  await publish(connect(["b:1"]), [1]);
  const failure = new Promise((resolve) => learner.onError(resolve));
  await clock.until(first.remove("b:1"));
  expect(await clock.until(failure)).toMatchObject({ code: "stopped" });
  expect(learner.health().isAlive).toBe(false);
  await expect(learner.topics()).rejects.toThrow("no longer a member");
});

it("a call that reaches no node names the address", async () => {
  const { clock, connect } = world();
  await expect(clock.until(connect(["a:1"], { timeoutMs: 500 }).topics())).rejects.toMatchObject({
    code: "unavailable",
    message: expect.stringContaining("cannot connect: a:1"),
  });
});

it("recoverRaft revives a queue from its last node", async () => {
  const { clock, disks, nodes, start, stop, publish, read } = world();
  for (const address of PEERS) await start(address, { peers: PEERS });
  await publish(nodes.get("a:1"), upTo(30));
  await clock.advance(1_000);
  for (const address of PEERS) await stop(address);
  await recoverRaft({ directory: "/q", nodeId: "a:1" }, { fileSystem: disks.get("a:1")! });
  disks.delete("b:1");
  await start("a:1", { peers: PEERS });
  const second = await start("b:1", { peers: PEERS });
  expect(await read(second)).toEqual(upTo(30));
});

it("a member restarts on a full disk, and recovers when a topic is deleted", async () => {
  const { clock, disks, start, stop, publish } = world();
  disks.set("a:1", new SmallDisk(4 * 1_024 * 1_024));
  const options = { checkpointBytes: 256 * 1_024, timeoutMs: 4_000 };
  const first = await start("a:1", options);
  await clock.until(first.createTopic("logs"));
  const fill = () => clock.until(first.topic("logs").publish({ value: "x".repeat(40_000) }));
  while ((await fill()).kind === "committed");
  expect(first.explain()).toEqual([expect.stringContaining("the disk of node a:1 is full")]);
  await stop("a:1");
  const second = await start("a:1", options);
  await clock.until(second.deleteTopic("logs"));
  await publish(second, [1]);
});

it("a directory opens only in the way that created it, and stays whole", async () => {
  const { disks, start, stop, publish, read } = world();
  const fileSystem = new MemoryFileSystem();
  const named = await createMessageQueue({ directory: "/q" }, { fileSystem });
  await named.createTopic("kept");
  await named.close();
  disks.set("a:1", fileSystem);
  for (const others of [{}, { peers: ["a:1", "b:1"] }, { join: "b:1" }])
    await expect(start("a:1", others)).rejects.toThrow("created without listen");
  await using reopened = await createMessageQueue({ directory: "/q" }, { fileSystem });
  expect(await reopened.topics()).toMatchObject([{ name: "kept" }]);

  await publish(await start("b:1"), [1]);
  await stop("b:1");
  await expect(
    createMessageQueue({ directory: "/q" }, { fileSystem: disks.get("b:1")! }),
  ).rejects.toMatchObject({ code: "wrong-directory" });
  expect(await read(await start("b:1"))).toEqual([1]);
});

it("a backup file restores only whole, and only into an unused queue", async () => {
  const fileSystem = new MemoryFileSystem();
  const source = await started({ directory: "/source" }, { fileSystem });
  await source.createTopic("t");
  for (const value of [1, 2]) await source.topic("t").publish({ value });
  await source.backup("/backups/first");
  await expect(source.backup("/backups/first")).rejects.toMatchObject({ code: "already-exists" });
  await expect(source.restore("/backups/first")).rejects.toMatchObject({ code: "not-empty" });
  await source.backup("/backups/cut");
  const file = await fileSystem.open("/backups/cut");
  await file.truncate((await file.size()) - 1);
  await file.close();

  const target = await started({ directory: "/target" }, { fileSystem });
  await expect(target.restore("/backups/cut")).rejects.toMatchObject({ code: "corrupt" });
  expect(await target.topics()).toEqual([]);
  expect(await target.restore("/backups/first")).toMatchObject({ messages: 2 });
  expect(await valuesOf(target.topic("t").read())).toEqual([1, 2]);
});

it("a node that loses any parts of its directory catches up, or names the directory to empty", async () => {
  const { clock, disks, nodes, start, stop, publish, read } = world();
  const files = {
    record: ["", /^member\.json$/],
    log: ["/log", /./],
    hardState: ["/hard-state", /./],
    snapshots: ["/snapshots", /./],
    checkpoint: ["/topics", /^checkpoint$/],
    segments: ["/topics", /\.segment$/],
  } as const;
  const parts = Object.entries(files);
  for (const address of PEERS) await start(address, { peers: PEERS });
  await publish(nodes.get("a:1"), upTo(20));
  const rejoined: string[] = [];
  for (let subset = 1; subset < 2 ** parts.length; subset++) {
    const lost = parts.filter((_, at) => subset & (1 << at));
    await clock.until(nodes.get("c:1")!.raft.takeSnapshot());
    await stop("c:1");
    const disk = disks.get("c:1")!;
    for (const [, [directory, pattern]] of lost) {
      const names = (await disk.list(`/q${directory}`)).filter((name) => pattern.test(name));
      for (const name of names) await disk.remove(`/q${directory}/${name}`);
    }
    const refusal = await start("c:1", { peers: PEERS }).then(
      () => void rejoined.push(lost.map(([name]) => name).join()),
      ({ message }) => message,
    );
    expect(refusal ?? "empty /q.").toMatch(/empty (both )?\/q[. ]|^\/q has a log but no member/);
    if (refusal) {
      disks.delete("c:1");
      await start("c:1", { peers: PEERS });
    }
    const { raft } = nodes.get("c:1")!;
    while (!nodes.get("c:1")!.health().isCaughtUp) await clock.advance(100);
    if (refusal) continue;
    if (raft.status().role !== "leader") {
      await clock.until(nodes.get(raft.status().leader!)!.raft.transferLeadership("c:1"));
    }
    expect(await read(nodes.get("c:1"))).toEqual(upTo(20));
  }
  expect(rejoined).toEqual(
    expect.arrayContaining([
      "log,hardState,snapshots",
      "log,hardState,snapshots,checkpoint,segments",
    ]),
  );
});
