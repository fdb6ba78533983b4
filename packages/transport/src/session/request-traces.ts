/** Publishes requests as operations, and carries their trace context in `TRACE` frames. */
import { OperationChannel } from "@quorate/runtime/tracing/internal";
import type { TraceHeaders } from "@quorate/runtime/tracing";
import type { RequestOptions } from "../transport.ts";

/** For each call in a batch, the context of its caller if it has one. */
export type BatchTraces = readonly (TraceHeaders | undefined)[];

/** The payload of a `TRACE` frame, as JSON. */
export interface RequestTraces {
  readonly headers?: TraceHeaders | undefined;
  readonly batch?: BatchTraces | undefined;
}

/** A request with a larger context is sent without it. */
export const MAX_TRACE_BYTES: number = 64 * 1_024;

export const REQUESTS: OperationChannel<"transport:request"> = new OperationChannel(
  "transport:request",
);
export const HANDLERS: OperationChannel<"transport:handle"> = new OperationChannel(
  "transport:handle",
);

/** A symbol, so that it passes through validation and through other transports unnoticed. */
const TRACES: unique symbol = Symbol.for("quorate.request-traces");

type TracedOptions = RequestOptions & { readonly [TRACES]?: RequestTraces };

const encoder = new TextEncoder();
const decoder = new TextDecoder();

let handledBatch: BatchTraces | undefined;

/** Returns options with which a request also carries `traces`. */
export function withTraces(options: RequestOptions, traces: RequestTraces): RequestOptions {
  const {
    signal,
    timeoutMs,
    maxTimeoutMs,
    onSilence,
    [TRACES]: earlier,
  } = options as TracedOptions;
  const traced: TracedOptions = {
    ...(signal && { signal }),
    ...(timeoutMs !== undefined && { timeoutMs }),
    ...(maxTimeoutMs !== undefined && { maxTimeoutMs }),
    ...(onSilence && { onSilence }),
    [TRACES]: { ...earlier, ...traces },
  };
  return traced;
}

/**
 * Returns the contexts that the request being handled has for its calls. Call it in the handler,
 * before the first `await`.
 */
export function batchTraces(): BatchTraces | undefined {
  return handledBatch;
}

export function withBatchTraces<T>(batch: BatchTraces | undefined, handle: () => T): T {
  handledBatch = batch;
  try {
    return handle();
  } finally {
    handledBatch = undefined;
  }
}

export function encodeTraces(options: TracedOptions): Uint8Array | undefined {
  const traces = options[TRACES];
  return traces && encoder.encode(JSON.stringify(traces));
}

/** Ignores whatever it does not understand, because a request must not fail for its context. */
export function decodeTraces(payload: Uint8Array): RequestTraces {
  try {
    const { headers, batch } = JSON.parse(decoder.decode(payload)) as Record<string, unknown>;
    return {
      headers: asHeaders(headers),
      batch: Array.isArray(batch) ? batch.map(asHeaders) : undefined,
    };
  } catch {
    return {};
  }
}

function asHeaders(value: unknown): TraceHeaders | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  const isText = Object.values(value).every((item) => typeof item === "string");
  return isText ? (value as TraceHeaders) : undefined;
}
