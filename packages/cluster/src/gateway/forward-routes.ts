import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { validate } from "../cluster-error.ts";
import { type ApiResponse, problem, sendAnswer, unknownOutcome } from "./http/answers.ts";
import { type ApiRequest, apiRequest } from "./http/api.ts";
import { type ForwardedRoute, recordTableRoute } from "./http/forwarded-route.ts";
import { isReadMethod, parseRouteName } from "./http/route-name.ts";
import { SERVED_BY } from "./http/service-protocol.ts";
import type { BalancedServices } from "./balanced-services.ts";

/** Options for `forwardRoutes`. */
export interface ForwardOptions {
  /**
   * Modifies a POST that will not be retried, for example to assign the id of the new resource so
   * that `unknown` can report it.
   */
  readonly prepare?: (request: ApiRequest) => ApiRequest;
  /** Builds the response to a write whose outcome is unknown. @default a 504 problem document */
  readonly unknown?: (route: string, reason: string, request: ApiRequest) => ApiResponse;
  /**
   * The routes whose handlers deduplicate requests by `Idempotency-Key`. On other routes the header
   * does not make a request safe to retry.
   *
   * @default all POST routes
   */
  readonly idempotencyKeyRoutes?: readonly string[];
  /**
   * The writes whose duplicate is harmless even if it is applied after later writes, such as
   * create-only ones. Being idempotent is not enough.
   */
  readonly repeatableRoutes?: readonly string[];
  /** Whether the routes need no cluster token. @default false */
  readonly isPublic?: boolean;
  /**
   * Headers that services trust because only `prepare` sets them. They are removed from client
   * requests, as are all headers that start with `quorate-`. With `prepare` but without this list,
   * any header could be internal, so only `Idempotency-Key` and the preconditions are forwarded.
   */
  readonly internalHeaders?: readonly string[];
}

const RULES: OptionRules<ForwardOptions> = {
  prepare: is.function,
  unknown: is.function,
  idempotencyKeyRoutes: is.arrayOf(is.string),
  repeatableRoutes: is.arrayOf(is.string),
  isPublic: is.boolean,
  internalHeaders: is.arrayOf(is.string),
};

const INTERNAL_PREFIX = "quorate-";
/** Headers that apply only to the connection between the client and the gateway. */
const HOP_BY_HOP = [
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
];
const NEVER_INTERNAL = ["idempotency-key", "if-match", "if-none-match", "if-unmodified-since"];

/**
 * Returns a plugin for `gateway.register` that forwards `routes` to services, with their bodies and
 * end-to-end headers.
 *
 * A request that may have reached a service is retried only if it is a read, is one of
 * `repeatableRoutes`, or has an `Idempotency-Key` on one of `idempotencyKeyRoutes`.
 *
 * @param routes Route names such as `GET /orders/:id`.
 * @throws {ClusterError} `invalid-option`
 */
export function forwardRoutes(
  services: Pick<BalancedServices, "forward">,
  routes: readonly string[],
  options: ForwardOptions = {},
): (gateway: FastifyInstance) => Promise<void> {
  validate.argument("services", services, is.object("a BalancedServices", ["forward"]));
  validate.argument("routes", routes, is.arrayOf(is.string));
  const parsed = routes.map((route) => ({ route, ...parseRouteName(route) }));
  const {
    prepare = (request: ApiRequest) => request,
    unknown = (_route: string, reason: string) => unknownOutcome(reason),
    idempotencyKeyRoutes = parsed
      .filter(({ method }) => method === "POST")
      .map(({ route }) => route),
    repeatableRoutes = [],
    isPublic = false,
    internalHeaders,
  } = validate.options("forwardRoutes", options, RULES);
  const internal = internalHeaders?.map((name) => name.toLowerCase());
  const dropped = new Set([...HOP_BY_HOP, ...(internal ?? [])]);
  const headersOf = (request: FastifyRequest): string[] =>
    options.prepare && !internal ? NEVER_INTERNAL : forwardedHeaders(request, dropped);
  const config: ForwardedRoute = { forwarded: { isPublic, isRaw: false } };

  return async (gateway) => {
    gateway.removeAllContentTypeParsers();
    // The service parses the body.
    gateway.addContentTypeParser("application/json", { parseAs: "buffer" }, (_, body, done) =>
      done(null, body),
    );
    gateway.addHook("onRoute", ({ method, url }) => {
      recordTableRoute(gateway, { method: String(method), url, isPublic });
    });
    for (const { route, method, url } of parsed) {
      const isRead = isReadMethod(method);
      const honorsKey = idempotencyKeyRoutes.includes(route);
      const isHarmless = isRead || repeatableRoutes.includes(route);
      gateway.route({
        method,
        url,
        config,
        handler: async (request, reply) => {
          const received = apiRequest(request, headersOf(request));
          const isRepeatable =
            isHarmless || (honorsKey && Boolean(received.headers["idempotency-key"]));
          const sent = method === "POST" && !isRepeatable ? prepare(received) : received;
          const outcome = await services.forward(route, sent, isRepeatable);
          if (outcome.kind === "answered") {
            return sendAnswer(reply.header(SERVED_BY, outcome.service), outcome.answer);
          }
          const { kind, reason } = outcome;
          if (isRead) return sendAnswer(reply, problem(503, `no service responded: ${reason}`));
          if (kind === "unknown") return sendAnswer(reply, unknown(route, reason, sent));
          const detail = `no service received the request, so it was not applied and will not be: ${reason}`;
          return sendAnswer(reply, problem(503, detail));
        },
      });
    }
  };
}

/** Returns the names of the request headers that a service receives. */
function forwardedHeaders({ headers }: FastifyRequest, dropped: ReadonlySet<string>): string[] {
  // `Connection` lists further hop-by-hop headers.
  const alsoDropped = (headers.connection ?? "")
    .split(",")
    .map((name) => name.trim().toLowerCase());
  return Object.keys(headers).filter(
    (name) =>
      !dropped.has(name) && !alsoDropped.includes(name) && !name.startsWith(INTERNAL_PREFIX),
  );
}
