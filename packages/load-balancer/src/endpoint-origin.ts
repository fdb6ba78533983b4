import { isIP, isIPv6 } from "node:net";
import { emitWarning } from "@quorate/runtime/internal";
import type { Endpoint } from "./endpoint.ts";

/** Caches origins, because testing for an IPv6 address costs more than a pick. */
const origins = new WeakMap<Endpoint, string>();

/** The servers whose credentials have caused a warning. At the limit, the warnings stop. */
const warnedHosts = new Set<string>();
const MAX_WARNED_HOSTS = 100;

/** Returns the endpoint's `url`, or else an `http` origin made of its host and port. */
export function endpointUrl({ url, host, port }: Endpoint): string {
  return url ?? `http://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

/**
 * Returns the endpoint's URL for undici, which would not send credentials but would show them in
 * its events. They are therefore removed, with one warning per server.
 */
export function endpointOrigin(endpoint: Endpoint): string {
  const known = origins.get(endpoint);
  if (known !== undefined) return known;
  const origin = withoutCredentials(endpointUrl(endpoint));
  origins.set(endpoint, origin);
  return origin;
}

function withoutCredentials(url: string): string {
  if (!URL.canParse(url)) return url;
  const { username, password, protocol, host, pathname, search, hash } = new URL(url);
  if (username === "" && password === "") return url;
  if (!warnedHosts.has(host) && warnedHosts.size < MAX_WARNED_HOSTS) {
    warnedHosts.add(host);
    emitWarning(
      "QUORATE_ENDPOINT_CREDENTIALS",
      `requests to ${host} are sent without the credentials in the endpoint's URL; remove them, ` +
        "and set an Authorization header in the request or in the proxy's rewriteRequest",
    );
  }
  return `${protocol}//${host}${pathname === "/" ? "" : pathname}${search}${hash}`;
}

/** Returns the host name or IP address of an `https` origin, and `undefined` for other origins. */
export function tlsServer(origin: string): string | undefined {
  const { protocol, hostname } = new URL(origin);
  return protocol === "https:" ? hostname.replace(/^\[|\]$/g, "") : undefined;
}

/** Returns the name for SNI and certificate checks. IP addresses are not allowed (RFC 6066 §3). */
export function tlsServerName(origin: string): string | undefined {
  const server = tlsServer(origin);
  return server !== undefined && isIP(server) === 0 ? server : undefined;
}
