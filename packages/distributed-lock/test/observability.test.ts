import { renderMetrics } from "@quorate/runtime/metrics";
import { recordLogs, TraceRecorder } from "@quorate/test-kit/trace-recorder";
import { expect, it } from "vitest";
import type { Locks } from "../src/index.ts";
import { SharedReads } from "../src/store/shared-reads.ts";
import { LockWorld, TTL_MS } from "./lock-world.ts";

function setUp() {
  const tracer = new TraceRecorder("lock:wait", "lock:hold");
  const world = new LockWorld();
  const { locks, flaky } = world.process();
  const calls = new Set<string>();
  flaky.fate = (method) => {
    calls.add(`${method} in ${tracer.current}`);
    return "answered";
  };
  return { tracer, world, locks, flaky, calls };
}

const RUNS: Record<string, (locks: Locks, body: () => void) => Promise<unknown>> = {
  mutex: (locks, body) => locks.mutex("a").run(body),
  mutexes: (locks, body) => locks.mutexes(["b", "a"]).run(body),
  read: (locks, body) => locks.readWriteLock("a").read.run(body),
  write: (locks, body) => locks.readWriteLock("a").write.run(body),
  semaphore: (locks, body) => locks.semaphore("a", 2).run(body),
  election: (locks, body) => locks.election("a").run(body),
  once: (locks, body) => locks.once("a", 1, body),
};

it.each(Object.keys(RUNS))("a %s has one wait, and then one hold around its body", async (kind) => {
  const { tracer, world, locks } = setUp();
  let inBody;
  const body = () => void (inBody = tracer.current);
  await world.until(tracer.as("alice", () => RUNS[kind]!(locks, body)));
  expect(inBody).toBe("alice > lock:hold");
  const ended = { details: { name: "a", kind }, ends: 1, failure: undefined };
  expect(tracer.spans).toMatchObject([
    { path: "alice > lock:wait", ...ended },
    { path: "alice > lock:hold", ...ended },
  ]);
});

it("a handle's hold lasts until its release, and a busy lock is no failure", async () => {
  const { tracer, world, locks } = setUp();
  const held = await world.until(locks.mutex("a").tryAcquire());
  expect(await world.until(locks.mutex("a").tryAcquire())).toBeNull();
  expect(tracer.spans.slice(1)).toMatchObject([
    { path: "none > lock:hold", ends: 0 },
    { path: "none > lock:wait", details: { isBusy: true }, ends: 1, failure: undefined },
  ]);
  await world.until(held!.release());
  expect(tracer.spans[1]).toMatchObject({ ends: 1, failure: undefined });
});

it("raising a barrier is a hold, and waiting at it is a wait", async () => {
  const { tracer, world, locks } = setUp();
  await world.until(locks.barrier("a").raise());
  await expect(world.until(locks.barrier("a").wait({ waitMs: 50 }))).rejects.toThrow("timed out");
  expect(tracer.spans.slice(1)).toMatchObject([
    { path: "none > lock:hold", details: { kind: "barrier" } },
    { path: "none > lock:wait", error: { code: "acquire-timeout" } },
  ]);
});

it("joining and leaving are in the caller's trace, and the session is in none", async () => {
  const { tracer, world, locks, calls } = setUp();
  const held = await world.until(tracer.as("alice", () => locks.mutex("a").acquire()));
  const abort = new AbortController();
  const waiting = tracer.as("bob", () => locks.mutex("a").acquire({ signal: abort.signal }));
  await tracer.as("alice", () => world.clock.advance(TTL_MS));
  tracer.as("carol", () => abort.abort());
  await expect(world.until(waiting)).rejects.toThrow("aborted");
  await world.until(tracer.as("alice", () => held.release()));
  expect([...calls].filter((call) => !call.startsWith("whenGone"))).toEqual([
    "openSession in none",
    "join in alice > lock:wait",
    "join in bob > lock:wait",
    "keepAlive in none",
    "leave in bob > lock:wait",
    "leave in alice",
  ]);
});

it("a read that several callers share is in none of their traces", async () => {
  const { tracer, world, locks, calls } = setUp();
  const semaphore = locks.semaphore("a", 2);
  await world.until(semaphore.acquire({ permits: 2 }));
  await world.until(tracer.as("bob", () => semaphore.acquire({ waitMs: 10 }).catch(() => {})));
  expect([...calls].filter((call) => call.startsWith("contenders"))).toEqual([
    "contenders in none",
  ]);

  const reads = new SharedReads();
  const read = () => reads.read("key", async () => tracer.current);
  const readers = ["alice", "bob", "carol"].map((caller) => tracer.as(caller, read));
  expect(await Promise.all(readers)).toEqual(["alice", "none", "none"]);
});

it("lost locks fail their hold once, are counted, and are logged once per session", async () => {
  const { tracer, world, locks, flaky } = setUp();
  const logs = recordLogs();
  await world.until(locks.mutexes(["a", "b"]).acquire());
  flaky.fate = () => "lost";
  await world.clock.advance(2 * TTL_MS);
  expect(tracer.spans[1]).toMatchObject({ failure: "lock-lost", ends: 1 });
  expect(locks.metrics()).toMatchObject({ held: 0, acquired: 2, lost: 2 });
  expect(logs).toMatchObject([{ code: "QUORATE_LOCK_SESSION_LOST", cause: "unreachable" }]);
});

it("metrics count holders, waiters and timeouts, and show the leader", async () => {
  const world = new LockWorld();
  const { locks } = world.process();
  const election = locks.election("a");
  const leadership = await world.until(election.campaign());
  const waiting = locks.mutex("a").acquire({ waitMs: 200 });
  expect(locks.metrics()).toMatchObject({ held: 1, waiting: 1, timeouts: 0 });
  await expect(world.until(waiting)).rejects.toThrow("timed out");
  const text = await renderMetrics({ locks, election });
  expect(text).toContain('quorate_lock_timeouts_total{name="locks"} 1');
  expect(text).toContain('quorate_lock_wait_duration_seconds_sum{name="locks"} 0.2');
  expect(text).toContain('quorate_election_is_leader{name="election"} 1');
  await world.until(election.resign(leadership));
  expect(election.metrics()).toEqual({ isLeader: false });
  expect(locks.metrics()).toMatchObject({ held: 0, lost: 0, holdDuration: { count: 1 } });
});
