import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { errors } from "undici";
import type { RawHandler } from "./raw-handler.ts";

const WARNING = "QUORATE_INCOMPLETE_HANDLER";

/** The callbacks whose absence has caused a warning. */
const warned = new Set<string>();

const FOR_RESPONSE = ["onConnect", "onHeaders", "onData", "onComplete", "onError"] as const;
const FOR_UPGRADE = ["onConnect", "onUpgrade", "onError"] as const;

/**
 * Completes a legacy handler that lacks callbacks which undici requires. Its request fails only if
 * the handler cannot receive the response.
 */
export function completeHandler(handler: Partial<RawHandler>, isUpgrade: boolean): RawHandler {
  const missing = (isUpgrade ? FOR_UPGRADE : FOR_RESPONSE).find((name) => !handler[name]);
  if (missing === undefined) return handler as RawHandler;
  if (!warned.has(missing)) {
    warned.add(missing);
    emitWarning(WARNING, `a dispatch handler lacks ${missing}, which undici requires; add it`);
  }
  const isUsable = handler.onHeaders || (isUpgrade && handler.onUpgrade);
  return {
    onConnect: isUsable && handler.onConnect ? handler.onConnect.bind(handler) : failing(missing),
    onHeaders: handler.onHeaders?.bind(handler) ?? failing("onHeaders"),
    onData: handler.onData?.bind(handler) ?? failing("onData"),
    onUpgrade: handler.onUpgrade?.bind(handler) ?? failing("onUpgrade"),
    onError: handler.onError?.bind(handler) ?? warnOfError,
    onComplete: (trailers) => handler.onComplete?.(trailers),
    onResponseStarted: () => handler.onResponseStarted?.(),
    onBodySent: (chunk, total) => handler.onBodySent?.(chunk, total),
    onRequestSent: () => handler.onRequestSent?.(),
  };
}

function failing(name: string): () => never {
  return () => {
    throw new errors.InvalidArgumentError(`invalid ${name} method`);
  };
}

function warnOfError(error: Error): void {
  emitWarning(WARNING, `a request whose handler lacks onError failed: ${messageOf(error)}`);
}
