import { createSimulation } from "@quorate/simulation";
import { expect, it } from "vitest";
import { ownProcess, simulatedTransport } from "../sim/simulated-process.ts";
import { createDefaultLog, type Replication } from "../src/nodes/create-shard.ts";
import { MachineNode } from "../src/nodes/machines/machine-node.ts";

const SETTLE_MS = 3_000;

/**
 * Stops a node `afterMs` after it has begun to open `store`, and starts it again. Returns the
 * failures that would have ended its process with an error, and its roles in both stores.
 */
async function stopWhileOpening(replication: Replication, store: string, afterMs: number) {
  const world = createSimulation({ seed: afterMs + 1 });
  const failures: string[] = [];
  const logs = new Map();
  let onOpen = (_name: string): void => {};
  const machine = world.node("n1", async (environment) => {
    const node = new MachineNode(ownProcess(world, "n1", ["n1"]), {
      settings: {},
      node: (start) => ({
        ...start,
        shards: ["initial"],
        replication,
        createLog: (context) => {
          logs.set(context.name, createDefaultLog(context));
          onOpen(context.name);
          return logs.get(context.name);
        },
      }),
      laterShards: () => ["added"],
      createTransport: () => simulatedTransport(world, environment, environment.fileSystem),
      fail: (error) => failures.push(error.message),
      leave: () => {},
    });
    await node.start();
    return node;
  });
  const opening = new Promise<void>((resolve) => {
    onOpen = (name) => void (name === store && resolve());
  });
  const node = await machine.start();
  await world.settled(opening);
  await world.run(afterMs);
  await world.settled(node.stop());
  machine.crash();
  logs.clear();
  await machine.start();
  await world.run(SETTLE_MS);
  return { failures, roles: ["initial", "added"].map((name) => logs.get(name)?.status().role) };
}

it.each(
  (["multi-raft", "raft", "paxos"] as const).flatMap((replication) =>
    ["initial", "added"].map((store) => [store, replication] as const),
  ),
)(
  "a node that is stopped while it opens the %s store on %s does not fail",
  async (store, replication) => {
    for (const afterMs of [0, 1, 2, 3, 5, 8, 13, 21, 34]) {
      expect(await stopWhileOpening(replication, store, afterMs), `after ${afterMs} ms`).toEqual({
        failures: [],
        roles: ["leader", "leader"],
      });
    }
  },
);
