/**
 * Load balancing for `fetch` and undici 8, as a dispatcher or as an interceptor.
 *
 * @example
 * ```ts
 * import { createServer } from "node:http";
 * import { createLoadBalancer } from "@quorate/load-balancer";
 * import { createBalancedDispatcher } from "@quorate/load-balancer/undici";
 * import { fetch } from "undici"; // Node's global fetch works too
 *
 * const server = createServer((_, response) => response.end("hello")).listen(0, "127.0.0.1");
 * await new Promise((listening) => server.once("listening", listening));
 * const { port } = server.address() as { port: number };
 *
 * const balancer = createLoadBalancer({ endpoints: [{ id: "a", host: "127.0.0.1", port }] });
 * const dispatcher = createBalancedDispatcher(balancer);
 * const response = await fetch("http://orders/", { dispatcher });
 * console.log(await response.text());
 *
 * await dispatcher.stop();
 * await balancer.stop();
 * server.close();
 * ```
 *
 * @packageDocumentation
 */
import { checkPeerVersion } from "@quorate/runtime/peer-version/internal";

export {
  type BalancedDispatcher,
  createBalancedDispatcher,
  type BalancedDispatcherOptions,
} from "./balanced-dispatcher.ts";
export { balance } from "./balance.ts";
export type { BalanceDependencies, BalanceOptions } from "./options.ts";

checkPeerVersion("undici", import.meta.url);
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
