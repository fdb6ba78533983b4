/**
 * Sends a `RawHandler`'s request through a dispatcher of undici 7 or 8. The application may have its
 * own copy of undici, so the version that this module imports describes only that copy's dispatchers.
 */
import * as undici from "undici";
import { DualHandler } from "./dual-handler.ts";
import type { RawHandler } from "./raw-handler.ts";

type Request = undici.Dispatcher.DispatchOptions;
type Interceptor = undici.Dispatcher.DispatcherComposeInterceptor;
type Dispatches = Pick<undici.Dispatcher, "dispatch">;

/** A dispatcher that accepts a `RawHandler`. */
export interface RawDispatcher {
  dispatch(request: Request, handler: RawHandler): boolean;
}

/** undici 8 accepts only controller handlers, and exports this adapter for the older ones. */
const IS_UNDICI_7 = !("Dispatcher1Wrapper" in undici);

/** Returns `target` itself if it is known to accept a `RawHandler`, and otherwise an adapter. */
export function rawDispatcher(target: Dispatches): RawDispatcher {
  if (IS_UNDICI_7 && target instanceof undici.Dispatcher) return target as RawDispatcher;
  return {
    dispatch: (request, handler) =>
      target.dispatch(portable(request), new DualHandler(handler, true)),
  };
}

/**
 * Interceptors call only the controller interface, which the handlers of undici 7 and of Node's
 * `fetch` lack. undici 7's `compose` adds it. On undici 8, this appends an interceptor that does.
 */
export function acceptingRawHandlers(interceptors: Interceptor[]): Interceptor[] {
  if (IS_UNDICI_7 || interceptors.length === 0) return interceptors;
  const adapter: Interceptor = (dispatch) => (request, handler) =>
    dispatch(
      request,
      "onConnect" in handler && !handler.onRequestStart
        ? new DualHandler(handler as RawHandler, false)
        : handler,
    );
  return [...interceptors, adapter];
}

/** Lets a `Pool` use a client of another copy of undici. */
export function adaptClient(client: undici.Dispatcher): void {
  if (!IS_UNDICI_7 || rawDispatcher(client) === client) return;
  const adapter = rawDispatcher({ dispatch: client.dispatch.bind(client) });
  client.dispatch = (request, handler) => adapter.dispatch(request, handler as RawHandler);
}

/** undici recognizes the `FormData` of another copy but cannot encode it, so the request hangs. */
export function withOwnFormData(request: Request): Request {
  const body: unknown = request.body;
  if (Object(body)[Symbol.toStringTag] !== "FormData" || body instanceof undici.FormData)
    return request;
  const own = new undici.FormData();
  for (const [name, value] of body as undici.FormData) own.append(name, value);
  return { ...request, body: own };
}

function portable(request: Request & { readonly dispatcher?: unknown }): Request {
  // undici 7's `request(url, { dispatcher })` passes that option on, and undici 8 rejects it.
  const options = request.dispatcher ? { ...request, dispatcher: undefined } : request;
  // Many servers that offer HTTP/2 accept upgrades only over HTTP/1.1.
  const isUpgrade = request.upgrade || request.method === "CONNECT";
  return isUpgrade ? ({ ...options, allowH2: false } as Request) : options;
}
