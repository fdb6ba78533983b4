import { ReplicationError } from "@quorate/replication";
import {
  ADDRESSES_RULE,
  canonicalAddresses,
  DEFAULT_CLUSTER_NAME,
  MEMBER_DEPENDENCY_RULES,
  MEMBER_OPTION_RULES,
  MemberList,
} from "@quorate/replication/member/internal";
import type { MemberTransport } from "@quorate/replication/member";
import { CleanupStack } from "@quorate/runtime/internal";
import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { type OptionRules, required } from "@quorate/runtime/options/internal";
import { TransportError } from "@quorate/transport";
import {
  createClientId,
  createTcpTransport,
  type NetworkAddress,
  type TlsOptions,
} from "@quorate/transport/tcp";
import { CLIENT_OPTION_RULES, type KvClientOptions } from "../client/client-options.ts";
import { createKvClient } from "../client/create-kv-client.ts";
import type { ExtendedKvClient } from "../client/kv-client.ts";
import { KvError, validate } from "../kv-error.ts";

/** Options for `connectKv`. `timeoutMs` also limits how long it retries the first connection. */
export interface ConnectKvOptions<Address extends NetworkAddress = NetworkAddress> extends Omit<
  KvClientOptions,
  "nodes" | "store"
> {
  /** The address of any node, or several. The client discovers the others. */
  readonly nodes: Address | readonly Address[];
  /** Must match the nodes' `clusterName`. @default "quorate" */
  readonly clusterName?: string | undefined;
  /** Required if the nodes use TLS. Any certificate that their CA signed is accepted. */
  readonly tls?: TlsOptions | undefined;
}

/** Replacements for the operating system, for tests and simulation. */
export interface ConnectKvDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
  /**
   * Creates a transport with a unique node ID. The client starts and stops it.
   *
   * @default TCP
   */
  readonly createTransport?: () => MemberTransport;
}

/** A client that owns its connections. */
export interface ConnectedKvClient extends ExtendedKvClient {
  /**
   * Describes each node that the client cannot reach or that belongs to another cluster, and an
   * expired certificate. Empty if there is no problem.
   */
  explain(): string[];
  /**
   * Uses new certificates for future connections.
   *
   * @throws {TransportError} `invalid-option` if the client was created without `tls`, or if the
   * credentials are unusable or expired. The previous ones then stay in use.
   */
  reloadTls(tls: TlsOptions): void;
}

const { store: _store, ...SHARED_RULES } = CLIENT_OPTION_RULES;
const OPTION_RULES: OptionRules<ConnectKvOptions> = {
  ...SHARED_RULES,
  nodes: required(ADDRESSES_RULE),
  clusterName: MEMBER_OPTION_RULES.clusterName,
  tls: MEMBER_OPTION_RULES.tls,
};
const DEPENDENCY_RULES: OptionRules<ConnectKvDependencies> = {
  clock: MEMBER_DEPENDENCY_RULES.clock,
  random: MEMBER_DEPENDENCY_RULES.random,
  createTransport: MEMBER_DEPENDENCY_RULES.createTransport,
};

/**
 * Connects to nodes that were started with `startKvNode`, and resolves once one of them responds.
 * The client follows membership changes. Its `stop` also closes its connections.
 *
 * @param target Options, or only their `nodes`.
 * @throws {KvError} `invalid-option`; `unavailable` if no node responds, with the reason for each,
 * or if the nodes belong to different clusters and none is clearly the right one.
 * @throws {TransportError} `invalid-option` if the TLS credentials are unusable.
 */
export async function connectKv(
  target: ConnectKvOptions | ConnectKvOptions["nodes"],
  dependencies?: ConnectKvDependencies,
): Promise<ConnectedKvClient> {
  const given = (isOnlyNodes(target) ? { nodes: target } : target) as ConnectKvOptions;
  // The rule for an array names the element that is wrong.
  if (Array.isArray(given?.nodes))
    validate.argument("nodes", given.nodes, MEMBER_OPTION_RULES.peers);
  const [options, checked] = validate.withDependencies(
    "connectKv",
    given,
    OPTION_RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  const cleanup = new CleanupStack();
  try {
    return await connect(options, checked, cleanup);
  } catch (error) {
    await cleanup.run().catch(() => {});
    if (!(error instanceof ReplicationError)) throw error;
    const code = error.code === "invalid-option" ? error.code : "unavailable";
    throw new KvError(code, error.message, { cause: error });
  }
}

/** An object with further keys is not taken for an address, which would ignore its `tls`. */
function isOnlyNodes(target: unknown): boolean {
  if (typeof target === "string" || Array.isArray(target)) return true;
  const keys = Object.keys(target ?? {});
  return keys.includes("port") && keys.every((key) => key === "host" || key === "port");
}

async function connect(
  { nodes, clusterName = DEFAULT_CLUSTER_NAME, tls, ...clientOptions }: ConnectKvOptions,
  { clock = systemClock, random = systemRandom, createTransport }: ConnectKvDependencies,
  cleanup: CleanupStack,
): Promise<ConnectedKvClient> {
  const seeds = canonicalAddresses("nodes", nodes);
  const nodeId = createClientId();
  const transport: MemberTransport =
    createTransport?.() ??
    createTcpTransport({ nodeId, clusterId: clusterName, ...(tls && { tls }) }, { clock, random });
  cleanup.add(() => transport.stop());
  await transport.start();
  const { timeoutMs = 5_000 } = clientOptions;
  const members = await MemberList.connect(transport, seeds, { clock, timeoutMs });
  cleanup.add(() => members.stop());
  const client = createKvClient(
    { ...clientOptions, nodes: () => members.addresses },
    { transport: members.transport, clock, random },
  );
  cleanup.add(client.stop.bind(client));
  return Object.assign(client, {
    stop: () => cleanup.run(),
    explain: () => [...members.explain(), ...(transport.explain?.() ?? [])],
    reloadTls(renewed: TlsOptions): void {
      if (transport.reloadTls) return transport.reloadTls(renewed);
      throw new TransportError("invalid-option", "this client's transport does not support TLS");
    },
  });
}
