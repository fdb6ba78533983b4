import { once } from "node:events";
import { createServer, type RequestListener, type Server, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, connect, type Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { setLogger } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createAuthority } from "@quorate/servers/certificates";
import express from "express";
import fastify from "fastify";
import { request } from "undici";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import {
  createProxyHandler,
  drainProxy,
  drainServer,
  type ReverseProxy,
  fastifyProxy,
} from "../../src/http/index.ts";
import { eventually, listen, proxiedServer, SWITCHED, UPGRADE } from "./proxied.ts";

const LIMIT_MS = 1_000;

let warnings: string[];
beforeEach(() => {
  warnings = [];
  const log = ({ code }: { code: string }, text: string) => warnings.push(`${code}: ${text}`);
  setLogger({ warn: log, error: log });
  return () => setLogger(undefined);
});

/** A proxy whose endpoint holds `/held` until the test ends it, and never ends `/events`. */
async function start(drainTimeoutMs = LIMIT_MS) {
  const clock = new VirtualClock();
  const held: ServerResponse[] = [];
  const endpoint: RequestListener = ({ url }, response) => {
    if (url === "/held") held.push(response);
    else if (url !== "/events") response.end("done");
    else response.setHeader("content-type", "text/event-stream").write("data: 1\n\n");
  };
  const started = await proxiedServer(endpoint, { drainTimeoutMs }, { clock });
  return { ...started, clock, held };
}

/** Sends a request on an open connection. Rejects if the connection ends without a response. */
function send(socket: Socket, path = "/", method = "GET"): Promise<string> {
  return new Promise((resolve, reject) => {
    let response = "";
    const onData = (chunk: Buffer): void => {
      response += String(chunk);
      if (!response.endsWith("done")) return;
      socket.off("data", onData);
      resolve(response);
    };
    socket.on("data", onData).on("error", reject);
    socket.once("close", () => reject(new Error(`closed after "${response}"`)));
    socket.write(`${method} ${path} HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n`);
  });
}

/** Returns a keep-alive connection that has been used once. */
async function idle(socket: Socket | number): Promise<Socket> {
  const opened = typeof socket === "number" ? connect(socket, "127.0.0.1") : socket;
  expect(await send(opened)).toMatch(/connection: keep-alive/i);
  return opened;
}

const LAST_RESPONSE = /^HTTP\/1.1 200 .*connection: close/is;

type Host = (proxy: ReverseProxy) => Promise<{ server: Server; ca?: string }>;

const HOSTS: Record<string, Host> = {
  "node:http": async (proxy) => ({ server: createServer(proxy) }),
  "node:https": async (proxy) => {
    const { ca, cert, key } = await (await createAuthority()).issue("localhost");
    return { server: createTlsServer({ cert, key }, proxy), ca };
  },
  Express: async (proxy) => {
    const app = express().get("/own", (_, response) => void response.end("done"));
    return { server: createServer(app.use(proxy)) };
  },
  Fastify: async (proxy) => {
    const app = fastify().get("/own", async () => "done");
    await app.register(fastifyProxy(proxy)).ready();
    onTestFinished(() => app.close());
    return { server: app.server };
  },
};

describe.each(Object.entries(HOSTS))("drain under %s", (_, host) => {
  it.each([
    ["GET", "/", 0],
    ["POST", "/", LIMIT_MS - 1],
    ["GET", "/own", 0],
  ])("serves %s %s on a reused connection after %i ms, then resolves", async (method, path, ms) => {
    const { proxy, clock } = await start();
    const { server, ca } = await host(proxy);
    const port = await listen(server);
    const tls = { port, host: "127.0.0.1", servername: "localhost", ca };
    const socket = await idle(ca ? connectTls(tls) : port);
    let closeEvents = 0;
    server.on("close", () => closeEvents++);

    const drained = drainProxy(proxy, server);
    expect(server.listening).toBe(false);
    await clock.advance(ms);
    expect(await send(socket, path, method)).toMatch(LAST_RESPONSE);
    await drained;
    expect([closeEvents, warnings]).toEqual([1, []]);
  });
});

describe.each(["http", "https"])("drain of an %s server", (scheme) => {
  const REPORT = Buffer.alloc(24 * 2 ** 20);

  async function serveReport() {
    const { proxy, clock } = await start();
    const { ca, cert, key } = await (await createAuthority()).issue("localhost");
    const route: RequestListener = (_, response) => void response.end(REPORT);
    const server = scheme === "http" ? createServer(route) : createTlsServer({ cert, key }, route);
    const target = { port: await listen(server), host: "127.0.0.1", servername: "localhost", ca };
    const open = (): Socket =>
      (scheme === "http" ? connect(target) : connectTls(target)).on("error", () => {});
    return { proxy, clock, server, target, open };
  }

  it.each([1, 2])(
    "gives a slow client both limits, and warns at the second (%i)",
    async (limits) => {
      const { proxy, clock, server, open } = await serveReport();
      const socket = open();
      socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
      await once(server, "request");
      const drained = drainProxy(proxy, server);
      await clock.advance(limits * LIMIT_MS);
      if (limits === 2) await drained;
      let received = 0;
      socket.on("data", (chunk) => (received += chunk.length));
      await Promise.all([drained, new Promise((resolve) => socket.on("close", resolve))]);
      expect([received > REPORT.length, warnings.length]).toEqual([limits === 1, limits - 1]);
    },
  );

  it("closes a connection that has sent nothing at the first limit", async () => {
    const { proxy, clock, server, target } = await serveReport();
    const closed = once(connect(target), "close");
    await once(server, "connection");
    await Promise.all([drainProxy(proxy, server), clock.advance(LIMIT_MS), closed]);
    expect(warnings).toEqual([]);
  });
});

describe("drain", () => {
  it("closes a connection whose TLS handshake is unfinished at the first limit", async () => {
    const { proxy, clock } = await start();
    const server = createTlsServer(proxy).listen(0, "127.0.0.1");
    await once(server, "listening");
    const client = connect((server.address() as AddressInfo).port, "127.0.0.1");
    const closed = new Promise((resolve) => client.on("error", () => {}).once("close", resolve));
    client.write(Buffer.of(0x16)); // The first byte of a handshake.
    await once(server, "connection");
    await Promise.all([drainProxy(proxy, server), clock.advance(LIMIT_MS), closed]);
    expect(warnings).toEqual([]);
  });

  it("resolves without waiting if there is no connection, also a second time", async () => {
    const { proxy, front } = await start();
    await drainProxy(proxy, front.server);
    await expect(drainProxy(proxy, front.server)).resolves.toBeUndefined();
  });

  it("asks the client of a request in flight to leave", async () => {
    const { proxy, front, held } = await start();
    const response = send(await idle(front.port), "/held");
    await eventually(() => held.length === 1);
    const drained = drainProxy(proxy, front.server);
    held[0]!.end("done");
    expect(await response).toMatch(LAST_RESPONSE);
    await drained;
  });

  it("gives a request that arrives just before the limit the whole limit again", async () => {
    const { proxy, front, held, clock } = await start();
    const socket = await idle(front.port);
    const drained = drainProxy(proxy, front.server);
    await clock.advance(LIMIT_MS - 1);
    const response = send(socket, "/held");
    await eventually(() => held.length === 1);
    await clock.advance(LIMIT_MS);
    held[0]!.end("done");
    expect(await response).toMatch(LAST_RESPONSE);
    await drained;
    expect(warnings).toEqual([]);
  });

  it.each([
    ["a keep-alive download that ends", { "content-length": 4 }],
    ["an event stream that starts", { "content-type": "text/event-stream" }],
  ])("does not warn of %s after the first limit", async (what, headers) => {
    const { proxy, front, held, clock } = await start();
    const response = request(`${front.url}/held`);
    await eventually(() => held.length === 1);
    const respond = () => (held[0]!.writeHead(200, headers).write("do"), response);
    const isDownload = what.includes("download");
    if (isDownload) await respond();
    const drained = drainProxy(proxy, front.server);
    await clock.advance(LIMIT_MS);
    if (!isDownload) await respond();
    const body = (await response).body.text();
    if (isDownload) {
      held[0]!.end("ne");
      expect(await body).toBe("done");
    }
    await clock.advance(LIMIT_MS);
    await Promise.all([drained, body]);
    expect(warnings).toEqual([]);
  });

  it("closes idle connections, tunnels and event streams at the limit, without a warning", async () => {
    const { proxy, front, upstream, clock } = await start();
    upstream.server.on("upgrade", (_, socket) => {
      socket.on("error", () => {}).write(SWITCHED);
      socket.pipe(socket);
    });
    const events = (await request(`${front.url}/events`)).body.text();
    const tunnel = connect(front.port, "127.0.0.1");
    tunnel.write(UPGRADE);
    await once(tunnel, "data");
    const closed = [once(tunnel, "close"), once(await idle(front.port), "close")];

    const drained = drainProxy(proxy, front.server);
    await clock.advance(LIMIT_MS - 1);
    tunnel.write("still open");
    expect(String(await once(tunnel, "data"))).toBe("still open");
    await clock.advance(1);
    await Promise.all([drained, ...closed]);
    expect([await events, warnings]).toEqual(["data: 1\n\n", []]);
  });

  it.each([1, 3])(
    "cuts what remains on %i servers after twice the limit, and names it and the option",
    async (servers) => {
      const { proxy, front, held, clock } = await start();
      const all = [createServer(proxy), createServer(proxy), front.server].slice(-servers);
      const unfinished = await idle(servers === 1 ? front.port : await listen(all.at(-2)!));
      unfinished.on("error", () => {}).write("GET / HT");
      const stuck = request(`${front.url}/held`);
      await eventually(() => held.length === 1);
      const drained = Promise.all(all.map((server) => drainProxy(proxy, server)));
      const closed = once(front.server, "close");
      await clock.advance(2 * LIMIT_MS);
      await Promise.all([drained, closed]);
      expect((await stuck).statusCode).toBe(504);
      expect(warnings).toEqual([
        "QUORATE_DRAIN_INCOMPLETE: the proxy cut unfinished work (proxied requests: 1, " +
          "open connections: 2); drainTimeoutMs, which is 1000, can extend the wait",
      ]);
    },
  );

  it.each(["first", "last"])(
    "serves another server's clients and tunnels after the server that was passed %s is empty",
    async (order) => {
      const { proxy, front, upstream, clock } = await start();
      upstream.server.on("upgrade", (_, socket) => {
        socket.on("error", () => {}).write(SWITCHED);
        socket.pipe(socket);
      });
      const other = createServer(proxy);
      const socket = await idle(await listen(other));
      const tunnel = connect(front.port, "127.0.0.1");
      tunnel.write(UPGRADE);
      await once(tunnel, "data");
      const later = await idle(front.port);
      const servers = order === "first" ? [other, front.server] : [front.server, other];
      const drained = Promise.all(servers.map((server) => drainProxy(proxy, server)));
      const closed = once(other, "close");
      expect(await send(socket)).toMatch(LAST_RESPONSE);
      await closed;
      await clock.advance(LIMIT_MS - 1);
      await setImmediate();
      expect(await send(later)).toMatch(LAST_RESPONSE);
      const echo = once(tunnel, "data");
      tunnel.write("still open");
      expect(String(await echo)).toBe("still open");
      await clock.advance(1);
      await drained;
      expect(warnings).toEqual([]);
    },
  );

  it("serves through a second proxy on the same server", async () => {
    const { proxy, fake } = await start();
    const second = createProxyHandler(fake.balancer);
    const server = createServer(express().use("/second", second).use(proxy));
    const socket = await idle(await listen(server));
    const drained = Promise.all([drainProxy(proxy, server), drainProxy(second, server)]);
    expect(await send(socket, "/second")).toMatch(LAST_RESPONSE);
    await drained;
  });

  it("does not start to redirect ambiguous paths", async () => {
    const { proxy, front } = await start();
    const socket = await idle(front.port);
    const drained = drainProxy(proxy, front.server);
    expect(await send(socket, "/a//b")).toMatch(LAST_RESPONSE);
    await drained;
  });

  it("rejects a handler that createProxyHandler did not return", async () => {
    const { proxy, front } = await start();
    const wrapper: ReturnType<typeof createProxyHandler> = new Proxy<ReverseProxy>(proxy, {});
    await expect(drainProxy(wrapper, front.server)).rejects.toMatchObject({
      code: "invalid-option",
      message: expect.stringContaining("createProxyHandler"),
    });
    expect(front.server.listening).toBe(true);
  });

  it("rejects an application in place of its server", async () => {
    const { proxy } = await start();
    await expect(drainProxy(proxy, fastify() as never)).rejects.toMatchObject({
      code: "invalid-option",
    });
  });
});

it.each([
  ["names the requests that it cuts, and the option", LIMIT_MS, 1],
  ["does not warn with drainTimeoutMs: 0", 0, 0],
])("close %s", async (_, limitMs, count) => {
  const { proxy, front, held, clock } = await start(limitMs);
  const stuck = request(`${front.url}/held`);
  await eventually(() => held.length === 1);
  await Promise.all([proxy.close(), clock.advance(limitMs), stuck]);
  const warning = expect.stringMatching(/\(proxied requests: 1\); drainTimeoutMs/);
  expect(warnings).toEqual(Array.from({ length: count }, () => warning));
});

describe("drainServer", () => {
  async function backend() {
    const server = createServer(({ url }, response) => url === "/held" || response.end("done"));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const clock = new VirtualClock();
    const drain = () => drainServer(server, { drainTimeoutMs: LIMIT_MS }, { clock });
    return { server, clock, drain, port: (server.address() as AddressInfo).port };
  }

  it("serves a connection that is being reused once more, and then resolves", async () => {
    const { drain, port } = await backend();
    const socket = await idle(port);
    const drained = drain();
    expect(await send(socket, "/", "POST")).toMatch(LAST_RESPONSE);
    await drained;
    expect(warnings).toEqual([]);
  });

  it("closes idle and unused connections first, and cuts a request after twice its limit", async () => {
    const { server, clock, drain, port } = await backend();
    const unused = connect(port, "127.0.0.1").resume();
    await once(server, "connection");
    const [used, busy] = [await idle(port), await idle(port)];
    const cut = send(busy, "/held").catch(() => "cut");
    await once(server, "request");
    const closed = Promise.all([once(used, "close"), once(unused, "close")]);
    const drained = drain();
    await clock.advance(LIMIT_MS);
    await closed;
    await clock.advance(LIMIT_MS);
    await drained;
    expect(await cut).toBe("cut");
    expect(warnings).toEqual([expect.stringMatching(/DRAIN_INCOMPLETE.*open connections: 1/)]);
  });
});
