// Writes stored/ in the current directory: completed ticks and a holder of several permits, in a
// key-value store and in a Redis snapshot.
import { mkdir } from "node:fs/promises";
import { resolve } from "node:path";
import { createLocks } from "@quorate/distributed-lock";
import { createQuorateStore } from "@quorate/distributed-lock/quorate";
import { createRedisStore } from "@quorate/distributed-lock/redis";
import { startServer } from "@quorate/servers";
import { createClient } from "redis";
import { FIFTY_YEARS_MS, openKv } from "../../b963372/writing.mjs";

async function write(store) {
  const locks = createLocks(store, { ttlMs: FIFTY_YEARS_MS });
  for (const tick of [7, "Köln"]) await locks.once("report", tick, () => {});
  await locks.semaphore("gpu", 4).acquire({ permits: 3, metadata: "training" });
}

await mkdir("stored");
const { kv, stop } = await openKv("stored/store");
await write(createQuorateStore(kv));
await stop();

const server = await startServer("redis", (_, port) => ({
  command: ["redis-server", "--bind", "127.0.0.1", "--port", String(port), "--dir", resolve("stored")],
  ready: { says: "Ready to accept" },
}));
try {
  const client = await createClient({ url: `redis://127.0.0.1:${server.port}` }).connect();
  await write(createRedisStore(client));
  await client.sendCommand(["SAVE"]);
} finally {
  await server.stop();
}
process.exit();
