import { seededRandom } from "@quorate/runtime";
import { mayHaveBeenApplied } from "@quorate/runtime/errors";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it } from "vitest";
import { protocolOf } from "../src/client/leader-link.ts";
import { connectMessageQueue } from "../src/index.ts";
import { pack } from "../src/packing.ts";

it.each([
  ["unknown", true],
  ["not-leader", false],
])("a rejected retry keeps the doubt of the attempt before it: %s", async (first, answer) => {
  const clock = new VirtualClock();
  const env = { clock, random: seededRandom(1) };
  const network = createMemoryNetwork({}, env);
  const [node, transport] = [network.transport("a"), network.transport("client")];
  await Promise.all([node.start(), transport.start()]);
  const codes = [first, "unknown-group"];
  node.onRequest(protocolOf("queue"), () =>
    pack({ refusal: { code: codes.shift(), message: "" }, leader: "a" }),
  );
  const client = connectMessageQueue({ nodes: ["a"] }, { ...env, transport });
  const error = await clock.until(client.deleteGroup("g").catch((thrown) => thrown));
  expect(error.code).toBe("unknown-group");
  expect(mayHaveBeenApplied(error)).toBe(answer);
});
