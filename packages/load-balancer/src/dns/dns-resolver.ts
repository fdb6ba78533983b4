import { Resolver } from "node:dns/promises";

/** One SRV record (RFC 2782). */
export interface SrvRecord {
  readonly name: string;
  readonly port: number;
  /** From 0 to 65535. Records with the lowest priority are preferred. */
  readonly priority: number;
  /** From 0 to 65535. A weight of 0 requests a very small share of the traffic. */
  readonly weight: number;
}

/** The DNS queries that polling uses. The `Resolver` of `node:dns/promises` implements them. */
export interface DnsResolver {
  resolve4(name: string): Promise<readonly string[]>;
  resolve6(name: string): Promise<readonly string[]>;
  resolveSrv(name: string): Promise<readonly SrvRecord[]>;
}

/**
 * Queries the name servers in /etc/resolv.conf. Unlike `dns.lookup`, it uses neither the hosts file
 * nor the thread pool. A query times out after `timeoutMs` and is sent at most twice.
 */
export function systemResolver(timeoutMs: number): DnsResolver {
  return new Resolver({ timeout: Math.ceil(timeoutMs), tries: 2 });
}
