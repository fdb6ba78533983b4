import { setLogger } from "@quorate/runtime";
import { renderMetrics } from "@quorate/runtime/metrics";
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { expect, onTestFinished, test, vi } from "vitest";
import { threeNodes, until, upTo } from "./fixtures.ts";
import { never, virtualQueue } from "./worker-fixtures.ts";

const TRACE = { traceparent: "parent", tracestate: "state" };

function listen(channel, listener) {
  subscribe(channel, listener);
  onTestFinished(() => void unsubscribe(channel, listener));
}

/** Acts as a tracer whose current span is the operation. Collects the operations that end. */
function tracer() {
  const current = new AsyncLocalStorage();
  onTestFinished(() => current.disable());
  const ended = { publish: [], job: [] };
  listen("quorate:context", (change) => (change.scope = (work) => current.run(undefined, work)));
  for (const name of ["publish", "job"]) {
    listen(`tracing:quorate:queue:${name}:start`, (operation) => {
      operation.scope = (work) => current.run(operation, work);
      operation.headers = TRACE;
    });
    listen(`tracing:quorate:queue:${name}:asyncEnd`, (operation) => ended[name].push(operation));
  }
  return { current, ended };
}

const fail = () => {
  throw new Error("failed");
};

test("a publisher's trace reaches every attempt, through a delay, a retry and a dead letter", async () => {
  const { current, ended } = tracer();
  const { clock, queue, connect, publish, run } = await virtualQueue();
  const scopes = [];
  await publish([1], { key: "k", delayMs: 100 });
  (await connect()).work({ attempts: 2, backoffMs: 10 }, () => {
    if (scopes.push(current.getStore()) < 3) fail();
  });
  await clock.advance(2_000);
  await run(queue.topic("t").deadLetters().retry("all"));
  await clock.advance(2_000);

  const job = { topic: "t", group: "g", key: "k", partition: 0 };
  expect(ended.job).toMatchObject([
    { details: { ...job, offset: 0, attempt: 1 }, error: { message: "failed" } },
    { details: { ...job, offset: 0, attempt: 2 }, error: { message: "failed" } },
    { details: { ...job, offset: 1, attempt: 1 } },
  ]);
  for (const { receivedHeaders } of ended.job) expect(receivedHeaders).toMatchObject(TRACE);
  expect(scopes).toEqual(ended.job);
  expect(ended.publish.map(({ details }) => details)).toEqual([
    { topic: "t", key: "k", count: 1 },
    { topic: "t", key: undefined, count: 1 },
  ]);
});

test("trace headers replace no header, and make no message or batch too large", async () => {
  tracer();
  const { queue, publish, run } = await virtualQueue({ maxMessageBytes: 300 });
  await publish([0], { headers: { traceparent: "own" } });
  const values = [...upTo(20), "x".repeat(220)];
  expect((await publish(values)).map(({ kind }) => kind)).toEqual(values.map(() => "committed"));
  const headers = [];
  const read = async () => {
    for await (const message of queue.topic("t").read()) headers.push(message.headers);
  };
  await run(read());
  expect(headers).toEqual([{ traceparent: "own" }, ...upTo(20).map(() => TRACE), {}]);
});

test("a job that forwards its headers links the next job to its own publish", async () => {
  let publishes = 0;
  listen("tracing:quorate:queue:publish:start", (operation) => {
    operation.headers = { traceparent: `publish ${++publishes}` };
  });
  listen("tracing:quorate:queue:job:start", () => {});
  const { clock, connect, publish } = await virtualQueue();
  const app = await connect();
  const received = [];
  await publish([1], { headers: { own: "x" } });
  app.work({}, async ({ value, headers }) => {
    received.push(headers);
    if (value === 1) await app.client.topic("t").publish({ value: 2, headers });
  });
  await clock.advance(2_000);
  expect(received).toEqual([1, 2].map((at) => ({ traceparent: `publish ${at}`, own: "x" })));
});

test("batches, heartbeats and fetches belong to no trace", async () => {
  const { current } = tracer();
  const { clock, connect, run } = await virtualQueue();
  const app = await connect();
  const contexts = new Set();
  app.rewrite = (argument) => (contexts.add(current.getStore()), argument);
  const topic = app.client.topic("t");
  await current.run("request", () => {
    app.work({}, () => {});
    return run(Promise.all([topic.subscribe({ group: "s" }).next(), topic.publish({ value: 1 })]));
  });
  await clock.advance(2_000);
  expect([...contexts]).toEqual([undefined]);
});

test("a rejected publish and a timed-out attempt end their operations as failures", async () => {
  const { ended } = tracer();
  const { clock, connect, publish, run } = await virtualQueue();
  const app = await connect();
  await publish([1]);
  app.work({ timeoutMs: 10, attempts: 1 }, never);
  await clock.advance(1_000);
  app.isCutOff = true;
  await run(app.client.topic("t").publish({ value: 2 }));
  expect(ended.job).toMatchObject([{ error: { name: "TimeoutError" } }]);
  expect(ended.publish.map(({ failure }) => failure)).toEqual([undefined, "unavailable"]);
  expect(app.client.metrics()).toMatchObject({ publishRejections: 1, publishPendingBytes: 0 });
});

test("metrics count a worker's attempts, a client's messages and the jobs by state", async () => {
  const { clock, queue, connect, publish, run } = await virtualQueue({ groups: ["idle"] });
  await publish(["ok", "bad", "bad", "slow"]);
  await publish(["later", "later"], { delayMs: 1e6, jobId: "a" });
  const worker = (await connect()).work(
    { attempts: 2, backoffMs: 1, concurrency: 2 },
    ({ value }) => (value === "bad" ? fail() : value === "slow" && never()),
  );
  await clock.advance(1_000);
  const letters = queue.topic("t").deadLetters();
  await run(letters.discard((await run(letters.list().next())).value.id));
  const counts = { active: 1, completed: 1, failed: 4, retried: 2, deadLettered: 2 };
  expect(worker.metrics()).toMatchObject({ ...counts, attemptDuration: { count: 5 } });
  expect(queue.metrics()).toMatchObject({ published: 5, publishDuplicates: 1, problems: 0 });
  for (const value of Object.values(queue.metrics())) expect(value).toBeTypeOf("number");

  await renderMetrics({ queue });
  await clock.advance(100);
  expect((await renderMetrics({ queue, worker })).split("\n")).toEqual(
    expect.arrayContaining([
      'quorate_queue_jobs{name="queue",topic="t",group="g",state="waiting"} 0',
      'quorate_queue_jobs{name="queue",topic="t",group="g",state="running"} 1',
      'quorate_queue_jobs{name="queue",topic="t",group="g",state="delayed"} 1',
      'quorate_queue_jobs{name="queue",topic="t",group="idle",state="waiting"} 4',
      'quorate_queue_jobs{name="queue",topic="t",group="idle",state="delayed"} 1',
      'quorate_queue_dead_letters{name="queue",topic="t"} 1',
      'quorate_queue_worker_is_connected{name="worker",topic="t",group="g"} 1',
    ]),
  );
});

test("only the leader reports job counts, so a sum over the nodes is correct", async () => {
  const { nodes, leader } = await threeNodes();
  await nodes[0].queue.createTopic("t", { groups: ["g"] });
  const sources = Object.fromEntries(nodes.map(({ name, queue }) => [name, queue]));
  await until(async () => {
    const lines = (await renderMetrics(sources)).match(/^.*state="waiting".*$/gm);
    expect(lines).toEqual([expect.stringContaining(`name="${(await leader()).name}"`)]);
  });
});

test("without onWarning, failed jobs go to the logger with their location and error", async () => {
  const logger = { warn: vi.fn<() => void>(), error: vi.fn<() => void>() };
  setLogger(logger);
  onTestFinished(() => setLogger(undefined));
  const { clock, connect, publish } = await virtualQueue();
  await publish([1]);
  (await connect()).work({ attempts: 2, backoffMs: 1, onWarning: undefined }, fail);
  await clock.advance(1_000);
  const job = { topic: "t", group: "g", partition: 0, offset: 0, err: new Error("failed") };
  expect([...logger.warn.mock.calls, ...logger.error.mock.calls]).toEqual([
    [{ ...job, code: "QUORATE_JOB_RETRY", attempt: 1 }, expect.any(String)],
    [{ ...job, code: "QUORATE_JOB_DEAD_LETTERED", attempt: 2 }, expect.any(String)],
  ]);
});
