import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { Duplex } from "node:stream";
import { gzipSync } from "node:zlib";

export interface Backend {
  readonly url: string;
  /** The number of requests for each path. Clearing it makes every route start over. */
  readonly hits: Map<string, number>;
  close(): void;
}

type Route = (response: ServerResponse, hit: number, request: IncomingMessage) => unknown;

const ROUTES: Readonly<Record<string, Route>> = {
  "/": (response) => response.setHeader("X-Seen", ["a", "é"]).end(Buffer.from("hello")),
  "/missing": (response) => response.writeHead(404).end("missing"),
  "/throttled": (response) => response.writeHead(429).end("later"),
  "/throttled-once": (response, hit) => response.writeHead(hit > 1 ? 200 : 429).end(`${hit}`),
  "/broken-once": (response, hit) => response.writeHead(hit > 1 ? 200 : 500).end(`${hit}`),
  "/moved": (response) => response.writeHead(307, { location: "/echo" }).end("moved"),
  "/gzip": (response) => response.setHeader("content-encoding", "gzip").end(gzipSync("hello")),
  "/cached": (response) => response.setHeader("cache-control", "max-age=3600").end("hello"),
  "/large": (response) => response.end("x".repeat(300_000)),
  "/silent": () => {},
  "/cut-once": (response, hit) =>
    hit > 1
      ? response.writeHead(206, { "content-range": "bytes 3-4/5" }).end("lo")
      : response.setHeader("content-length", 5).write("hel", () => response.socket?.end()),
  "/hints": (response) => {
    response.writeEarlyHints({ link: "</a>; rel=preload" });
    response.write("hello");
    response.addTrailers({ "X-Sum": "5" });
    response.end();
  },
  "/echo": (response, _, request) => {
    const { method, url, headers } = request;
    let body = "";
    request.on("data", (chunk) => (body += chunk));
    request.on("end", () => {
      const echo = JSON.stringify([method, url, { ...headers, host: undefined }, body]);
      response.end(echo.replaceAll(/formdata-undici-\d+/g, "boundary"));
    });
  },
};

const tunnel = (head: string) => (_: unknown, socket: Duplex) =>
  socket
    .on("error", () => {})
    .resume()
    .end(`HTTP/1.1 ${head}\r\n\r\nhello`);

/** The server that the scenarios of `pool-scenarios.ts` call. */
export async function startBackend(): Promise<Backend> {
  const hits = new Map<string, number>();
  const server = createServer((request, response) => {
    const [path = ""] = request.url!.split("?");
    hits.set(path, (hits.get(path) ?? 0) + 1);
    ROUTES[path]!(response, hits.get(path)!, request);
  });
  server.on("upgrade", tunnel("101 Switching\r\nConnection: upgrade\r\nUpgrade: test"));
  server.on("connect", tunnel("200 OK"));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, hits, close: () => server.close().closeAllConnections() };
}
