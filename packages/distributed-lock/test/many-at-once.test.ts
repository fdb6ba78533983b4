import { describe, expect, it } from "vitest";
import { BatchedReads, SharedReads } from "../src/store/shared-reads.ts";
import { LockWorld } from "./lock-world.ts";

describe("thousands of concurrent callers", () => {
  it("each send one join, although the store needs longer than the timeout for all", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process({ requestTimeoutMs: 1_000 });
    let turn = Promise.resolve();
    flaky.fate = (method) =>
      method === "join" ? (turn = turn.then(() => world.sleep(5))) : "answered";
    const { read } = locks.readWriteLock("menu");
    const all = Promise.all(Array.from({ length: 1_000 }, () => read.acquire()));
    const held = await world.until(all);
    expect(held.every(({ isValid }) => isValid)).toBe(true);
    expect(flaky.calls.filter((call) => call === "join")).toHaveLength(1_000);
  });

  it.each([1_000, 2_100])(
    "can be revoked by token or all together, as %i readers",
    async (count) => {
      const world = new LockWorld();
      const { read, write } = world.process().locks.readWriteLock("menu");
      const held = await world.until(
        Promise.all(Array.from({ length: count }, () => read.acquire())),
      );
      const writing = write.acquire();
      const { token } = held.pop()!;
      expect(await world.until(read.forceRelease({ token }))).toMatchObject([{ token }]);
      const revoked = await world.until(read.forceRelease());
      expect(revoked.map((each) => each.token)).toEqual(held.map((each) => each.token));
      expect((await world.until(writing)).isValid).toBe(true);
    },
  );

  it("do not starve renewals on a store that drops requests that queue for long", async () => {
    const world = new LockWorld();
    const { clock } = world;
    const { locks, flaky } = world.process({ ttlMs: 6_000, requestTimeoutMs: 5_000 });
    let freeAtMs = 0;
    flaky.fate = (method) => {
      if (method !== "join" && method !== "keepAlive") return "answered";
      const queuedMs = Math.max(0, freeAtMs - clock.now());
      if (method === "keepAlive" && queuedMs > 800) {
        return world.sleep(800).then(() => Promise.reject(new Error("queued for too long")));
      }
      freeAtMs = clock.now() + queuedMs + 10;
      return world.sleep(queuedMs + 10);
    };
    const mutex = locks.mutex("crowd");
    const held = await world.until(mutex.acquire());
    const all = Array.from({ length: 3_000 }, () => mutex.acquire().catch(() => {}));
    await world.until(world.sleep(32_000));
    expect(held.isValid).toBe(true);
    expect(flaky.calls.filter((call) => call === "join")).toHaveLength(3_001);
    await expect(world.store.contenders("crowd", 4_000)).resolves.toHaveLength(3_001);
    await locks.stop();
    await Promise.all(all);
  });

  it("share a read that starts after they called", async () => {
    const reads = new SharedReads();
    const answers: ((answer: string) => void)[] = [];
    const ask = (): Promise<string> => new Promise((resolve) => answers.push(resolve));
    const first = reads.read("queue", ask);
    const later = Array.from({ length: 1_000 }, () => reads.read("queue", ask));
    expect(answers).toHaveLength(1);
    answers[0]!("old");
    await expect(first).resolves.toBe("old");
    expect(answers).toHaveLength(2);
    answers[1]!("new");
    expect(new Set(await Promise.all(later))).toEqual(new Set(["new"]));
  });

  it("are batched into a few calls, and each gets its own result", async () => {
    const calls: number[] = [];
    const reads = new BatchedReads<number, number>(100, async (questions) => {
      calls.push(questions.length);
      return questions.map((question) => -question);
    });
    const asked = Array.from({ length: 250 }, (_, at) => at);
    const answers = await Promise.all(asked.map((question) => reads.read(question)));
    expect(answers).toEqual(asked.map((question) => -question));
    expect(calls).toEqual([1, 100, 100, 49]);
  });

  it("fail together with the batch that they wait for, and can retry", async () => {
    const fates = [Promise.reject(new Error("away")), Promise.resolve(["back"])];
    const reads = new BatchedReads<string, string>(1, () => fates.shift()!);
    const asked = ["a", "b", "c"].map((question) => reads.read(question));
    const ends = await Promise.allSettled(asked);
    expect(ends.map(({ status }) => status)).toEqual(Array(3).fill("rejected"));
    await expect(reads.read("d")).resolves.toBe("back");
  });

  it("are not blocked by a read that failed", async () => {
    const reads = new SharedReads();
    const first = reads.read("queue", () => Promise.reject(new Error("away")));
    const next = reads.read("queue", () => Promise.resolve("back"));
    await expect(first).rejects.toThrow("away");
    await expect(next).resolves.toBe("back");
  });
});
