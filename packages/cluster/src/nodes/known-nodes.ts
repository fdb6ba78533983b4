import { isDeepStrictEqual } from "node:util";
import {
  createTcpTransport,
  parseAddress,
  type TcpAddress,
  type TcpTransport,
  type TcpTransportOptions,
} from "@quorate/transport/tcp";
import { isLoopback } from "@quorate/transport/tcp/internal";
import { ClusterError } from "../cluster-error.ts";

/** The addresses of nodes, by name. */
export type NodeAddresses = Readonly<Record<string, TcpAddress>>;

/** Creates a transport without starting it. `options` has the names, addresses and TLS files. */
export type CreateTransport = (options: TcpTransportOptions) => TcpTransport;

const LOOPBACK = "127.0.0.1";

/** Disconnects a process from all peers to simulate a partition, or reconnects it. */
export interface CutOffMessage {
  readonly isCutOff: boolean;
}

type PeerList = Pick<TcpTransport, "addPeer" | "removePeer"> &
  Partial<Pick<TcpTransport, "cutOff" | "rejoin">>;

/**
 * One process's list of the cluster's nodes. It keeps the transport's peers in sync with the list.
 */
export class KnownNodes<T extends PeerList = TcpTransport> {
  readonly transport: T;
  #addresses: NodeAddresses;

  /** @param addresses the peers that the transport was created with */
  constructor(transport: T, addresses: NodeAddresses) {
    this.transport = transport;
    this.#addresses = addresses;
  }

  /**
   * Creates a TCP transport to the nodes. The caller starts and stops it.
   *
   * @throws {ClusterError} `invalid-option` if it would listen beyond loopback without TLS.
   */
  static connect(
    options: TcpTransportOptions,
    createTransport: CreateTransport = createTcpTransport,
  ): KnownNodes {
    const { listen } = options;
    const host =
      listen?.host ?? (typeof listen === "string" ? parseAddress(listen).host : LOOPBACK);
    if (!options.tls && !isLoopback(host)) {
      const message = `${options.nodeId} must not listen at ${host} without TLS: any client could impersonate a node`;
      throw new ClusterError("invalid-option", message);
    }
    // Each process stops its own parts first. A drain would wait for the watches of the others.
    const transport = createTransport({ drainTimeoutMs: 0, ...options });
    return new KnownNodes(transport, options.peers ?? {});
  }

  /** Returns the current node names. Store clients take this function as their `nodes` option. */
  readonly ids = (): readonly string[] => Object.keys(this.#addresses);

  /** Returns true if a message from the supervisor is meant for `onMessage`, not for the application. */
  handles(message: unknown): boolean {
    const fields: Record<string, unknown> = Object(message);
    // New addresses differ from the current ones in one node, so they share at least one name.
    const isAddress = (id: string): boolean => "port" in Object(fields[id]);
    return typeof fields["isCutOff"] === "boolean" || this.ids().some(isAddress);
  }

  /** Handles a message from the supervisor: new `NodeAddresses` or a `CutOffMessage`. */
  readonly onMessage = (message: unknown): void => {
    const { isCutOff } = message as Partial<CutOffMessage>;
    if (typeof isCutOff !== "boolean") this.update(message as NodeAddresses);
    else if (isCutOff) this.transport.cutOff?.();
    else this.transport.rejoin?.();
  };

  /** Adds, moves and removes peers. Connections to the remaining nodes are not affected. */
  update(addresses: NodeAddresses): void {
    const before = this.#addresses;
    this.#addresses = addresses;
    for (const id of Object.keys(before)) if (!addresses[id]) this.transport.removePeer(id);
    for (const [id, address] of Object.entries(addresses)) {
      if (!isDeepStrictEqual(before[id], address)) this.transport.addPeer(id, address);
    }
  }
}
