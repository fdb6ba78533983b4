import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { setLogger } from "@quorate/runtime";
import { renderMetrics } from "@quorate/runtime/metrics";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  createPipeline,
  fromArray,
  memoryCheckpoints,
  MemorySink,
  noRestart,
  runPipeline,
} from "../../src/index.ts";

function endedCheckpoints() {
  const ended = [];
  const onEnd = (operation) => ended.push(operation);
  const channel = "tracing:quorate:stream:checkpoint:asyncEnd";
  subscribe(channel, onEnd);
  onTestFinished(() => void unsubscribe(channel, onEnd));
  return ended;
}

function copy(source = fromArray([1, 2, 3])) {
  const pipeline = createPipeline();
  pipeline.from(source).named("input").to(new MemorySink(), "sink");
  return pipeline;
}

function failingStore(failures) {
  const store = memoryCheckpoints();
  return {
    latest: () => store.latest(),
    committing: (id) => store.committing(id),
    save: (checkpoint) =>
      failures-- > 0 ? Promise.reject(new Error("full")) : store.save(checkpoint),
  };
}

test("a run renders its metrics by operator, without undefined watermarks", async () => {
  const run = runPipeline(copy());
  await run.done;
  const text = await renderMetrics({ run });
  expect(text).toContain('quorate_stream_operator_records_in_total{name="run",operator="sink"} 3');
  expect(text).toContain('quorate_stream_checkpoints_completed_total{name="run"} 1');
  expect(text).not.toMatch(/NaN|Inf/);
});

test("each checkpoint is an operation in no trace, and tolerated failures are logged once", async () => {
  const ended = endedCheckpoints();
  const logger = { warn: vi.fn<() => void>(), error: vi.fn<() => void>() };
  setLogger(logger);
  onTestFinished(() => setLogger(undefined));
  const endless = {
    async *open({ signal }) {
      yield { records: [1], position: 1 };
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
    },
  };
  const options = {
    checkpoints: failingStore(2),
    maxFailedCheckpoints: 2,
    checkpointIntervalMs: 1,
    minPauseMs: 0,
  };
  const run = runPipeline(copy(endless), options);
  await vi.waitFor(() => expect(ended.length).toBeGreaterThan(2), { timeout: 30_000 });
  await run.stop();
  expect(ended.slice(0, 3)).toMatchObject([
    { details: { id: 1 }, receivedHeaders: {}, failure: "checkpoint-failed" },
    { details: { id: 2 }, failure: "checkpoint-failed" },
    { details: { id: 3 }, failure: undefined },
  ]);
  expect(logger.warn.mock.calls).toMatchObject([
    [{ code: "QUORATE_STREAM_CHECKPOINT", checkpoint: 1 }, expect.stringContaining("full")],
  ]);
});

test("an idle pipeline publishes no checkpoints, until it has something to store", async () => {
  const ended = endedCheckpoints();
  let resume;
  const source = {
    async *open({ signal }) {
      yield { records: [1], position: 1 };
      await new Promise((resolve) => (resume = resolve));
      yield { records: [2], position: 2 };
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
    },
  };
  const checkpoints = failingStore(0);
  const save = vi.spyOn(checkpoints, "save");
  const run = runPipeline(copy(source), { checkpoints, checkpointIntervalMs: 1, minPauseMs: 0 });
  const completed = async () => (await run.metrics()).checkpoints.completed;
  await expect.poll(completed, { timeout: 30_000 }).toBeGreaterThan(20);
  const savedBefore = save.mock.calls.length;
  resume();
  await expect.poll(() => save.mock.calls.length, { timeout: 30_000 }).toBeGreaterThan(savedBefore);
  await run.stop();
  const saved = save.mock.calls.map(([{ id }]) => id);
  expect(ended.map(({ details }) => details.id)).toEqual(expect.arrayContaining(saved));
  expect(ended.length).toBeLessThanOrEqual(2 * saved.length + 1);
});

test("a checkpoint that fails the run ends once, with the error", async () => {
  const ended = endedCheckpoints();
  const run = runPipeline(copy(), { checkpoints: failingStore(1), restart: noRestart });
  await expect(run.done).rejects.toMatchObject({ code: "checkpoint-failed" });
  expect(ended).toMatchObject([{ error: { code: "checkpoint-failed" } }]);
});
