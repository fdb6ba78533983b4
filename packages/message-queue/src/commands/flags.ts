// Parsers for flag values. Commander prints their errors after the flag and its value.
import type { TcpAddress } from "@quorate/transport/tcp";
import { InvalidArgumentError } from "commander";

const MAX_PORT = 65_535;

export function parseInteger(text: string): number {
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw new InvalidArgumentError("Expected a non-negative integer.");
}

/** Parses a limit that `none` removes. */
export function parseLimit(text: string): number | "none" {
  return text === "none" ? text : parseInteger(text);
}

export function parseNonEmpty(text: string): string {
  if (text === "") throw new InvalidArgumentError("Expected a non-empty value.");
  return text;
}

export function parsePort(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= MAX_PORT) return Number(text);
  throw new InvalidArgumentError(`Expected a port from 0 to ${MAX_PORT}.`);
}

/** Unlike the transport's parser, accepts any host, such as an IPv6 address without brackets. */
export function parseAddress(text: string): TcpAddress {
  const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(text) ?? [];
  if (!host || !port) throw new InvalidArgumentError("Expected an address of the form HOST:PORT.");
  return { host, port: parsePort(port) };
}

function parseAddresses(text: string): TcpAddress[] {
  return text.split(",").map((entry) => parseAddress(entry.trim()));
}

/** Parses a list of addresses, or of named nodes. */
export function parseNodes(text: string): Record<string, TcpAddress> | TcpAddress[] {
  if (!text.includes("=")) return parseAddresses(text);
  const nodes = new Map<string, TcpAddress>();
  for (const entry of text.split(",")) {
    const [name, address] = entry.trim().split("=");
    if (!name || !address)
      throw new InvalidArgumentError("Expected NAME=HOST:PORT, separated by commas.");
    if (nodes.has(name)) throw new InvalidArgumentError("Each node needs a name of its own.");
    nodes.set(name, parseAddress(address));
  }
  return Object.fromEntries(nodes);
}
