/**
 * A load-balancing reverse proxy for `node:http`, Express, Fastify and NestJS. Requires undici 8.
 *
 * @example
 * ```ts
 * import { createServer } from "node:http";
 * import { createLoadBalancer } from "@quorate/load-balancer";
 * import { createProxyHandler, drainProxy } from "@quorate/load-balancer/http";
 *
 * const balancer = createLoadBalancer({ endpoints: [{ id: "a", host: "10.0.0.1", port: 8080 }] });
 * const proxy = createProxyHandler(balancer, { affinity: { cookie: "session-server" } });
 * const server = createServer();
 * proxy.attach(server);
 * server.listen(0, "127.0.0.1", () => void drainProxy(proxy, server));
 * ```
 *
 * @packageDocumentation
 */
import { checkPeerVersion } from "@quorate/runtime/peer-version/internal";

export { drainServer } from "./drain-server.ts";
export { type FastifyLike, fastifyProxy, type FastifyProxyOptions } from "./fastify-proxy.ts";
export type { UpstreamRequest, UpstreamResponse } from "./hooks.ts";
export type { ForwardingOptions, ProxyHandlerOptions } from "./options.ts";
export {
  createProxyHandler,
  drainProxy,
  type ReverseProxy,
  type ProxyHandler,
  type ProxyHandlerDependencies,
} from "./proxy-handler.ts";
export type { SessionAffinity } from "./session-affinity.ts";
export { routeUpgrades, type RouteUpgradesOptions } from "./upgrade.ts";

checkPeerVersion("undici", import.meta.url);
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
