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
load([...callsOf(kitchen), () => kitchen.read((state) => state.size)]);
ready();

process.once("SIGTERM", () => void kitchen.stop());
