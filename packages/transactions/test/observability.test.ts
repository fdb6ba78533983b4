import { pause } from "@quorate/runtime";
import { renderMetrics } from "@quorate/runtime/metrics";
import { VirtualClock } from "@quorate/runtime/testing";
import { recordLogs, TraceRecorder } from "@quorate/test-kit/trace-recorder";
import { expect, it } from "vitest";
import { StepRefusedError, createTransactions, type PreparedBranch } from "../src/index.ts";
import { ConnectionSource } from "../src/sql/connection-source.ts";
import { memoryDecisions } from "./memory-decisions.ts";

const CONFLICT = new Error("conflict");

function setUp(inDoubt = async (): Promise<PreparedBranch[]> => []) {
  const tracer = new TraceRecorder("transaction:run", "saga:run", "saga:step");
  const logs = recordLogs();
  const clock = new VirtualClock();
  const db = {
    check: async () => {},
    begin: async () => ({ prepare: async () => {}, rollback: async () => {} }),
    handle: () => ({}),
    finish: async () => {},
    inDoubt,
    isConflict: (error: unknown) => error === CONFLICT,
  };
  const decisions = memoryDecisions(clock);
  const tx = createTransactions({ name: "shop", decisions, participants: { db } }, { clock });
  return { tracer, logs, clock, decisions, tx };
}

it("a transaction is one operation with all its attempts, which fails if it is rejected", async () => {
  const { tracer, clock, tx } = setUp();
  let calls = 0;
  const work = async () => {
    if (++calls === 1) throw CONFLICT;
    return tracer.current;
  };
  const outcome = await clock.until(tracer.as("alice", () => tx.run(work, { retries: 1 })));
  expect(outcome).toMatchObject({ value: "alice > transaction:run" });
  await clock.until(tx.run(() => Promise.reject(new Error("no"))));
  expect(tracer.spans).toMatchObject([
    { details: { attempts: 2 }, failure: undefined, ends: 1 },
    { details: { attempts: 1 }, failure: "rejected", ends: 1 },
  ]);
  expect(tx.metrics()).toMatchObject({ running: 0, committed: 1, rejected: 1, retries: 1 });
});

it("each attempt of a step or compensation is an operation inside its saga's", async () => {
  const { tracer, clock, tx } = setUp();
  const seen: string[] = [];
  const compensate = () => {
    if (seen.push(tracer.current) === 1) throw new Error("busy");
  };
  const order = tx.saga("order", (steps) =>
    steps
      .step("reserve", { run: () => {}, compensate })
      .step("pay", { run: () => Promise.reject(new StepRefusedError("declined")) }),
  );
  await clock.until(tracer.as("alice", () => order.run("7", {})));
  expect(new Set(seen)).toEqual(new Set(["alice > saga:run > saga:step"]));
  expect(tracer.spans).toMatchObject([
    { details: { saga: "order", id: "7" }, failure: "undone", ends: 1 },
    { details: { step: "reserve", isCompensation: false, attempt: 1 } },
    { details: { step: "pay" }, error: { message: "declined" } },
    { details: { step: "reserve", isCompensation: true, attempt: 1 }, error: { message: "busy" } },
    { details: { step: "reserve", isCompensation: true, attempt: 2 }, ends: 1 },
  ]);
  expect(order.metrics()).toMatchObject({ running: 0, undone: 1, stepFailures: 2 });
  expect(await renderMetrics({ tx })).toContain(
    'quorate_saga_undone_total{name="tx",saga="order"} 1',
  );
});

it("the renewal of a saga's claim belongs to no trace", async () => {
  const { tracer, clock, decisions, tx } = setUp();
  const decide = decisions.decide.bind(decisions);
  const renewals = new Set<string>();
  const run = async () => {
    decisions.decide = (...values) => (renewals.add(tracer.current), decide(...values));
    await pause(clock, 60_000);
    decisions.decide = decide;
  };
  const slow = tx.saga("slow", (steps) => steps.step("wait", { run }));
  await tracer.as("alice", () => clock.until(slow.run("7", {})));
  expect([...renewals]).toEqual(["none"]);
});

it("recovery belongs to no trace, and reports its oldest branch and its failures", async () => {
  const polls: string[] = [];
  const { tracer, logs, clock, tx } = setUp(async () => {
    if (polls.push(tracer.current) > 2) throw new Error("down");
    return [{ name: "unknown", ageMs: 2_000 }];
  });
  await tracer.as("alice", () => tx.start());
  await clock.advance(30_000);
  await clock.until(tx.stop());
  expect(new Set(polls)).toEqual(new Set(["none"]));
  expect(tx.metrics().oldestPreparedMs).toBe(2_000);
  expect(tx.metrics().backgroundFailures).toBeGreaterThan(1);
  expect(logs).toMatchObject([{ coordinator: "shop", err: { message: "down" } }]);
});

it("a call that waited for a connection stays in its own trace", async () => {
  const tracer = new TraceRecorder();
  const borrow = async () => ({ connection: {}, release: () => {} });
  const source = new ConnectionSource({ borrow }, new VirtualClock());
  const first = tracer.as("alice", () => source.acquire("work"));
  const call = tracer.as("bob", () => source.use("control", async () => tracer.current));
  expect(await call).toBe("bob");
  (await first).release(false);
});
