import { replicate } from "@quorate/raft";
import { callsOf, counts } from "./counts.mjs";
import { addresses, index, load, neverExpiring, ready, until } from "./drill.mjs";

const kitchen = await replicate({
  ...counts,
  directory: `data-${index}`,
  listen: addresses[index],
  peers: addresses,
  log: neverExpiring("electionTimeoutMs"),
});
await until(() => kitchen.health().isCaughtUp);
const [action, query] = callsOf(kitchen);
const reads = [query, () => kitchen.read((state) => state.size)];
// Every other process only reads, because reads also finish while a stop waits for an action.
load(process.env.START % 2 === 0 ? [action, ...reads] : reads);
ready();

process.once("SIGTERM", () => void kitchen.stop());
