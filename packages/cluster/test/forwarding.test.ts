import { AcquireTimeout } from "@quorate/distributed-lock";
import { KvError } from "@quorate/kv";
import { type Failure, MemoryServices } from "@quorate/test-kit/memory-services";
import type { InjectOptions } from "fastify";
import { describe, expect, it, onTestFinished } from "vitest";
import { ClusterError } from "../src/cluster-error.ts";
import { guard } from "../src/gateway/administration/guard.ts";
import { Api, type ApiRoute } from "../src/gateway/http/api.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";
import { respond } from "../src/gateway/http/answers.ts";
import { BalancedServices } from "../src/gateway/balanced-services.ts";
import { type ForwardOptions, forwardRoutes } from "../src/gateway/forward-routes.ts";
import { Access, generateToken } from "../src/nodes/machines/access.ts";

const ROUTES = ["GET", "PUT", "DELETE", "POST", "PATCH"].map((method) => `${method} /stay`);
const KEY = { "idempotency-key": "k" };

interface Setup extends Partial<ApiRoute> {
  readonly failure?: Failure;
  readonly options?: ForwardOptions;
}

/** A gateway in front of two identical services. */
function setUp({ failure, options, schemas = {}, handle }: Setup = {}) {
  const received: Parameters<ApiRoute["handle"]>[0][] = [];
  const logged: { message: string; error: unknown }[] = [];
  const log = {
    error: (message: string, fields?: object) =>
      void logged.push({ message, error: Reflect.get(fields ?? {}, "error") }),
  };
  const route: ApiRoute = {
    schemas,
    handle: async (request) => {
      received.push(request);
      return handle ? handle(request) : respond(200, {});
    },
  };
  const api = new Api(Object.fromEntries(ROUTES.map((name) => [name, route])), { log });
  const transport = new MemoryServices();
  const endpoints = ["s1", "s2"].map((id) => {
    transport.add(id, api, failure);
    return { id, host: "127.0.0.1", port: 1, metadata: { transportPort: "1" } };
  });
  const services = new BalancedServices(endpoints, transport);
  const gateway = createProblemServer();
  void gateway.register(forwardRoutes(services, ROUTES, options));
  onTestFinished(() => gateway.close().then(() => services.stop()));
  const send = (method: string, more: InjectOptions = {}) =>
    gateway.inject({ method: method as "GET", url: "/stay", ...more });
  return { gateway, send, received, logged };
}

describe("a write whose response was lost", () => {
  it.each<[string, Record<string, string>, ForwardOptions]>([
    ["PUT", {}, {}],
    ["PUT", KEY, {}],
    ["DELETE", {}, {}],
    ["DELETE", {}, { repeatableRoutes: ["PUT /stay"] }],
    ["PATCH", {}, {}],
    ["PATCH", KEY, {}],
    ["POST", { "idempotency-key": "" }, { idempotencyKeyRoutes: ["POST /stay"] }],
    ["POST", KEY, {}],
  ])("is not retried: %s with %j and options %j", async (method, headers, options) => {
    const { send, received } = setUp({ failure: "connection-lost", options });
    expect((await send(method, { headers })).json()).toMatchObject({
      status: 504,
      outcome: "unknown",
    });
    expect(received).toHaveLength(1);
  });

  it.each<[string, Record<string, string>, ForwardOptions]>([
    ["PUT", {}, { repeatableRoutes: ["PUT /stay"] }],
    ["POST", KEY, { idempotencyKeyRoutes: ["POST /stay"] }],
    ["PATCH", KEY, { idempotencyKeyRoutes: ["PATCH /stay"] }],
  ])("is retried: %s with %j and options %j", async (method, headers, options) => {
    const { send, received } = setUp({ failure: "connection-lost", options });
    await send(method, { headers });
    expect(received.length).toBeGreaterThan(1);
  });
});

describe("a handler that throws", () => {
  const throwing = (error: unknown) => setUp({ handle: () => Promise.reject(error) });

  it.each([
    new KvError("unavailable", "no leader"),
    new ClusterError("not-ready", "the configuration cannot be reached"),
    new KvError("overloaded", "too many calls"),
    new AcquireTimeout("waited too long"),
    Object.assign(new Error("no quorum"), { code: "unavailable" }),
  ])("gives 504 for a write and 503 for a read when a store fails: %s", async (error) => {
    const { send } = throwing(error);
    expect((await send("POST")).json()).toMatchObject({ status: 504, outcome: "unknown" });
    expect((await send("GET")).statusCode).toBe(503);
  });

  it("is logged with its error, is not retried, and reveals nothing to the client", async () => {
    const error = new TypeError("roomNumbers is undefined");
    const { send, logged } = throwing(error);
    const response = await send("PATCH");
    expect(response.json()).toMatchObject({ status: 500, outcome: "unknown" });
    expect(response.body).not.toContain("roomNumbers");
    expect(logged).toEqual([{ message: "PATCH /stay failed", error }]);
  });

  it.each([
    ["text"],
    [undefined],
    [null],
    [Object.create(null)],
    [new KvError("invalid-option", "bad")],
  ])("gives 500 and a log entry for %j", async (error) => {
    const { send, logged } = throwing(error);
    expect((await send("POST")).statusCode).toBe(500);
    expect(logged).toHaveLength(1);
  });
});

describe("a service behind the gateway", () => {
  it("receives the body of a route without a body schema", async () => {
    const { send, received } = setUp();
    await send("PUT", { payload: { beds: 2 } });
    await send("PUT");
    expect(received.map(({ body }) => body)).toEqual([{ beds: 2 }, undefined]);
  });

  it("receives end-to-end headers, but no hop-by-hop or internal ones", async () => {
    const { send, received } = setUp();
    const kept = { "if-match": '"v1"', cookie: "a=1", authorization: "Bearer app", host: "hotel" };
    const dropped = { connection: "X-Hop", "x-hop": "1", te: "trailers" };
    await send("PUT", { headers: { ...kept, ...dropped, "quorate-order-id": "mine" } });
    expect(received[0]?.headers).toEqual({ ...kept, "user-agent": "lightMyRequest" });
  });

  it("receives the internal headers of a gateway's hook, which a client cannot change", async () => {
    const { gateway, send, received } = setUp();
    gateway.addHook("onRequest", async ({ headers }) => void (headers["quorate-id"] ??= "trusted"));
    await send("POST", { headers: { "quorate-id": "forged", connection: "quorate-id" } });
    expect(received[0]?.headers["quorate-id"]).toBe("trusted");
  });

  it.each([
    ["an invalid header value", "x-city", () => respond(200, {}, { "x-city": "東京" })],
    ["an invalid header name", "x city", () => respond(200, {}, { "x city": "a" })],
    [
      "a repeated header",
      "only once",
      () =>
        respond(
          200,
          {},
          new Headers([
            ["set-cookie", "a=1"],
            ["set-cookie", "b=2"],
          ]),
        ),
    ],
    ["a promise as the body", "await it", () => respond(200, Promise.reject(new Error("late")))],
    ["an invalid status", "not 999", () => respond(999, {})],
  ])("that returns %s gets a logged 500 with a problem document", async (_what, cause, handler) => {
    const { send, logged } = setUp({ handle: async () => handler() });
    expect((await send("POST")).json()).toMatchObject({ status: 500 });
    expect(String(logged[0]?.error)).toContain(cause);
  });

  it("names the content type that it needs", async () => {
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    const response = await setUp().send("POST", { headers, payload: "{}" });
    expect(response.json()).toMatchObject({
      status: 415,
      detail: expect.stringContaining("application/json"),
    });
  });

  it("never receives the gateway's token", async () => {
    const { gateway, send, received } = setUp();
    const { token, known } = generateToken("ada", "write");
    guard(gateway, new Access([known]));
    const response = await send("PUT", { headers: { authorization: `Bearer ${token}` } });
    expect(response.statusCode).toBe(200);
    expect(JSON.stringify(received)).not.toContain(token);
  });

  it("validates headers regardless of case, and allows undeclared ones", async () => {
    const properties = { "If-Match": { type: "string", maxLength: 4 } };
    const headers = { type: "object", properties, additionalProperties: false };
    const { send } = setUp({ schemas: { headers } });
    expect((await send("PUT", { headers: { "if-match": '"v1"' } })).statusCode).toBe(200);
    expect((await send("PUT", { headers: { "if-match": '"long"' } })).statusCode).toBe(400);
  });

  it("can respond without a body", async () => {
    const { send } = setUp({ handle: async () => respond(204, undefined) });
    expect((await send("DELETE")).statusCode).toBe(204);
  });

  it("logs a handler that returns data instead of a response", async () => {
    const { send, logged } = setUp({ handle: async () => ({ beds: 2 }) as never });
    expect((await send("POST")).statusCode).toBe(500);
    expect(String(logged[0]?.error)).toContain("must return respond");
  });

  it.each<[object, string, string, string]>([
    [{ format: "date" }, "2030-02-28", "2030-02-30", 'must match format "date"'],
    [{ format: "email" }, "ada@example.com", "ada", 'must match format "email"'],
    [{ enum: ["a", "b"] }, "a", "c", 'allowed values: "a", "b"'],
    [{ pattern: "^[\\w-]{1,8}$" }, "a-1", "a b", "1 to 8 of these characters: A-Z a-z 0-9 _ -"],
    [{ pattern: "^r\\d$", description: "a room, such as r1" }, "r1", "x", "a room, such as r1"],
    [{ pattern: "^r\\d$" }, "r1", "x", "body.value has an invalid format"],
  ])("validates %j and explains a violation", async (rule, valid, invalid, ending) => {
    const body = { type: "object", properties: { value: { type: "string", ...rule } } };
    const { send } = setUp({ schemas: { body } });
    expect((await send("PUT", { payload: { value: valid } })).statusCode).toBe(200);
    const { status, detail } = (await send("PUT", { payload: { value: invalid } })).json();
    expect([status, detail.slice(-ending.length)]).toEqual([400, ending]);
  });

  it.each<[string, object, RegExp]>([
    ["/stay", {}, /a method and a path/],
    ["GET /stay", { querystring: {} }, /query/],
    ["GET /stay", { body: { type: "text" } }, /body schema of GET \/stay is invalid/],
  ])("does not start with the route %s and schemas %j", (name, schemas, message) => {
    const handle = async () => respond(200, {});
    expect(() => new Api({ [name]: { schemas, handle } })).toThrow(message);
  });
});

it.each([{ etag: "1" }, new Headers({ etag: "1" }), new Map([["etag", "1"]])])(
  "a response keeps the headers %o, whatever its body",
  async (headers) => {
    const literal = ["{}", Buffer.from("{}"), {}].map((body) => ({ status: 200, headers, body }));
    for (const response of [...literal, respond(200, {}, headers as never)]) {
      const api = new Api({ "GET /": { schemas: {}, handle: async () => response as never } });
      const sent = await api.handle("GET /", { params: {}, query: {}, headers: {} });
      expect(sent.headers["etag"]).toBe("1");
    }
  },
);
