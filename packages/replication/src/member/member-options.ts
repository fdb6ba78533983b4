import type { Clock, FileSystem, Random } from "@quorate/runtime";
import {
  is,
  type OptionRules,
  required,
  type Rule,
  secret,
} from "@quorate/runtime/options/internal";
import { ADDRESS } from "@quorate/transport/tcp/internal";
import {
  formatAddress,
  type NetworkAddress,
  type TcpAddress,
  type TlsOptions,
} from "@quorate/transport/tcp";
import { NODE_OPTION_RULES, type NodeOptions, requireThat } from "../driver/node-options.ts";
import {
  canonicalAddress,
  canonicalAddresses,
  LOCAL_ADDRESS,
  parseOption,
  WILDCARD_HOST,
} from "../identity/member-address.ts";
import type { MemberTransport } from "./member-transport.ts";

/**
 * Where a node stores its data, and how it finds its cluster.
 *
 * @typeParam Address The form of the addresses. Pass `string` to read them without narrowing.
 */
export interface MemberOptions<Address extends NetworkAddress = NetworkAddress> {
  /** This node's own data directory, which is created if missing and locked while in use. */
  readonly directory: string;
  /**
   * Address to listen on. Port 0 picks a free port at the first start and reuses it afterwards.
   * Without `listen`, the node runs alone and no other node can ever join it. Port 0 cannot be
   * combined with `peers` or `advertise`.
   *
   * @default none: the node runs alone
   */
  readonly listen?: Address | undefined;
  /**
   * Address that other nodes and clients dial. It is also the node's name, and cannot change.
   * Required if `listen` is a wildcard address such as `0.0.0.0`.
   *
   * @default `listen`
   */
  readonly advertise?: Address | undefined;
  /**
   * Addresses of the cluster's nodes, spelled the same on every node. The list may include this
   * node. A node with an empty directory joins their cluster, or creates one with them if all are
   * empty. A node with data does not need the list.
   *
   * @default none
   */
  readonly peers?: readonly Address[] | undefined;
  /**
   * With `false`, a majority of `peers` creates a cluster. Use it only for a first start: a
   * majority that has lost its disks would start again with an empty state.
   *
   * @default true
   */
  readonly waitForAllPeers?: boolean | undefined;
  /**
   * Address of any member of an existing cluster, or several. Used only until the node has joined.
   *
   * @default none
   */
  readonly join?: Address | readonly Address[] | undefined;
  /**
   * With `join`, false adds the node as a non-voting replica (a learner). A learner that is restarted
   * with an explicit `true` becomes a voter. A voter never becomes a learner.
   *
   * @default true
   */
  readonly voting?: boolean | undefined;
  /** With `join`, the time to find the cluster, and again to copy its data. @default 30_000 */
  readonly joinTimeoutMs?: number | undefined;
  /** Nodes and clients connect only if their cluster names match. @default "quorate" */
  readonly clusterName?: string | undefined;
  /**
   * Credentials for mutual TLS. The certificate must name the host of the advertised address, and
   * its subject should have `OU=quorate-member`.
   *
   * @default none
   */
  readonly tls?: TlsOptions | undefined;
  /** Timeouts and limits of the replicated log. Use the same values on every node. */
  readonly log?: Omit<NodeOptions, "group"> | undefined;
}

/** Replacements for the operating system, for tests and simulation. */
export interface MemberDependencies {
  /** @default systemClock */
  readonly clock?: Clock | undefined;
  /** @default systemRandom */
  readonly random?: Random | undefined;
  /** @default systemFileSystem */
  readonly fileSystem?: FileSystem | undefined;
  /**
   * Creates a transport whose `nodeId` is `address`, for example with `MemoryNetwork.transport`.
   * The member starts and stops it. `tls` and `clusterName` then have no effect.
   *
   * @default TCP
   */
  readonly createTransport?: ((address: string) => MemberTransport) | undefined;
}

export const DEFAULT_CLUSTER_NAME = "quorate";

/** Rule for one address or several. */
export const ADDRESSES_RULE: Rule = {
  expected: 'an address such as "127.0.0.1:7001", or a non-empty array of addresses',
  accepts: (value) =>
    ADDRESS.accepts(value) ||
    (Array.isArray(value) && value.length > 0 && value.every(ADDRESS.accepts)),
};
const PEM = required(is.either(is.nonEmptyString, is.bytes));

export const MEMBER_OPTION_RULES: OptionRules<MemberOptions> = {
  directory: required(is.nonEmptyString),
  listen: ADDRESS,
  advertise: ADDRESS,
  peers: is.arrayOf(ADDRESS),
  waitForAllPeers: is.boolean,
  join: ADDRESSES_RULE,
  voting: is.boolean,
  joinTimeoutMs: is.integer({ min: 1, max: 2 ** 31 - 1 }),
  clusterName: is.nonEmptyString,
  tls: secret(is.options<TlsOptions>({ ca: PEM, cert: PEM, key: PEM })),
  log: is.options<NodeOptions>({
    ...NODE_OPTION_RULES,
    group: { expected: "omitted, because a member runs one group", accepts: () => false },
  }),
};

export const MEMBER_DEPENDENCY_RULES: OptionRules<MemberDependencies> = {
  clock: is.clock(),
  random: is.random("next", "fork"),
  fileSystem: is.fileSystem("open", "rename", "list"),
  createTransport: is.function,
};

/** `MemberOptions` with canonical addresses and the defaults applied. */
export interface MemberSettings {
  readonly directory: string;
  readonly listen: TcpAddress | undefined;
  /** The node's name. Its port is 0 if a free port is still to be chosen. */
  readonly address: string;
  /** Whether other nodes may know this address from before the node's start. */
  readonly mayBeKnown: boolean;
  readonly peers: readonly string[];
  readonly waitForAllPeers: boolean;
  readonly join: readonly string[];
  readonly voting: boolean | undefined;
  readonly joinTimeoutMs: number;
  readonly clusterName: string;
  readonly tls: TlsOptions | undefined;
  readonly log: NodeOptions;
}

/** Takes options that passed `MEMBER_OPTION_RULES`. @throws {ReplicationError} `invalid-option`. */
export function memberSettings(options: MemberOptions): MemberSettings {
  const { directory, advertise, voting, tls, log = {}, waitForAllPeers = true } = options;
  const { joinTimeoutMs = 30_000, clusterName = DEFAULT_CLUSTER_NAME } = options;
  const listen = options.listen === undefined ? undefined : parseOption("listen", options.listen);
  const peers = canonicalAddresses("peers", options.peers ?? []);
  const join = canonicalAddresses("join", options.join ?? []);
  const common = {
    directory,
    listen,
    mayBeKnown: listen !== undefined && listen.port !== 0,
    peers,
    waitForAllPeers,
    join,
    voting,
    joinTimeoutMs,
    clusterName,
    tls,
    log,
  };
  if (!listen) {
    const networked = { peers: peers[0], join: join[0], advertise, tls };
    for (const [name, value] of Object.entries(networked)) {
      requireThat(value === undefined, `${name} requires listen, the address of this node`);
    }
    return { ...common, address: LOCAL_ADDRESS };
  }
  if (advertise !== undefined) {
    requireThat(listen.port !== 0, "listen needs a fixed port when advertise is set, not port 0");
    return { ...common, address: canonicalAddress("advertise", advertise) };
  }
  requireThat(
    !WILDCARD_HOST.test(listen.host),
    `other nodes cannot dial the wildcard address ${formatAddress(listen)}; ` +
      "set advertise to an address at which they can reach this node",
  );
  requireThat(
    listen.port !== 0 || peers.length === 0,
    "listen needs a fixed port when peers is set, because the peers must list this node; " +
      "to use port 0, start one node without peers and let the others join it",
  );
  return { ...common, address: formatAddress(listen) };
}
