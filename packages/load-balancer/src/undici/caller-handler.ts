import { type Dispatcher, errors } from "undici";
import type { Endpoint } from "../endpoint.ts";
import { CallerController } from "./caller-controller.ts";

/** The handler that a caller passes to `dispatch`. */
export interface CallerHandler extends Dispatcher.DispatchHandler {
  /** Our extension. Called with the responding endpoint, before its response or upgrade. */
  onEndpoint?(endpoint: Endpoint): void;
}

/** Throws if the handler could not even receive an error, so that its request would hang. */
export function checkHandler(handler: CallerHandler): void {
  if (typeof handler !== "object" || handler === null) {
    throw new errors.InvalidArgumentError("handler must be an object");
  }
  if (typeof handler.onResponseError !== "function") {
    throw new errors.InvalidArgumentError(
      "the handler has no onResponseError method; if it comes from undici 7 or earlier, upgrade " +
        "undici, or wrap the dispatcher in the Dispatcher1Wrapper of undici 8",
    );
  }
}

/** Fails a request for which no attempt is made. */
export function rejectRequest(handler: CallerHandler, error: Error): void {
  const controller = new CallerController({ abort: () => {} });
  handler.onRequestStart?.(controller, undefined);
  handler.onResponseError?.(controller, error);
}
