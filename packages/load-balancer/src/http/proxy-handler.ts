import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import { type Clock, systemClock } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { BalancerMetrics } from "../balancer-metrics.ts";
import type { LoadBalancer } from "../load-balancer.ts";
import { LoadBalancerError, validate } from "../load-balancer-error.ts";
import { askToLeave, DRAINED_SERVER, type DrainedServer } from "./drain-server.ts";
import { Forwarder } from "./forwarder.ts";
import { type ProxyHandlerOptions, resolveOptions } from "./options.ts";
import { listenForUpgrades, serveUpgrade } from "./upgrade.ts";

/** Replaceable dependencies of a proxy handler. */
export interface ProxyHandlerDependencies {
  /** Clock for retries, hedging, the total timeout and draining. @default systemClock */
  readonly clock?: Clock;
}

/**
 * A reverse proxy in the form of a `request` listener, which is also a valid Express or NestJS
 * middleware. It responds to every request and never throws. For Fastify, see `fastifyProxy`.
 */
export interface ProxyHandler {
  (request: IncomingMessage, response: ServerResponse): void;
  /**
   * Listener for `upgrade` events, which proxies WebSockets directly. It bypasses all middleware,
   * so use `routeUpgrades` in a framework.
   */
  readonly upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void;
  /** Listener for `checkContinue` events. Sends 100 Continue once an endpoint is connected. */
  readonly checkContinue: (request: IncomingMessage, response: ServerResponse) => void;
  /** Adds all three listeners to a `node:http` server. Returns a function that removes them. */
  attach(server: Pick<Server, "on" | "off">): () => void;
  /**
   * Closes the proxy. New requests get 503. Requests, event streams and tunnels in flight have
   * `drainTimeoutMs` to finish and are then ended. The balancer and the server keep running.
   */
  close(): Promise<void>;
}

/** The handler that `createProxyHandler` returns. Works with `await using`. */
export interface ReverseProxy extends ProxyHandler, AsyncDisposable {
  /** Same as `close`. */
  stop(): Promise<void>;
  /** Returns the metrics of the balancer, which include its other users. */
  metrics(): BalancerMetrics;
}

const BALANCER = is.object("a LoadBalancer", ["pick", "onChange"]);
const SERVER = is.object("an HTTP server", ["on", "off"]);
const DEPENDENCY_RULES: OptionRules<ProxyHandlerDependencies> = {
  clock: is.clock(),
};

const forwarders = new WeakMap<object, Forwarder>();

/**
 * Creates a reverse proxy for a balancer's endpoints.
 *
 * Reads are retried and hedged according to the balancer's options, unless they
 * stream a body that is longer than `maxRetryBodyBytes` or not yet fully read. Any other request is
 * retried only if none of it was sent.
 *
 * @throws {LoadBalancerError} `invalid-option`.
 */
export function createProxyHandler(
  balancer: LoadBalancer,
  options: ProxyHandlerOptions = {},
  dependencies: ProxyHandlerDependencies = {},
): ReverseProxy {
  validate.argument("balancer", balancer, BALANCER);
  const { clock } = validate.options("createProxyHandler", dependencies, DEPENDENCY_RULES);
  const handler = (request: IncomingMessage, response: ServerResponse): unknown =>
    typeof response?.writeHead === "function"
      ? forwarder.forward(request, response, false)
      : rejectArguments();
  const checkContinue = (request: IncomingMessage, response: ServerResponse): void =>
    forwarder.forward(request, response, true);
  const upgrade = (request: IncomingMessage, socket: Duplex, head: Buffer): void =>
    serveUpgrade(request, socket, head, handler);
  // On a server with only these listeners, no middleware can check a path before the proxy.
  const listeners = [handler, checkContinue, upgrade, askToLeave];
  const forwarder = new Forwarder(
    balancer,
    resolveOptions(options),
    clock ?? systemClock,
    listeners,
  );
  const attach: ProxyHandler["attach"] = (server) => {
    validate.argument("server", server, SERVER);
    server.on("request", handler).on("checkContinue", checkContinue);
    const stopUpgrades = listenForUpgrades(server, upgrade);
    return () => {
      server.off("request", handler).off("checkContinue", checkContinue);
      stopUpgrades();
    };
  };
  const close = (): Promise<void> => forwarder.close();
  forwarders.set(handler, forwarder);
  const lifecycle = { close, stop: close, [Symbol.asyncDispose]: close };
  const metrics = (): BalancerMetrics => balancer.metrics();
  return Object.assign(handler, { upgrade, checkContinue, attach, metrics }, lifecycle);
}

/**
 * Shuts down a `node:http` or `node:https` server and then the proxy, without resetting connections
 * that clients are reusing. Call it instead of `server.close()` and `proxy.close()`.
 *
 * The server stops listening, and all its routes respond with `Connection: close`. After
 * `drainTimeoutMs`, idle connections, tunnels and event streams are closed. Requests in flight then
 * get `drainTimeoutMs` again, and are cut with the warning `QUORATE_DRAIN_INCOMPLETE`. Resolves as
 * soon as no connection is left. For several servers, make the calls concurrently.
 *
 * @param proxy The handler that `createProxyHandler` returned, and not a wrapper around it.
 * @throws {LoadBalancerError} `invalid-option`, as a rejection.
 */
export async function drainProxy(proxy: ProxyHandler, server: DrainedServer): Promise<void> {
  const forwarder = forwarders.get(proxy);
  if (!forwarder) {
    const message = "proxy must be the handler that createProxyHandler returned, not a wrapper";
    throw new LoadBalancerError("invalid-option", message);
  }
  validate.argument("server", server, DRAINED_SERVER);
  await forwarder.drain(server);
}

/** Fastify reports a plugin's rejected promise to the caller, but does not catch an exception. */
function rejectArguments(): Promise<never> {
  const message =
    "a proxy handler takes the request and response of node:http; " +
    "in Fastify, use fastify.register(fastifyProxy(proxy))";
  return Promise.reject(new LoadBalancerError("invalid-option", message));
}
