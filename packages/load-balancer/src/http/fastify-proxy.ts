import type { EventEmitter } from "node:events";
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from "node:http";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { validate } from "../load-balancer-error.ts";
import type { ProxyHandler } from "./proxy-handler.ts";
import { routeUpgrades } from "./upgrade.ts";

/**
 * The parts of a Fastify instance that the plugin uses, so that this package does not depend on
 * Fastify. `server` and the `raw` properties must be those of `node:http` or `node:https`.
 */
export interface FastifyLike {
  readonly server: { on(event: "upgrade", listener: ProxyHandler["upgrade"]): unknown };
  readonly prefix?: string;
  removeAllContentTypeParsers(): unknown;
  addContentTypeParser(
    contentType: string,
    parser: (request: unknown, payload: unknown, done: (error: null) => void) => void,
  ): unknown;
  all(
    path: string,
    handler: (
      request: { readonly raw: unknown; readonly headers?: unknown },
      reply: { readonly raw: unknown; hijack(): unknown; getHeaders?(): unknown },
    ) => void,
  ): unknown;
}

/** Options for `fastifyProxy`. */
export interface FastifyProxyOptions {
  /**
   * Whether to proxy WebSockets under the prefix. Their handshakes pass Fastify's router and hooks
   * like any other request.
   *
   * @default false
   */
  readonly upgrades?: boolean;
}

const RULES: OptionRules<FastifyProxyOptions> = { upgrades: is.boolean };

/**
 * Creates a Fastify plugin that proxies every request under its prefix, without parsing bodies:
 * `fastify.register(fastifyProxy(handler), { prefix: "/orders" })`.
 *
 * Hooks up to `preHandler` run first, and their changes to request and reply headers apply. The
 * proxy writes the response itself, so `preSerialization` and `onSend` hooks do not run.
 *
 * @throws {LoadBalancerError} `invalid-option`.
 */
export function fastifyProxy(
  handler: ProxyHandler,
  options: FastifyProxyOptions = {},
): (fastify: FastifyLike, options: unknown, done: () => void) => void {
  validate.argument("handler", handler, is.function);
  const { upgrades = false } = validate.options("fastifyProxy", options, RULES);
  return (fastify, _options, done) => {
    fastify.removeAllContentTypeParsers();
    fastify.addContentTypeParser("*", (_request, _payload, parsed) => parsed(null));
    for (const path of ["/", "/*"]) {
      fastify.all(path, (request, reply) => {
        const incoming = request.raw as IncomingMessage;
        const response = reply.raw as ServerResponse;
        // Fastify stores assigned request headers, and all reply headers, outside the raw objects.
        if (request.headers) incoming.headers = request.headers as IncomingMessage["headers"];
        const replyHeaders = (reply.getHeaders?.() ?? {}) as OutgoingHttpHeaders;
        for (const [name, value] of Object.entries(replyHeaders)) {
          if (value !== undefined) response.setHeader(name, value);
        }
        reply.hijack();
        handler(incoming, response);
      });
    }
    if (upgrades) {
      const filter = ({ url = "/" }: IncomingMessage): boolean => isUnder(fastify.prefix, url);
      routeUpgrades(fastify.server as EventEmitter, { filter });
    }
    done();
  };
}

/** Whether a URL is under a route prefix. A parameter in the prefix matches any path segment. */
function isUnder(prefix: string | undefined, url: string): boolean {
  const segments = url.split(/[/?]/);
  return (prefix ?? "")
    .split("/")
    .every((segment, at) => segment === "" || segment.includes(":") || segment === segments[at]);
}
