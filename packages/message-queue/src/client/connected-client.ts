import {
  canonicalAddresses,
  DEFAULT_CLUSTER_NAME,
  MemberList,
} from "@quorate/replication/member/internal";
import type { MemberTransport } from "@quorate/replication/member";
import { type Clock, type FileSystem, pause, type Random } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { type Transport, TransportError } from "@quorate/transport";
import {
  createClientId,
  createTcpTransport,
  type NetworkAddress,
  type TlsOptions,
} from "@quorate/transport/tcp";
import { QueueError } from "../queue-error.ts";
import { LeaderLink, type LinkOptions } from "./leader-link.ts";
import { type ClientOptions, QueueClient } from "./queue-client.ts";

/** Options for a client that connects by address. */
export interface ConnectQueueOptions extends ClientOptions {
  /** The address of any node, or several. The client discovers the others. */
  readonly nodes: NetworkAddress | readonly NetworkAddress[];
  /** Must match the nodes' `clusterName`. @default "quorate" */
  readonly clusterName?: string | undefined;
  /** Required if the nodes use TLS. Any certificate that their CA signed is accepted. */
  readonly tls?: TlsOptions | undefined;
}

/** Replacements for the operating system, for tests and simulation. */
export interface ConnectQueueDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
  /** Holds the files of `backup` and `restore`. @default systemFileSystem */
  readonly fileSystem?: FileSystem;
  /** Creates a transport with a unique node ID. The client starts and stops it. @default TCP */
  readonly createTransport?: () => MemberTransport;
}

/** A client that owns its connections. `close` also closes them. */
export class ConnectedQueueClient extends QueueClient {
  readonly #link: LeaderLink;
  readonly #discovery: Discovery;

  /** @internal */
  constructor(
    { nodes, clusterName: clusterId = DEFAULT_CLUSTER_NAME, tls }: ConnectQueueOptions,
    { createTransport, fileSystem }: ConnectQueueDependencies,
    options: Omit<LinkOptions, "nodes" | "transport">,
  ) {
    const { clock, random } = options;
    const seeds = seedsOf(nodes);
    const transport =
      createTransport?.() ??
      createTcpTransport(
        { nodeId: createClientId(), clusterId, ...(tls && { tls }) },
        { clock, random },
      );
    const discovery = new Discovery(transport, seeds, clock);
    const link = new LeaderLink({
      ...options,
      nodes: () => discovery.members?.addresses ?? seeds,
      transport: discovery,
    });
    super(link, fileSystem);
    this.#link = link;
    this.#discovery = discovery;
  }

  /** Returns undefined until the client has connected. @internal */
  static membersOf(client: ConnectedQueueClient): MemberList | undefined {
    return client.#discovery.members;
  }

  /** Describes the problems of this client's connections and workers. Empty if there are none. */
  explain(): string[] {
    return [...this.#discovery.explain(), ...this.#link.explain()];
  }

  /**
   * Uses new certificates for future connections.
   *
   * @throws {TransportError} `invalid-option` if the client was created without `tls`, or if the
   * credentials are unusable or expired. The previous ones then stay in use.
   */
  reloadTls(tls: TlsOptions): void {
    const { transport } = this.#discovery;
    if (transport.reloadTls) return transport.reloadTls(tls);
    throw new TransportError("invalid-option", "this client's transport does not support TLS");
  }

  override async close(): Promise<void> {
    try {
      await super.close();
    } finally {
      await this.#discovery.stop();
    }
  }
}

function seedsOf(nodes: ConnectQueueOptions["nodes"]): string[] {
  try {
    return canonicalAddresses("nodes", nodes);
  } catch (cause) {
    const message = `${messageOf(cause)}. For nodes with names, a transport must be passed`;
    throw new QueueError("invalid-option", message, { cause });
  }
}

/** Sends requests to the members of a queue. Until it has found them, each request looks again. */
class Discovery implements Pick<Transport, "nodeId" | "request"> {
  readonly nodeId: string;
  readonly transport: MemberTransport;
  members: MemberList | undefined;
  readonly #seeds: readonly string[];
  readonly #clock: Clock;
  #started: Promise<void> | undefined;
  #searching: Promise<void> | undefined;
  #problem: string | undefined;
  #isStopped = false;

  constructor(transport: MemberTransport, seeds: readonly string[], clock: Clock) {
    this.nodeId = transport.nodeId;
    this.transport = transport;
    this.#seeds = seeds;
    this.#clock = clock;
  }

  readonly request: Transport["request"] = async (to, protocol, message, options) => {
    if (this.members) return this.members.transport.request(to, protocol, message, options);
    this.#searching ??= outsideTraces(() => this.#search()).finally(
      () => (this.#searching = undefined),
    );
    await pause(this.#clock, options?.timeoutMs ?? Infinity, [options?.signal], this.#searching);
    // Nothing was sent, so the caller tries again, with a member if they are now known.
    const problem = this.#problem ?? `not yet connected to ${this.#seeds.join(", ")}`;
    throw new TransportError("unreachable", problem);
  };

  explain(): string[] {
    if (!this.members) return this.#problem ? [this.#problem] : [];
    return [...this.members.explain(), ...(this.transport.explain?.() ?? [])];
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    this.members?.stop();
    return this.transport.stop();
  }

  async #search(): Promise<void> {
    try {
      await (this.#started ??= this.transport.start());
      const once = { clock: this.#clock, timeoutMs: 0 };
      this.members = await MemberList.connect(this.transport, this.#seeds, once);
      if (this.#isStopped) this.members.stop();
    } catch (error) {
      this.#problem = messageOf(error);
    }
  }
}
