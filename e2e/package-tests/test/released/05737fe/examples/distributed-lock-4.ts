import { createLocks } from "@quorate/distributed-lock";
import { createQuorateStore } from "@quorate/distributed-lock/quorate";
import { startLocalKv } from "@quorate/kv/local"; // in production: createKvClient({ nodes }, …)

await using kv = await startLocalKv();
const store = createQuorateStore(await kv.client());
const locks = createLocks(store, { ttlMs: 10_000 });
await locks.mutex("orders/7").run(({ token }) => console.log(`held under token ${token}`));
console.log(locks.guarantees); // fencing, fifo, quorum
await locks.stop();
await store.close();
