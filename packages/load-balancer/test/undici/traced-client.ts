// Runs in a child process, because OpenTelemetry installs global state. For each scenario, prints
// the requests that the servers received and the trace that their `traceparent` belongs to.
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { trace } from "@opentelemetry/api";
import { UndiciInstrumentation } from "@opentelemetry/instrumentation-undici";
import { Agent, type Dispatcher, fetch, request } from "undici";
import { createLoadBalancer, type LoadBalancer } from "@quorate/load-balancer";
import { balance, createBalancedDispatcher } from "@quorate/load-balancer/undici";
import { FakeBalancer } from "./fake-balancer.ts";
import { registerTracing } from "./register-tracing.ts";

const provider = registerTracing();
new UndiciInstrumentation().setTracerProvider(provider);

const pathsByTrace = new Map<string, string>();
let received: { path: string; traces: (string | undefined)[]; traceparent: string }[] = [];

async function listen(respond: (response: ServerResponse) => void): Promise<number> {
  const server = createServer((incoming, response) => {
    const values = incoming.headersDistinct["traceparent"] ?? [];
    const traces = values.map((value) => pathsByTrace.get(value.split("-")[1] ?? ""));
    received.push({ path: incoming.url ?? "", traces, traceparent: values.join() });
    respond(response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

const good = await listen((response) => response.end("ok"));
const failing = await listen((response) => response.writeHead(503).end());
const resetting = await listen((response) => response.destroy());
// The hedge's target responds only after the slow server has recorded the same request.
const hedged: ServerResponse[] = [];
let slowRequests = 0;
const releaseHedges = () => {
  for (; slowRequests > 0 && hedged.length > 0; slowRequests--) hedged.shift()?.end("ok");
};
const slow = await listen(() => {
  slowRequests++;
  releaseHedges();
});
const hedgeTarget = await listen((response) => {
  hedged.push(response);
  releaseHedges();
});

function fake(ports: number[], hedgeDelayMs?: number): LoadBalancer {
  const budget = hedgeDelayMs === undefined ? { retriesLeft: 100 } : { hedgesLeft: 100 };
  const created = Object.assign(new FakeBalancer(ports), budget, { hedgeDelayMs });
  // One hedge per request, as in the real balancer.
  Object.assign(created.attempts, { hedge: (number: number) => number === 2 });
  return created.balancer;
}

const limited = createLoadBalancer({
  endpoints: [{ id: "a", host: "127.0.0.1", port: good }],
  concurrency: { limit: 1 },
  pending: { timeoutMs: 60_000 },
});
const oneConnection = { pool: { connections: 1 } };
const scenarios: Record<string, Dispatcher> = {
  "retry after 503": createBalancedDispatcher(fake([failing, good]), {
    origins: ["http://orders"],
  }),
  "retry after reset": createBalancedDispatcher(fake([resetting, good]), {
    origins: ["http://orders"],
  }),
  "retry with balance": new Agent().compose(
    balance(fake([failing, good]), { origins: ["http://orders"] }),
  ),
  "retry in a full pool": createBalancedDispatcher(fake([failing, good]), {
    origins: ["http://orders"],
    ...oneConnection,
  }),
  hedge: createBalancedDispatcher(fake([slow, hedgeTarget], 1), { origins: ["http://orders"] }),
  "pending queue": createBalancedDispatcher(limited, { origins: ["http://orders"] }),
  "pool queue": createBalancedDispatcher(fake([good]), {
    origins: ["http://orders"],
    ...oneConnection,
  }),
};

function tracedGet(dispatcher: Dispatcher, index: number): Promise<void> {
  const path = `/${index}`;
  return trace.getTracer("test").startActiveSpan(path, async (span) => {
    pathsByTrace.set(span.spanContext().traceId, path);
    const url = `http://orders${path}`;
    if (index % 2 === 0) await (await fetch(url, { dispatcher })).text();
    else await (await request(url, { dispatcher })).body.text();
    span.end();
  });
}

const results: Record<string, unknown> = {};
for (const [name, dispatcher] of Object.entries(scenarios)) {
  received = [];
  // The second round reuses the connections that the first one opened.
  for (const round of [0, 3]) {
    await Promise.all([0, 1, 2].map((index) => tracedGet(dispatcher, round + index)));
  }
  results[name] = received;
}
process.stdout.write(JSON.stringify(results), () => process.exit(0));
