import { type IncomingMessage, validateHeaderName, validateHeaderValue } from "node:http";
import { RefusedRequest } from "./error-response.ts";
import { addForwarding, type ClientClaims, isClaim } from "./forwarding.ts";
import { connectionOptions, HOP_BY_HOP, withoutHeaders } from "./hop-by-hop.ts";
import { isInjected, lacksRawHeaders } from "./hosts.ts";
import type { ProxySettings } from "./options.ts";
import { targetHost } from "./request-target.ts";
import { headerValues } from "./response-headers.ts";

/** The request head as the client sent it, before any middleware ran. */
export interface ClientHead {
  /** Index in `rawHeaders` of the first line of each header, by lower-case name. */
  readonly positions: ReadonlyMap<string, number>;
  /** The host of an absolute request target, or else the Host header. */
  readonly host: string | undefined;
  /** Whether an absolute target overrides a different Host header (RFC 9112 §3.2.2). */
  readonly hasOtherHost: boolean;
  /** Lower-case names of the headers that Connection marks as hop-by-hop. */
  readonly hopByHop: readonly string[];
  readonly hasBody: boolean;
  /** Undefined if the body is chunked or absent. */
  readonly contentLength: number | undefined;
  readonly acceptsTrailers: boolean;
}

/** A name, an IP address or nothing, with an optional port (RFC 9110 §7.2, RFC 3986 §3.2.2). */
const HOST = /^(?:\[[\da-z:.]+\]|[\w.~%!$&'()*+,;=-]*)(?::\d*)?$/i;

/**
 * Request headers that are never copied, from any source. The proxy derives Content-Length from the
 * body and handles Expect itself, and undici cannot send request trailers.
 */
export const NOT_COPIED: ReadonlySet<string> = new Set([
  ...HOP_BY_HOP,
  "content-length",
  "expect",
  "trailer",
]);

/**
 * Validates the head that the client sent. A request with an ambiguous length is rejected even if
 * the server's parser accepted it (RFC 9112 §6.1, §6.3), which prevents request smuggling.
 *
 * @throws {RefusedRequest} 400, 501 for an unknown transfer coding, or 505 for HTTP/2.
 */
export function parseClientHead(request: IncomingMessage): ClientHead {
  const { rawHeaders, headers, method = "GET" } = request;
  if (":method" in headers)
    throw new RefusedRequest(
      505,
      "the proxy does not serve HTTP/2; mount it on node:http or node:https",
    );
  const positions = new Map<string, number>();
  const hopByHop: string[] = [];
  let length: string | undefined;
  let coding: string | undefined;
  let host: string | undefined;
  let acceptsTrailers = false;
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = (rawHeaders[at] as string).toLowerCase();
    const value = rawHeaders[at + 1] as string;
    if (!positions.has(name)) positions.set(name, at);
    switch (name) {
      case "host":
        if (host !== undefined) throw new RefusedRequest(400, "more than one Host header");
        host = validHost(value);
        break;
      case "content-length":
        if (length !== undefined) throw new RefusedRequest(400, "more than one Content-Length");
        length = value;
        break;
      case "transfer-encoding":
        coding = coding === undefined ? value : `${coding}, ${value}`;
        break;
      case "connection":
        for (const option of connectionOptions(value)) hopByHop.push(option);
        break;
      case "te":
        acceptsTrailers = /\btrailers\b/i.test(value);
        break;
    }
  }
  const isAdapted = lacksRawHeaders(request);
  if (isAdapted) length = headers["content-length"]?.toString();
  const authority = targetHost(request) ?? (isAdapted ? headers.host : undefined);
  const hasOtherHost =
    authority !== undefined && host !== undefined && !isSameHost(authority, host, request);
  if (authority !== undefined) host = validHost(authority);
  const contentLength = parseLength(length, coding);
  // Fastify's `inject` announces no streamed body.
  const mayStream = isInjected(request) && /^(POST|PUT|PATCH)$/.test(method);
  const hasBody =
    contentLength === undefined ? coding !== undefined || mayStream : contentLength > 0;
  return { positions, host, hasOtherHost, hopByHop, hasBody, contentLength, acceptsTrailers };
}

/** Ignores case, and the default port of the target's scheme (RFC 9110 §4.2.3). */
function isSameHost(one: string, other: string, { url = "/" }: IncomingMessage): boolean {
  const port = /^https:/i.test(url) ? /:443$/ : /:80$/;
  return one.toLowerCase().replace(port, "") === other.toLowerCase().replace(port, "");
}

/**
 * Returns an end-to-end header that the client has sent and listed in Connection. Removing it would
 * hide it from the endpoint, although middleware may have checked it, or set the same value.
 */
export function nominatedHeader(request: IncomingMessage, head: ClientHead): string | undefined {
  return head.hopByHop.find((name) => {
    const at = head.positions.get(name);
    // An offer to upgrade to h2c must list HTTP2-Settings (RFC 7540 §3.2.1).
    if (at === undefined || name === "http2-settings" || NOT_COPIED.has(name)) return false;
    return isClientValue(request.rawHeaders, at, name, request.headers[name]);
  });
}

/**
 * Returns the headers for the endpoint, without Content-Length, as alternating names and values.
 *
 * They come from `request.headers`, so changes by middleware apply. A value that middleware set is
 * trusted: the client's Connection header cannot remove it, and it replaces the forwarding header
 * of the same name.
 *
 * @throws {RefusedRequest} 500 if middleware set an invalid header.
 */
export function upstreamHeaders(
  request: IncomingMessage,
  head: ClientHead,
  settings: ProxySettings,
): string[] {
  const { rawHeaders, headers: current } = request;
  const headers: string[] = [];
  // Claims are the unverified headers about earlier hops, such as X-Forwarded-For.
  const claims: ClientClaims = {};
  const edited: string[] = [];
  for (const name of Object.keys(current)) {
    const value = current[name];
    if (value === undefined || NOT_COPIED.has(name)) continue;
    const at = head.positions.get(name);
    // A serverless adapter has no raw headers, so a claim would look like a middleware's edit.
    if (rawHeaders.length === 0 && isClaim(name)) claims[name] = String(value);
    else if (at === undefined || !isClientValue(rawHeaders, at, name, value)) edited.push(name);
    else if (name === "host" || head.hopByHop.includes(name)) continue;
    else if (isClaim(name)) claims[name] = value;
    else if (name === "max-forwards") headers.push(name, nextMaxForwards(request, value));
    else headers.push(rawHeaders[at] as string, value);
  }
  const isHostDeleted = current.host === undefined && head.positions.has("host");
  if (settings.hostHeader === "request" && head.host !== undefined && !isHostDeleted) {
    headers.push("host", head.host);
  }
  addForwarding(headers, request, head.host, claims, settings.forwarding);
  return edited.length === 0 ? headers : withEdits(headers, edited, request, settings);
}

/**
 * Whether a header still has the value that the client sent. Node.js joins repeated lines with ", "
 * or drops the later ones, so any prefix of the joined lines counts.
 */
function isClientValue(
  rawHeaders: readonly string[],
  at: number,
  name: string,
  value: unknown,
): value is string {
  if (value === rawHeaders[at + 1]) return true;
  if (name === "host") return false; // It has only one line.
  return typeof value === "string" && headerValues(rawHeaders, name).join(", ").startsWith(value);
}

/** Applies the headers that middleware set. Their names may be in any case. */
function withEdits(
  headers: string[],
  edited: readonly string[],
  request: IncomingMessage,
  settings: ProxySettings,
): string[] {
  const lowerCaseNames = edited.map((name) => name.toLowerCase());
  const result = withoutHeaders(headers, lowerCaseNames);
  for (const name of edited) {
    const lower = name.toLowerCase();
    if (NOT_COPIED.has(lower) || (lower === "host" && settings.hostHeader === "endpoint")) continue;
    for (const value of [request.headers[name] ?? []].flat()) {
      result.push(name, validValue(name, value));
    }
  }
  return result;
}

/** JavaScript middleware can set any value. Like Node.js, this accepts numbers and booleans. */
function validValue(name: string, value: string | number | boolean): string {
  try {
    validateHeaderName(name);
    if (typeof value === "object") throw new TypeError(`the value of ${name} is an object`);
    const text = String(value);
    validateHeaderValue(name, text);
    return text;
  } catch (cause) {
    throw new RefusedRequest(500, "a middleware set an invalid request header", { cause });
  }
}

/** Max-Forwards applies only to OPTIONS and TRACE (RFC 9110 §7.6.2), and TRACE is rejected. */
function nextMaxForwards({ method }: IncomingMessage, value: string): string {
  return method === "OPTIONS" && /^\d{1,15}$/.test(value) ? String(Number(value) - 1) : value;
}

function validHost(host: string): string {
  if (!HOST.test(host)) throw new RefusedRequest(400, "the host is not a valid name or address");
  return host;
}

function parseLength(length: string | undefined, coding: string | undefined): number | undefined {
  if (coding !== undefined) {
    if (length !== undefined) {
      throw new RefusedRequest(400, "send either Content-Length or Transfer-Encoding, not both");
    }
    if (coding.trim().toLowerCase() !== "chunked") {
      throw new RefusedRequest(501, 'the only supported Transfer-Encoding is "chunked"');
    }
  }
  if (length === undefined) return undefined;
  if (!/^\d+$/.test(length)) throw new RefusedRequest(400, "Content-Length must be an integer");
  return Number(length);
}
