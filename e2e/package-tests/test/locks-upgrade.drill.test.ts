import { rmSync } from "node:fs";
import { join } from "node:path";
import { hasProgram, noPostgres, startPostgres, startRedis } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { bundleBoth, startProcess } from "./two-releases.ts";

const noRedis = hasProgram("redis-server")
  ? undefined
  : "no redis-server (apt-get install redis-server)";

const SERVERS = [
  { server: "Redis", missing: noRedis, start: () => startRedis([]) },
  { server: "PostgreSQL", missing: noPostgres, start: () => startPostgres() },
];

/** The locks that one process takes, and the lock that they block for the other. */
const CONFLICTS = [
  { held: ["mutex"], blocked: "mutex" },
  { held: ["read"], blocked: "write" },
  { held: ["write"], blocked: "read" },
  { held: ["semaphore", "semaphore"], blocked: "semaphore" },
];

describe("locks of the previous release and of the current code", () => {
  let scratch;
  beforeAll(async () => {
    scratch = await bundleBoth("upgrade-locks.mjs");
  });
  afterAll(() => rmSync(scratch, { recursive: true, force: true }));

  test.for(SERVERS)(
    "exclude and wake each other on $server, with increasing tokens",
    async ({ server, missing, start }, { skip }) => {
      skip(missing !== undefined, missing);
      const started = await start();
      onTestFinished(() => started.stop());
      const settings = { server, port: started.port, clientsFrom: import.meta.url };
      const old = await startProcess(join(scratch, "old.mjs"), settings);
      const current = await startProcess(join(scratch, "new.mjs"), settings);
      for (const [holder, waiter] of [
        [old, current],
        [current, old],
      ]) {
        for (const { held, blocked } of CONFLICTS) {
          const tokens = [];
          for (const kind of held) tokens.push(await holder.call("tryAcquire", kind));
          expect(tokens).not.toContain(undefined);
          expect(await waiter.call("tryAcquire", blocked)).toBeUndefined();
          await waiter.call("startWaiting", blocked);
          const count = () => holder.call("count", blocked);
          await expect.poll(count, { timeout: 60_000 }).toBe(held.length + 1);
          await holder.call("releaseAll");
          expect(await waiter.call("finishWaiting")).toBeGreaterThan(tokens.at(-1));
        }
      }
    },
  );
});
