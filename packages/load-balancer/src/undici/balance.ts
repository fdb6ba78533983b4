import { systemClock } from "@quorate/runtime";
import type { Dispatcher } from "undici";
import { endpointOrigin, tlsServerName } from "../endpoint-origin.ts";
import type { LoadBalancer } from "../load-balancer.ts";
import { validate } from "../load-balancer-error.ts";
import type { Balancing } from "./balanced-request.ts";
import { checkHandler } from "./caller-handler.ts";
import {
  BALANCE_RULES,
  type BalanceDependencies,
  type BalanceOptions,
  BALANCER,
  DEPENDENCY_RULES,
  withDefaults,
} from "./options.ts";
import { routeRequest } from "./route-request.ts";

/**
 * Creates an undici interceptor that balances requests: `new Agent().compose(balance(balancer))`.
 *
 * The underlying dispatcher opens the connections and decides when to close them, so it must accept
 * any origin, as an `Agent` does. Interceptors listed before this one run once per attempt, and
 * those listed after it run once per request. List the redirect interceptor after it.
 *
 * @throws {LoadBalancerError} `invalid-option`.
 */
export function balance(
  balancer: LoadBalancer,
  options?: BalanceOptions,
  dependencies?: BalanceDependencies,
): Dispatcher.DispatcherComposeInterceptor {
  validate.argument("balancer", balancer, BALANCER);
  const [checked, { clock = systemClock }] = validate.withDependencies(
    "balance",
    options,
    BALANCE_RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  const settings = withDefaults(checked);
  return (dispatch) => {
    const balancing: Balancing = {
      balancer,
      settings,
      clock,
      send: (request, attempt) => {
        const origin = endpointOrigin(attempt.pick.endpoint);
        // By default, undici takes the TLS server name from the request's Host header.
        const servername = origin.startsWith("https:") ? tlsServerName(origin) : undefined;
        const routed = { ...request, origin, ...(servername !== undefined && { servername }) };
        return dispatch(routed, attempt);
      },
      sendExternal: dispatch,
    };
    return (request, handler) => {
      checkHandler(handler);
      return routeRequest(balancing, request, handler);
    };
  };
}
