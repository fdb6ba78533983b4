import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { renderMetrics } from "@quorate/runtime/metrics";
import { VirtualClock } from "@quorate/runtime/testing";
import { recordLogs, TraceRecorder } from "@quorate/test-kit/trace-recorder";
import { Agent, request } from "undici";
import { describe, expect, it, onTestFinished } from "vitest";
import { resolveEndpoints } from "../src/dns/index.ts";
import { createProxyHandler } from "../src/http/index.ts";
import { createLoadBalancer, SUCCESS } from "../src/index.ts";
import { balance, createBalancedDispatcher } from "../src/undici/index.ts";
import { proxied, rawResponse, SWITCHED, UPGRADE } from "./http/proxied.ts";
import { FakeBalancer } from "./undici/fake-balancer.ts";
import { serve } from "./undici/test-server.ts";

const endpoints = ["a", "b"].map((id) => ({ id, host: "127.0.0.1", port: 80 }));

describe("execute", () => {
  it("runs each attempt in its own caller's trace, also after the pending queue", async () => {
    const tracer = new TraceRecorder("balancer:attempt");
    const balancer = createLoadBalancer({ endpoints, concurrency: { limit: 1 } });
    const call = async (_: unknown, { number }: { number: number }) => {
      if (number === 1) throw Object.assign(new Error("busy"), { status: 503 });
      return tracer.current;
    };
    const results = ["alice", "bob"].map((caller) =>
      tracer.as(caller, () => balancer.execute(call, { idempotent: true })),
    );
    expect(await Promise.all(results)).toEqual([
      "alice > balancer:attempt",
      "bob > balancer:attempt",
    ]);
    expect(tracer.spans.filter(({ path }) => path.startsWith("bob"))).toMatchObject([
      { details: { host: "127.0.0.1", port: 80, attempt: 1 }, failure: "503", ends: 1 },
      { details: { attempt: 2 }, failure: undefined, ends: 1 },
    ]);
  });

  it("marks the attempt that loses to a hedge as cancelled, not as failed", async () => {
    const clock = new VirtualClock();
    const balancer = createLoadBalancer({ endpoints, hedge: {} }, { clock });
    for (let sample = 0; sample < 20; sample++) balancer.pick().done(SUCCESS);
    const tracer = new TraceRecorder("balancer:attempt");
    const result = tracer.as("alice", () =>
      balancer.execute(async (_, { isHedge }) => isHedge || new Promise(() => {}), {
        idempotent: true,
      }),
    );
    await clock.until(result);
    const ended = { path: "alice > balancer:attempt", failure: undefined, ends: 1 };
    expect(tracer.spans).toMatchObject([
      { ...ended, details: { isHedge: false, isCancelled: true } },
      { ...ended, details: { isHedge: true } },
    ]);
  });
});

it("health checks belong to no trace", async () => {
  const tracer = new TraceRecorder();
  const clock = new VirtualClock();
  const seen = new Set<string>();
  const check = async () => void seen.add(tracer.current);
  await using balancer = createLoadBalancer({ endpoints, healthCheck: { check } }, { clock });
  await tracer.as("alice", () => balancer.start().then(() => clock.advance(10_000)));
  expect([...seen]).toEqual(["none"]);
});

describe.each([false, true])("HTTP attempts, with instrumented undici: %s", (isInstrumented) => {
  const incoming = { Traceparent: "client", tracestate: "a=1", "x-id": "7" };

  /** Starts an endpoint that fails and one that succeeds, which record their trace headers. */
  async function setUp() {
    const tracer = new TraceRecorder("balancer:attempt");
    tracer.onStart = (span) =>
      (span.headers = { traceparent: `${span.path} ${String(span.details["attempt"])}` });
    // Like @opentelemetry/instrumentation-undici, this appends a header from the current context.
    const instrument = ({ request: created }: any) => {
      if (tracer.current.endsWith("attempt"))
        created.addHeader("traceparent", `${tracer.current} > undici`);
    };
    if (isInstrumented) subscribe("undici:request:create", instrument);
    onTestFinished(() => void unsubscribe("undici:request:create", instrument));
    const received: string[] = [];
    const servers = await Promise.all(
      [503, 200].map((status) =>
        serve(({ headers }, response) => {
          received.push(
            ["traceparent", "tracestate", "x-id"].map((name) => String(headers[name])).join("; "),
          );
          response.writeHead(status).end();
        }),
      ),
    );
    return { tracer, received, servers, ports: servers.map(({ port }) => port) };
  }
  const expected = (caller: string) =>
    [1, 2].map(
      (n) => `${caller} > balancer:attempt ${isInstrumented ? "> undici" : n}; undefined; 7`,
    );

  it("the dispatcher sends one traceparent, for any form of headers and from a pool's queue", async () => {
    const { tracer, received, ports } = await setUp();
    const fake = Object.assign(new FakeBalancer(ports), { retriesLeft: Infinity });
    await using dispatcher = createBalancedDispatcher(fake.balancer, {
      origins: ["http://service"],
      pool: { connections: 1 },
    });
    const pairs = Object.entries(incoming);
    const forms = { list: pairs.flat(), map: new Map(pairs), object: incoming };
    const responses = Object.entries(forms).map(([caller, headers]) =>
      tracer.as(caller, async () =>
        (await request("http://service", { dispatcher, headers })).body.text(),
      ),
    );
    await Promise.all(responses);
    expect(received.toSorted()).toEqual(Object.keys(forms).flatMap(expected));
    expect(tracer.spans.map(({ failure, ends }) => `${failure} ${ends}`).toSorted()).toEqual(
      ["503 1", "undefined 1"].flatMap((each) => [each, each, each]),
    );
  });

  it("an interceptor below balance still receives an object of headers", async () => {
    const { tracer, received, ports } = await setUp();
    const fake = Object.assign(new FakeBalancer(ports), { retriesLeft: Infinity });
    const agent = new Agent();
    onTestFinished(() => agent.close());
    const dispatcher = agent.compose(
      (dispatch) => (options, handler) =>
        dispatch({ ...options, headers: { ...(options.headers as object), "x-id": "7" } }, handler),
      balance(fake.balancer, { origins: ["http://service"] }),
    );
    await (await tracer.as("alice", () => request("http://service", { dispatcher }))).body.text();
    expect(received).toEqual(expected("alice"));
  });

  it("the proxy replaces the client's trace context only if the operation has headers", async () => {
    const { tracer, received, ports } = await setUp();
    const { fake, front } = await proxied(ports);
    fake.retriesLeft = Infinity;
    const send = async () => (await request(front.url, { headers: incoming })).body.text();
    await send();
    expect(received.splice(0)).toEqual(expected("none"));
    tracer.onStart = () => {};
    await send();
    const parent = isInstrumented ? "none > balancer:attempt > undici" : "client";
    expect(received).toEqual([`${parent}; a=1; 7`, `${parent}; a=1; 7`]);
  });
});

it("the attempt of an upgrade ends with its handshake", async () => {
  const tracer = new TraceRecorder("balancer:attempt");
  const { server, port } = await serve(() => {});
  server.on("upgrade", (_, socket) => socket.end(SWITCHED));
  await rawResponse((await proxied([port])).front.port, UPGRADE);
  expect(tracer.spans).toMatchObject([{ ends: 1, failure: undefined }]);
});

it("a balancer, its dispatcher and its proxy render a histogram for each endpoint", async () => {
  const clock = new VirtualClock();
  const balancer = createLoadBalancer({ endpoints: endpoints.slice(0, 1) }, { clock });
  const pick = balancer.pick();
  await clock.advance(30);
  pick.done(SUCCESS);
  await using dispatcher = createBalancedDispatcher(balancer);
  await using proxy = createProxyHandler(balancer);
  const text = await renderMetrics({
    balancer,
    dispatcher,
    proxy,
  });
  const bucket = "quorate_balancer_endpoint_attempt_duration_seconds_bucket";
  for (const name of ["balancer", "dispatcher", "proxy"]) {
    expect(text).toContain(`quorate_balancer_picks_total{name="${name}"} 1`);
    expect(text).toContain(`${bucket}{name="${name}",endpoint="a",le="0.025"} 0`);
    expect(text).toContain(`${bucket}{name="${name}",endpoint="a",le="0.05"} 1`);
  }
});

it("invalid snapshots are logged once, and a source that fails is an error", async () => {
  const logs = recordLogs();
  const clock = new VirtualClock();
  async function* source(): AsyncGenerator<any> {
    yield* [endpoints, "invalid", "invalid"];
    throw new Error("gone");
  }
  await using balancer = createLoadBalancer({ endpoints: source() }, { clock });
  await balancer.start();
  await clock.advance(1_000);
  expect(logs).toMatchObject([
    { level: "warn", code: "QUORATE_BALANCER_SOURCE" },
    { level: "error", code: "QUORATE_BALANCER_SOURCE", err: { message: "gone" } },
  ]);
});

it("without onError, a DNS outage is logged once", async () => {
  const logs = recordLogs();
  const clock = new VirtualClock();
  const fail = () => Promise.reject(new Error("timeout"));
  const resolver = { resolve4: fail, resolve6: fail, resolveSrv: fail };
  const source = resolveEndpoints({ name: "orders.test.", port: 80 }, { resolver, clock });
  await using balancer = createLoadBalancer({ endpoints: source }, { clock });
  void balancer.start();
  await clock.advance(20_000);
  expect(logs).toMatchObject([{ code: "QUORATE_BALANCER_DNS", host: "orders.test." }]);
});
