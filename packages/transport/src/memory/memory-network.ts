import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import type { Route } from "../session/route.ts";
import type { Session } from "../session/session.ts";
import { TransportError } from "../transport-error.ts";
import type { NodeId, Transport } from "../transport.ts";
import { DEPENDENCY_RULES, NAME, validate } from "../validate.ts";
import { MemoryConnection } from "./memory-connection.ts";
import { type MemorySwitch, MemoryTransport } from "./memory-transport.ts";
import {
  type CheckedMemoryOptions,
  checkedMemoryOptions,
  type MemoryNetworkOptions,
} from "./options.ts";

/** Replaceable dependencies of a memory network. */
export interface MemoryNetworkDependencies {
  /**
   * Clock for deliveries and timeouts. With a virtual clock, nothing arrives until it advances.
   *
   * @default systemClock
   */
  readonly clock?: Clock;
  /** Source of the random latencies. @default systemRandom */
  readonly random?: Random;
}

/**
 * A network of nodes in one process, for tests. Delivery is asynchronous and ordered, as over TCP.
 * All started nodes are connected to each other. Frames are lost only through `partition`,
 * `disconnect`, or a node that stops.
 */
export interface MemoryNetwork {
  /**
   * Creates the transport of a new node. Its ID can be reused after it has stopped.
   *
   * @throws {TransportError} `refused` if a node with this ID already exists.
   */
  transport(nodeId: NodeId): Transport & { [Symbol.asyncDispose](): Promise<void> };
  /** Separates two nodes until `heal` is called. Frames in flight between them are lost. */
  partition(a: NodeId, b: NodeId): void;
  /** Ends the partition between two nodes. Without both IDs, ends all partitions. */
  heal(a?: NodeId, b?: NodeId): void;
  /** Breaks a connection once. Frames in flight are lost, and both nodes see `down`, then `up`. */
  disconnect(a: NodeId, b: NodeId): void;
}

/**
 * Creates an empty in-memory network.
 *
 * @throws {TransportError} `invalid-option`.
 */
export function createMemoryNetwork(
  options: MemoryNetworkOptions = {},
  dependencies: MemoryNetworkDependencies = {},
): MemoryNetwork {
  const checked = checkedMemoryOptions(options);
  const given = validate.options("createMemoryNetwork", dependencies, DEPENDENCY_RULES);
  return new Switch(checked, given.clock ?? systemClock, given.random ?? systemRandom);
}

class Switch implements MemoryNetwork, MemorySwitch {
  readonly #options: CheckedMemoryOptions;
  readonly #clock: Clock;
  readonly #random: Random;
  /** The IDs of all transports that have not stopped. `#nodes` has only those that have started. */
  readonly #names = new Set<NodeId>();
  readonly #nodes = new Map<NodeId, MemoryTransport>();
  readonly #connections = new Map<string, MemoryConnection>();
  readonly #partitions = new Set<string>();

  constructor(options: CheckedMemoryOptions, clock: Clock, random: Random) {
    this.#options = options;
    this.#clock = clock;
    this.#random = random;
  }

  transport(nodeId: NodeId): MemoryTransport {
    if (this.#names.has(nodeId)) {
      throw new TransportError("refused", `a node named ${nodeId} already exists`);
    }
    const node = new MemoryTransport(nodeId, this.#options, this.#clock, this);
    this.#names.add(nodeId);
    return node;
  }

  partition(a: NodeId, b: NodeId): void {
    checkNodes(a, b);
    this.#partitions.add(pair(a, b));
    const error = new TransportError("connection-lost", `${a} and ${b} were partitioned`);
    this.#cut(a, b, () => error);
  }

  heal(a?: NodeId, b?: NodeId): void {
    if (a !== undefined && b !== undefined) checkNodes(a, b);
    const healed = a !== undefined && b !== undefined ? [pair(a, b)] : [...this.#partitions];
    for (const each of healed) {
      if (!this.#partitions.delete(each)) continue;
      const [one, other] = JSON.parse(each) as [NodeId, NodeId];
      this.#connect(one, other);
    }
  }

  disconnect(a: NodeId, b: NodeId): void {
    checkNodes(a, b);
    const error = new TransportError("connection-lost", `${a} and ${b} were disconnected`);
    if (this.#cut(a, b, () => error)) this.#connect(a, b);
  }

  join(node: MemoryTransport): void {
    this.#nodes.set(node.nodeId, node);
    for (const other of this.#nodes.keys()) this.#connect(node.nodeId, other);
  }

  leave(node: MemoryTransport, error: TransportError): void {
    this.#names.delete(node.nodeId);
    if (this.#nodes.get(node.nodeId) !== node) return; // The node was never started.
    this.#flush(node.nodeId, node.sessionContext.drain.hasStarted);
    const lost = new TransportError("connection-lost", `${node.nodeId} was stopped`);
    for (const other of this.#nodes.keys()) {
      this.#cut(node.nodeId, other, ({ peer }) => (peer === node.nodeId ? lost : error));
    }
    this.#nodes.delete(node.nodeId);
  }

  route(from: MemoryTransport, to: NodeId): Route {
    const connection = this.#connections.get(pair(from.nodeId, to));
    if (connection) {
      return connection.acceptor.peer === to && from.nodeId !== to
        ? connection.acceptor
        : connection.dialer;
    }
    if (!this.#names.has(to) && !this.#nodes.has(to)) {
      throw new TransportError("unknown-peer", `no node is named ${to}`);
    }
    const reason = this.#partitions.has(pair(from.nodeId, to)) ? "partitioned" : "not started";
    return unreachable(`${to} is ${reason}`);
  }

  #connect(a: NodeId, b: NodeId): void {
    const dialer = this.#nodes.get(a);
    const acceptor = this.#nodes.get(b);
    const name = pair(a, b);
    if (!dialer || !acceptor || this.#connections.has(name) || this.#partitions.has(name)) return;
    const from = dialer.sessionContext;
    const to = acceptor.sessionContext;
    const { min, max } = this.#options.latencyMs;
    const random = this.#random.fork(name);
    const delayMs = (): number => min + (max - min) * random.next();
    this.#connections.set(name, new MemoryConnection(from, to, this.#clock, delayMs));
    if (a === b) return;
    from.handlers.emitPeer(b, "up");
    to.handlers.emitPeer(a, "up");
  }

  /**
   * Delivers a stopping node's frames. After a drain, it first delivers the frames on their way to
   * that node, so that it rejects those requests and their callers can safely retry.
   */
  #flush(from: NodeId, hasDrained: boolean): void {
    const { flushTimeoutMs } = this.#options;
    if (flushTimeoutMs === 0) return;
    for (const to of this.#nodes.keys()) {
      const connection = to === from ? undefined : this.#connections.get(pair(from, to));
      if (hasDrained) connection?.flush(from, flushTimeoutMs);
      connection?.flush(to, flushTimeoutMs);
    }
  }

  /** Closes the connection between two nodes. Returns false if there was none. */
  #cut(a: NodeId, b: NodeId, errorOf: (side: Session) => TransportError): boolean {
    const connection = this.#connections.get(pair(a, b));
    if (!connection) return false;
    this.#connections.delete(pair(a, b));
    connection.close(errorOf);
    if (a === b) return true;
    this.#nodes.get(a)?.sessionContext.handlers.emitPeer(b, "down");
    this.#nodes.get(b)?.sessionContext.handlers.emitPeer(a, "down");
    return true;
  }
}

function checkNodes(a: NodeId, b: NodeId): void {
  validate.argument("the first node ID", a, NAME);
  validate.argument("the second node ID", b, NAME);
}

function pair(a: NodeId, b: NodeId): string {
  return JSON.stringify(a < b ? [a, b] : [b, a]);
}

function unreachable(message: string): Route {
  const fail = (): never => {
    throw new TransportError("unreachable", message);
  };
  return { send: () => false, request: fail, openStream: fail };
}
