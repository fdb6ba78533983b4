import { setTimeout as sleep } from "node:timers/promises";
import { createLocks } from "@quorate/distributed-lock";
import { createMemoryStore } from "@quorate/distributed-lock/memory";

const locks = createLocks(createMemoryStore());

function work(name: string): Promise<void> {
  return locks.mutex("orders/7").run(async ({ token, signal }) => {
    console.log(`${name} holds the lock with token ${token}`);
    await sleep(100, undefined, { signal }); // The signal aborts if the lock is lost.
  });
}

await Promise.all([work("first"), work("second")]);
await locks.stop();
