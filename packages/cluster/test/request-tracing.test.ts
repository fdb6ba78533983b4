import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { MemoryServices } from "@quorate/test-kit/memory-services";
import { expect, it, onTestFinished } from "vitest";
import { serveFetch } from "../src/gateway/http/fetch-service.ts";
import { Api } from "../src/gateway/http/api.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";
import { healthRoutes } from "../src/gateway/http/registered-api.ts";
import { respond } from "../src/gateway/http/answers.ts";
import { excludeFromTraces } from "../src/gateway/http/request-tracing.ts";
import { proxyService } from "../src/gateway/proxied-service.ts";
import { BalancedServices } from "../src/gateway/balanced-services.ts";
import { forwardRoutes } from "../src/gateway/forward-routes.ts";

const LOOPBACK = { host: "127.0.0.1", port: 0 };
const HEADERS = { traceparent: "client", cookie: "secret", "content-type": "application/json" };

/** Records each operation, with the one in whose scope it started as `parent`. */
function observe() {
  const current = new AsyncLocalStorage();
  const started = [];
  const ended = [];
  const listeners = {
    start(operation) {
      started.push(Object.assign(operation, { parent: current.getStore() }));
      operation.scope = (work) => current.run(operation, work);
    },
    asyncEnd: (operation) => void ended.push(operation),
  };
  for (const [event, listener] of Object.entries(listeners)) {
    subscribe(`tracing:quorate:http:request:${event}`, listener);
    onTestFinished(() => void unsubscribe(`tracing:quorate:http:request:${event}`, listener));
  }
  onTestFinished(() => current.disable());
  return { current, started, untilEnded: (count) => expect.poll(() => ended.length).toBe(count) };
}

async function startProxied(handle) {
  const service = { id: "s1", handle, timeoutMs: 60_000, warn: () => {} };
  const instance = await serveFetch(service, LOOPBACK);
  const gateway = createProblemServer();
  const endpoints = [{ id: "s1", host: LOOPBACK.host, port: instance.port }];
  const options = { path: "/", isPublic: true, requestTimeoutMs: 60_000 };
  const balancer = proxyService(gateway, endpoints, [], options);
  await balancer.start();
  onTestFinished(async () => {
    await gateway.close();
    await balancer.stop();
    await instance.close();
  });
  return { url: await gateway.listen(LOOPBACK), direct: `http://127.0.0.1:${instance.port}` };
}

it("a gateway and a fetch service each publish a request, and the handler runs in its scope", async () => {
  const { current, started, untilEnded } = observe();
  let scope;
  const { url, direct } = await startProxied(async (request) => {
    await request.text();
    scope = current.getStore();
    return new Response("down", { status: 503 });
  });
  for (const probe of [`${url}/_cluster/status`, `${direct}/_cluster/ready`]) await fetch(probe);
  await (await fetch(`${url}/a/1?b`, { method: "PUT", headers: HEADERS, body: "{}" })).text();
  await untilEnded(2);
  const details = { method: "PUT", scheme: "http", path: "/a/1", status: 503 };
  expect(started.map((each) => each.details)).toEqual([{ ...details, route: "/*" }, details]);
  for (const { receivedHeaders, failure } of started) {
    expect(receivedHeaders.traceparent).toBe("client");
    expect(receivedHeaders).not.toHaveProperty("cookie");
    expect(failure).toBe("503");
  }
  expect(scope).toBe(started[1]);
});

it("a request whose client leaves before the response ends as aborted", async () => {
  const { started, untilEnded } = observe();
  const leaving = new AbortController();
  const { url } = await startProxied(({ signal }) => {
    leaving.abort();
    return new Promise((_, reject) => signal.addEventListener("abort", reject));
  });
  await expect(fetch(url, { signal: leaving.signal })).rejects.toThrow("aborted");
  await untilEnded(2);
  expect(started.map(({ failure }) => failure)).toEqual(["aborted", "aborted"]);
});

it("a service with routes continues the gateway's trace, and probes are not published", async () => {
  const { current, started, untilEnded } = observe();
  let scope;
  const handle = async () => ((scope = current.getStore()), respond(201, {}));
  const routes = { ...healthRoutes(() => true), "POST /rooms/:id": { schemas: {}, handle } };
  const transport = new MemoryServices();
  transport.add("s1", new Api(routes));
  const endpoint = { id: "s1", host: LOOPBACK.host, port: 1, metadata: { transportPort: "1" } };
  const services = new BalancedServices([endpoint], transport);
  const gateway = createProblemServer();
  void gateway.register(forwardRoutes(services, Object.keys(routes)));
  void gateway.register(async (own) => {
    excludeFromTraces(own);
    own.get("/metrics", () => "");
  });
  onTestFinished(() => gateway.close().then(() => services.stop()));
  const url = await gateway.listen(LOOPBACK);
  for (const path of ["/metrics", "/health/ready"]) await (await fetch(url + path)).text();
  await (await fetch(`${url}/rooms/7`, { method: "POST", headers: HEADERS, body: "{}" })).text();
  await untilEnded(2);
  const details = {
    method: "POST",
    scheme: "http",
    path: "/rooms/7",
    route: "/rooms/:id",
    status: 201,
  };
  expect(started.map((each) => each.details)).toEqual([details, details]);
  const [atGateway, atService] = started;
  expect(atGateway.failure).toBeUndefined();
  expect(atService.receivedHeaders).toBeUndefined();
  expect(atService.parent).toBe(atGateway);
  expect(scope).toBe(atService);
});
