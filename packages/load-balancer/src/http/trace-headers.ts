/**
 * Tracing libraries append their headers to every undici request, on undici's diagnostics channel.
 * The endpoint would then receive the client's `traceparent` too, and discard both as invalid.
 * Removing the client's header in advance would break the trace whenever the library adds none, so
 * this module removes duplicates after the libraries have run.
 */
import { channel } from "node:diagnostics_channel";

const requestCreated = channel("undici:request:create");

/** Propagation headers of W3C Trace Context and Baggage, Zipkin, Jaeger, X-Ray and Sentry. */
const TRACE_HEADER =
  /^(?:traceparent|tracestate|baggage|b3|x-b3-.+|uber-trace-id|x-amzn-trace-id|sentry-trace)$/i;

/**
 * Returns `headers` in a form that lets a tracing library replace the client's trace headers.
 * Without such a library it returns the same list.
 */
export function withReplaceableTraceHeaders(
  headers: string[],
): string[] | Iterable<[string, string]> {
  if (!requestCreated.hasSubscribers) return headers;
  if (!headers.some((name, at) => at % 2 === 0 && TRACE_HEADER.test(name))) return headers;
  return {
    // undici iterates once per attempt, and publishes the request in the same synchronous call. A
    // subscriber that is added here therefore sees that request, after all other subscribers.
    *[Symbol.iterator]() {
      for (let at = 0; at < headers.length; at += 2) {
        yield [headers[at] as string, headers[at + 1] as string];
      }
      requestCreated.unsubscribe(removeReplaced);
      requestCreated.subscribe(removeReplaced);
    },
  };
}

/** Keeps only the last line of each trace header. */
function removeReplaced(message: unknown): void {
  requestCreated.unsubscribe(removeReplaced);
  const { headers } = (message as { readonly request: { readonly headers: unknown } }).request;
  if (!Array.isArray(headers)) return;
  const seen = new Set<string>();
  for (let at = headers.length - 2; at >= 0; at -= 2) {
    const name = String(headers[at]).toLowerCase();
    if (seen.has(name)) headers.splice(at, 2);
    else if (TRACE_HEADER.test(name)) seen.add(name);
  }
}
