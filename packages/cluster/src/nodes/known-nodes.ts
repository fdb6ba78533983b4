import {
  createTcpTransport,
  type TcpAddress,
  type TcpTransport,
  type TcpTransportOptions,
} from "@quorate/transport/tcp";
import { ClusterError } from "../cluster-error.ts";
import { isLoopback } from "../supervisor/free-ports.ts";

/** Where nodes listen, by their names. */
export type NodeAddresses = Readonly<Record<string, TcpAddress>>;

/**
 * Of every transport to the nodes. A node that was down is dialled soon after it listens again: a dial costs next
 * to nothing, and requests wait for it.
 */
const RECONNECT_BACKOFF_MS = {
  min: 50,
  max: 200,
};

const LOOPBACK = "127.0.0.1";

/** Has a process reach nobody, and nobody reach it; or all of them again. */
export interface CutOffMessage {
  readonly isCutOff: boolean;
}

type Dialler = Pick<TcpTransport, "addPeer" | "removePeer"> &
  Partial<Pick<TcpTransport, "cutOff" | "rejoin">>;

/** The nodes of a cluster as one of its processes knows them; they come and go while it runs. */
export class KnownNodes<T extends Dialler = TcpTransport> {
  readonly transport: T;
  #addresses: NodeAddresses;

  /** `addresses`: those that the transport was created with. */
  constructor(transport: T, addresses: NodeAddresses) {
    this.transport = transport;
    this.#addresses = addresses;
  }

  /**
   * By a transport of their own, which the caller starts and stops.
   *
   * @throws {ClusterError} `invalid-option`: other machines would reach it, and it has no TLS.
   */
  static connect(options: TcpTransportOptions): KnownNodes {
    const { host = LOOPBACK } = options.listen ?? {};
    if (!options.tls && !isLoopback(host)) {
      const message = `${options.nodeId} must not listen at ${host} without TLS: whoever reaches it could say to be a node`;
      throw new ClusterError("invalid-option", message);
    }
    const transport = createTcpTransport({ reconnectBackoffMs: RECONNECT_BACKOFF_MS, ...options });
    return new KnownNodes(transport, options.peers ?? {});
  }

  /** Their names at this moment, as clients of their stores ask for them. */
  readonly ids = (): readonly string[] => Object.keys(this.#addresses);

  /** Takes what this process is told by its supervisor: where the nodes listen now, or a `CutOffMessage`. */
  readonly told = (message: unknown): void => {
    const { isCutOff } = message as Partial<CutOffMessage>;
    if (typeof isCutOff !== "boolean") this.update(message as NodeAddresses);
    else if (isCutOff) this.transport.cutOff?.();
    else this.transport.rejoin?.();
  };

  /** Connections with those that stay are left as they are. */
  update(addresses: NodeAddresses): void {
    const before = this.#addresses;
    this.#addresses = addresses;
    for (const id of Object.keys(before)) if (!addresses[id]) this.transport.removePeer(id);
    for (const [id, address] of Object.entries(addresses)) {
      if (!before[id]) this.transport.addPeer(id, address);
    }
  }
}

/**
 * Addresses as arguments of a command: `n1=127.0.0.1:7001`.
 *
 * @internal
 */
export function addressArguments(nodes: NodeAddresses): string[] {
  return Object.entries(nodes).map(([id, { host, port }]) => `${id}=${host}:${port}`);
}

/**
 * What `addressArguments` made. @throws {ClusterError} `invalid-option`.
 *
 * @internal
 */
export function addressesFrom(peers: readonly string[]): NodeAddresses {
  return Object.fromEntries(
    peers.map((peer) => {
      const [, id, host, port] = /^(.+)=(.+):(\d{1,5})$/.exec(peer) ?? [];
      if (id !== undefined && host !== undefined) return [id, { host, port: Number(port) }];
      const message = `${peer} is no address of a node, such as n1=127.0.0.1:7001`;
      throw new ClusterError("invalid-option", message);
    }),
  );
}
