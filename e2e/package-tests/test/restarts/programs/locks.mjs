import { createLocks } from "@quorate/distributed-lock";
import { load, neverExpiring, ready, work } from "./drill.mjs";
import { pool, store } from "./lock-store.mjs";

const locks = createLocks(store, neverExpiring("ttlMs"));
load([({ id }) => locks.mutex("orders/7").run(({ signal }) => work(id, signal))]);
ready();

process.once("SIGTERM", async () => {
  await locks.stop();
  await store.stop();
  await pool.end();
});
