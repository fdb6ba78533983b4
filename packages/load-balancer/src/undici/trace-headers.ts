/**
 * Tracing libraries append their headers to every undici request, on undici's diagnostics channel.
 * The endpoint would then receive an earlier `traceparent` too, and discard both as invalid.
 * Removing the earlier header in advance would break the trace whenever the library adds none, so
 * this module removes duplicates after the libraries have run.
 */
import { channel } from "node:diagnostics_channel";
import type { TraceHeaders } from "@quorate/runtime/tracing";
import type { Dispatcher } from "undici";

type RequestHeaders = Exclude<Dispatcher.DispatchOptions["headers"], undefined>;

const requestCreated = channel("undici:request:create");

/** Propagation headers of W3C Trace Context and Baggage, Zipkin, Jaeger, X-Ray and Sentry. */
const TRACE_HEADER =
  /^(?:traceparent|tracestate|baggage|b3|x-b3-.+|uber-trace-id|x-amzn-trace-id|sentry-trace)$/i;

/** The number of attempts in flight for each marker of `allowReplacing`. */
const markers = new Map<unknown, number>();

/**
 * Returns `headers` in a form that lets a tracing library replace the client's trace headers.
 * Without such a library it returns the same list.
 */
export function withReplaceableTraceHeaders(
  headers: string[],
): string[] | Iterable<[string, string]> {
  if (!requestCreated.hasSubscribers) return headers;
  if (!headers.some((name, at) => at % 2 === 0 && TRACE_HEADER.test(name))) return headers;
  return new ReplaceableHeaders(headers);
}

/**
 * Returns a copy of `headers` in which `own` replaces the trace context. An object stays an object
 * and a list stays a list, because an application's interceptor may depend on the form.
 */
export function withTraceHeaders(
  headers: RequestHeaders | undefined,
  own: TraceHeaders,
): RequestHeaders {
  const given = headers instanceof ReplaceableHeaders ? headers.list : (headers ?? {});
  if (typeof given !== "object") return given; // undici rejects it.
  const names = Object.keys(own).map((name) => name.toLowerCase());
  // A `tracestate` is valid only together with its own `traceparent`.
  if (names.includes("traceparent")) names.push("tracestate");
  const isKept = (name: unknown): boolean => !names.includes(String(name).toLowerCase());
  if (!(Symbol.iterator in given)) {
    return {
      ...Object.fromEntries(Object.entries(given).filter(([name]) => isKept(name))),
      ...own,
    };
  }
  const list = Array.isArray(given) ? given : [...given].flat();
  const kept = list.filter((_, at) => isKept(list[at - (at % 2)]));
  return [...kept, ...Object.entries(own).flat()] as string[];
}

/**
 * Lets a tracing library replace the trace headers of any request that has the header value
 * `marker`, until the returned function is called. The value identifies the attempt's request,
 * which a pool or an interceptor can delay, so that it is not the next one that undici creates.
 */
export function allowReplacing(marker: string): (() => void) | undefined {
  if (!requestCreated.hasSubscribers) return undefined;
  markers.set(marker, (markers.get(marker) ?? 0) + 1);
  subscribeLast(removeReplacedIfMarked);
  return () => {
    const remaining = markers.get(marker)! - 1;
    if (remaining > 0) markers.set(marker, remaining);
    else markers.delete(marker);
    if (markers.size === 0) requestCreated.unsubscribe(removeReplacedIfMarked);
  };
}

export class ReplaceableHeaders implements Iterable<[string, string]> {
  readonly list: string[];

  constructor(list: string[]) {
    this.list = list;
  }

  // undici iterates once per attempt, and publishes the request in the same synchronous call. A
  // subscriber that is added here therefore sees that request, after all other subscribers.
  *[Symbol.iterator](): Iterator<[string, string]> {
    for (let at = 0; at < this.list.length; at += 2) {
      yield [this.list[at] as string, this.list[at + 1] as string];
    }
    subscribeLast(removeReplacedOnce);
  }
}

function subscribeLast(subscriber: (message: unknown) => void): void {
  requestCreated.unsubscribe(subscriber);
  requestCreated.subscribe(subscriber);
}

function removeReplacedOnce(message: unknown): void {
  requestCreated.unsubscribe(removeReplacedOnce);
  removeReplaced(headersOf(message));
}

function removeReplacedIfMarked(message: unknown): void {
  const headers = headersOf(message);
  if (headers.some((value) => markers.has(value))) removeReplaced(headers);
}

function headersOf(message: unknown): unknown[] {
  const { headers } = (message as { readonly request: { readonly headers: unknown } }).request;
  return Array.isArray(headers) ? headers : [];
}

/** Keeps only the last line of each trace header. */
function removeReplaced(headers: unknown[]): void {
  const seen = new Set<string>();
  for (let at = headers.length - 2; at >= 0; at -= 2) {
    const name = String(headers[at]).toLowerCase();
    if (seen.has(name)) headers.splice(at, 2);
    else if (TRACE_HEADER.test(name)) seen.add(name);
  }
}
