import type { FastifyInstance, FastifyRequest } from "fastify";
import { problem, sendAnswer, unknownOutcome } from "./http/answers.ts";
import { apiRequest } from "./http/api.ts";
import type { ForwardedRoute } from "./http/forwarded-route.ts";
import { isReadMethod, parseRouteName } from "./http/route-name.ts";
import { SERVED_BY } from "./http/service-protocol.ts";
import type { BalancedServices } from "./balanced-services.ts";

/** Options for `forwardRoutes`. */
export interface ForwardOptions {
  /**
   * The routes whose handlers deduplicate requests by `Idempotency-Key`. On other routes the header
   * does not make a request safe to retry.
   */
  readonly idempotencyKeyRoutes?: readonly string[];
  /**
   * The writes whose duplicate is harmless even if it is applied after later writes, such as
   * create-only ones. Being idempotent is not enough.
   */
  readonly repeatableRoutes?: readonly string[];
  /** Whether the routes need no cluster token. @default false */
  readonly isPublic?: boolean;
}

/** Services can trust headers with this prefix, because only a hook of the gateway can set them. */
const INTERNAL_PREFIX = "quorate-";
/** Headers that apply only to the connection between the client and the gateway. */
const HOP_BY_HOP: ReadonlySet<string> = new Set([
  "connection",
  "expect",
  "keep-alive",
  "proxy-authenticate",
  "proxy-authorization",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
]);

/**
 * Returns a plugin for `gateway.register` that forwards `routes` to services, with their bodies and
 * end-to-end headers.
 *
 * A request that may have reached a service is retried only if it is a read, is one of
 * `repeatableRoutes`, or has an `Idempotency-Key` on one of `idempotencyKeyRoutes`.
 *
 * @param routes Route names such as `GET /orders/:id`.
 */
export function forwardRoutes(
  services: Pick<BalancedServices, "forward">,
  routes: readonly string[],
  { idempotencyKeyRoutes = [], repeatableRoutes = [], isPublic = false }: ForwardOptions = {},
): (gateway: FastifyInstance) => Promise<void> {
  const config: ForwardedRoute = { forwarded: { isPublic, isRaw: false } };

  return async (gateway) => {
    gateway.removeAllContentTypeParsers();
    // The service parses the body.
    gateway.addContentTypeParser("application/json", { parseAs: "buffer" }, (_, body, done) =>
      done(null, body),
    );
    // This runs before the hooks that an application adds to the gateway.
    gateway.addHook("onRequest", ({ raw: { headers } }, _reply, done) => {
      for (const name in headers) if (name.startsWith(INTERNAL_PREFIX)) delete headers[name];
      done();
    });
    for (const route of routes) {
      const { method, url } = parseRouteName(route);
      const isRead = isReadMethod(method);
      const honorsKey = idempotencyKeyRoutes.includes(route);
      const isHarmless = isRead || repeatableRoutes.includes(route);
      gateway.route({
        method,
        url,
        config,
        handler: async (request, reply) => {
          const received = apiRequest(request, forwardedHeaders(request));
          const isRepeatable =
            isHarmless || (honorsKey && Boolean(received.headers["idempotency-key"]));
          const outcome = await services.forward(route, received, isRepeatable);
          if (outcome.kind === "answered") {
            return sendAnswer(reply.header(SERVED_BY, outcome.service), outcome.answer);
          }
          const { kind, reason } = outcome;
          if (isRead) return sendAnswer(reply, problem(503, `no service responded: ${reason}`));
          if (kind === "unknown") return sendAnswer(reply, unknownOutcome(reason));
          const detail = `no service received the request, so it was not applied and will not be: ${reason}`;
          return sendAnswer(reply, problem(503, detail));
        },
      });
    }
  };
}

/** Returns the names of the request headers that a service receives. */
function forwardedHeaders({ headers }: FastifyRequest): string[] {
  // `Connection` lists further hop-by-hop headers, but a client cannot remove the gateway's own.
  const alsoDropped = (headers.connection ?? "")
    .split(",")
    .map((name) => name.trim().toLowerCase())
    .filter((name) => !name.startsWith(INTERNAL_PREFIX));
  return Object.keys(headers).filter(
    (name) => !HOP_BY_HOP.has(name) && !alsoDropped.includes(name),
  );
}
