/** A proxy with the OpenTelemetry SDK, for `tracing.long.test.ts`. Its arguments are endpoint ports. */
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { HttpInstrumentation } from "@opentelemetry/instrumentation-http";
import { UndiciInstrumentation } from "@opentelemetry/instrumentation-undici";
import { createProxyHandler, routeUpgrades } from "../../src/http/index.ts";
import { FakeBalancer } from "../undici/fake-balancer.ts";
import { registerTracing } from "../undici/register-tracing.ts";

const provider = registerTracing();
new HttpInstrumentation().setTracerProvider(provider);
new UndiciInstrumentation({
  ignoreRequestHook: ({ path }) => path === "/untraced",
}).setTracerProvider(provider);

// The instrumentation patches `node:http` when it is loaded through `require`.
const http = createRequire(import.meta.url)("node:http") as typeof import("node:http");

const fake = new FakeBalancer(process.argv.slice(2).map(Number));
fake.retriesLeft = Infinity;
const server = http.createServer(createProxyHandler(fake.balancer, { pool: { connections: 2 } }));
routeUpgrades(server);
server.listen(0, "127.0.0.1", () => process.send?.((server.address() as AddressInfo).port));
process.once("disconnect", () => process.exit());
