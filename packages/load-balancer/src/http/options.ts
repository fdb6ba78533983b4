import type { IncomingMessage } from "node:http";
import { emitWarning } from "@quorate/runtime/internal";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import type { Pool } from "undici";
import { LoadBalancerError, validate } from "../load-balancer-error.ts";
import type { PickContext } from "../pick.ts";
import type { BalanceOptions } from "../undici/options.ts";
import { conflict, MAX_TIMEOUT_MS, TIMEOUT } from "../validation.ts";
import type { UpstreamRequest, UpstreamResponse } from "./hooks.ts";
import type { SessionAffinity } from "./session-affinity.ts";

/** Options for the headers that describe the client to the endpoint. */
export interface ForwardingOptions {
  /**
   * Whether to trust the X-Forwarded-*, X-Real-IP and Forwarded headers of the connecting peer.
   * Trusted headers are extended, and others are replaced. Use `true` only behind another proxy
   * that sets them. A function receives the peer's IP address.
   *
   * @default false
   */
  readonly trust?: boolean | ((address: string) => boolean);
  /** Whether to send X-Forwarded-For, X-Forwarded-Proto and X-Forwarded-Host. @default true */
  readonly xForwarded?: boolean;
  /** Whether to send Forwarded (RFC 7239). @default false */
  readonly forwarded?: boolean;
  /** Name of this proxy in the Via header of requests (RFC 9110 §7.6.3). @default "quorate" */
  readonly via?: string;
}

/**
 * Options for `createProxyHandler`. All callbacks except `onError` must be synchronous. If one
 * throws or returns a promise, that request gets 500.
 */
export interface ProxyHandlerOptions extends Pick<
  BalanceOptions,
  "isFailure" | "waits" | "attemptTimeoutMs" | "maxRetryBodyBytes"
> {
  /** The headers that describe the client to the endpoint. */
  readonly forwarding?: ForwardingOptions;
  /** Returns a request's hash key, priority or other pick context. `affinity` is added to it. */
  readonly context?: (request: IncomingMessage) => PickContext | undefined;
  /**
   * Returns whether a request may be sent again after an endpoint may have received it. A PUT or
   * DELETE is not repeated by default, because its first attempt could finish late and undo a later
   * write.
   *
   * @default true for GET, HEAD and OPTIONS
   */
  readonly isIdempotent?: (request: IncomingMessage) => boolean;
  /** Sends the requests of one session to the same endpoint. @default none */
  readonly affinity?: SessionAffinity;
  /**
   * The Host header to send: that of the incoming request, or the endpoint's own host and port.
   *
   * @default "request"
   */
  readonly hostHeader?: "request" | "endpoint";
  /**
   * Whether to forward paths with a "." or ".." segment, instead of responding with 400. Such a
   * path can bypass the gateway's prefixes and guards.
   *
   * In this check, "%2e" counts as a dot, a backslash, "%2f" and "%5c" count as slashes, and ";"
   * ends a segment. The check includes the mount path in Express and excludes the query. It is
   * repeated after rewriting.
   *
   * @default false
   */
  readonly allowDotSegments?: boolean;
  /**
   * What to do with a path that has an empty segment ("//", except directly after ":") or a
   * percent-encoded letter, digit, "-" or "_": forward it unchanged, or reject it with 400.
   *
   * By default, the client is redirected with 308 to the normalized path, which then passes the
   * guards. The path is forwarded instead with `allowDotSegments`, or if there can be no guard: the
   * proxy is its server's only listener, and has neither `rewritePath` nor `rewriteRequest`.
   */
  readonly ambiguousPaths?: "forward" | "reject";
  /**
   * What to do with a path that has "%2f", "%5c" or a backslash: forward it unchanged, or reject it
   * with 400. An endpoint that reads them as slashes serves `/api/admin` for `/api%2fadmin`, which
   * a guard for `/api/admin` does not match.
   *
   * By default, the path is rejected if there can be a guard, as for `ambiguousPaths`, and is
   * forwarded otherwise.
   */
  readonly encodedSlashes?: "forward" | "reject";
  /**
   * Set this to `"remove"` to drop the end-to-end headers that a request lists in Connection, even
   * if there can be a guard. By default such a request then gets 400, because a client could remove
   * a header that middleware has checked or set.
   */
  readonly connectionHeaders?: "remove";
  /** Maps the path and query. The result must start with "/". @default unchanged */
  readonly rewritePath?: (path: string) => string;
  /**
   * Changes the request to the endpoint in place. Called once per request, including WebSocket
   * handshakes, after `rewritePath`. Must be synchronous. If it throws or leaves an invalid value,
   * that request gets 500.
   */
  readonly rewriteRequest?: (upstream: UpstreamRequest, request: IncomingMessage) => void;
  /**
   * Changes the status and headers of an endpoint's response in place. Not called for the proxy's
   * own error responses, or for informational responses other than 101. Must be synchronous. If it
   * throws or leaves an invalid value, that request gets 500.
   */
  readonly rewriteResponse?: (upstream: UpstreamResponse, request: IncomingMessage) => void;
  /** Timeout for connecting, in ms. The proxy then retries or responds with 504. @default 5000 */
  readonly connectTimeoutMs?: number;
  /**
   * The status if the last attempt could not connect. A request that is not idempotent has then
   * reached no endpoint, which 503 can tell the client.
   *
   * @default 502, or 504 after a timeout
   */
  readonly connectFailureStatus?: 502 | 503;
  /** Timeout from sending a request to receiving the response headers, in ms. @default 30000 */
  readonly headersTimeoutMs?: number;
  /**
   * Maximum time in ms that a response body may stall, because the endpoint sends nothing or the
   * client reads nothing. Applies to a tunnel only after one side has closed.
   *
   * @default 60000
   */
  readonly idleTimeoutMs?: number;
  /** Timeout for a whole request and response, in ms. Upgrades are exempt. @default none */
  readonly totalTimeoutMs?: number;
  /**
   * Time in ms that `close` waits for requests, event streams and tunnels. `drainProxy` waits this long
   * for clients to leave, and then this long again for requests in flight. With 0, they end
   * everything immediately, without a warning.
   *
   * @default 5000
   */
  readonly drainTimeoutMs?: number;
  /** A request with a larger body gets 413. @default 104857600 (100 MiB) */
  readonly maxRequestBodyBytes?: number;
  /** Response headers above this size count as an endpoint failure and result in 502. @default 16384 */
  readonly maxResponseHeaderBytes?: number;
  /** Protocols that clients may upgrade to. Other offers are ignored. @default ["websocket"] */
  readonly upgrades?: readonly string[];
  /** Options for each endpoint's undici `Pool`, such as TLS, but not those set above. */
  readonly pool?: Pool.Options;
  /**
   * Called when the proxy sends an error response of its own, with the status that it sent. If the
   * callback throws, a process warning is emitted, once per handler.
   */
  readonly onError?: (error: Error, request: IncomingMessage, status: number) => void;
}

type Defaults = Required<
  Pick<
    ProxyHandlerOptions,
    | "hostHeader"
    | "connectTimeoutMs"
    | "headersTimeoutMs"
    | "idleTimeoutMs"
    | "drainTimeoutMs"
    | "maxRequestBodyBytes"
    | "maxResponseHeaderBytes"
    | "upgrades"
  >
>;

/** Validated options with their defaults. `onError` never throws. */
export type ProxySettings = ProxyHandlerOptions &
  Defaults & { readonly forwarding: Required<ForwardingOptions> };

const DEFAULTS: Defaults = {
  hostHeader: "request",
  connectTimeoutMs: 5_000,
  headersTimeoutMs: 30_000,
  idleTimeoutMs: 60_000,
  drainTimeoutMs: 5_000,
  maxRequestBodyBytes: 100 * 2 ** 20,
  maxResponseHeaderBytes: 16_384,
  upgrades: ["websocket"],
};

/** The options of a pool that the proxy sets from its own. */
const REPLACED_POOL_OPTIONS = {
  connectTimeout: "connectTimeoutMs",
  headersTimeout: "headersTimeoutMs",
  bodyTimeout: "idleTimeoutMs",
  maxHeaderSize: "maxResponseHeaderBytes",
};

const RULES: OptionRules<ProxyHandlerOptions> = {
  forwarding: is.options<ForwardingOptions>({
    trust: is.either(is.boolean, is.function),
    xForwarded: is.boolean,
    forwarded: is.boolean,
    via: matching("an HTTP token with an optional port", /^[\w!#$%&'*+.^`|~-]+(:\d+)?$/),
  }),
  context: is.function,
  isIdempotent: is.function,
  affinity: is.options<{ cookie?: string; attributes?: string; header?: string }>({
    cookie: matching("a cookie name", /^[!-:<>-~]+$/),
    attributes: matching('a string such as "; Path=/; Secure"', /^(?: *;[\t -~]*)?$/),
    header: matching("a header name", /^[\w!#$%&'*+.^`|~-]+$/),
  }),
  hostHeader: is.oneOf("request", "endpoint"),
  allowDotSegments: is.boolean,
  ambiguousPaths: is.oneOf("forward", "reject"),
  encodedSlashes: is.oneOf("forward", "reject"),
  connectionHeaders: is.oneOf("remove"),
  rewritePath: is.function,
  rewriteRequest: is.function,
  rewriteResponse: is.function,
  connectTimeoutMs: TIMEOUT,
  connectFailureStatus: is.oneOf(502, 503),
  headersTimeoutMs: TIMEOUT,
  idleTimeoutMs: TIMEOUT,
  totalTimeoutMs: TIMEOUT,
  drainTimeoutMs: is.number({ min: 0, max: MAX_TIMEOUT_MS }),
  maxRequestBodyBytes: is.integer({ min: 0 }),
  maxResponseHeaderBytes: is.integer({ min: 1 }),
  upgrades: is.arrayOf(is.nonEmptyString),
  pool: is.object(),
  onError: is.function,
  isFailure: is.function,
  waits: is.boolean,
  attemptTimeoutMs: TIMEOUT,
  maxRetryBodyBytes: is.integer({ min: 0 }),
};

/** Validates the options and applies the defaults. */
export function resolveOptions(options: ProxyHandlerOptions): ProxySettings {
  const given = validate.options("createProxyHandler", options, RULES);
  const { forwarding = {}, upgrades = DEFAULTS.upgrades, affinity, onError } = given;
  const { trust = false, xForwarded = true, forwarded = false, via = "quorate" } = forwarding;
  for (const [name, own] of Object.entries(REPLACED_POOL_OPTIONS)) {
    if (Reflect.get(given.pool ?? {}, name) !== undefined)
      throw conflict(`pool.${name}`, "in the proxy", `set ${own}`);
  }
  return {
    ...DEFAULTS,
    ...given,
    forwarding: { trust, xForwarded, forwarded, via },
    upgrades: upgrades.map((protocol) => protocol.toLowerCase()),
    ...(affinity && { affinity: resolveAffinity(affinity) }),
    ...(onError && { onError: neverThrowing(onError) }),
  };
}

/** Drops keys that are `undefined`, because the presence of a key selects the kind of affinity. */
function resolveAffinity(affinity: SessionAffinity): SessionAffinity {
  const entries = Object.entries(affinity).filter(([, value]) => value !== undefined);
  if (!entries.some(([key]) => key === "cookie" || key === "header")) {
    throw new LoadBalancerError("invalid-option", "affinity must have a cookie or a header");
  }
  const { cookie, header } = Object.fromEntries(entries);
  if (cookie && header)
    throw conflict("affinity.cookie", "with affinity.header", "remove one of them");
  return Object.fromEntries(entries) as SessionAffinity;
}

function neverThrowing<Arguments extends unknown[]>(
  onError: (...values: Arguments) => unknown,
): (...values: Arguments) => void {
  let hasWarned = false;
  const warn = (error: unknown): void => {
    if (hasWarned) return;
    hasWarned = true;
    const detail = error instanceof Error ? `: ${error.message}` : "";
    emitWarning("QUORATE_PROXY_ON_ERROR", `the proxy's onError callback threw${detail}`, {
      err: error,
    });
  };
  return (...values) => void new Promise((resolve) => resolve(onError(...values))).catch(warn);
}

function matching(expected: string, pattern: RegExp): Rule {
  return { expected, accepts: (value) => typeof value === "string" && pattern.test(value) };
}
