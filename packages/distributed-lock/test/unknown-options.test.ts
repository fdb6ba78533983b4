import { startLocalKv } from "@quorate/kv/local";
import { afterAll, expect, it } from "vitest";
import { createLocks, whileLeading } from "../src/index.ts";
import { createMemoryStore } from "../src/memory/index.ts";
import { createPostgresStore } from "../src/postgres/index.ts";
import { createQuorateStore } from "../src/quorate/index.ts";

const TYPO = { typo: true };
const body = () => {};
const local = await startLocalKv();
const kv = await local.client();
const locks = createLocks(createMemoryStore());
const mutex = locks.mutex("m");
const mutexes = locks.mutexes(["a", "b"]);
const { read, write } = locks.readWriteLock("rw");
const semaphore = locks.semaphore("s", 2);
const election = locks.election("e");
const barrier = locks.barrier("b");
afterAll(async () => {
  await locks.stop();
  await local.stop();
});

it("acquire rejects timeoutMs instead of waiting without a limit", async () => {
  const held = await mutex.acquire();
  await expect(mutex.acquire({ timeoutMs: 20 })).rejects.toThrow(/"timeoutMs".* waitMs/);
  await held.release();
});

it("createQuorateStore throws for a client that lacks a method", () => {
  expect(() => createQuorateStore({ range: body, transaction: body })).toThrow("takes a client");
});

it.each([
  ["createLocks", () => createLocks(createMemoryStore(), TYPO)],
  ["createLocks' dependencies", () => createLocks(createMemoryStore(), {}, TYPO)],
  ["createMemoryStore", () => createMemoryStore(TYPO)],
  ["createQuorateStore", () => createQuorateStore(kv, TYPO)],
  ["createQuorateStore's dependencies", () => createQuorateStore(kv, {}, TYPO)],
  ["createPostgresStore", () => createPostgresStore({}, TYPO)],
  ["locks.once", () => locks.once("job", 1, body, TYPO)],
  ["a tick", () => locks.once("job", TYPO, body)],
  ["locks.lastCompletedTick", () => locks.lastCompletedTick("job", TYPO)],
  ["locks.openSession", () => locks.openSession(TYPO)],
  ["mutex.acquire", () => mutex.acquire(TYPO)],
  ["mutex.tryAcquire", () => mutex.tryAcquire(TYPO)],
  ["mutex.run", () => mutex.run(body, TYPO)],
  ["mutex.list", () => mutex.list(TYPO)],
  ["mutex.forceRelease", () => mutex.forceRelease(TYPO)],
  ["mutexes.acquire", () => mutexes.acquire(TYPO)],
  ["mutexes.tryAcquire", () => mutexes.tryAcquire(TYPO)],
  ["mutexes.run", () => mutexes.run(body, TYPO)],
  ["read.acquire", () => read.acquire(TYPO)],
  ["write.acquire", () => write.acquire(TYPO)],
  ["semaphore.acquire", () => semaphore.acquire(TYPO)],
  ["semaphore.tryAcquire", () => semaphore.tryAcquire(TYPO)],
  ["semaphore.run", () => semaphore.run(body, TYPO)],
  ["election.run", () => election.run(body, TYPO)],
  ["election.campaign", () => election.campaign(TYPO)],
  ["election.observe", () => election.observe(TYPO).next()],
  ["whileLeading", () => whileLeading(election, body, TYPO)],
  ["barrier.raise", () => barrier.raise(TYPO)],
  ["barrier.wait", () => barrier.wait(TYPO)],
])("%s throws for an unknown option, and lists the valid ones", async (_, call) => {
  await expect((async () => call())()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(
      /unknown option "[\w.]*typo"; (valid options: |it has no options)/,
    ),
  });
});

it.each([
  ["mutex", ["a"]],
  ["mutexes", [["a"]]],
  ["readWriteLock", ["a"]],
  ["semaphore", ["a", 2]],
  ["election", ["a"]],
  ["barrier", ["a"]],
])("%s rejects options, but not the index that map passes", (method, args) => {
  expect(() => locks[method](...args, { waitMs: 100 })).toThrow(
    `${method} takes no options; pass waitMs`,
  );
  expect(() => locks[method](...args, 0)).not.toThrow();
});
