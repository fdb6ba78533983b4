import { CleanupStack, createFile, openFile } from "@quorate/runtime/internal";
import { type FileSystem, systemClock, systemFileSystem, systemRandom } from "@quorate/runtime";
import { readChunks } from "@quorate/runtime/internal";
import { is, type OptionRules, required, secret } from "@quorate/runtime/options/internal";
import { ADDRESS, describeWrongName, toTcpAddress } from "@quorate/transport/tcp/internal";
import {
  createTcpTransport,
  formatAddress,
  type NetworkAddress,
  type TlsOptions,
} from "@quorate/transport/tcp";
import { leaderlessBackup } from "./leaderless-backup.ts";
import { createLeaderlessClient, type LeaderlessClient } from "./leaderless-client.ts";
import { LeaderlessError, validate } from "./leaderless-error.ts";
import {
  DEPENDENCY_RULES,
  type LeaderlessNode,
  type LeaderlessNodeDependencies,
  type LeaderlessNodeOptions,
  OPTION_RULES,
  type RunningReplica,
  startReplica,
} from "./leaderless-node.ts";
import type { LeaderlessNodeMetrics } from "./metrics.ts";
import { reportsOf } from "./node-reports.ts";

/** Options for a node that opens its own TCP transport. */
export interface ListeningLeaderlessNodeOptions extends Omit<LeaderlessNodeOptions, "nodes"> {
  /** Address on which the node serves other nodes and clients. Port 0 is not allowed. */
  readonly listen: NetworkAddress;
  /**
   * Address that other nodes and clients dial, which is also the node's name. Required if `listen`
   * is a wildcard address such as `0.0.0.0`.
   *
   * @default `listen`
   */
  readonly advertise?: NetworkAddress | undefined;
  /**
   * Addresses of all nodes, spelled the same on every node. The list may include this node.
   *
   * @default none: the node runs alone
   */
  readonly peers?: readonly NetworkAddress[] | undefined;
  /** Nodes and clients connect only if their cluster names match. @default "quorate" */
  readonly clusterName?: string | undefined;
  /**
   * Credentials for mutual TLS. The certificate must name the host of the advertised address.
   *
   * @default none
   */
  readonly tls?: TlsOptions | undefined;
}

/** A running node, together with its transport. */
export interface ListeningLeaderlessNode extends LeaderlessNode {
  /** The advertised address, which is also the node's name. */
  readonly address: string;
  /** A client of the whole store, which sends writes to this node first. */
  readonly client: LeaderlessClient;
  /**
   * The results of an orchestrator's probes. `isAlive` is false once the node has stopped or its
   * disk has failed. `isCaughtUp` also requires that the node is not recovering.
   */
  health(): { readonly isAlive: boolean; readonly isCaughtUp: boolean };
  metrics(): LeaderlessNodeMetrics;
  /** Describes each problem of the node and its connections. Empty if healthy. */
  explain(): string[];
  /**
   * Writes all keys and values to a new file, atomically and durably. The file includes every write
   * that a majority acknowledged before the call, and may include later ones.
   *
   * @throws {FileSystemError} `already-exists`, or the failure of a write.
   * @throws {UnavailableError} No majority responded.
   * @throws {LeaderlessError} `interrupted` if a node restarted.
   * @throws {TransportError} A node stopped responding.
   */
  backup(path: string): Promise<void>;
  /**
   * Verifies a file that `backup` wrote, and loads it into this store, which must hold no keys. No
   * client may write until this resolves.
   *
   * @throws Before anything is written, an error with the `code` `not-empty`, `not-found`,
   * `truncated`, `corrupt`, `unsupported-version` or `wrong-part`.
   * @throws {UnavailableError} No majority responded. Start again with empty directories.
   */
  restore(path: string): Promise<void>;
  /** Uses new certificates for future connections. The node must have been started with `tls`. */
  reloadTls(tls: TlsOptions): void;
}

export type ListeningDependencies = Omit<LeaderlessNodeDependencies, "transport">;

const WILDCARD_HOST = /^(0\.0\.0\.0|[0:]+)$/;

const { nodes: _nodes, ...REPLICA_RULES } = OPTION_RULES;
const { transport: _transport, ...LISTENING_DEPENDENCY_RULES } = DEPENDENCY_RULES;
const LISTENING_RULES: OptionRules<ListeningLeaderlessNodeOptions> = {
  ...REPLICA_RULES,
  listen: required(ADDRESS),
  advertise: ADDRESS,
  peers: is.arrayOf(ADDRESS),
  clusterName: is.nonEmptyString,
  tls: secret(is.object()),
};

export async function startListeningNode(
  options: ListeningLeaderlessNodeOptions,
  dependencies: ListeningDependencies | undefined,
): Promise<ListeningLeaderlessNode> {
  const [checked, injected] = validate.withDependencies<
    ListeningLeaderlessNodeOptions,
    ListeningDependencies
  >("startLeaderlessNode", options, LISTENING_RULES, dependencies, LISTENING_DEPENDENCY_RULES);
  const { listen, advertise, peers = [], clusterName = "quorate", tls, ...settings } = checked;
  const { clock = systemClock, random = systemRandom, fileSystem = systemFileSystem } = injected;
  const address = advertise ? nameOf("advertise", advertise) : nameOf("listen", listen);
  const nodes = [...new Set([address, ...peers.map((peer) => nameOf("peers", peer))])];
  const transport = createTcpTransport(
    {
      nodeId: address,
      clusterId: clusterName,
      listen: toTcpAddress(validate, "listen", listen, "listen"),
      peers: Object.fromEntries(nodes.map((node) => [node, node])),
      ...(tls && { tls }),
    },
    { clock, random },
  );
  const wrongName = tls && describeWrongName(tls, address);
  if (wrongName) throw new LeaderlessError("invalid-option", `tls.cert is unusable: ${wrongName}`);
  const cleanup = new CleanupStack();
  cleanup.add(() => transport.stop());
  let replica: RunningReplica;
  try {
    await transport.start();
    replica = await startReplica({ ...settings, nodes }, { ...injected, transport }, cleanup);
  } catch (error) {
    await cleanup.run();
    throw error;
  }
  const { name } = settings;
  const client = createLeaderlessClient(
    { nodes, ...(name !== undefined && { name }) },
    { transport, clock },
  );
  const backups = leaderlessBackup(client);
  return Object.assign(replica.node, reportsOf(address, replica, { transport, client }), {
    address,
    client,
    reloadTls: (renewed: TlsOptions) => transport.reloadTls(renewed),
    async backup(path: string) {
      validate.argument("path", path, is.nonEmptyString);
      await createFile(fileSystem, path, (await backups.export(undefined)).chunks, random);
    },
    async restore(path: string) {
      validate.argument("path", path, is.nonEmptyString);
      await backups.import([() => chunksOf(fileSystem, path)]);
    },
  });
}

/** Returns the canonical form of an address that can be dialed, which is the name of its node. */
function nameOf(option: string, given: NetworkAddress): string {
  const address = toTcpAddress(validate, option, given, "listen");
  const name = formatAddress(address);
  if (address.port !== 0 && !WILDCARD_HOST.test(address.host)) return name;
  const advice = option === "listen" && address.port !== 0 ? "; set advertise" : "";
  const message = `${option} must have a specific host and port that can be dialed, not "${name}"${advice}`;
  throw new LeaderlessError("invalid-option", message);
}

async function* chunksOf(fileSystem: FileSystem, path: string): AsyncGenerator<Uint8Array> {
  await using file = await openFile(fileSystem, path, { readOnly: true });
  yield* readChunks(file);
}
