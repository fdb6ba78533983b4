/**
 * Sends seeded, mutated and pipelined requests to a proxy that the test starts on loopback. An
 * uncaught exception fails the test run. `FUZZ_SEEDS=100` runs more seeds.
 */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { connect, type Socket } from "node:net";
import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import express from "express";
import { describe, expect, it } from "vitest";
import { createProxyHandler, routeUpgrades } from "../../src/http/index.ts";
import { FakeBalancer } from "../undici/fake-balancer.ts";
import { eventually, listen, rawResponse, SWITCHED, UPGRADE } from "./proxied.ts";

const SEEDS = Array.from({ length: Number(process.env["FUZZ_SEEDS"] ?? 2) }, (_, at) => at + 1);
const CLIENTS = 8;
const CONNECTIONS_PER_CLIENT = 15;

const message = (start: string, lines = "", body = ""): string =>
  `${start} HTTP/1.1\r\nHost: x\r\n${lines}\r\n${body}`;
const H2C = "Connection: Upgrade\r\nUpgrade: h2c\r\n";
const CHUNKS = "5\r\nhello\r\n0\r\nX-A: 1\r\n\r\n";

const REQUESTS = [
  UPGRADE,
  `${UPGRADE}tunnel bytes`,
  UPGRADE.replace("/live", "/denied"),
  UPGRADE.replace("1.1", "1.0"),
  "GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
  message("GET /", "Cookie: server=x; y\r\nTE: trailers\r\nX-Forwarded-For: a\r\n"),
  message("GET /large"),
  message("GET /events"),
  message("GET /silent"),
  message("GET /reset"),
  message("GET /hints"),
  message("HEAD /large"),
  message("GET http://site.test:1/?a"),
  message("OPTIONS *"),
  message("TRACE /"),
  message("CONNECT site.test:1"),
  message("GET /", H2C),
  message("POST /", `${H2C}Content-Length: 5\r\n`, "hello"),
  message("POST /", `${H2C}Transfer-Encoding: chunked\r\n`, CHUNKS),
  message("POST /", "Transfer-Encoding: chunked\r\n", CHUNKS),
  message("POST /", "Transfer-Encoding: chunked\r\n", `800\r\n${"x".repeat(2_048)}\r\n0\r\n\r\n`),
  message("PUT /large", "Expect: 100-continue\r\nContent-Length: 5\r\n", "hello"),
  message("POST /reset", "Content-Length: 900\r\n", "partial"),
];

const HEADER_LINES = [
  "Host: [",
  "Content-Length: 3",
  "Content-Length: 99999999999999999999",
  "Transfer-Encoding: chunked",
  "Connection: upgrade, close, host, __proto__",
  "Upgrade: ,websocket,",
  "Expect: x",
  "Max-Forwards: 00",
  "__proto__: x",
  "constructor: x",
  "Set-Cookie: a",
  "X-A: \xff\t\x80",
];

function mutate(bytes: string, random: Random): string {
  const at = integerBetween(random, 0, bytes.length);
  const before = bytes.slice(0, at);
  const after = bytes.slice(at);
  return pick(random, [
    () => before + String.fromCodePoint(integerBetween(random, 0, 255)) + after.slice(1),
    () => before + after.slice(integerBetween(random, 1, 20)),
    () => before + after.slice(0, 30) + after,
    () => before + after.replace("\r\n", `\r\n${pick(random, HEADER_LINES)}\r\n`),
    () => bytes.replace("\r\n", `\r\n${pick(random, HEADER_LINES)}\r\n`),
    () => before,
  ])();
}

/** Writes a few requests in random pieces, and then disconnects in a random way. */
async function fuzzConnection(port: number, random: Random): Promise<void> {
  let bytes = "";
  for (let count = integerBetween(random, 1, 4); count > 0; count--) {
    const request = pick(random, REQUESTS);
    bytes += random.next() < 0.3 ? mutate(request, random) : request;
  }
  const socket = connect({ port, host: "127.0.0.1", noDelay: true }).on("error", () => {});
  await once(socket, "connect");
  if (random.next() < 0.8) socket.resume();
  while (bytes !== "") {
    const length = random.next() < 0.5 ? bytes.length : integerBetween(random, 1, bytes.length);
    socket.write(bytes.slice(0, length), "latin1");
    bytes = bytes.slice(length);
    await new Promise(setImmediate);
  }
  await yieldTurns(random);
  const ending = pick(random, ["end", "destroy", "resetAndDestroy"] as const);
  if (!socket.destroyed && socket.writable) socket[ending]();
  await yieldTurns(random);
  socket.destroy();
}

async function yieldTurns(random: Random): Promise<void> {
  for (let turns = integerBetween(random, 0, 12); turns > 0; turns--) {
    await new Promise(setImmediate);
  }
}

function createEndpoint(): Server {
  const server = createServer((request, response) => {
    request.on("error", () => {}).resume();
    if (request.url === "/hints") response.writeEarlyHints({ link: "</a>; rel=preload" });
    if (request.url === "/large") response.end(Buffer.alloc(200_000));
    else if (request.url === "/events") response.write("data: 1\n\n");
    else if (request.url === "/reset") request.socket.resetAndDestroy();
    else if (request.url !== "/silent") request.on("end", () => response.end("ok"));
  });
  return server.on("upgrade", ({ url }, socket) => {
    socket.on("error", () => {});
    socket.write(url === "/denied" ? "HTTP/1.1 403 No\r\nContent-Length: 0\r\n\r\n" : SWITCHED);
    if (url === "/denied") socket.resume().end();
    else socket.pipe(socket);
  });
}

function trackSockets(server: Server): ReadonlySet<Socket> {
  const open = new Set<Socket>();
  server.on("connection", (socket) => open.add(socket.once("close", () => open.delete(socket))));
  return open;
}

describe.each(["node:http", "Express"])("a proxy in %s", (host) => {
  it.each(SEEDS)("survives seed %i and leaks no pick or socket", async (seed) => {
    const endpoint = createEndpoint();
    const endpointSockets = trackSockets(endpoint);
    const fake = new FakeBalancer([await listen(endpoint)]);
    fake.retriesLeft = 20;
    // No timeout of the proxy may hide a leak.
    const never = 3_600_000;
    const proxy = createProxyHandler(fake.balancer, {
      affinity: { cookie: "server" },
      maxRequestBodyBytes: 1_024,
      headersTimeoutMs: never,
      idleTimeoutMs: never,
      drainTimeoutMs: never,
      ...(seed % 2 === 0 && { rewriteRequest: () => {}, rewriteResponse: () => {} }),
    });
    const front = createServer();
    const frontSockets = trackSockets(front);
    if (host === "Express") {
      const app = express().use((_request, _response, next) => void setImmediate(next), proxy);
      routeUpgrades(front.on("request", app));
    } else {
      proxy.attach(front);
    }
    const port = await listen(front);

    const clients = Array.from({ length: CLIENTS }, async (_, client) => {
      const random = seededRandom(`${host} ${seed} ${client}`);
      for (let at = 0; at < CONNECTIONS_PER_CLIENT; at++) await fuzzConnection(port, random);
    });
    await Promise.all(clients);

    const response = await rawResponse(port, message("GET /", "Connection: close\r\n"));
    expect(response).toMatch(/^HTTP\/1\.1 200 [^]*ok$/);
    await eventually(() => frontSockets.size === 0 && fake.inFlight === 0);
    expect(fake.picked.length).toBeGreaterThan(CLIENTS);
    await proxy.close();
    await eventually(() => endpointSockets.size === 0);
  });
});
