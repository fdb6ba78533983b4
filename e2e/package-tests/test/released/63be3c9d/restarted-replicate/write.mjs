// Writes two nodes that crashed. Their logs have the notice of a restart of `b`, and then a call.
import { cpSync, rmSync } from "node:fs";
import { replicate } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";

const network = createMemoryNetwork();
const peers = ["a:1", "b:1"];
const code = { state: { ids: [] }, actions: { add: (state, id) => state.ids.push(id) } };
const start = (listen) =>
  replicate(
    { ...code, directory: `running/${listen[0]}`, listen, peers },
    { createTransport: (address) => network.transport(address) },
  );
const [a, b] = await Promise.all(peers.map(start));
await a.actions.add(1);
await b.stop();
const { appliedIndex } = a.metrics();
const restarted = await start("b:1");
await restarted.actions.add(2);
cpSync("running", "stored", { recursive: true, filter: (path) => !path.includes(".quorate-lock") });
const { isConfirming, snapshotIndex } = a.metrics();
if (!(isConfirming && snapshotIndex <= appliedIndex)) throw new Error("the notice must be in the log");
await Promise.all([a.stop(), restarted.stop()]);
rmSync("running", { recursive: true });
