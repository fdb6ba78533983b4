import assert from "node:assert/strict";
import { createLeaderlessClient, startLeaderlessNode } from "@quorate/leaderless-store";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { Sequence } from "../sequence.ts";

const NODES = ["A", "B", "C"];

export async function leaderlessPartition(): Promise<string> {
  const sequence = new Sequence(["Ada", "A and B", "C", "Ben"]);
  const clock = new VirtualClock();
  const network = createMemoryNetwork({}, { clock, random: seededRandom(1) });
  const start = async (name: string) => {
    const transport = network.transport(name);
    await transport.start();
    const fileSystem = new MemoryFileSystem();
    const dependencies = { transport, clock, random: seededRandom(name), fileSystem };
    const node = await startLeaderlessNode({ directory: "/data", nodes: NODES }, dependencies);
    const client = createLeaderlessClient({ nodes: NODES }, { transport, clock });
    return { client, stop: () => node.stop().then(() => transport.stop()) };
  };
  const started = await clock.until(Promise.all([start("A"), start("B"), start("C")]));
  const [{ client: ada }, , { client: ben }] = started;
  await clock.advance(3_000);

  sequence.heading("The network separates C from A and B");
  network.partition("C", "A");
  network.partition("C", "B");
  for (const [name, client, side, value] of [
    ["Ada", ada, "A and B", "soup"],
    ["Ben", ben, "C", "tea"],
  ] as const) {
    sequence.message(name, side, `put ${value}`);
    const { kind } = await clock.until(client.put("cart", value, { copies: 1 }));
    assert.equal(kind, "written");
    sequence.message(side, name, kind);
  }
  const read = async (expected: readonly string[]) => {
    sequence.message("Ben", "C", "get");
    const result = await clock.until(ben.get("cart", { copies: 1 }));
    const values = result.values.map(String).toSorted();
    assert.deepEqual(values, expected);
    sequence.message("C", "Ben", values.join(", "));
  };
  await read(["tea"]);

  sequence.heading("The network heals, and the nodes sync");
  network.heal();
  await clock.advance(5_000);
  await read(["soup", "tea"]);
  await clock.until(Promise.all(started.map(({ stop }) => stop())));
  return sequence.draw("The leaderless store accepts writes on both sides of a partition");
}
