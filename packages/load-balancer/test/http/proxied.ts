import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { type AddressInfo, connect, createServer as createTcpServer, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { onTestFinished } from "vitest";
import {
  createProxyHandler,
  type ReverseProxy,
  type ProxyHandlerDependencies,
  type ProxyHandlerOptions,
} from "../../src/http/index.ts";
import { FakeBalancer } from "../undici/fake-balancer.ts";
import { serve, type TestServer } from "../undici/test-server.ts";

/** A WebSocket handshake and its acceptance, reduced to the headers that the proxy reads. */
export const UPGRADE =
  "GET /live HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n";
export const SWITCHED =
  "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n";

/** A running proxy. Like all servers that this file starts, it is closed after the test. */
export interface Proxied {
  readonly fake: FakeBalancer;
  readonly proxy: ReverseProxy;
  readonly front: { readonly server: Server; readonly port: number; readonly url: string };
  /** Status and message of each `onError` call. */
  readonly errors: readonly [number, string][];
}

/** Starts a proxy for the given loopback ports. */
export async function proxied(
  ports: readonly number[],
  options: ProxyHandlerOptions = {},
  dependencies: ProxyHandlerDependencies = {},
): Promise<Proxied> {
  const fake = new FakeBalancer(ports);
  const errors: [number, string][] = [];
  const proxy = createProxyHandler(
    fake.balancer,
    { onError: (error, _request, status) => errors.push([status, error.message]), ...options },
    dependencies,
  );
  onTestFinished(() => proxy.close());
  const server = createServer();
  proxy.attach(server);
  const port = await listen(server);
  return { fake, proxy, front: { server, port, url: `http://127.0.0.1:${port}` }, errors };
}

/** Starts an HTTP server and a proxy for it. */
export async function proxiedServer(
  listener: RequestListener,
  options: ProxyHandlerOptions = {},
  dependencies: ProxyHandlerDependencies = {},
): Promise<Proxied & { readonly upstream: TestServer }> {
  const upstream = await serve(listener);
  return { ...(await proxied([upstream.port], options, dependencies)), upstream };
}

/** Listens on a free loopback port. After the test, closes the server and all its connections. */
export async function listen(server: ReturnType<typeof createTcpServer>): Promise<number> {
  const sockets = new Set<Duplex>();
  server.on("connection", (socket) => sockets.add(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(async () => {
    for (const socket of sockets) socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  });
  return (server.address() as AddressInfo).port;
}

/** Sends raw bytes, and returns the response once it contains `until` or the server closes. */
export async function rawResponse(port: number, bytes: string, until?: string): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  socket.write(bytes, "latin1");
  let response = "";
  for await (const chunk of socket) {
    response += (chunk as Buffer).toString("latin1");
    if (until !== undefined && response.includes(until)) break;
  }
  socket.destroy();
  return response;
}

/** Starts a TCP server that records the first chunk of each connection and then calls `respond`. */
export async function rawServer(
  respond: (socket: Socket) => void,
): Promise<{ readonly port: number; readonly received: string[] }> {
  const received: string[] = [];
  const server = createTcpServer((socket) => {
    socket.on("error", () => {});
    socket.once("data", (bytes) => {
      received.push(bytes.toString("latin1"));
      respond(socket);
    });
  });
  return { port: await listen(server), received };
}

/** Polls until `condition` holds. Only the test's own timeout ends the wait. */
export async function eventually(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 1));
}
