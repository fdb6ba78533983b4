import { type Dispatcher, errors } from "undici";
import { endpointOrigin } from "../endpoint-origin.ts";
import { LoadBalancerError } from "../load-balancer-error.ts";
import { BalancedRequest, type Balancing } from "./balanced-request.ts";
import { type CallerHandler, rejectRequest } from "./caller-handler.ts";

/**
 * Dispatches a request according to its origin. A request for the service is balanced, one for an
 * endpoint's own origin prefers that endpoint, and any other goes to the host in its URL. Without
 * `origins`, that URL may as well be a placeholder, so the request fails instead.
 */
export function routeRequest(
  balancing: Balancing,
  options: Dispatcher.DispatchOptions,
  handler: CallerHandler,
): boolean {
  if (typeof options !== "object" || options === null) {
    rejectRequest(handler, new errors.InvalidArgumentError("opts must be an object."));
    return true; // No `drain` event would follow.
  }
  const { balancer, settings } = balancing;
  const { origins } = settings;
  const request = withUpgradeOverHttp1(withReusableHeaders(withoutDispatcher(options)));
  // Most origins are already normalized, and parsing one costs more than a pick.
  const isListed = !request.origin || origins?.has(request.origin as string) === true;
  const origin = isListed ? undefined : normalizeOrigin(request.origin!);
  if (origin === undefined || origins?.has(origin)) {
    return new BalancedRequest(balancing, request, handler).start();
  }
  const target = balancer.endpoints.find(
    ({ endpoint }) => normalizeOrigin(endpointOrigin(endpoint)) === origin,
  );
  if (target) return new BalancedRequest(balancing, request, handler, target.endpoint.id).start();
  if (origins) return balancing.sendExternal(request, handler);
  const message =
    `cannot tell whether ${origin} stands for the balanced service; list the origins that do in ` +
    'the option origins, such as ["http://orders"], and requests to others go to their own hosts';
  rejectRequest(handler, new LoadBalancerError("invalid-option", message));
  return true;
}

/** undici accepts an iterator as headers. The first attempt would exhaust it. */
function withReusableHeaders(request: Dispatcher.DispatchOptions): Dispatcher.DispatchOptions {
  const headers = request.headers as IterableIterator<string[]> | null | undefined;
  if (typeof headers?.next !== "function") return request;
  return { ...request, headers: [...headers].flat() };
}

/** In a library with its own undici 7, `request` passes this option on, and undici 8 rejects it. */
function withoutDispatcher(
  request: Dispatcher.DispatchOptions & { readonly dispatcher?: unknown },
): Dispatcher.DispatchOptions {
  if (!request.dispatcher) return request;
  const { dispatcher: _, ...rest } = request;
  return rest;
}

/** Many servers that offer HTTP/2 accept upgrades only over HTTP/1.1. An `Agent` reads this option. */
function withUpgradeOverHttp1(request: Dispatcher.DispatchOptions): Dispatcher.DispatchOptions {
  if (!request.upgrade && request.method !== "CONNECT") return request;
  return { ...request, allowH2: false } as Dispatcher.DispatchOptions;
}

/** Lowercases the host, and removes credentials and a default port. */
function normalizeOrigin(origin: string | URL): string {
  return URL.canParse(String(origin)) ? new URL(origin).origin : String(origin);
}
