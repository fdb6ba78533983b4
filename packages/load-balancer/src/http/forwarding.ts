import type { IncomingMessage } from "node:http";
import { isIPv6 } from "node:net";
import type { TLSSocket } from "node:tls";
import { synchronous } from "../synchronous.ts";
import type { ForwardingOptions } from "./options.ts";

const CLAIMS = [
  "forwarded",
  "via",
  "x-forwarded-for",
  "x-forwarded-host",
  "x-forwarded-port",
  "x-forwarded-proto",
  "x-real-ip",
] as const;

type Claim = (typeof CLAIMS)[number];

/** The peer's unverified headers about earlier hops, by lower-case name. */
export type ClientClaims = { [Name in Claim]?: string };

const CLAIM_NAMES: ReadonlySet<string> = new Set(CLAIMS);

export function isClaim(lowerCaseName: string): lowerCaseName is Claim {
  return CLAIM_NAMES.has(lowerCaseName);
}

/**
 * Appends Via, X-Forwarded-* and Forwarded to a list of alternating names and values. The claims of
 * an untrusted peer are dropped, except for Via, which only serves to detect loops.
 */
export function addForwarding(
  headers: string[],
  request: IncomingMessage,
  host: string | undefined,
  claims: ClientClaims,
  options: Required<ForwardingOptions>,
): void {
  const via = `${request.httpVersion} ${options.via}`;
  headers.push("via", claims.via === undefined ? via : `${claims.via}, ${via}`);
  if (!options.xForwarded && !options.forwarded) return;
  // An IPv4 client of a server that listens on "::" has an IPv6 address (RFC 4291 §2.5.5.2).
  const address = request.socket.remoteAddress?.replace(/^::ffff:(?=[\d.]+$)/i, "") ?? "unknown";
  const { trust } = options;
  const isTrusted =
    typeof trust === "function" ? synchronous("forwarding.trust", trust(address)) : trust;
  const accepted = isTrusted ? claims : {};
  const protocol = (request.socket as Partial<TLSSocket>).encrypted ? "https" : "http";
  if (options.xForwarded) {
    const chain = accepted["x-forwarded-for"];
    headers.push("x-forwarded-for", chain === undefined ? address : `${chain}, ${address}`);
    headers.push("x-forwarded-proto", accepted["x-forwarded-proto"] ?? protocol);
    const forwardedHost = accepted["x-forwarded-host"] ?? host;
    if (forwardedHost !== undefined) headers.push("x-forwarded-host", forwardedHost);
    for (const name of ["x-forwarded-port", "x-real-ip"] as const) {
      const value = accepted[name];
      if (value !== undefined) headers.push(name, value);
    }
  }
  if (options.forwarded) {
    const element = forwardedElement(address, protocol, host);
    const chain = accepted.forwarded;
    headers.push("forwarded", chain === undefined ? element : `${chain}, ${element}`);
  }
}

/** RFC 7239 §4: an IPv6 address needs brackets and quotes, and a host with a port needs quotes. */
function forwardedElement(address: string, protocol: string, host: string | undefined): string {
  const node = isIPv6(address) ? `"[${address}]"` : address;
  const suffix = host === undefined ? "" : `;host="${host.replaceAll(/["\\]/g, "\\$&")}"`;
  return `for=${node};proto=${protocol}${suffix}`;
}
