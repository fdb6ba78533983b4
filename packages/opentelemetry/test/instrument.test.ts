import { context, metrics, propagation, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { setLogger } from "@quorate/runtime";
import { OperationChannel, outsideTraces } from "@quorate/runtime/tracing/internal";
import { expect, it, onTestFinished, vi } from "vitest";
import { CONVENTIONS } from "../src/conventions.ts";
import { instrument } from "../src/index.ts";
import { ownSpan, startSdk } from "./sdk.ts";

const run = (name, details, work = async () => {}, receivedHeaders?) =>
  new OperationChannel(name).trace(details, work, receivedHeaders);
const GET = { operation: "get", store: undefined, key: "user/ada" };
const JOB = { topic: "mail", group: "mailers", partition: 0, offset: 7, attempt: 1 };
const failing = () => Promise.reject(Object.assign(new Error("user/ada"), { code: "timeout" }));

it("an operation outside any trace is measured, and has a span only on request", async () => {
  const sdk = startSdk();
  await run("kv:call", GET);
  expect(sdk.spans()).toEqual([]);
  const [point, ...others] = await sdk.points("db.client.operation.duration");
  expect(others).toEqual([]);
  expect(point.value.count).toBe(1);
  expect(point.attributes).toStrictEqual({
    "db.system.name": "quorate",
    "db.operation.name": "get",
  });

  const undo = instrument({ requireParentSpan: false });
  await run("kv:call", GET);
  undo();
  expect(sdk.spans().map(({ name }) => name)).toEqual(["get"]);
});

it("by default, a span has the code of an error, and neither a key nor a message", async () => {
  const sdk = startSdk();
  await sdk.request(() => run("kv:call", GET, failing).catch(() => {}));
  const [{ attributes, events, status }] = sdk.named("get");
  expect(attributes["error.type"]).toBe("timeout");
  expect(status.code).toBe(SpanStatusCode.ERROR);
  expect(JSON.stringify([attributes, events, status])).not.toContain("ada");
});

it("records keys and messages on request, and never in a metric", async () => {
  const sdk = startSdk({ recordKeys: true, recordErrorMessages: true });
  await sdk.request(() => run("kv:call", GET, failing).catch(() => {}));
  const [{ attributes, status }] = sdk.named("get");
  expect([attributes["quorate.key"], status.message]).toEqual(["user/ada", "user/ada"]);
  expect(JSON.stringify(await sdk.points("db.client.operation.duration"))).not.toContain("ada");
});

it("each attempt of a job is its own trace, linked to the publish", async () => {
  const sdk = startSdk();
  let headers;
  await sdk.request(async () => {
    headers = await run("queue:publish", { topic: "mail", count: 1 }, async (op) => op.headers);
    for (const attempt of [1, 2]) {
      await run("queue:job", { ...JOB, attempt }, async () => ownSpan("send"), headers);
    }
  });
  const [publish] = sdk.named("publish mail");
  const attempts = sdk.named("process mail");
  expect(new Set([publish, ...attempts].map((span) => span.spanContext().traceId)).size).toBe(3);
  for (const attempt of attempts) {
    expect(attempt.links.map((link) => link.context.spanId)).toEqual([
      publish.spanContext().spanId,
    ]);
    expect(sdk.tree(attempt.spanContext().spanId)).toEqual([["send"]]);
  }
});

it("an HTTP request has one server span and one measurement, even if HTTP is instrumented", async () => {
  const sdk = startSdk();
  const serve = async (operation) => {
    Object.assign(operation.details, { route: "/a/:id", status: 503 });
    operation.failure = "503";
  };
  const request = () =>
    run("http:request", { method: "PUT", scheme: "http", path: "/a/1" }, serve, {});
  await request();
  await sdk.request(request);
  expect(sdk.named("PUT /a/:id").map(({ kind }) => kind)).toEqual([
    SpanKind.SERVER,
    SpanKind.INTERNAL,
  ]);
  const [point] = await sdk.points("http.server.request.duration");
  expect([point.value.count, point.attributes["error.type"]]).toEqual([1, "503"]);
});

it("work that starts outside traces has no active span", async () => {
  const sdk = startSdk();
  let active = "unset";
  await sdk.request(() => outsideTraces(async () => (active = trace.getActiveSpan())));
  expect(active).toBeUndefined();
});

it("records nothing after it was undone", async () => {
  const sdk = startSdk();
  sdk.undo();
  await sdk.request(() => run("kv:call", GET));
  expect(sdk.named("get")).toEqual([]);
});

const broken = () => {
  throw new Error("broken");
};
const spanPrototype = () => Object.getPrototypeOf(trace.getTracer("test").startSpan("any"));

it.each([
  ["getTracer", () => trace],
  ["getMeterProvider", () => metrics],
  ["inject", () => propagation],
  ["extract", () => propagation],
  ["active", () => context],
  ["with", () => context],
  ["end", spanPrototype],
])(
  "if the SDK's %s and the logger throw, every operation runs once and keeps its outcome",
  async (method, owner) => {
    startSdk({ requireParentSpan: false });
    onTestFinished(() => (setLogger(undefined), void vi.restoreAllMocks()));
    const warned = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    setLogger({ warn: broken, error: broken });
    vi.spyOn(owner(), method).mockImplementation(broken);
    for (const name of Object.keys(CONVENTIONS)) {
      let runs = 0;
      const work = () => outsideTraces(async () => ++runs);
      expect(await run(name, { protocol: "greet" }, work, {})).toBe(1);
      await expect(run(name, { protocol: "greet" }, failing, {})).rejects.toThrow("user/ada");
      expect(runs).toBe(1);
    }
    const messages = warned.mock.calls.map(([message]) => message);
    expect(messages[0]).toContain("broken");
    expect(messages).toEqual([...new Set(messages)]);
  },
);

it.each([42, null, {}, 1n, Symbol("key")])("a span leaves out the invalid key %s", async (key) => {
  const sdk = startSdk({ recordKeys: true });
  await run("queue:publish", { topic: "mail", key, jobId: "welcome", count: 1 });
  const [{ attributes }] = sdk.named("publish mail");
  expect([attributes["quorate.key"], attributes["quorate.job.id"]]).toEqual([undefined, "welcome"]);
});

it.each([
  ["quorate/raft@ID/read-index", "quorate/raft/read-index"],
  ["quorate/paxos@ID/forward", "quorate/paxos/forward"],
  ["quorate/paxos/ID/admission", "quorate/paxos/admission"],
  ["quorate/paxos/register/ID/members", "quorate/paxos/register/members"],
])(
  "by default, keys, groups, jobs and clients add no series for the protocol %s",
  async (protocol, method) => {
    const sdk = startSdk({ requireParentSpan: false, recordKeys: true });
    const unbounded = "key name id jobId job peer node group path endpoint host worker offset task";
    for (const [name, { metric }] of Object.entries(CONVENTIONS)) {
      for (const id of ["a", "b.1", "c-2"]) {
        await run(name, {
          ...Object.fromEntries(unbounded.split(" ").map((field) => [field, id])),
          ...(name === "queue:job" && { group: "mailers" }),
          protocol: protocol.replace("ID", id),
        });
      }
      expect([name, (await sdk.points(metric[0])).length]).toEqual([name, 1]);
    }
    expect(sdk.named(method)[1].attributes["quorate.log.group"]).toBe("b.1");
  },
);

it.each([
  ["transport:request", "rpc.method"],
  ["transport:handle", "rpc.method"],
  ["mapreduce:job", "quorate.mapreduce.job"],
  ["mapreduce:task", "quorate.mapreduce.job"],
])("without lowCardinality, the metric of %s has the whole name in %s", async (name, label) => {
  const sdk = startSdk({ lowCardinality: false });
  const value = "quorate/raft@g1/read-index";
  await run(name, { protocol: value, job: value });
  const [point] = await sdk.points(CONVENTIONS[name].metric[0]);
  expect(point.attributes[label]).toBe(value);
});

it("an unknown option throws, and the error lists the valid ones", () => {
  expect(() => instrument({ recordKey: true })).toThrow(
    /unknown option "recordKey"; valid options: .*recordKeys/,
  );
});
