import { systemClock } from "@quorate/runtime";
import type { Dispatcher } from "undici";
import { endpointOrigin, tlsServerName } from "../endpoint-origin.ts";
import type { LoadBalancer } from "../load-balancer.ts";
import { validate } from "../load-balancer-error.ts";
import type { Balancing } from "./balanced-request.ts";
import { isWrappedByUndici7, rawHandler } from "./caller-handler.ts";
import {
  BALANCE_RULES,
  type BalanceDependencies,
  type BalanceOptions,
  BALANCER,
  DEPENDENCY_RULES,
  withDefaults,
} from "./options.ts";
import { type RawDispatcher, rawDispatcher } from "./raw-dispatcher.ts";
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
  const through = (next: RawDispatcher): Balancing => ({
    balancer,
    settings,
    clock,
    send: (request, attempt) => {
      const origin = endpointOrigin(attempt.pick.endpoint);
      // By default, undici takes the TLS server name from the request's Host header.
      const servername = origin.startsWith("https:") ? tlsServerName(origin) : undefined;
      const routed = { ...request, origin, ...(servername !== undefined && { servername }) };
      return next.dispatch(routed, attempt);
    },
    sendExternal: (request, handler) => next.dispatch(request, handler),
  });
  return (dispatch) => {
    // A handler that undici 7's `compose` has wrapped shows that `dispatch` accepts a `RawHandler`.
    // Otherwise it may need the controller interface, which `rawDispatcher` adds.
    const direct = through({ dispatch } as RawDispatcher);
    const adapted = through(rawDispatcher({ dispatch }));
    return (request, handler) =>
      routeRequest(
        isWrappedByUndici7(handler) ? direct : adapted,
        request,
        rawHandler(handler, request),
      );
  };
}
