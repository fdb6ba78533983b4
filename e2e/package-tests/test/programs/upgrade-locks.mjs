// A process that takes locks on command. locks-upgrade.drill.test.ts bundles it with the sources of
// two releases.
import { createRequire } from "node:module";
import { createLocks } from "@quorate/distributed-lock";
import { createPostgresStore } from "@quorate/distributed-lock/postgres";
import { createRedisStore } from "@quorate/distributed-lock/redis";

const { server, port, clientsFrom } = JSON.parse(process.argv[2]);
const load = createRequire(clientsFrom);
const address = { host: "127.0.0.1", port };
/** Exceeds the test timeout, so that only a notification can wake a waiter. */
const options = { pollMs: 3_600_000 };
const store =
  server === "Redis"
    ? createRedisStore(await load("redis").createClient({ socket: address }).connect(), options)
    : createPostgresStore(new (load("pg").Pool)({ ...address, user: "postgres" }), options);
const locks = createLocks(store, { ttlMs: 600_000 });
const LOCKS = {
  mutex: locks.mutex("mutex"),
  read: locks.readWriteLock("menu").read,
  write: locks.readWriteLock("menu").write,
  semaphore: locks.semaphore("semaphore", 2),
};
const held = [];
let waiting;

const commands = {
  async tryAcquire(kind) {
    const lock = await LOCKS[kind].tryAcquire();
    if (lock) held.push(lock);
    return lock?.token;
  },
  startWaiting: (kind) => void (waiting = LOCKS[kind].run(({ token }) => token)),
  finishWaiting: () => waiting,
  count: async (kind) => (await LOCKS[kind].list()).length,
  releaseAll: async () => void (await Promise.all(held.splice(0).map((lock) => lock.release()))),
};
process.on("message", ({ name, argument }) => {
  void Promise.resolve(commands[name](argument)).then((result) => process.send({ result }));
});
process.on("disconnect", () => process.exit());
process.send({});
