// Runs one workload with all its nodes in this process, and prints the CPU time of a call in µs.
// Arguments: the workload, the number of calls, and "traced" to record every operation.
const [name, count, mode] = process.argv.slice(2);
const IN_FLIGHT = 64;
const PAYLOAD = new Uint8Array(64);

/** Three nodes with an in-memory network and disks, so that the result shows only CPU time. */
async function startThree(start) {
  const { MemoryFileSystem } = await import("@quorate/runtime/testing");
  const { createMemoryNetwork } = await import("@quorate/transport");
  const network = createMemoryNetwork();
  const peers = ["a:1", "b:1", "c:1"];
  const createTransport = (address = "client") => network.transport(address);
  const log = { electionTimeoutMs: 500, heartbeatMs: 50 };
  const nodes = peers.map((listen) =>
    start(
      { directory: "/data", listen, peers, log },
      { fileSystem: new MemoryFileSystem(), createTransport },
    ),
  );
  return { nodes: await Promise.all(nodes), peers, createTransport };
}

const WORKLOADS = {
  async request() {
    const { createTcpTransport } = await import("@quorate/transport/tcp");
    const server = createTcpTransport({ nodeId: "a", clusterId: "c", listen: { port: 0 } });
    server.onRequest("echo", (_from, message) => message);
    await server.start();
    const client = createTcpTransport({
      nodeId: "b",
      clusterId: "c",
      peers: { a: server.address },
    });
    await client.start();
    return () => client.request("a", "echo", PAYLOAD);
  },
  async action() {
    const { replicate } = await import("@quorate/raft");
    const definition = { state: { count: 0 }, actions: { add: (state) => ++state.count } };
    const { nodes } = await startThree((options, dependencies) =>
      replicate({ ...options, ...definition }, dependencies),
    );
    await Promise.all(nodes.map((node) => node.ready()));
    return nodes.find((node) => node.status().isLeader).actions.add;
  },
  async put() {
    const { connectKv, startKvNode } = await import("@quorate/kv");
    const { peers, createTransport } = await startThree(startKvNode);
    const kv = await connectKv(peers, { createTransport });
    return (caller) => kv.put(`key${caller}`, PAYLOAD);
  },
  async lock() {
    const { createLocks } = await import("@quorate/distributed-lock");
    const { createMemoryStore } = await import("@quorate/distributed-lock/memory");
    const locks = createLocks(createMemoryStore());
    return (caller) => locks.mutex(`lock${caller}`).run(() => {});
  },
  async attempt() {
    const { createLoadBalancer } = await import("@quorate/load-balancer");
    const endpoints = ["a", "b", "c"].map((id) => ({ id, host: id, port: 80 }));
    const balancer = createLoadBalancer({ endpoints });
    return () => balancer.execute(async () => {});
  },
};

/** Starts the SDK with an exporter that discards, and returns a function that runs in a trace. */
async function startTracing() {
  const { context, metrics, propagation, trace } = await import("@opentelemetry/api");
  const { AsyncLocalStorageContextManager } = await import("@opentelemetry/context-async-hooks");
  const { CompositePropagator, W3CBaggagePropagator, W3CTraceContextPropagator } =
    await import("@opentelemetry/core");
  const { MeterProvider, MetricReader } = await import("@opentelemetry/sdk-metrics");
  const { BatchSpanProcessor, TracerProvider } = await import("@opentelemetry/sdk-trace");
  const { instrument } = await import("@quorate/opentelemetry");
  const exporter = { export: (_spans, done) => done({ code: 0 }), shutdown: async () => {} };
  const spanProcessors = [new BatchSpanProcessor({ exporter })];
  const propagators = [new W3CTraceContextPropagator(), new W3CBaggagePropagator()];
  trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors }));
  context.setGlobalContextManager(new AsyncLocalStorageContextManager());
  propagation.setGlobalPropagator(new CompositePropagator({ propagators }));
  metrics.setGlobalMeterProvider(new MeterProvider({ readers: [new MetricReader()] }));
  instrument();
  const traced = trace.setSpan(context.active(), trace.getTracer("bench").startSpan("parent"));
  return (work) => context.with(traced, work);
}

const within = mode === "traced" ? await startTracing() : (work) => work();
const call = await WORKLOADS[name]();

async function run(calls) {
  let left = calls;
  const callRepeatedly = async (_, caller) => {
    while (left-- > 0) await call(caller);
  };
  await within(() => Promise.all(Array.from({ length: IN_FLIGHT }, callRepeatedly)));
}

await run(Number(count) / 2);
const before = process.cpuUsage();
await run(Number(count));
const { user, system } = process.cpuUsage(before);
process.stdout.write(`${(user + system) / Number(count)}\n`, () => process.exit(0));
