import assert from "node:assert/strict";
import { createRegisterNode } from "@quorate/paxos/register";
import { committed, index, load, ready } from "./drill.mjs";
import { names as members, transport } from "./member-transport.mjs";

const node = createRegisterNode({ members, directory: `data-${index}` }, { transport });
await node.start();
await transport.start();
committed(await node.get("visits", { timeoutMs: 30_000 }));

const numberIn = (bytes) => Number(Buffer.from(bytes ?? "0"));
const addOne = (visits) => Buffer.from(String(numberIn(visits) + 1));
load([
  async ({ lane, count }) => {
    assert.equal(numberIn(committed(await node.update(lane, addOne)).value), count);
  },
  async ({ lane }) => committed(await node.get(lane)),
]);
ready();

process.once("SIGTERM", async () => {
  await node.stop();
  await transport.stop();
});
