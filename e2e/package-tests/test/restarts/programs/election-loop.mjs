// The loop that programs of release 0.1.0 have. It never ends, so it needs `process.exit`.
import { createLocks } from "@quorate/distributed-lock";
import { neverExpiring, ready } from "./drill.mjs";
import { lead } from "./lead.mjs";
import { pool, store } from "./lock-store.mjs";

const locks = createLocks(store, { drainTimeoutMs: 0, ...neverExpiring("ttlMs") });
const election = locks.election("dispatcher");
ready();

process.once("SIGTERM", async () => {
  await locks.stop();
  await store.stop();
  await pool.end();
  process.exit(0);
});
for (;;) await election.run(lead).catch(() => {});
