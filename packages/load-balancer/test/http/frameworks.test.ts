import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { gzipSync } from "node:zlib";
import express, { type RequestHandler } from "express";
import fastify, { type FastifyInstance } from "fastify";
import { request } from "undici";
import { describe, expect, it, onTestFinished } from "vitest";
import { WebSocketServer } from "ws";
import { fastifyProxy, routeUpgrades } from "../../src/http/index.ts";
import {
  authenticate,
  EXACT_JSON,
  expectGateway,
  firstMessage,
  postJson,
  proxyToMirror,
} from "./gateway.ts";
import { eventually, listen } from "./proxied.ts";

describe("Express", () => {
  const serve = (...handlers: RequestHandler[]): Promise<number> =>
    listen(createServer(express().use(handlers)));

  it("applies middleware and the mount path to requests and WebSockets", async () => {
    const app = express();
    const logged: number[] = [];
    app.use((incoming, response, next) => {
      response.on("close", () => logged.push(response.statusCode));
      if (authenticate(incoming.headers)) setImmediate(next);
      else response.sendStatus(401);
    });
    app.use("/api", await proxyToMirror());
    const server = createServer(app);
    routeUpgrades(server);
    await expectGateway(await listen(server), "/orders?x=1");
    await eventually(() => logged.length === 7);
    expect(logged).toContain(101);
  });

  it("merges the endpoint's Set-Cookie and Vary with those of middleware", async () => {
    const port = await serve(
      (_, response, next) => {
        response.cookie("own", "0").vary("Origin");
        next();
      },
      await proxyToMirror(),
    );
    const { headers } = await request(`http://127.0.0.1:${port}/`);
    expect(headers["set-cookie"]).toEqual(["own=0; Path=/", "a=1", "b=2"]);
    expect(headers["vary"]).toEqual(["Origin", "Accept"]);
  });

  it("responds with an explanation if a parser consumed the body and stored no bytes", async () => {
    const port = await serve(express.json(), await proxyToMirror());
    expect(await postJson(port, "/")).toMatch(/^500 .*put the proxy before body parsers.*rawBody/);
    expect(await postJson(port, "/", "unparsed", { "content-type": "a/b" })).toMatch(/ unparsed$/);
  });

  it("forwards the bytes that a parser stored, unless it may have decompressed them", async () => {
    const storesRawBody = express.json({
      verify: (incoming, _, rawBody) => void Object.assign(incoming, { rawBody }),
    });
    for (const parser of [storesRawBody, express.raw({ type: "*/*" })]) {
      const port = await serve(parser, await proxyToMirror());
      expect(await postJson(port, "/")).toContain(EXACT_JSON);
      const gzip = { "content-encoding": "gzip" };
      expect(await postJson(port, "/", gzipSync("{}"), gzip)).toMatch(/^500 .*was consumed/);
    }
  });

  it("lets rewriteRequest send a parsed body", async () => {
    const proxy = await proxyToMirror({
      rewriteRequest(upstream, incoming) {
        upstream.body = JSON.stringify((incoming as express.Request).body);
      },
    });
    const port = await serve(express.json(), proxy);
    expect(await postJson(port, "/", '{ "a": 1 }')).toMatch(/^200 .* \{"a":1\}$/);
  });

  it("forwards the whole body if a middleware also listens to it", async () => {
    const port = await serve(
      (incoming, _, next) => {
        incoming.on("data", () => {});
        next();
      },
      await proxyToMirror(),
    );
    expect(await postJson(port, "/")).toContain(EXACT_JSON);
  });
});

describe("Fastify", () => {
  async function start(app: FastifyInstance): Promise<number> {
    await app.listen({ host: "127.0.0.1", port: 0 });
    onTestFinished(() => app.close());
    return (app.server.address() as AddressInfo).port;
  }

  it("applies hooks and the prefix to requests and WebSockets, and drains on close", async () => {
    const proxy = await proxyToMirror();
    const app = fastify();
    app.addHook("onRequest", async ({ headers }, reply) =>
      authenticate(headers) ? undefined : reply.code(401).send(),
    );
    app.addHook("preClose", () => proxy.close());
    await app.register(fastifyProxy(proxy, { upgrades: true }), { prefix: "/api" });
    await expectGateway(await start(app), "/api/orders?x=1");
    await app.close();
  });

  it("applies assigned request headers and reply headers, and leaves other routes alone", async () => {
    const app = fastify();
    app.addHook("preHandler", async (incoming, reply) => {
      incoming.headers = { "x-user": "7" };
      reply.header("access-control-allow-origin", "*");
    });
    app.post("/own", ({ body }, reply) => reply.send(body));
    await app.register(fastifyProxy(await proxyToMirror()), { prefix: "/api" });
    const port = await start(app);
    const { headers, body } = await request(`http://127.0.0.1:${port}/api`);
    expect(headers["access-control-allow-origin"]).toBe("*");
    expect(await body.text()).toContain("/api user=7");
    expect(await postJson(port, "/own", '{ "a": 1 }')).toBe('200 {"a":1}');
  });

  it("shares a server between two proxies and the application's own WebSockets", async () => {
    const app = fastify();
    for (const prefix of ["/a", "/b/:tenant"]) {
      const proxy = await proxyToMirror();
      app.addHook("preClose", () => proxy.close());
      await app.register(fastifyProxy(proxy, { upgrades: true }), { prefix });
    }
    const own = new WebSocketServer({ noServer: true });
    app.server.on("upgrade", (incoming, socket, head) => {
      if (incoming.url !== "/about") return;
      own.handleUpgrade(incoming, socket, head, (peer) => peer.send("own", () => peer.close()));
    });
    const port = await start(app);
    expect(await firstMessage(port, "/a/1")).toMatch(/^\/a\/1 /);
    expect(await firstMessage(port, "/b/acme/2")).toMatch(/^\/b\/acme\/2 /);
    expect(await firstMessage(port, "/about")).toBe("own");
  });
});
