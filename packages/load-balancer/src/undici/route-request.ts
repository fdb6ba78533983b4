import { type Dispatcher, errors } from "undici";
import { endpointOrigin } from "../endpoint-origin.ts";
import { BalancedRequest, type Balancing } from "./balanced-request.ts";
import type { RawHandler } from "./raw-handler.ts";
import { normalizeOrigin, type ServiceOrigins } from "./service-origins.ts";

/**
 * Dispatches a request according to its origin. A request for the service is balanced, one for an
 * endpoint's own origin prefers that endpoint, and any other goes to the host in its URL.
 */
export function routeRequest(
  balancing: Balancing,
  options: Dispatcher.DispatchOptions,
  handler: RawHandler,
): boolean {
  if (typeof options !== "object" || options === null) {
    handler.onError(new errors.InvalidArgumentError("opts must be an object."));
    return true; // No `drain` event would follow.
  }
  const { balancer, origins } = balancing;
  const request = withReusableHeaders(options);
  if (!request.origin || origins.includes(request.origin)) {
    return new BalancedRequest(balancing, request, handler).start();
  }
  const origin = normalizeOrigin(request.origin);
  const target = balancer.endpoints.find(
    ({ endpoint }) => normalizeOrigin(endpointOrigin(endpoint)) === origin,
  );
  if (target) return new BalancedRequest(balancing, request, handler, target.endpoint.id).start();
  return balancing.sendExternal(request, observeRedirects(origins, request, handler));
}

/** undici accepts an iterator as headers. The first attempt would exhaust it. */
function withReusableHeaders(request: Dispatcher.DispatchOptions): Dispatcher.DispatchOptions {
  const headers = request.headers as IterableIterator<string[]> | null | undefined;
  if (typeof headers?.next !== "function") return request;
  return { ...request, headers: [...headers].flat() };
}

/** An external host can redirect to a third one, which must not be balanced either. */
function observeRedirects(
  origins: ServiceOrigins,
  request: Dispatcher.DispatchOptions,
  handler: RawHandler,
): RawHandler {
  return {
    onConnect: (abort, context) => handler.onConnect(abort, context),
    onResponseStarted: () => handler.onResponseStarted?.(),
    onHeaders: (status, headers, resume, statusText, parsed) => {
      origins.observe(request, status, headers);
      return handler.onHeaders(status, headers, resume, statusText, parsed);
    },
    onData: (chunk) => handler.onData(chunk),
    onComplete: (trailers, parsed) => handler.onComplete(trailers, parsed),
    onError: (error) => handler.onError(error),
    onUpgrade: (status, headers, socket, parsed) =>
      handler.onUpgrade?.(status, headers, socket, parsed),
    onBodySent: (chunk, total) => handler.onBodySent?.(chunk, total),
    onRequestSent: () => handler.onRequestSent?.(),
  };
}
