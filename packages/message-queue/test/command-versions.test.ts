import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, TransportError } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { COMMAND_VERSIONS } from "../src/core/command-versions.ts";
import * as commands from "../src/core/commands.ts";
import { COMMAND_VERSION } from "../src/core/state.ts";
import { createMessageQueue, MessageQueue } from "../src/message-queue.ts";
import { pack } from "../src/packing.ts";

const NAMES = ["n1", "n2", "n3"];

/** Makes a node look like an earlier version to the others. */
function disguised(transport, version) {
  if (version > 2) return transport;
  const reported = Uint8Array.of(version);
  const overrides = {
    onRequest: (protocol, handler) =>
      transport.onRequest(protocol, protocol.includes("queue-ver") ? () => reported : handler),
    request: (to, protocol, ...rest) =>
      protocol.includes("queue-ver")
        ? Promise.reject(new TransportError("unreachable", "this version does not send that"))
        : transport.request(to, protocol, ...rest),
  };
  return new Proxy(transport, {
    get: (target, key) =>
      overrides[key] ??
      (typeof target[key] === "function" ? target[key].bind(target) : target[key]),
  });
}

function cluster(voters = NAMES) {
  const clock = new VirtualClock();
  const random = seededRandom("versions");
  const network = createMemoryNetwork({ latencyMs: { min: 1, max: 5 } }, { clock, random });
  const disks = new Map();
  const running = new Map();
  const settled = (promise) => clock.until(promise, 60_000);
  const brokerOf = (name) => MessageQueue.partsOf(running.get(name).queue).broker;
  const until = async (holds) => {
    for (let step = 0; !holds(); step++) {
      if (step > 3_000) throw new Error(`timed out waiting for ${holds}`);
      await clock.advance(10);
    }
  };
  const start = async (name, version = COMMAND_VERSION, options = {}) => {
    const transport = network.transport(name);
    await transport.start();
    if (!disks.has(name)) disks.set(name, new MemoryFileSystem());
    const fileSystem = disks.get(name);
    const world = { transport: disguised(transport, version), fileSystem, clock, random };
    try {
      const queue = await settled(
        createMessageQueue({ directory: "/q", voters, ...options }, world),
      );
      running.set(name, { queue, transport });
      return queue;
    } catch (error) {
      await transport.stop();
      throw error;
    }
  };
  const stop = async (name) => {
    const { queue, transport } = running.get(name);
    running.delete(name);
    await settled(queue.close().finally(() => transport.stop()));
  };
  /** Makes `name` the leader, and lets it ask the others. */
  const lead = async (name) => {
    const leader = () => [...running.keys()].find((each) => brokerOf(each).leads);
    await until(leader);
    // After a second, a disguised leader would propose the version of the code that it really runs.
    await clock.advance(500);
    if (leader() !== name) await settled(brokerOf(leader()).raft.transferLeadership(name));
    await clock.advance(2_000);
    return brokerOf(name);
  };
  onTestFinished(async () => {
    for (const name of Array.from(running.keys())) await stop(name);
  });
  return {
    clock,
    settled,
    until,
    start,
    stop,
    lead,
    brokerOf,
    queue: (name) => running.get(name).queue,
  };
}

/** A used queue on which n1 is current and leads, and n2 and n3 have the given versions. */
async function mixedCluster(second, third) {
  const nodes = cluster();
  await nodes.start("n1");
  await nodes.start("n2", second);
  await nodes.start("n3", third);
  const broker = await nodes.lead("n1");
  // An earlier version stored no `proposerVersion`.
  const topic = { name: "t", id: "0".repeat(32) };
  await nodes.settled(broker.raft.propose(pack(["createTopic", 0, topic, 2])));
  expect([...broker.state.topics.keys()]).toEqual(["t"]);
  return { ...nodes, broker };
}

describe("a new command", () => {
  it("is rejected without effect, and explained, until the last node is upgraded", async () => {
    const { broker, queue, start, stop, until } = await mixedCluster(2, 2);
    const { lastIndex } = broker.raft.status();
    await expect(broker.command("joinWorker" as never, {} as never)).rejects.toMatchObject({
      code: "unavailable",
      message: expect.stringMatching(/^joinWorker .* upgrade n2, n3$/),
    });
    expect(broker.raft.status().lastIndex).toBe(lastIndex);
    expect(queue("n1").explain()).toEqual([expect.stringMatching(/joinWorker.* upgrade n2, n3$/)]);
    expect(broker.versions.obstacleTo("appendJobs")).toBeUndefined();
    expect(broker.versions.usable).toBe(2);

    await stop("n2");
    await start("n2");
    await until(() => broker.versions.obstacleTo("joinWorker").endsWith("upgrade n3"));
    await stop("n3");
    await start("n3");
    await until(() => broker.raft.machine.agreedVersion === COMMAND_VERSION);
    expect(broker.versions.obstacleTo("joinWorker")).toBeUndefined();
    await until(() => queue("n1").explain().length === 0);
  });

  it("does not reach a node of the first version, which gets entries of its own version", async () => {
    const { broker } = await mixedCluster(2, 1);
    expect(broker.versions.obstacleTo("appendJobs")).toMatch(/^appendJobs .* upgrade n3$/);
    expect(broker.versions.usable).toBe(1);
  });

  it("waits for a silent node of a used queue, while the earlier commands work", async () => {
    const { start, stop, lead } = await mixedCluster(COMMAND_VERSION, 2);
    for (const name of NAMES) await stop(name);
    await start("n1");
    await start("n2");
    const { versions } = await lead("n1");
    expect(versions.obstacleTo("joinWorker")).toMatch(/start or remove n3/);
    expect(versions.obstacleTo("appendJobs")).toBeUndefined();
  });

  it("waits for a learner", async () => {
    const { broker, start, stop, settled, until } = await mixedCluster(COMMAND_VERSION, 2);
    await start("n4", 2);
    await settled(broker.raft.reconfigure({ addLearner: "n4" }));
    await stop("n3");
    await start("n3");
    await until(() => broker.versions.obstacleTo("joinWorker").endsWith("upgrade n4"));
    expect(broker.raft.machine.agreedVersion).toBe(0);
  });

  it.each([
    ["the log", false],
    ["a checkpoint", true],
  ])("stays usable after a restart from %s with a node down", async (_source, hasCheckpoint) => {
    const { broker, start, stop, lead, until, settled, brokerOf } = await mixedCluster(3, 2);
    await stop("n3");
    await start("n3");
    await until(() => brokerOf("n2").raft.machine.agreedVersion === COMMAND_VERSION);
    if (hasCheckpoint) await settled(brokerOf("n2").raft.takeSnapshot());
    expect(broker.raft.machine.isNew).toBe(false);
    for (const name of NAMES) await stop(name);
    await start("n1");
    await start("n2");
    expect((await lead("n2")).versions.obstacleTo("joinWorker")).toBeUndefined();
  });

  it("is usable on a single node as soon as it leads", async () => {
    const { start, brokerOf, until } = cluster(["n1"]);
    const queue = await start("n1");
    let obstacle = "no election";
    const broker = brokerOf("n1");
    const check = () => (obstacle = broker.versions.obstacleTo("joinWorker"));
    if (broker.leads) check();
    else queue.raft.onLeader(check);
    await until(() => broker.leads);
    expect(obstacle).toBeUndefined();
  });

  it("is usable in a new cluster whose third node has never started", async () => {
    const { start, settled, until, brokerOf } = cluster();
    const queue = await start("n1", COMMAND_VERSION, { bootstrap: true });
    await start("n2", COMMAND_VERSION, { bootstrap: true });
    await settled(queue.createTopic("t"));
    await until(() => brokerOf("n1").raft.machine.agreedVersion === COMMAND_VERSION);
    expect(brokerOf("n1").versions.obstacleTo("joinWorker")).toBeUndefined();
  });

  it("is usable in a new cluster that loses its first leader at once", async () => {
    const { start, stop, settled, until, brokerOf, queue } = cluster();
    for (const name of NAMES) await start(name);
    const leader = () => NAMES.find((name) => brokerOf(name).leads);
    await until(leader);
    const lost = leader();
    const survivor = NAMES.find((name) => name !== lost);
    expect(brokerOf(lost).raft.machine.agreedVersion).toBe(0);
    await stop(lost);
    await settled(queue(survivor).createTopic("t"));
    await until(() => brokerOf(survivor).versions.obstacleTo("joinWorker") === undefined);
  });

  it("is listed with its version, unless the first version had it", () => {
    const first = `addToTransaction advance advertise append bury changeTopic commitInTransaction
      commitOffsets createTopic deleteGroup deleteTopic dropBefore endTransaction expireTransaction
      forgetIdle holdTransactions joinGroup newProducer reconcile removeMembers syncGroup take`;
    const unlisted = Object.keys(commands).filter((name) => !COMMAND_VERSIONS.introduced.has(name));
    expect(unlisted.toSorted()).toEqual(first.split(/\s+/));
  });
});

describe("a node that meets data of a newer version", () => {
  const NEXT = COMMAND_VERSION + 1;

  it.each([
    ["shuffleJobs", NEXT, `needs command version ${NEXT}`],
    ["newProducer", NEXT, `needs command version ${NEXT}`],
    ["shuffleJobs", COMMAND_VERSION, "is unknown"],
  ])("stops at %s of version %i, and again after a restart", async (name, version, problem) => {
    const { start, stop, lead, until } = cluster(["n1"]);
    const errors = [];
    (await start("n1")).onFailure((error) => errors.push(error.message));
    const broker = await lead("n1");
    void broker.raft.propose(pack(["newProducer", 0, {}, COMMAND_VERSION]));
    void broker.raft.propose(pack([name, 0, {}, version]));
    await until(() => errors.length === 1);
    // The entry before it was committed in the same batch, and must wait for the upgrade too.
    expect(broker.state.lastProducer).toBe(0);
    await stop("n1");
    await start("n1").then(
      (queue) => queue.onFailure((error) => errors.push(error.message)),
      (error) => errors.push(error.message),
    );
    await until(() => errors.length === 2);
    for (const message of errors)
      expect(message).toMatch(new RegExp(`the command "${name}" ${problem}.*upgrade this node`));
  });

  it("refuses a checkpoint and a snapshot of a queue that has agreed on that version", async () => {
    const { start, stop, lead, settled } = cluster(["n1"]);
    await start("n1");
    const { raft } = await lead("n1");
    raft.machine.state.agreedVersion = NEXT;
    const error = new RegExp(`needs command version ${NEXT}.*upgrade this node`);
    await expect(settled(raft.machine.restore(raft.machine.snapshot()))).rejects.toThrow(error);
    await settled(raft.takeSnapshot());
    await stop("n1");
    await expect(start("n1")).rejects.toThrow(error);
  });
});
