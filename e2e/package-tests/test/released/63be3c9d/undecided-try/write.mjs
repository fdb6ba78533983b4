// Writes a key-value store with a semaphore of two permits. It has a holder, and a try that stalled
// before it removed its notice.
import { createLocks } from "@quorate/distributed-lock";
import { createQuorateStore } from "@quorate/distributed-lock/quorate";
import { crashPoint, FIFTY_YEARS_MS, openKv } from "../../b963372/writing.mjs";

const { kv, stop } = await openKv("stored/store");
const store = createQuorateStore(kv);
const { reached, hang } = crashPoint();
store.leave = store.leaveAll = hang;
const semaphore = createLocks(store, { ttlMs: FIFTY_YEARS_MS }).semaphore("gpu", 2);
await semaphore.acquire({ metadata: "holder" });
void semaphore.tryAcquire({ metadata: "try" });
await reached;
await stop();
process.exit();
