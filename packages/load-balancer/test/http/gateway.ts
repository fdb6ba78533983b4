/** The endpoint and the checks that the tests of all frameworks share. */
import { once } from "node:events";
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type ServerResponse,
} from "node:http";
import { text } from "node:stream/consumers";
import { request } from "undici";
import { expect, onTestFinished } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import {
  createProxyHandler,
  type ProxyHandlerOptions,
  type ReverseProxy,
} from "../../src/http/index.ts";
import type { LoadBalancer } from "../../src/index.ts";
import { FakeBalancer } from "../undici/fake-balancer.ts";
import { listen, rawResponse } from "./proxied.ts";

/** JSON that changes if it is parsed and serialized again. */
export const EXACT_JSON = '{ "id": 12345678901234567890 }';

const CREDENTIALS = { authorization: "secret", "x-user": "forged", cookie: "a=1" };

const summary = ({ url, headers }: IncomingMessage): string =>
  `${url} user=${String(headers["x-user"])} cookie=${headers.cookie}`;

/** Returns a proxy for an endpoint that describes each request and WebSocket back to the client. */
export async function proxyToMirror(options: ProxyHandlerOptions = {}): Promise<ReverseProxy> {
  const proxy = createProxyHandler(await mirrorBalancer(), { drainTimeoutMs: 0, ...options });
  onTestFinished(() => proxy.close());
  return proxy;
}

/** Starts that endpoint and returns a balancer for it. */
export async function mirrorBalancer(): Promise<LoadBalancer> {
  const server = createServer((incoming, response) => {
    response.setHeader("set-cookie", ["a=1", "b=2"]).setHeader("vary", "Accept");
    void text(incoming).then((body) => response.end(`${summary(incoming)} ${body}`));
  });
  new WebSocketServer({ server }).on("connection", (socket, from) => socket.send(summary(from)));
  return new FakeBalancer([await listen(server)]).balancer;
}

/** The work of an authentication middleware. Returns whether the request may continue. */
export function authenticate(headers: IncomingHttpHeaders): boolean {
  headers["x-user"] = "7";
  delete headers.cookie;
  return headers.authorization === "secret";
}

/** `authenticate` as a middleware. */
export function login(incoming: IncomingMessage, response: ServerResponse, next: () => void): void {
  if (authenticate(incoming.headers)) next();
  else response.writeHead(401).end();
}

/** Posts JSON with valid credentials, and returns the status and the response body. */
export async function postJson(
  port: number,
  path: string,
  body: string | Buffer = EXACT_JSON,
  extraHeaders: Record<string, string> = {},
): Promise<string> {
  const headers = { ...CREDENTIALS, "content-type": "application/json", ...extraHeaders };
  const url = `http://127.0.0.1:${port}${path}`;
  const response = await request(url, { method: "POST", headers, body, reset: true });
  return `${response.statusCode} ${await response.body.text()}`;
}

/** Opens a WebSocket, and returns its first message or the error of its handshake. */
export function firstMessage(
  port: number,
  path: string,
  headers: Record<string, string> = CREDENTIALS,
): Promise<string> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`, { headers });
  return once(socket, "message").then(([message]) => String(message), String);
}

/**
 * Checks an application that calls `authenticate` and has a proxy under /api. It leaves a WebSocket
 * open, which the application must close on shutdown.
 *
 * @param upstreamPath The path at which the endpoint receives /api/orders?x=1.
 */
export async function expectGateway(port: number, upstreamPath: string): Promise<void> {
  const seen = `${upstreamPath} user=7 cookie=undefined`;
  expect(await postJson(port, "/api/orders?x=1")).toBe(`200 ${seen} ${EXACT_JSON}`);
  expect(await postJson(port, "/api/orders", "{}", { authorization: "wrong" })).toMatch(/^401 /);
  expect(await firstMessage(port, "/api/orders?x=1")).toBe(seen);
  expect(await firstMessage(port, "/api/orders", {})).toContain("401");
  expect(await firstMessage(port, "/elsewhere")).toContain("404");
  const offersH2c =
    "POST /api/orders?x=1 HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n" +
    "Authorization: secret\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}";
  expect(await rawResponse(port, offersH2c, "{}")).toContain(`${seen} {}`);
  expect(await rawResponse(port, offersH2c.replace("secret", "wrong"), "\r\n\r\n")).toContain(
    " 401 ",
  );
}
