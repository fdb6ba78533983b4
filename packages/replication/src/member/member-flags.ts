// The flags that the commands of all members share.
import { readFileSync } from "node:fs";
import type { NetworkAddress, TlsOptions } from "@quorate/transport/tcp";
import type { MemberOptions } from "./member-options.ts";

/** The values of the flags that `addMemberFlags` declares. */
export interface MemberFlags<Address extends NetworkAddress> {
  readonly listen?: Address;
  readonly advertiseNode?: Address;
  readonly peers?: readonly Address[];
  readonly waitForAllPeers: boolean;
  readonly join?: readonly Address[];
  readonly learner?: true;
  readonly joinTimeoutMs?: number;
  readonly probes?: Address;
}

/** The part of commander's `Command` that is needed, so that this package does not depend on it. */
interface FlagTarget {
  option(flags: string, description: string): unknown;
  option(flags: string, description: string, parse: (text: string) => unknown): unknown;
}

export function addMemberFlags(
  command: FlagTarget,
  parseAddress: (text: string) => NetworkAddress,
  parseInteger: (text: string) => number,
): void {
  const parseList = (text: string): NetworkAddress[] =>
    text.split(",").map((each) => parseAddress(each.trim()));
  command.option("--listen <host:port>", "address for the cluster's own traffic", parseAddress);
  command.option(
    "--advertise-node <host:port>",
    "address at which others reach --listen",
    parseAddress,
  );
  command.option("--peers <list>", "addresses of all nodes, the same on each", parseList);
  command.option("--no-wait-for-all-peers", "let a majority of --peers create the cluster");
  command.option("--join <list>", "addresses of members of an existing cluster", parseList);
  command.option("--learner", "join as a non-voting replica");
  command.option("--join-timeout-ms <ms>", "time to join and copy the data", parseInteger);
  command.option(
    "--probes <host:port>",
    "serve /alive, /caught-up and /metrics over HTTP",
    parseAddress,
  );
}

/** Returns the options that the flags stand for. The command serves `probes` itself. */
export function memberOptionsOf<Address extends NetworkAddress>(
  flags: MemberFlags<Address>,
): Omit<MemberOptions<Address>, "directory" | "clusterName" | "tls" | "log"> {
  const { listen, advertiseNode: advertise, peers, waitForAllPeers, join, joinTimeoutMs } = flags;
  const voting = flags.learner && false;
  return { listen, advertise, peers, waitForAllPeers, join, voting, joinTimeoutMs };
}

/** Reads the files that the flags `--ca`, `--cert` and `--key` name. */
export function tlsOf({
  ca,
  cert,
  key,
}: { readonly [Flag in keyof TlsOptions]?: string | undefined }): TlsOptions | undefined {
  if (!ca && !cert && !key) return undefined;
  if (!ca || !cert || !key) throw new Error("--ca, --cert and --key must be given together");
  return { ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) };
}
