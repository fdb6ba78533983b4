import { isIP, isIPv6 } from "node:net";
import type { Endpoint } from "./endpoint.ts";

/** Caches origins, because testing for an IPv6 address costs more than a pick. */
const origins = new WeakMap<Endpoint, string>();

/** Returns the endpoint's `url`, or else an `http` origin made of its host and port. */
export function endpointUrl({ url, host, port }: Endpoint): string {
  return url ?? `http://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

/** Returns the endpoint's URL without credentials, which undici would show in its events. */
export function endpointOrigin(endpoint: Endpoint): string {
  return origins.getOrInsertComputed(endpoint, (each) => withoutCredentials(endpointUrl(each)));
}

function withoutCredentials(url: string): string {
  if (!URL.canParse(url)) return url;
  const { username, password, protocol, host, pathname, search, hash } = new URL(url);
  if (username === "" && password === "") return url;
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
