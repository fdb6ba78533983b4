// Locks in a Redis snapshot.
import { mkdir, writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { createRedisStore } from "@quorate/distributed-lock/redis";
import { startServer } from "@quorate/servers";
import { createClient } from "redis";
import { writeLocks } from "../held-locks.mjs";

await mkdir("stored");
const server = await startServer("redis", (_, port) => ({
  command: ["redis-server", "--bind", "127.0.0.1", "--port", String(port), "--dir", resolve("stored")],
  ready: { says: "Ready to accept" },
}));
try {
  const client = await createClient({ url: `redis://127.0.0.1:${server.port}` }).connect();
  await writeFile("stored/locks.json", await writeLocks(createRedisStore(client)));
  await client.sendCommand(["SAVE"]);
  client.destroy();
} finally {
  await server.stop();
}
process.exit();
