import { isIPv4, isIPv6 } from "node:net";
import {
  describeValue,
  is,
  required,
  type Rule,
  type Validator,
} from "@quorate/runtime/options/internal";
import { TransportError } from "../transport-error.ts";
import { validate } from "../validate.ts";

/** The host and port on which a node listens. */
export interface TcpAddress {
  /** A host name or an IP address. An IPv6 address has no brackets. */
  readonly host: string;
  /** From 1 to 65,535. For listening, 0 selects a free port. */
  readonly port: number;
}

/**
 * An address as options and arguments accept it: `"host:port"`, such as `"db1:7001"` or
 * `"[::1]:7001"`, or `{ host, port }`. An object with `host` may have fields of your own. One
 * with only `port` means the loopback interface.
 */
export type NetworkAddress = string | { readonly host?: string; readonly port: number };

const MAX_PORT = 65_535;
const MAX_HOST_CHARACTERS = 253;
const HOST_NAME = /^[a-z0-9_-]+(\.[a-z0-9_-]+)*\.?$/i;

/** The rule for an option of the type `NetworkAddress`. `toTcpAddress` validates the contents. */
export const ADDRESS: Rule = {
  ...is.either(is.string, is.options({})),
  expected: '"host:port" or { host, port }',
};

/**
 * Validates the option or argument `name`, and converts it. Port 0 is valid only for listening.
 *
 * @param validator The calling package's validator, which determines the class of the error.
 */
export function toTcpAddress(
  validator: Validator,
  name: string,
  address: NetworkAddress,
  use: "listen" | "connect",
): TcpAddress {
  validator.argument(name, address, ADDRESS);
  const parsed = typeof address === "string" ? tryParseAddress(address) : address;
  if (typeof parsed === "string") {
    validator.argument(name, address, { expected: `an address (${parsed})`, accepts: () => false });
  }
  const fields = is.options<Exclude<NetworkAddress, string>>({
    host: is.nonEmptyString,
    port: required(is.integer({ min: use === "listen" ? 0 : 1, max: MAX_PORT })),
  });
  const { host, port } = parsed as Exclude<NetworkAddress, string>;
  // Without `host`, another field may be meant as the host, which must not become the loopback.
  validator.argument(name, host === undefined ? parsed : { host, port }, fields);
  return { host: host ?? (use === "listen" ? "127.0.0.1" : "localhost"), port };
}

/**
 * Returns the address of a server that takes either `listen`, or `host` and `port`. `listen` is
 * ignored if one of the others is set.
 */
export function toListenAddress(
  validator: Validator,
  { listen, host, port }: { readonly listen?: NetworkAddress } & Partial<TcpAddress>,
  defaultPort: number,
): TcpAddress {
  if (listen === undefined || (host ?? port) !== undefined) {
    return { host: host ?? "127.0.0.1", port: port ?? defaultPort };
  }
  return toTcpAddress(validator, "listen", listen, "listen");
}

/**
 * Parses `host:port`, such as `"127.0.0.1:7001"`, `"db1.internal:7001"` or `"[::1]:7001"`. The host
 * is returned in the canonical form of `formatAddress`. Port 0 is accepted, for listening.
 *
 * @throws {TransportError} `invalid-option`, with the reason in the message.
 */
export function parseAddress(text: string): TcpAddress {
  validate.argument("address", text, { ...is.string, expected: 'a string such as "host:7001"' });
  const parsed = tryParseAddress(text);
  if (typeof parsed !== "string") return parsed;
  throw new TransportError("invalid-option", `invalid address ${describeValue(text)}: ${parsed}`);
}

/**
 * Formats an address as `host:port` in canonical form: a host name is in lower case, and an IPv6
 * address is compressed and in brackets. Names are not resolved.
 *
 * @throws {TransportError} `invalid-option`.
 */
export function formatAddress(address: TcpAddress): string {
  validate.argument("address", address, is.object("an object such as { host, port }"));
  validate.argument("address.host", address.host, is.nonEmptyString);
  validate.argument("address.port", address.port, is.integer({ min: 0, max: MAX_PORT }));
  return describeAddress(parseAddress(describeAddress(address)));
}

/** Formats an address for a message, without validating it. */
export function describeAddress({ host, port }: Partial<TcpAddress>): string {
  return host !== undefined && isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns the address, or the reason why the text is not an address. */
export function tryParseAddress(text: string): TcpAddress | string {
  if (text.includes("://")) return "expected host:port without a URL scheme";
  if (/:\d+,/.test(text)) return "expected one address; pass several as an array";
  const colon = text.lastIndexOf(":");
  if (colon < 0 || text.endsWith("]")) return "the port is missing; expected host:port";
  const host = text.slice(0, colon);
  const digits = text.slice(colon + 1);
  const bracketed = host.startsWith("[") && host.endsWith("]");
  if (!bracketed && host.includes(":")) {
    return 'an IPv6 address needs brackets and a port, as in "[::1]:7001"';
  }
  const port = Number(digits);
  if (!/^\d+$/.test(digits) || port > MAX_PORT) {
    return `the port must be an integer from 0 to ${MAX_PORT}`;
  }
  if (bracketed) {
    const ip = host.slice(1, -1);
    return isIPv6(ip) ? { host: canonicalIPv6(ip), port } : "the brackets hold no IPv6 address";
  }
  if (host === "") return "the host is missing; expected host:port";
  // The resolver would read "127.1" or "010.0.0.1" as another spelling of an IPv4 address.
  if (/^[\d.]+$/.test(host) && !isIPv4(host)) return "the host is not a valid IPv4 address";
  if (host.length > MAX_HOST_CHARACTERS || !HOST_NAME.test(host)) {
    return "the host is not a valid host name";
  }
  return { host: host.toLowerCase(), port };
}

/** Compresses the address as URLs do. A zone such as `%eth0` is left unchanged. */
function canonicalIPv6(ip: string): string {
  return ip.replace(/^[^%]+/, (address) => new URL(`tcp://[${address}]`).hostname.slice(1, -1));
}

/** Whether only this machine can connect to `host`. */
export function isLoopback(host: string): boolean {
  return /^(localhost|127(\.\d+){3}|::1)$/.test(host);
}
