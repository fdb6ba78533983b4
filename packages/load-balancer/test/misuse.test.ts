import { createServer } from "node:http";
import express from "express";
import fastify from "fastify";
import { Agent, request } from "undici";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { VirtualClock } from "@quorate/runtime/testing";
import { createProxyHandler, routeUpgrades } from "../src/http/index.ts";
import { createLoadBalancer, httpCheck, tcpCheck } from "../src/index.ts";
import { balance, createBalancedDispatcher } from "../src/undici/index.ts";
import { listen, proxied, proxiedServer, rawResponse, UPGRADE } from "./http/proxied.ts";
import { FakeBalancer } from "./undici/fake-balancer.ts";
import { serve } from "./undici/test-server.ts";

const PROMISE = "returned a promise, but it must be synchronous";
const resolvesFalse = (async () => false) as never;
const rejects = (() => Promise.reject(new Error("bug"))) as never;

/** Suppresses process warnings, and returns a function that lists their messages. */
function captureWarnings(): () => string[] {
  const spy = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => spy.mockRestore());
  return () => spy.mock.calls.map(([warning]) => String(warning));
}

describe("an endpoint whose address is not an HTTP origin", () => {
  it.each([
    { url: "http://127.0.0.1:1/v1" },
    { url: "http://127.0.0.1:1?token=secret" },
    { url: "ftp://127.0.0.1:1" },
    { host: "http://127.0.0.1" },
    { host: "127.0.0.1:1" },
  ])("%j is ejected and named, and its requests fail over", async (address) => {
    const warnings = captureWarnings();
    const { port } = await serve((_, response) => response.end());
    for (const isInterceptor of [false, true]) {
      const good = { id: "good", host: "127.0.0.1", port };
      const endpoints = [{ ...good, id: "bad", ...address }, good];
      const balancer = createLoadBalancer({ endpoints, policy: "round-robin" });
      const dispatcher = isInterceptor
        ? new Agent().compose(balance(balancer, { origins: ["http://orders"] }))
        : createBalancedDispatcher(balancer, { origins: ["http://orders"] });
      for (let count = 0; count < 12; count++) {
        const { body } = await request("http://orders", { dispatcher, method: "POST", body: "x" });
        await body.dump();
      }
      expect(balancer.metrics().endpoints[0]).toMatchObject({ successes: 0, ejections: 1 });
      await dispatcher.close();
    }
    expect(warnings()).toEqual(Array(2).fill(expect.stringMatching(/"bad": its (url|host) must/)));
    expect(warnings().join()).not.toContain("secret");
  });

  it("results in 502 with the cause if it is the only one", async () => {
    captureWarnings();
    const { fake, front, errors } = await proxied([]);
    fake.endpointsNow = [{ id: "a", host: "127.0.0.1", port: 1, url: "http://127.0.0.1:1/v1" }];
    await (await request(front.url)).body.dump();
    expect(errors).toEqual([[502, expect.stringContaining('"a": its url must be')]]);
  });
});

describe("a synchronous callback that returns a promise", () => {
  it.each(["context", "isIdempotent", "isFailure"])("%s fails without a retry", async (name) => {
    const server = await serve((_, response) => response.writeHead(500).end());
    const fake = new FakeBalancer([server.port]);
    fake.retriesLeft = 2;
    for (const callback of [resolvesFalse, rejects]) {
      await using dispatcher = createBalancedDispatcher(fake.balancer, {
        origins: ["http://orders"],
        [name]: callback,
      });
      const response = request("http://orders", { dispatcher, method: "POST", body: "pay" });
      await expect(response).rejects.toThrow(`${name} ${PROMISE}`);
    }
    expect([fake.retriesLeft, fake.inFlight]).toEqual([2, 0]);
  });

  it.each([
    ["forwarding.trust", { forwarding: { trust: resolvesFalse } }],
    ["context", { context: resolvesFalse }],
    ["isFailure", { isFailure: resolvesFalse }],
    ["rewritePath", { rewritePath: rejects }],
  ])("%s results in 500", async (name, options) => {
    let message = "";
    const onError = (error: Error): void =>
      void (message = ((error.cause ?? error) as Error).message);
    const { front } = await proxiedServer((_, response) => response.end(), { ...options, onError });
    expect((await request(front.url)).statusCode).toBe(500);
    expect(message).toContain(`${name} ${PROMISE}`);
  });

  it("fails `execute`, and a promise is not a context", async () => {
    const balancer = createLoadBalancer({ endpoints: [{ id: "a", host: "127.0.0.1", port: 1 }] });
    await expect(balancer.execute(resolvesFalse, { classify: rejects })).rejects.toThrow(PROMISE);
    await expect(balancer.execute(rejects, { classifyError: rejects })).rejects.toThrow(PROMISE);
    expect(() => balancer.pick(Promise.resolve({}) as never)).toThrow("context is a promise");
  });

  it("isHealthy fails the check", async () => {
    const { port } = await serve((_, response) => response.end());
    const check = httpCheck({ isHealthy: resolvesFalse });
    const result = check({ id: "a", host: "127.0.0.1", port }, new AbortController().signal);
    await expect(result).rejects.toThrow(`isHealthy ${PROMISE}`);
  });

  it("an upgrade filter closes the connection", async () => {
    const warnings = captureWarnings();
    const server = createServer((_, response) => response.end()).on("upgrade", () => {});
    routeUpgrades(server, { filter: resolvesFalse });
    expect(await rawResponse(await listen(server), UPGRADE)).toBe("");
    expect(warnings()).toEqual([expect.stringContaining(`filter ${PROMISE}`)]);
  });
});

describe("a health check", () => {
  it.each([
    ["resolves with false", resolvesFalse, "returned false"],
    ["is httpCheck without a call", httpCheck, "with the parentheses"],
    ["is tcpCheck without a call", tcpCheck, "with the parentheses"],
  ])("fails if it %s", async (_, check, expected) => {
    captureWarnings();
    const clock = new VirtualClock();
    const endpoints = [{ id: "a", host: "127.0.0.1", port: 1 }];
    const healthCheck = { check: check as never };
    await using balancer = createLoadBalancer({ endpoints, healthCheck }, { clock });
    const reasons: string[] = [];
    balancer.onChange(({ reason }) => reasons.push(reason));
    await balancer.start();
    await clock.advance(30_000);
    expect(balancer.endpoints[0]?.state).toBe("unhealthy");
    expect(reasons).toEqual([expect.stringContaining(expected)]);
  });
});

describe("the proxy", () => {
  it.each([{ connections: "10" }, { keepAliveTimeout: -1 }])("rejects the pool %j", (pool) => {
    const { balancer } = new FakeBalancer([]);
    for (const create of [createProxyHandler, createBalancedDispatcher]) {
      expect(() => create(balancer, { pool } as never)).toThrow(
        `undici rejects the pool option: invalid ${Object.keys(pool).join()}`,
      );
    }
  });

  it("accepts fractional timeouts", async () => {
    const options = { headersTimeoutMs: 30_000.5, idleTimeoutMs: 30_000.5 };
    const { front } = await proxiedServer((_, response) => response.end(), options);
    expect((await request(front.url)).statusCode).toBe(200);
  });

  it.each(["key", { hashKey: 1 }])("responds with 500 to the context %j", async (context) => {
    const { front, errors } = await proxied([], { context: () => context as never });
    await (await request(front.url)).body.dump();
    expect(errors).toEqual([[500, expect.stringMatching(/^context.* must be/)]]);
  });

  it("names fastifyProxy if it is given to Fastify directly", async () => {
    await using proxy = createProxyHandler(new FakeBalancer([]).balancer);
    const advice = "use fastify.register(fastifyProxy(proxy))";
    await expect(
      fastify()
        .register(proxy as never)
        .ready(),
    ).rejects.toThrow(advice);
    const response = await fastify()
      .get("/", proxy as never)
      .inject("/");
    expect(response.body).toContain(advice);
  });

  it("retries a PUT whose body express.raw() has stored", async () => {
    const dropping = await serve((incoming) => incoming.socket.destroy());
    const echo = await serve((incoming, response) => incoming.pipe(response));
    const { fake, proxy } = await proxied([dropping.port, echo.port], { isIdempotent: () => true });
    fake.retriesLeft = 1;
    const port = await listen(
      createServer(express().use(express.raw({ type: () => true }), proxy)),
    );
    const { body } = await request(`http://127.0.0.1:${port}`, { method: "PUT", body: "{}" });
    expect(await body.text()).toBe("{}");
  });
});
