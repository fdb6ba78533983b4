import { Ledger } from "@quorate/replication/compliance";
import { startMember } from "@quorate/replication/member";
import { createSimulation } from "@quorate/simulation";
import { expect, it } from "vitest";
import { zabConsensus } from "../src/index.ts";

const PEERS = ["a:1", "b:1", "c:1"];

it("a new member that has caught up votes after a power loss, while another is down", async () => {
  await using world = createSimulation({ seed: 1, disk: { latencyMs: { min: 20, max: 20 } } });
  const nodes = PEERS.map((listen) =>
    world.node(listen, ({ clock, random, fileSystem, transport }) => {
      const parts = { consensus: zabConsensus, machine: new Ledger(), clock, random, fileSystem };
      const options = { directory: "/data", listen, peers: PEERS };
      return startMember(options, { ...parts, createTransport: () => transport });
    }),
  );
  const until = async (isDone: () => boolean | undefined): Promise<void> => {
    while (!isDone() && world.clock.now() < 30_000) await world.run(0.1);
    expect(isDone()).toBe(true);
  };
  for (const each of nodes) void each.start();

  // A new Zab leader confirms reads before its first entry, so a follower needs no write for them.
  await until(() => nodes.some(({ instance }) => instance?.log.status().term));
  const node = nodes.find(({ instance }) => instance?.log.status().term === 0)!;
  node.disk.setFaults({ slowProbability: 1, slowMs: 500, atPowerLoss: "vanish" });
  await until(() => node.instance?.health().isCaughtUp);

  nodes.find((each) => each !== node)!.kill();
  node.crash();
  node.disk.setFaults({});
  void node.start();
  await until(() => node.instance?.health().isCaughtUp);
});
