/** The gateway's side of a `fetch` service: a reverse proxy over its instances. */
import { once } from "node:events";
import { get as getHttp, type IncomingMessage } from "node:http";
import { Agent, get as getHttps } from "node:https";
import type { Endpoint } from "@quorate/load-balancer";
import { createProxyHandler, type ProxyHandlerOptions } from "@quorate/load-balancer/http";
import type { FastifyInstance } from "fastify";
import type { TlsFiles } from "../nodes/machines/certificates.ts";
import type { ForwardedRoute } from "./http/forwarded-route.ts";
import { ADMIN_PATH, READY_PATH, RESPONSE_GRACE_MS, WORKED_MS } from "./http/service-protocol.ts";
import { guardRepeats } from "./repeat-guard.ts";
import {
  type BalancerOptions,
  isInstanceFailure,
  ServiceBalancer,
  type ServiceProcess,
} from "./service-balancer.ts";

/** Maximum requests in flight to one service. An open response stream counts as one. */
const MAX_IN_FLIGHT = 8_192;

interface ProxiedServiceOptions extends Pick<BalancerOptions, "createBalancer"> {
  /** The declared name of the service. */
  readonly name?: string;
  readonly path: string;
  readonly isPublic: boolean;
  readonly requestTimeoutMs: number;
  readonly tls: TlsFiles | undefined;
  readonly proxy: ProxyHandlerOptions | undefined;
}

/** Forwards every request under `path` to an instance. The caller starts and stops the result. */
export function proxyService(
  gateway: FastifyInstance,
  endpoints: AsyncIterable<readonly Endpoint[]> | readonly Endpoint[],
  processes: readonly ServiceProcess[],
  { name, path, isPublic, requestTimeoutMs, tls, proxy, createBalancer }: ProxiedServiceOptions,
): ServiceBalancer {
  const checks = tls && new Agent({ ...tls, keepAlive: true });
  const instances = new ServiceBalancer(endpoints, processes, {
    check: (endpoint, timeoutMs) => checkReady(endpoint, timeoutMs, checks),
    maxInFlight: MAX_IN_FLIGHT,
    createBalancer,
  });
  const handler = createProxyHandler(guardRepeats(instances.balancer, instances.repeats), {
    // An empty segment is usually an empty parameter, and without it the path is another route.
    ambiguousPaths: "reject",
    // A parameter, such as a key, may contain an encoded slash.
    encodedSlashes: "forward",
    ...proxy,
    isFailure: isInstanceFailure,
    connectFailureStatus: 503,
    headersTimeoutMs: requestTimeoutMs + RESPONSE_GRACE_MS,
    rewriteResponse: ({ headers, endpoint }) => {
      instances.recordWork(endpoint.id, Number(headers.get(WORKED_MS)));
      headers.delete(WORKED_MS);
    },
    ...(tls && { pool: { connect: tls } }),
  });
  gateway.addHook("onClose", async () => {
    await handler.close();
    checks?.destroy();
  });
  const trust = proxy?.forwarding?.trust;
  const config: ForwardedRoute = { forwarded: { isPublic, isRaw: true, trust } };
  for (const url of path === "/" ? ["/*"] : [path, `${path}/*`]) {
    gateway.all(url, {
      config: { ...config, tracedService: name },
      // This hook follows the gateway's own, and precedes Fastify's parsing of the body.
      onRequest: (request, reply, done) => {
        reply.hijack();
        handler(request.raw, reply.raw);
        done();
      },
      handler: () => {},
    });
  }
  if (path === "/") gateway.all(`${ADMIN_PATH}/*`, (_request, reply) => reply.callNotFound());
  return instances;
}

async function checkReady(
  { host, port }: Endpoint,
  timeoutMs: number,
  agent?: Agent,
): Promise<void> {
  const options = { host, port, path: READY_PATH, agent, signal: AbortSignal.timeout(timeoutMs) };
  const call = agent ? getHttps(options) : getHttp(options);
  const [response] = (await once(call, "response")) as [IncomingMessage];
  response.resume();
  if (response.statusCode !== 204) {
    throw new Error(`the health check returned ${response.statusCode}`);
  }
}
