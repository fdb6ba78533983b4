import { KvStateMachine } from "@quorate/kv";
import { createRaftNode, WalStorage } from "@quorate/raft";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { gatherLeaders } from "../src/nodes/gather-leaders.ts";

const SHARDS = ["shard-1", "shard-2", "shard-3", "shard-4"];

/** Starts the shards on each voter, and waits for their elections before it gathers the leaders. */
async function start(voters: string[]) {
  const clock = new VirtualClock();
  const random = seededRandom("leaders");
  const network = createMemoryNetwork({}, { clock, random });
  const settled = (promise) => clock.until(promise, 60_000);
  const nodes = voters.map((nodeId) => {
    const transport = network.transport(nodeId);
    const create = (group) => {
      const options = { directory: `/${group}`, voters };
      const storage = new WalStorage({ ...options, nodeId }, new MemoryFileSystem());
      const parts = { transport, storage, clock, random, machine: new KvStateMachine() };
      return createRaftNode({ ...options, group, bootstrap: true }, parts);
    };
    return { transport, shards: new Map(SHARDS.map((name) => [name, create(name)])) };
  });
  const logs = nodes.flatMap(({ shards }) => [...shards.values()]);
  for (const { transport } of nodes) await transport.start();
  await settled(Promise.all(logs.map((log) => log.start())));
  await clock.advance(2_000);
  const leaders = () => SHARDS.map((name) => nodes[0].shards.get(name).status().leader);
  const elected = leaders();
  expect(new Set(elected).size).toBeGreaterThan(1);
  const stops = nodes.map(({ shards, transport }) => gatherLeaders(shards, transport, clock));
  onTestFinished(async () => {
    for (const stop of stops) stop();
    await settled(Promise.all(logs.map((log) => log.stop())));
    await settled(Promise.all(nodes.map(({ transport }) => transport.stop())));
  });
  await clock.advance(3_000);
  const logOf = (nodeId, shard) => nodes[voters.indexOf(nodeId)].shards.get(shard);
  return { clock, settled, elected, leaders, logOf };
}

describe("the leaders of the shards", () => {
  it("move to the first shard's leader, and a later handover stays", async () => {
    const voters = ["a", "b", "c"];
    const { clock, settled, elected, leaders, logOf } = await start(voters);
    const [first] = elected;
    expect(leaders()).toEqual([first, first, first, first]);

    const other = voters.find((voter) => voter !== first);
    await settled(logOf(first, "shard-2").transferLeadership(other));
    await clock.advance(3_000);
    expect(leaders()).toEqual([first, other, first, first]);
  });

  it("stay spread over five voters", async () => {
    const { elected, leaders } = await start(["a", "b", "c", "d", "e"]);
    expect(leaders()).toEqual(elected);
  });
});
