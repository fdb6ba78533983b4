import { type Dispatcher, errors } from "undici";
import { ModernHandler } from "./modern-handler.ts";
import { completeHandler } from "./partial-handler.ts";
import type { RawHandler } from "./raw-handler.ts";

/** Each legacy callback, and its counterpart in the controller interface. */
const CALLBACKS = [
  ["onConnect", "onRequestStart"],
  ["onHeaders", "onResponseStart"],
  ["onData", "onResponseData"],
  ["onComplete", "onResponseEnd"],
  ["onUpgrade", "onRequestUpgrade"],
  ["onError", "onResponseError"],
] as const;

/** Adapts the caller's handler to `RawHandler`. */
export function rawHandler(
  handler: Dispatcher.DispatchHandler,
  request: Dispatcher.DispatchOptions | undefined,
): RawHandler {
  if (typeof handler !== "object" || handler === null) {
    throw new errors.InvalidArgumentError("handler must be an object");
  }
  if (isModern(handler)) return new ModernHandler(handler);
  const isUpgrade = Boolean(request?.upgrade) || request?.method === "CONNECT";
  return completeHandler(handler, isUpgrade);
}

/**
 * Whether undici 7's `compose` has wrapped the handler, so that headers can stay unparsed on both
 * sides. If a bundler renames the class, requests use the controller interface instead.
 */
export function isWrappedByUndici7(handler: Dispatcher.DispatchHandler): boolean {
  return handler.constructor?.name === "WrapHandler";
}

/** With both interfaces, the controller's wins as in undici, unless that would lose a callback. */
function isModern(handler: Dispatcher.DispatchHandler & Partial<RawHandler>): boolean {
  if (!handler.onConnect) {
    const awaitsLegacyCall =
      "onHeaders" in handler || "onComplete" in handler || "onUpgrade" in handler;
    return !awaitsLegacyCall || CALLBACKS.some(([, modern]) => handler[modern]);
  }
  if (!handler.onRequestStart || isWrappedByUndici7(handler)) return false;
  return CALLBACKS.every(([legacy, modern]) => !handler[legacy] || handler[modern]);
}
