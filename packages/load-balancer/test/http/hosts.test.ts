import { once } from "node:events";
import { createServer, request as httpRequest } from "node:http";
import * as http2 from "node:http2";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import express from "express";
import fastify from "fastify";
import serverless from "serverless-http";
import { describe, expect, it, onTestFinished } from "vitest";
import { fastifyProxy } from "../../src/http/index.ts";
import { listen, proxiedServer } from "./proxied.ts";

const LARGE = "x".repeat(1_000_000);

async function overHttp(listener, { method, path, headers, body }) {
  const port = await listen(createServer(listener));
  const request = httpRequest({ host: "127.0.0.1", port, method, path, headers });
  if (body) request.write(body);
  const [response] = await once(request.end(), "response");
  return { status: response.statusCode, headers: response.headers, body: await text(response) };
}

async function asLambda(app, { method, path, headers, body }) {
  const [rawPath, rawQueryString] = path.split("?");
  const requestContext = { http: { method, sourceIp: "127.0.0.1" } };
  const event = { version: "2.0", rawPath, rawQueryString, headers, body, requestContext };
  const response = await serverless(app)(event, {});
  const all = { ...response.headers, "set-cookie": response.cookies };
  return { status: response.statusCode, headers: all, body: response.body };
}

/** Each sends one request to a proxy. Without a Content-Length, the body is streamed. */
const HOSTS = {
  "node:http": overHttp,
  Express: (proxy, request) => overHttp(express().use(proxy), request),
  async "node:http2"(proxy, { method, path, headers: { host, ...headers }, body }) {
    const session = http2.connect(`http://127.0.0.1:${await listen(http2.createServer(proxy))}`);
    onTestFinished(() => session.destroy());
    const stream = session.request(
      { ":method": method, ":path": path, ":authority": host, ...headers },
      { endStream: !body },
    );
    if (body) stream.end(body);
    const [head] = await once(stream, "response");
    return { status: head[":status"], headers: head, body: await text(stream) };
  },
  async "Fastify's inject"(proxy, { method, path, headers, body }) {
    const payload = body && !headers["content-length"] ? Readable.from([Buffer.from(body)]) : body;
    const app = fastify().register(fastifyProxy(proxy));
    const response = await app.inject({ method, url: path, headers, payload });
    return { status: response.statusCode, headers: response.headers, body: response.body };
  },
  "Express on serverless-http": (proxy, request) => asLambda(express().use(proxy), request),
  "Fastify on serverless-http": (proxy, request) =>
    asLambda(fastify().register(fastifyProxy(proxy)), request),
};

const echo = (request, response) =>
  void text(request).then(
    (body) => response.end(body),
    () => {},
  );
const raw = (bytes) => (request) => request.socket.end(bytes, "latin1");
const post = (body, headers = {}) => ({
  method: "POST",
  body,
  headers: { "content-type": "text/plain", ...headers },
});

/** A title, the request, the endpoint's listener, and the response. */
const REQUESTS: [string, object, unknown, object][] = [
  [
    "a GET keeps its target and headers",
    { path: "/a?b=1", headers: { "x-own": "1" } },
    ({ url, headers }, response) =>
      response.end(
        [url, headers["x-own"], headers["x-forwarded-host"], headers["transfer-encoding"]].join(),
      ),
    { body: "/a?b=1,1,shop.test," },
  ],
  [
    "an untrusted client cannot claim an address",
    { headers: { "x-forwarded-for": "192.0.2.1" } },
    ({ headers }, response) => response.end(headers["x-forwarded-for"]),
    { body: "127.0.0.1" },
  ],
  ["a body with a length arrives", post("abc", { "content-length": "3" }), echo, { body: "abc" }],
  ["a body without a length arrives", post("abc"), echo, { body: "abc" }],
  ["an empty POST arrives", { method: "POST" }, echo, { body: "" }],
  ["a large body arrives and returns", post(LARGE), echo, { body: LARGE }],
  [
    "a body beyond the limit gets 413",
    post(`${LARGE}x`, { "content-length": "1000001" }),
    echo,
    { status: 413 },
  ],
  [
    "HEAD has a length and no body",
    { method: "HEAD" },
    raw("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n"),
    { headers: { "content-length": "5" }, body: "" },
  ],
  ["204 has no body", {}, raw("HTTP/1.1 204 No Content\r\n\r\n"), { status: 204, body: "" }],
  [
    "cookies stay separate, and header bytes unchanged",
    {},
    raw("HTTP/1.1 200 OK\r\nSet-Cookie: a=1\r\nSet-Cookie: b=2\r\nX-Name: \xe9\r\n\r\n"),
    { headers: { "set-cookie": ["a=1", "b=2"], "x-name": "\xe9" } },
  ],
  [
    "a chunked response with trailers arrives",
    { headers: { te: "trailers" } },
    raw(
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nTrailer: X-Sum\r\n\r\n1\r\na\r\n1\r\nb\r\n0\r\nX-Sum: 2\r\n\r\n",
    ),
    { body: "ab" },
  ],
  [
    "early hints stay out of the body",
    {},
    raw("HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 200 OK\r\n\r\nok"),
    { body: "ok" },
  ],
  [
    "a status below 100 becomes 502",
    {},
    raw("HTTP/1.1 000 x\r\n\r\n"),
    { status: 502, body: "502 Bad Gateway\n" },
  ],
  ["a closed connection becomes 502", post("abc"), raw(""), { status: 502 }],
  ["a dot segment gets 400", { path: "/a/..;/b" }, echo, { status: 400 }],
  [
    "a truncated response does not look complete",
    {},
    raw("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n"),
    { status: "failed" },
  ],
];

describe.each(Object.entries(HOSTS))("under %s", (host, send) => {
  it.each(REQUESTS)("%s", async (_title, request, listener, expected) => {
    const { proxy } = await proxiedServer(listener, {
      maxRequestBodyBytes: LARGE.length,
      drainTimeoutMs: 600_000,
    });
    const headers = { host: "shop.test", ...request.headers };
    const response = await send(proxy, { method: "GET", path: "/", ...request, headers }).catch(
      () => ({ status: "failed" }),
    );
    expect(response).toMatchObject(
      host === "node:http2" ? { status: 505 } : { status: 200, ...expected },
    );
    await proxy.close(); // It would wait for an exchange that has leaked.
  });
});
