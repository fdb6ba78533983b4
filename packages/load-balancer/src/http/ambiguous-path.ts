/**
 * An endpoint may normalize a path such as "//admin", and so serve one that the gateway's guards,
 * its routes and access checks by path, have not seen. By default, such a path is therefore
 * forwarded only if there can be no guard.
 */
import type { EventEmitter } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { endAfterUpload, RefusedRequest } from "./error-response.ts";
import { originForm } from "./request-target.ts";
import { writeHead } from "./response-headers.ts";

/**
 * Matches a "." or ".." segment before the query. The WHATWG URL parser reads `%2e` as a dot and a
 * backslash as a slash. Some servers also decode slashes first, or drop parameters after ";".
 */
const DOT_SEGMENT = /^[^?]*?(?:[/\\]|%2f|%5c)(?:\.|%2e){1,2}(?:[/\\;?#]|%2f|%5c|$)/i;

/** Matches "//" before the query, except after the scheme of an absolute or embedded URL. */
const EMPTY_SEGMENT = /^[^?]*?(?<!:)\/\//;

/** Matches an encoded letter, digit, "-" or "_" before the query. None of them needs encoding. */
const NEEDLESS_ESCAPE = /^[^?]*?%(?:2d|5f|3\d|[46][1-9a-f]|[57][\da])/i;

/** Matches "%2f", "%5c" or a backslash before the query. Some servers read them as slashes. */
const ENCODED_SLASH = /^[^?]*?(?:%2f|%5c|\\)/i;

/** Matches a path that no client reads as the name of a host, as browsers do with "/\host". */
const LOCAL_PATH = /^\/(?![/\\\s])/;

/** The events on which a server hands over a request. */
const REQUEST_EVENTS = ["request", "checkContinue", "upgrade"];

/** Returns the target as the client sent it. Express removes the mount path from `url`. */
export function clientTarget(request: IncomingMessage): string {
  const { url = "/", originalUrl } = request as IncomingMessage & { originalUrl?: unknown };
  return typeof originalUrl === "string" ? originalUrl : url;
}

/** @throws {RefusedRequest} 400 if the target's path has a dot segment. */
export function rejectDotSegments(target: string): void {
  if (DOT_SEGMENT.test(target)) throw refusal('a "." or ".." segment', "allowDotSegments");
}

export function hasEncodedSlash(target: string): boolean {
  return ENCODED_SLASH.test(target);
}

export function encodedSlashError(): RefusedRequest {
  return refusal("an encoded slash or a backslash", 'encodedSlashes: "forward"');
}

/** Names the empty segment or needless escape in a target's path, if it has one. */
export function ambiguityOf(target: string): string | undefined {
  if (EMPTY_SEGMENT.test(target)) return 'an empty segment ("//")';
  return NEEDLESS_ESCAPE.test(target) ? 'a percent-encoded letter, digit, "-" or "_"' : undefined;
}

export function ambiguityError(ambiguity: string): RefusedRequest {
  return refusal(ambiguity, 'ambiguousPaths: "forward"');
}

/** Whether the request's server passes requests to no other function than `listeners`. */
export function hasOnlyListeners(request: IncomingMessage, listeners: readonly unknown[]): boolean {
  const { server } = request.socket as { readonly server?: EventEmitter };
  const found = REQUEST_EVENTS.flatMap((event) => server?.listeners(event) ?? []);
  return found.length > 0 && found.every((listener) => listeners.includes(listener));
}

/** Returns a target without empty segments and needless escapes, unless it cannot be a Location. */
export function normalizeTarget(target: string): string | undefined {
  const normalized = originForm(target).replace(/^[^?]*/, (path) =>
    path
      .replaceAll(/%[\da-f]{2}/gi, (found) => (ambiguityOf(found) ? decodeURI(found) : found))
      .replaceAll(/(?<!:)\/{2,}/g, "/"),
  );
  return LOCAL_PATH.test(normalized) ? normalized : undefined;
}

/** The client repeats the request with its method and body (RFC 9110 §15.4.9). */
export function redirect(
  request: IncomingMessage,
  response: ServerResponse,
  location: string,
): void {
  // A stored redirect would outlive a change of `ambiguousPaths`.
  const headers = ["location", location, "cache-control", "no-store", "content-length", "0"];
  writeHead(response, 308, undefined, headers);
  endAfterUpload(request, response);
}

function refusal(cause: string, option: string): RefusedRequest {
  const remedy = `the proxy forwards such paths only with ${option}`;
  return new RefusedRequest(400, `the path has ${cause}; ${remedy}`);
}
