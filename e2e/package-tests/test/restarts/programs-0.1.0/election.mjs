import { createLocks } from "@quorate/distributed-lock";
import { neverExpiring, ready } from "../programs/drill.mjs";
import { lead } from "../programs/lead.mjs";
import { pool, store } from "../programs/lock-store.mjs";

const locks = createLocks(store, neverExpiring("ttlMs"));
const election = locks.election("dispatcher");
ready();

process.once("SIGTERM", async () => {
  await locks.stop();
  await store.stop();
  await pool.end();
});
await election.run(lead);
