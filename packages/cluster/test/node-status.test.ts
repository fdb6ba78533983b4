import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { seededRandom } from "@quorate/runtime";
import { expect, it, onTestFinished } from "vitest";
import { fetchNodeStatuses, type NodeStatus, shardsOf } from "../src/nodes/node-status.ts";

function reportWith(log: object): object {
  const shard = { name: "s", log: { commitIndex: 7, ...log }, state: { appliedIndex: 7 } };
  return { pid: 1, shards: [shard], otherParts: [], explain: [], metrics: {} };
}

/** A leader that takes `node.delayMs` to send its report. */
async function oneNode() {
  const clock = new VirtualClock();
  const network = createMemoryNetwork({}, { clock, random: seededRandom("status") });
  const [gateway, transport] = [network.transport("gateway"), network.transport("n1")];
  await Promise.all([gateway.start(), transport.start()]);
  onTestFinished(async () => void (await Promise.all([gateway.stop(), transport.stop()])));
  const state = { pid: 1, isUp: true, restarts: 0, downReason: "killed", halted: undefined };
  const node = { id: "n1", delayMs: 0, ...state };
  transport.onRequest("quorate/cluster/report", async () => {
    await new Promise<void>((resolve) => void clock.setTimer(node.delayMs, resolve));
    return Buffer.from(JSON.stringify(reportWith({ nodeId: "n1", role: "leader", term: 1 })));
  });
  /** Returns the status that is known after `ms`, if any. */
  const ask = async (ms = 500): Promise<NodeStatus | undefined> => {
    let status: NodeStatus | undefined;
    void fetchNodeStatuses(gateway, [node], clock).then(([first]) => (status = first));
    await clock.advance(ms);
    return status;
  };
  return { node, ask };
}

it("a node whose reports are slow stays up and the leader, and does not delay the status", async () => {
  const { node, ask } = await oneNode();
  node.delayMs = 2_500;
  expect(await ask(2_600)).toMatchObject({ state: "up" });
  for (let round = 0; round < 20; round++) {
    const nodes = [(await ask())!];
    expect(nodes).toMatchObject([{ state: "up", isSlow: true }]);
    const shards = shardsOf(nodes, ["s"]);
    expect(shards).toMatchObject([{ leader: "n1", commitIndex: 7 }]);
  }
});

it("a frozen node is down after three seconds, and up as soon as it responds", async () => {
  const { node, ask } = await oneNode();
  await ask();
  node.delayMs = 60_000;
  await ask(3_500);
  const frozen = await ask();
  expect([frozen?.state, frozen?.report]).toEqual(["down", undefined]);
  node.delayMs = 0;
  expect(await ask()).toMatchObject({ state: "up" });
  // The timeout of the older request does not count against the node.
  node.delayMs = 2_900;
  await ask(2_400);
  expect(await ask()).toMatchObject({ state: "up" });
});

it("a killed node is down at once, and its report is not reused after a restart", async () => {
  const { node, ask } = await oneNode();
  await ask();
  node.isUp = false;
  expect(await ask(0)).toMatchObject({ state: "down", reason: "killed" });
  Object.assign(node, { isUp: true, restarts: 1, delayMs: 60_000 });
  expect(await ask(3_500)).toMatchObject({ state: "down" });
});

it.each([
  ["its report is older than its election", { role: "follower", term: 1 }, "n1"],
  ["it has stepped down", { role: "follower", term: 2 }, undefined],
  ["it is down", undefined, undefined],
])("the leader that a follower names, if %s", (_, log, leader) => {
  const follower = reportWith({ nodeId: "n2", role: "follower", term: 2, leader: "n1" });
  const nodes = [{ report: follower }, { report: log && reportWith({ nodeId: "n1", ...log }) }];
  expect(shardsOf(nodes as NodeStatus[], ["s"])[0]!.leader).toBe(leader);
});
