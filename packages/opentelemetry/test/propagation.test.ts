import { context, propagation } from "@opentelemetry/api";
import { createLocks } from "@quorate/distributed-lock";
import { createMemoryStore } from "@quorate/distributed-lock/memory";
import { connectKv, startKvNode } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { connect as connectClient, replicate } from "@quorate/raft";
import { systemClock } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createTcpTransport } from "@quorate/transport/tcp";
import { expect, it, onTestFinished } from "vitest";
import { ownSpan, startSdk } from "./sdk.ts";

const PHASES = ["queue_ms", "replication_ms", "apply_ms"].map((name) => `quorate.write.${name}`);
const tenTimes = (work) => Promise.all(Array.from({ length: 10 }, (_, at) => work(at)));

function expectPhases({ attributes }) {
  for (const name of PHASES) expect(attributes[name]).toBeGreaterThanOrEqual(0);
}

async function connect(handler, options = {}) {
  const server = createTcpTransport({
    nodeId: "a",
    clusterId: "c",
    listen: { port: 0 },
    ...options,
  });
  onTestFinished(() => server.stop());
  server.onRequest("greet", handler);
  await server.start();
  const client = createTcpTransport({ nodeId: "b", clusterId: "c", peers: { a: server.address } });
  onTestFinished(() => client.stop());
  await client.start();
  return () => client.request("a", "greet", new Uint8Array(1));
}

const answer = (_from, message) => (ownSpan("handler"), message);

it.each([
  ["at once", answer],
  ["later", async (from, message) => answer(from, await message)],
])("a handler that responds %s runs in its caller's trace, and in no other", async (_, handler) => {
  const sdk = startSdk();
  let greet;
  // The connection is opened within a trace, which must not receive the later requests.
  const first = await sdk.request(async () => (greet = await connect(handler))());
  const others = await tenTimes(() => sdk.request(greet));
  await greet();
  for (const root of [first, ...others]) {
    expect(sdk.tree(root)).toEqual([["greet", ["greet", ["handler"]]]]);
  }
  expect(sdk.named("handler").filter((span) => !span.parentSpanContext)).toHaveLength(1);
});

it("a context that exceeds the peer's message limit is dropped, and the request succeeds", async () => {
  const sdk = startSdk();
  const greet = await connect(answer, { maxMessageBytes: 1_024 });
  const baggage = propagation.createBaggage({ large: { value: "x".repeat(2_000) } });
  const root = await sdk.request(() =>
    context.with(propagation.setBaggage(context.active(), baggage), greet),
  );
  expect(sdk.tree(root)).toEqual([["greet"]]);
});

it("kv calls that share a batch each have their own write, and nothing of the others", async () => {
  const sdk = startSdk({ lowCardinality: false });
  const fileSystem = new MemoryFileSystem();
  await using node = await startKvNode(
    { directory: "/data", listen: "127.0.0.1:0" },
    { fileSystem },
  );
  await using kv = await connectKv(node.address);
  await kv.put("untraced", "value");
  const roots = await tenTimes((at) =>
    sdk.request(async () => {
      await kv.put(`key${at}`, "value");
      await kv.get(`key${at}`);
    }),
  );
  for (const root of roots) expect(sdk.tree(root)).toEqual([["put", ["log write"]], ["get"]]);
  sdk.named("log write").forEach(expectPhases);
  const requests = await sdk.points("rpc.client.call.duration");
  const ofKv = requests.filter(({ attributes }) => attributes["rpc.method"].includes("kv"));
  expect(ofKv.reduce((sum, { value }) => sum + value.count, 0)).toBeLessThan(20);
});

it("a write that is not committed marks its span as failed", async () => {
  const sdk = startSdk();
  await using store = await startLocalKv();
  const kv = await store.client();
  await sdk.request(() => kv.put("key", "value", { lease: 12_345 }));
  expect(sdk.named("put")[0].attributes["error.type"]).toBe("rejected:lease-not-found");
});

it("a read that its caller aborts is no failure", async () => {
  const sdk = startSdk();
  await using store = await startLocalKv();
  const kv = await store.client();
  await sdk.request(() => kv.get("key", { signal: AbortSignal.abort() }).catch(() => {}));
  const [{ attributes }] = sdk.named("get");
  expect([attributes["quorate.is_cancelled"], attributes["error.type"]]).toEqual([true, undefined]);
  expect(kv.metrics().failedReads).toBe(0);
});

it("a lock's hold fails with the error of its body", async () => {
  const sdk = startSdk();
  await using locks = createLocks(createMemoryStore());
  const body = () => Promise.reject(new RangeError("failed"));
  await sdk.request(() =>
    locks
      .mutex("a")
      .run(body)
      .catch(() => {}),
  );
  expect(sdk.named("hold mutex")[0].attributes["error.type"]).toBe("RangeError");
});

it("replicated calls that share a batch each have their phases, and the action no caller's trace", async () => {
  const sdk = startSdk();
  let node;
  const add = (state) => (ownSpan("inside"), ++state.count);
  const options = { directory: "/data", state: { count: 0 }, actions: { add } };
  const first = await sdk.request(async () => {
    node = await replicate(options, { fileSystem: new MemoryFileSystem() });
  });
  onTestFinished(() => node.stop());
  const roots = await tenTimes(() => sdk.request(() => node.actions.add()));
  expect(sdk.tree(first)).toEqual([]);
  for (const root of roots) expect(sdk.tree(root)).toEqual([["action add"]]);
  sdk.named("action add").forEach(expectPhases);
  expect(sdk.named("inside").map((span) => span.parentSpanContext)).toEqual(
    Array(10).fill(undefined),
  );
});

it("the time for which an action runs counts as applying it", async () => {
  const sdk = startSdk();
  let skippedMs = 0;
  const clock = Object.create(systemClock, { now: { value: () => systemClock.now() + skippedMs } });
  const slow = { state: {}, actions: { work: () => (skippedMs += 50) } };
  await using node = await replicate(
    { ...slow, directory: "/data", listen: "127.0.0.1:0", serveClients: true },
    { fileSystem: new MemoryFileSystem(), clock },
  );
  await using client = await connectClient({ nodes: node.address });
  for (const caller of [node, client]) await sdk.request(() => caller.actions.work());
  for (const [{ attributes }] of [sdk.named("action work"), sdk.named("serve work")])
    expect(attributes["quorate.write.apply_ms"]).toBeGreaterThanOrEqual(50);
});

it("a client's calls that share a batch each continue on the node, and a query has a span", async () => {
  const sdk = startSdk();
  const counter = {
    state: { count: 0 },
    actions: { add: (state) => ++state.count },
    queries: { count: (state) => state.count },
  };
  await using node = await replicate(
    { ...counter, directory: "/data", listen: "127.0.0.1:0", serveClients: true },
    { fileSystem: new MemoryFileSystem() },
  );
  await using client = await connectClient({ nodes: node.address });
  const untraced = client.actions.add();
  const roots = await tenTimes(() => sdk.request(() => client.actions.add()));
  expect(await untraced).toBe(1);
  for (const root of roots) expect(sdk.tree(root)).toEqual([["action add", ["serve add"]]]);
  sdk.named("serve add").forEach(expectPhases);
  const protocol = "quorate.replicate/client";
  const query = await sdk.request(() => client.queries.count());
  expect(sdk.tree(query)).toEqual([["query count", [protocol, [protocol]]]]);
});
