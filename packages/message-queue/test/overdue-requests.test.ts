import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it } from "vitest";
import { protocolOf } from "../src/client/leader-link.ts";
import { connectMessageQueue } from "../src/index.ts";
import { pack, unpack } from "../src/packing.ts";
import { never, virtualQueue } from "./worker-fixtures.ts";

it.each([
  ["leaves a slow node that has stepped down", { a: "b" }, "b", 6_100],
  ["leaves a slow node when another one leads", { b: "b" }, "b", 6_100],
  ["waits for a slow leader, whatever a stale follower says", { a: "a", b: "c" }, "a", 20_100],
])("a call %s", async (_title, leaders, responder, withinMs) => {
  const clock = new VirtualClock();
  const env = { clock, random: seededRandom(1) };
  const network = createMemoryNetwork({}, env);
  for (const [name, delayMs] of Object.entries({ a: 20_000, b: 0 })) {
    const node = network.transport(name);
    await node.start();
    node.onRequest(protocolOf("queue"), async (_from, request) => {
      if (request.length === 0) return leaders[name] ? pack({ leader: leaders[name] }) : never();
      await new Promise((resolve) => clock.setTimer(delayMs, resolve));
      return pack({ value: [name], leader: name });
    });
  }
  const transport = network.transport("client");
  await transport.start();
  const client = connectMessageQueue({ nodes: ["a", "b"] }, { ...env, transport });
  expect(await clock.until(client.groups())).toEqual([responder]);
  expect(clock.now()).toBeLessThan(withinMs);
});

it("a node names its leader in response to an empty request", async () => {
  const { connect, run } = await virtualQueue();
  const { transport } = await connect();
  const response = await run(transport.request("n1", protocolOf("queue"), new Uint8Array()));
  expect(unpack(response)).toMatchObject({ leader: "n1" });
});
