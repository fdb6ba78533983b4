/** Child process for a proxy. Arguments: `ours`, `fastify` or `pipe`, and the upstream port. */
import { Agent, createServer, request as httpRequest } from "node:http";
import type { AddressInfo } from "node:net";
import httpProxy from "@fastify/http-proxy";
import fastify from "fastify";
import { createProxyHandler } from "../../src/http/index.ts";
import { createLoadBalancer } from "../../src/index.ts";

const [kind, upstreamPort] = process.argv.slice(2);
const CONNECTIONS = 32;

async function ours(): Promise<number> {
  const balancer = createLoadBalancer({
    endpoints: [{ id: "only", host: "127.0.0.1", port: Number(upstreamPort) }],
  });
  await balancer.start();
  const proxy = createProxyHandler(balancer, { pool: { connections: CONNECTIONS } });
  const server = createServer({ keepAliveTimeout: 0, requestTimeout: 0, headersTimeout: 0 });
  proxy.attach(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return (server.address() as AddressInfo).port;
}

async function fastifyHttpProxy(): Promise<number> {
  const app = fastify({ keepAliveTimeout: 0, requestTimeout: 0 });
  await app.register(httpProxy, {
    upstream: `http://127.0.0.1:${upstreamPort}`,
    undici: { connections: CONNECTIONS },
  });
  await app.listen({ host: "127.0.0.1", port: 0 });
  return (app.server.address() as AddressInfo).port;
}

/** A minimal `node:http` proxy, without balancing or header rewriting. */
async function pipe(): Promise<number> {
  const agent = new Agent({ keepAlive: true, maxSockets: CONNECTIONS });
  const server = createServer(
    { keepAliveTimeout: 0, requestTimeout: 0, headersTimeout: 0 },
    (request, response) => {
      const { url: path, method, headers } = request;
      const upstream = httpRequest({
        host: "127.0.0.1",
        port: upstreamPort,
        path,
        method,
        headers,
        agent,
      });
      upstream.on("response", (reply) => {
        response.writeHead(reply.statusCode ?? 502, reply.headers);
        reply.pipe(response);
      });
      upstream.on("error", () => response.destroy());
      request.pipe(upstream);
    },
  );
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return (server.address() as AddressInfo).port;
}

const kinds: Readonly<Record<string, () => Promise<number>>> = {
  ours,
  fastify: fastifyHttpProxy,
  pipe,
};
process.once("disconnect", () => process.exit());
process.send?.(await kinds[kind ?? "ours"]?.());
