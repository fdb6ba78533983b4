import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LocalLog } from "@quorate/replication";
import { renderMetrics } from "@quorate/runtime/metrics";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, onTestFinished, test } from "vitest";
import {
  JournalMachine,
  ReplicatedJournal,
  startMaster,
  startWorker,
} from "../src/cluster/index.ts";
import { defineMapJob, startJob, textFiles, textLines } from "../src/index.ts";
import { MemoryDisk } from "../src/testing/index.ts";
import { ToyOutput, toyPlan, toyTasks } from "./cluster/toy-job.ts";

function listen(channel, listener) {
  subscribe(channel, listener);
  onTestFinished(() => void unsubscribe(channel, listener));
}

/** Acts as a tracer whose current span is the operation. Collects the operations that end. */
function tracer() {
  const current = new AsyncLocalStorage();
  onTestFinished(() => current.disable());
  const ended = { job: [], task: [] };
  for (const name of ["job", "task"]) {
    listen(`tracing:quorate:mapreduce:${name}:start`, (operation) => {
      operation.parent = current.getStore();
      operation.scope = (work) => current.run(operation, work);
    });
    listen(`tracing:quorate:mapreduce:${name}:asyncEnd`, (each) => ended[name].push(each));
  }
  return { current, ended };
}

async function cluster(beforeTask) {
  const network = createMemoryNetwork();
  const [first, second] = ["m", "w"].map((name) => network.transport(name));
  for (const transport of [first, second]) await transport.start();
  const output = new ToyOutput();
  const journal = new ReplicatedJournal(new LocalLog(new JournalMachine()), "toy");
  const master = await startMaster(
    { job: "toy", plan: () => toyPlan([[1, 2]], 1), heartbeatMs: 20, deadAfterMs: 60_000 },
    { transport: first, journal, output },
  );
  const worker = await startWorker(
    { masters: ["m"], directory: "/w", slots: 1, heartbeatMs: 20 },
    { transport: second, runTask: toyTasks(output, beforeTask), disk: new MemoryDisk() },
  );
  onTestFinished(async () => {
    for (const each of [worker, master, first, second]) await each.stop();
  });
  return { master, worker };
}

test("a local job's code runs in its task, each task is a child of the job, and the run has metrics", async () => {
  const { current, ended } = tracer();
  const directory = mkdtempSync(join(tmpdir(), "mapreduce-traced-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const input = ["a", "b"].map((name) => join(directory, name));
  for (const path of input) writeFileSync(path, "line\n".repeat(20_000));
  const scopes = new Set();
  const job = defineMapJob({
    name: "copy",
    input: textLines(input),
    map: () => void scopes.add(current.getStore()),
    output: textFiles(),
  });
  const run = startJob(job, { output: join(directory, "out"), splitBytes: 65_536 });
  expect(run.metrics()).toMatchObject({ isRunning: true, maps: { completed: 0 } });
  const { splits } = await run.result;
  expect(splits).toBeGreaterThan(1);
  expect(ended.job).toMatchObject([{ details: { job: "copy" } }]);
  expect([...scopes]).toEqual(ended.task);
  for (const { parent } of ended.task) expect(parent).toBe(ended.job[0]);
  expect(run.metrics()).toMatchObject({ isRunning: false, maps: { completed: splits } });
  expect(await renderMetrics({ run })).toContain('records_in{name="run",phase="map"} 40000');
});

test("a master publishes every attempt as a child of its job, and both sides count them", async () => {
  const { ended } = tracer();
  const { master, worker } = await cluster((name) => {
    if (name === "map-0-0") throw new Error("failed");
  });
  await master.result;
  expect(ended.task).toMatchObject([
    {
      details: { job: "toy", phase: "map", attempt: 1, worker: worker.id },
      failure: "task-failed",
    },
    { details: { phase: "map", attempt: 2 }, failure: undefined },
    { details: { phase: "reduce", attempt: 1 }, failure: undefined },
  ]);
  for (const { parent } of ended.task) expect(parent).toBe(ended.job[0]);
  expect(master.metrics()).toMatchObject({ isRunning: false, workers: 1, failedAttempts: 1 });
  expect(worker.metrics()).toMatchObject({ completedAttempts: 2, failedAttempts: 1 });
  expect(await renderMetrics({ master, worker })).toContain('worker_slots{name="worker"} 1');
});

test("a master that stops ends the operations of its job and its running attempts", async () => {
  const { ended } = tracer();
  let onStarted;
  const started = new Promise((resolve) => (onStarted = resolve));
  const { master } = await cluster(() => new Promise((finish) => onStarted(finish)));
  const finish = await started;
  await master.stop();
  finish();
  expect(ended).toMatchObject({
    job: [{ error: { code: "aborted" } }],
    task: [{ failure: "stopped" }],
  });
});
