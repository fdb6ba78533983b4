import { type Dispatcher, errors } from "undici";
import { ModernHandler } from "./modern-handler.ts";
import type { RawHandler } from "./raw-handler.ts";

/**
 * Adapts the caller's handler to `RawHandler`. As in undici, a handler that has both interfaces is
 * called through the controller interface.
 */
export function rawHandler(handler: Dispatcher.DispatchHandler): RawHandler {
  if (typeof handler !== "object" || handler === null) {
    throw new errors.InvalidArgumentError("handler must be an object");
  }
  const isModern = handler.onRequestStart
    ? !isWrappedByUndici7(handler)
    : !handler.onConnect && handler.onResponseError !== undefined;
  return isModern ? new ModernHandler(handler) : (handler as RawHandler);
}

/**
 * Whether undici 7's `compose` has wrapped the handler, so that headers can stay unparsed on both
 * sides. If a bundler renames the class, requests use the controller interface instead.
 */
export function isWrappedByUndici7(handler: Dispatcher.DispatchHandler): boolean {
  return handler.constructor?.name === "WrapHandler";
}

/**
 * Returns the error with which undici would reject these arguments of `dispatch`, if any.
 *
 * @throws {InvalidArgumentError} If the handler cannot receive an error.
 */
export function argumentError(
  request: Dispatcher.DispatchOptions,
  handler: RawHandler,
): Error | undefined {
  if (typeof handler.onError !== "function") throw invalidMethod("onError");
  if (typeof request !== "object" || request === null) {
    return new errors.InvalidArgumentError("opts must be an object.");
  }
  if (typeof handler.onConnect !== "function") return invalidMethod("onConnect");
  if (request.upgrade || request.method === "CONNECT") {
    return typeof handler.onUpgrade === "function" ? undefined : invalidMethod("onUpgrade");
  }
  if (typeof handler.onHeaders !== "function") return invalidMethod("onHeaders");
  if (typeof handler.onData !== "function") return invalidMethod("onData");
  return typeof handler.onComplete === "function" ? undefined : invalidMethod("onComplete");
}

function invalidMethod(name: string): Error {
  return new errors.InvalidArgumentError(`invalid ${name} method`);
}
