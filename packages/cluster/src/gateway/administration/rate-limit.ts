import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { isIP } from "node:net";
import type { Access } from "../../nodes/machines/access.ts";
import { withoutAdminPath } from "../http/service-protocol.ts";
import { forwardingOf } from "../http/forwarded-route.ts";
import { sendProblem } from "../http/answers.ts";

/** Limits each client to `requests` per fixed window. Further requests get 429. */
export interface RateLimitOptions {
  /** Maximum number of requests per client and window. At least 1. */
  readonly requests: number;
  /** Length of a window, in ms. A client's window starts with its first request. */
  readonly windowMs: number;
}

export const RATE_LIMIT_RULES: OptionRules<RateLimitOptions> = {
  requests: required(is.integer({ min: 1 })),
  windowMs: required(is.integer({ min: 1 })),
};

/** Beyond this many clients, the least recently seen one is evicted and starts a new window. */
export const MAX_TRACKED_CLIENTS = 10_000;
const HEALTH_ROUTES = ["/healthz", "/health", "/health/live", "/health/ready"];

/**
 * Applies a rate limit to every request except health checks. Call it before `guard`, so that
 * rejected tokens count too.
 *
 * A client is identified by its token if `access` knows it, and otherwise by its address. An
 * unverified token would let a client get a new allowance with every request.
 */
export function limitRate(
  gateway: FastifyInstance,
  { requests, windowMs }: RateLimitOptions,
  access: Access,
): void {
  // Assigned while the server loads its plugins, which is before the first request.
  let count: ReturnType<FastifyInstance["createRateLimit"]>;
  void gateway.register(async (scope) => {
    const { default: plugin } = await import("@fastify/rate-limit");
    await scope.register(plugin, {
      global: false,
      max: requests,
      timeWindow: windowMs,
      cache: MAX_TRACKED_CLIENTS,
      keyGenerator: (request) => {
        const permission = access.check(request.headers.authorization, "read");
        if (permission.kind === "granted") return `token ${permission.name}`;
        // A socket that has already closed has no address.
        return request.ip ? plugin.normalizeIP(clientAddress(request)) : "closed";
      },
    });
    count = scope.createRateLimit();
  });
  // The plugin's own hook would cover only the routes that are added after it has loaded.
  gateway.addHook("onRequest", async (request, reply) => {
    if (HEALTH_ROUTES.includes(withoutAdminPath(request.routeOptions.url ?? ""))) return undefined;
    const usage = await count(request);
    if (usage.isAllowed || !usage.isExceeded) return undefined;
    const seconds = Math.max(1, usage.ttlInSeconds);
    const detail = `rate limit of ${requests} requests per ${windowMs / 1_000} s exceeded; retry in ${seconds} s`;
    return sendProblem(reply.header("retry-after", seconds), 429, detail);
  });
}

/**
 * Follows `X-Forwarded-For` from its end, through the proxies that the route's service trusts.
 * `trust: true` covers only the peer, because a client can forge the entries before its own.
 */
function clientAddress(request: FastifyRequest): string {
  const trust = forwardingOf(request)?.trust;
  if (!trust) return request.ip;
  const hops = String(request.headers["x-forwarded-for"] ?? "").split(",");
  let address = bareAddress(request.ip);
  for (const [distance, hop] of hops.toReversed().entries()) {
    const isTrusted = trust === true ? distance === 0 : trust(address);
    const before = bareAddress(hop);
    if (!isTrusted || !isIP(before)) break;
    address = before;
  }
  return address;
}

/** Removes the port that some proxies add, and the IPv6 prefix of an IPv4 address. */
function bareAddress(hop: string): string {
  return hop
    .trim()
    .replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, "$1$2")
    .replace(/^::ffff:(?=[\d.]+$)/i, "");
}
