import { isIPv6 } from "node:net";
import type { Endpoint } from "../endpoint.ts";
import type { SrvRecord } from "./dns-resolver.ts";
import type { PollingOptions } from "./options.ts";

/** RFC 2782 gives a record of weight 0 a very small share. An endpoint of weight 0 would drain. */
const SMALLEST_WEIGHT = 0.01;

/**
 * Converts addresses or SRV records to endpoints. The result is deduplicated and sorted by ID, so
 * it does not change when a name server rotates its records.
 */
export function snapshotOf(
  records: readonly (string | SrvRecord)[],
  { port, protocol }: PollingOptions,
): readonly Endpoint[] {
  const services = records.filter((record) => typeof record !== "string");
  const endpoints = [
    ...records
      .filter((record) => typeof record === "string")
      .map((host) => endpointAt(host, port, protocol)),
    ...fromServices(services, protocol),
  ];
  const unique = new Map(endpoints.map((endpoint) => [endpoint.id, endpoint]));
  return [...unique.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Returns whether two results of `snapshotOf` have the same endpoints, weights and priorities. */
export function sameSnapshot(a: readonly Endpoint[], b: readonly Endpoint[]): boolean {
  return (
    a.length === b.length &&
    a.every((endpoint, at) => {
      const other = b[at];
      return (
        endpoint.id === other?.id &&
        endpoint.weight === other.weight &&
        endpoint.priority === other.priority
      );
    })
  );
}

/**
 * Skips the target ".", which means that the service is not available (RFC 2782). Priorities become
 * ranks from 0, because only their order matters.
 */
function fromServices(
  records: readonly SrvRecord[],
  protocol: PollingOptions["protocol"],
): Endpoint[] {
  const available = records.filter(({ name }) => name !== "." && name !== "");
  const ranks = [...new Set(available.map(({ priority }) => priority))].sort((a, b) => a - b);
  return available.map((record) => ({
    ...endpointAt(record.name.replace(/\.$/, ""), record.port, protocol),
    weight: weightOf(record, available),
    priority: ranks.indexOf(record.priority),
  }));
}

function weightOf(record: SrvRecord, records: readonly SrvRecord[]): number {
  if (record.weight > 0) return record.weight;
  const hasWeightedPeer = records.some(
    (other) => other.priority === record.priority && other.weight > 0,
  );
  return hasWeightedPeer ? SMALLEST_WEIGHT : 1;
}

function endpointAt(host: string, port: number, protocol: PollingOptions["protocol"]): Endpoint {
  const authority = isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`;
  return { id: authority, url: `${protocol}://${authority}`, host, port };
}
