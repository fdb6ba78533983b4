import { createLocks, FencedResource } from "@quorate/distributed-lock";
import { createMemoryStore } from "@quorate/distributed-lock/memory";

const store = createMemoryStore(); // for one process; others for several
const locks = createLocks(store, { ttlMs: 10_000 });
const orders = new FencedResource(); // beside the data, wherever that is

const mutex = locks.mutex("orders/7");
{
  await using held = await mutex.acquire({ waitMs: 1_000, metadata: "courier ada" });
  orders.assertAccepts(held); // refuses whoever held it before
  console.log(`held under token ${held.token}; free now: ${await mutex.tryAcquire()}`);
}

const done = await mutex.run(async ({ signal, token }) => {
  signal.throwIfAborted(); // before each step that must not happen without the lock
  return `done under token ${token}`;
});
console.log(done);
await locks.stop();
