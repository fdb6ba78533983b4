import { startKvNode } from "@quorate/kv";
import { addresses, index, neverExpiring, ready, until } from "./drill.mjs";

const node = await startKvNode({
  directory: `data-${index}`,
  listen: addresses[index],
  peers: addresses,
  log: neverExpiring("electionTimeoutMs"),
});
await until(() => node.health().isCaughtUp);
ready();

process.once("SIGTERM", () => void node.stop());
