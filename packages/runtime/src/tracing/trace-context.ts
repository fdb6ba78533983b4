import { diagnostics } from "./diagnostics.ts";
import { inScopeOf } from "./operation-channel.ts";
import type { ContextChange, TraceHeaders } from "./operations.ts";

const CONTEXT = diagnostics?.channel("quorate:context");
const NO_HEADERS: TraceHeaders = {};

/** Runs `work` in the trace that `headers` name, instead of the current one. */
export function inTrace<T>(headers: TraceHeaders | undefined, work: () => T): T {
  if (!CONTEXT?.hasSubscribers) return work();
  const change: ContextChange = { receivedHeaders: headers ?? NO_HEADERS };
  let result!: T;
  CONTEXT.runStores(change, () => void (result = inScopeOf(change, work)));
  return result;
}

/**
 * Runs `work` in no trace. Start shared work and background loops this way: they would otherwise
 * inherit the async context of the caller that happened to trigger them.
 */
export function outsideTraces<T>(work: () => T): T {
  return inTrace(undefined, work);
}
