/** The addresses that name the members of a cluster. */
import { describeValue } from "@quorate/runtime/options/internal";
import {
  formatAddress,
  type NetworkAddress,
  parseAddress,
  type TcpAddress,
} from "@quorate/transport/tcp";
import { toTcpAddress } from "@quorate/transport/tcp/internal";
import { requireThat } from "../driver/node-options.ts";
import { ReplicationError, validate } from "../replication-error.ts";

/** The name of a node that does not listen. Stored in its directory. */
export const LOCAL_ADDRESS = "local";
export const WILDCARD_HOST: RegExp = /^(0\.0\.0\.0|[0:]+)$/;

/**
 * Returns the canonical form of an address that can be dialed.
 *
 * @param option The option or argument that holds the address, for messages.
 * @throws {ReplicationError} `invalid-option`.
 */
export function canonicalAddress(option: string, given: NetworkAddress): string {
  const address = parseOption(option, given);
  const canonical = formatAddress(address);
  requireThat(
    address.port !== 0 && !WILDCARD_HOST.test(address.host),
    `${option} must have a specific host and port that can be dialed, not "${canonical}"`,
  );
  return canonical;
}

/** Applies `canonicalAddress` to one address or several, and drops duplicates. */
export function canonicalAddresses(
  option: string,
  given: NetworkAddress | readonly NetworkAddress[],
): string[] {
  return [...new Set([given].flat().map((each) => canonicalAddress(option, each)))];
}

/** An address names a node, so the default host is the same for listening and for dialing. */
export function parseOption(option: string, given: NetworkAddress): TcpAddress {
  const address = toTcpAddress(validate, option, given, "listen");
  try {
    return parseAddress(formatAddress(address));
  } catch (cause) {
    const message = `${option}.host must be a host name or an IP address, not ${describeValue(address.host)}`;
    throw new ReplicationError("invalid-option", message, { cause });
  }
}

/** Whether a value from the network or the disk is a canonical address. */
export function isAddress(value: unknown): value is string {
  if (typeof value !== "string") return false;
  try {
    return value === LOCAL_ADDRESS || canonicalAddress("address", value) === value;
  } catch {
    return false;
  }
}

/** Upper bound on a list of addresses from the network or the disk. No configuration is larger. */
const MAX_ADDRESSES = 128;

export function isAddressList(value: unknown): value is string[] {
  return Array.isArray(value) && value.length <= MAX_ADDRESSES && value.every(isAddress);
}
