/** The flags and the exit codes of `quorate-replicate`, and the form of its commands. */

export const EXIT = {
  /** The cluster has a problem, or the key or the timer does not exist. */
  negative: 1,
  /** The command line, the file or the request is invalid, or it was not confirmed. */
  rejected: 2,
  /** Nothing was changed, and a retry may succeed. */
  unavailable: 3,
  /** The change may or may not take effect. */
  unknown: 4,
  /** The certificate is not an operator's, or the cluster name is wrong. */
  forbidden: 5,
} as const;

export const DEFAULT_LIMIT = 100;

/** A flag with a `value` takes one. `env` names the variable that it defaults to. */
export const FLAGS = {
  nodes: {
    value: "list",
    env: "QUORATE_REPLICATE_NODES",
    help: "HOST:PORT of any nodes, separated by commas",
  },
  "cluster-name": {
    value: "name",
    env: "QUORATE_REPLICATE_CLUSTER_NAME",
    help: "the nodes' clusterName",
  },
  ca: { value: "file", env: "QUORATE_REPLICATE_CA", help: "TLS: the certificate authority" },
  cert: { value: "file", env: "QUORATE_REPLICATE_CERT", help: "TLS: an operator's certificate" },
  key: { value: "file", env: "QUORATE_REPLICATE_KEY", help: "TLS: its private key" },
  "timeout-ms": {
    value: "ms",
    help: "time for one node (default: 30000, and 3600000 for a file or the history)",
  },
  json: { help: "print one line of JSON" },
  version: { help: "print the version" },
  help: { help: "print this text" },
  backup: { value: "source", help: "read this file, directory or s3:// location, and no node" },
  at: { value: "moment", help: "a time, an age such as 15m, or a position" },
  before: { value: "moment", help: "same as --at, but without the change at that moment" },
  since: { value: "moment", help: "a time, an age such as 15m, or a position (default: 1h)" },
  until: { value: "time", help: "no changes after this time" },
  path: { value: "path", help: "only this part of the state" },
  action: { value: "name", help: "only the calls of this action" },
  limit: { value: "count", help: "entries of each list, Map, Set or object (default: 100)" },
  prefix: { value: "text", help: "only timers whose name starts with this" },
  failed: { help: "only timers whose action threw" },
  all: { help: "all failed timers" },
  force: { help: "remove it even if most of the remaining voters are down" },
  empty: { help: "let a new cluster with restoreFrom start without a backup" },
  yes: { help: "do not ask for confirmation" },
} as const;

export type FlagName = keyof typeof FLAGS;

export type Flags = {
  readonly [Name in FlagName]?: (typeof FLAGS)[Name] extends { value: string } ? string : boolean;
};

export interface Command {
  /** The arguments, as in `<required> [optional]`. */
  readonly args?: string;
  readonly help: string;
  /** The flags that only some commands take. */
  readonly flags?: readonly FlagName[];
  /** Resolves to the exit code, unless that is 0. */
  readonly run: (args: readonly string[], flags: Flags) => Promise<number | void>;
}
