import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectKv, startKvNode } from "@quorate/kv";
import { freePort } from "@quorate/servers";
import { describe, expect, it, onTestFinished } from "vitest";
import { createLocks } from "../src/index.ts";
import { createQuorateStore, type QuorateCoordinationStore } from "../src/quorate/index.ts";
import { exitCase } from "./servers/exit-case.ts";
import { onServer } from "./servers/on-server.ts";
import { QUORATE } from "./servers/quorate.ts";

onServer(QUORATE, (bench) => {
  exitCase("kv", () => bench.server.port);

  describe("lock names", () => {
    it("may contain any character, and one may be a prefix of another", async () => {
      const locks = await bench.locks({ ttlMs: 5_000 });
      const names = ["a", "a/x/b", "a%2Fx", "ä 🔒", "left", "../a"];
      const held = await Promise.all(names.map((name) => locks.mutex(name).tryAcquire()));
      expect(held.map((each) => each !== null)).toEqual(names.map(() => true));
      const { store } = await bench.connect();
      const queues = await (store as QuorateCoordinationStore).queues();
      // Locks of earlier tests may still be listed.
      expect(queues.filter((name) => names.includes(name)).toSorted()).toEqual(names.toSorted());
      for (const each of held) await each!.release();
    });
  });
});

it("works with connectKv, and a record survives a node's restart", async () => {
  const directory = await mkdtemp(join(tmpdir(), "locks-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const listen = `127.0.0.1:${await freePort()}`;
  const options = { directory, listen, peers: [listen] };
  await using node = await startKvNode(options);
  expect(() => createQuorateStore(node as never)).toThrow(/connectKv.*not a node from startKvNode/);
  await using client = await connectKv({ nodes: listen, timeoutMs: 30_000 });
  await using store = createQuorateStore(client, { requestTimeoutMs: 30_000 });
  await using locks = createLocks(store, { ttlMs: 60_000, requestTimeoutMs: 30_000 });
  await locks.mutex("job").run(async () => {
    const [holder] = await store.contenders("job", 1);
    expect(await store.writeRecord!(holder!, holder!.token, "done")).toBe("written");
  });
  await locks.stop();
  await node.stop();
  const restarted = await startKvNode(options);
  onTestFinished(() => restarted.stop());
  expect(await store.readRecord!("job")).toBe("done");
  expect(await store.queues()).toEqual([]);
});
