/**
 * Lower-case names of the headers that apply to one connection and are never forwarded (RFC 9110
 * §7.6.1). A message can name more in its Connection header.
 */
export const HOP_BY_HOP: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-authenticate",
  "proxy-authorization",
  "proxy-connection",
  "te",
  "transfer-encoding",
  "upgrade",
]);

/**
 * Headers that are forwarded even if Connection lists them. Otherwise a client could make the
 * endpoint interpret or authorize a request differently from the proxy.
 */
const ALWAYS_FORWARDED: ReadonlySet<string> = new Set([
  "authorization",
  "cache-control",
  "content-length",
  "content-type",
  "cookie",
  "host",
]);

/** Returns the lower-case names of the headers that a Connection header marks as hop-by-hop. */
export function connectionOptions(value: string): readonly string[] {
  const lower = value.toLowerCase();
  if (lower === "keep-alive" || lower === "close") return [];
  return lower
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name !== "" && !ALWAYS_FORWARDED.has(name));
}

/**
 * Removes headers from a list of alternating names and values. `names` must be in lower case; if it
 * is empty, the same list is returned.
 */
export function withoutHeaders(headers: string[], names: readonly string[]): string[] {
  if (names.length === 0) return headers;
  const removed = new Set(names);
  return headers.filter((_, at) => !removed.has(headers[at - (at % 2)]?.toLowerCase() ?? ""));
}
