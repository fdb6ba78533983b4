import { createLocks } from "@quorate/distributed-lock";
import { createMemoryStore } from "@quorate/distributed-lock/memory";

const locks = createLocks(createMemoryStore());
const session = await locks.openSession({ ttlMs: 5_000 });
session.onEvent((event) => console.log(event.kind)); // "jeopardy", "safe", "expired"
const held = await locks.mutex("orders/7").acquire({ session });
console.log(session.validUntil === held.validUntil); // true
await session.close(); // releases all that is held under it
await locks.stop();
