import { createLocks } from "@quorate/distributed-lock";
import { neverExpiring, ready } from "./drill.mjs";
import { lead } from "./lead.mjs";
import { pool, store } from "./lock-store.mjs";

const locks = createLocks(store, neverExpiring("ttlMs"));
const election = locks.election("dispatcher");
ready();

process.once("SIGTERM", async () => {
  await locks.stop();
  await store.stop();
  await pool.end();
});
await election.run(lead);
