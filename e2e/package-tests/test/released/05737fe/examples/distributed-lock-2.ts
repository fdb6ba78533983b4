import { createLocks } from "@quorate/distributed-lock";
import { createMemoryStore } from "@quorate/distributed-lock/memory";

const locks = createLocks(createMemoryStore());

const { read, write } = locks.readWriteLock("menu");
const readers = [await read.acquire(), await read.acquire()];
console.log(await write.tryAcquire()); // null
for (const reader of readers) await reader.release();

const ovens = locks.semaphore("ovens", 2);
await ovens.run(async () => console.log((await ovens.list()).length)); // 1

const election = locks.election("dispatcher");
const leadership = await election.campaign({ metadata: "10.0.0.1:80" });
for await (const leader of election.observe()) {
  console.log(leader?.metadata); // and again when it changes
  break;
}
await election.resign(leadership);

const barrier = locks.barrier("migration");
const raised = await barrier.raise();
const through = barrier.wait().then(() => console.log("through"));
await raised.release();
await through;
await locks.stop();
