import { closedLoop, type Work } from "@quorate/bench";
import { createLocks } from "@quorate/distributed-lock";
import { createRedisStore } from "@quorate/distributed-lock/redis";
import { hasProgram, startRedis } from "@quorate/servers";
import { Redis } from "ioredis";

/** Acquires and releases a mutex. Redis has no persistence, whose syncs would hide other costs. */
export default async function start(_directory: string, callers: number): Promise<Work> {
  if (!hasProgram("redis-server")) throw new Error("this case needs redis-server on the PATH");
  const { port } = await startRedis(["--appendonly", "no"]);
  const locks = createLocks(createRedisStore(new Redis(port, "127.0.0.1")), { ttlMs: 10_000 });
  const mutex = locks.mutex("accounts/0");
  return closedLoop(callers, async () => (await mutex.acquire()).release());
}
