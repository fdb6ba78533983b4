import type { X509Certificate } from "node:crypto";
import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { MemoryConnection } from "../memory/memory-connection.ts";
import type { LinkClock } from "../memory/memory-link.ts";
import type { Route } from "../session/route.ts";
import { SessionTransport } from "../session/session-transport.ts";
import { TransportError } from "../transport-error.ts";
import type { NodeId, Transport } from "../transport.ts";
import { CALL_TIMEOUT, DEPENDENCY_RULES, NAME, validate } from "../validate.ts";
import { AcceptPriority } from "./accept-priority.ts";
import { Acceptor } from "./acceptor.ts";
import { type NetworkAddress, type TcpAddress, toTcpAddress } from "./address.ts";
import { nameProblem } from "./certificate.ts";
import { Credentials, TLS_RULE, type TlsOptions } from "./credentials.ts";
import { describePossibleLoss, flushPeer } from "./flush.ts";
import { describeExpiry, watchExpiry } from "./expiry-warning.ts";
import { Identity } from "./handshake.ts";
import { type IdentifyOptions, IdentifyQueries } from "./identify.ts";
import type { Incoming } from "./incoming.ts";
import { type TcpTransportMetrics, transportMetrics } from "./metrics.ts";
import {
  type CheckedTcpOptions,
  checkedTcpOptions,
  TCP_OPTION_RULES,
  type TcpTransportOptions,
} from "./options.ts";
import { NODE_PLATFORM, type Platform } from "./platform.ts";
import { TcpPeer } from "./tcp-peer.ts";

/** Replaceable dependencies of a TCP transport. */
export interface TcpTransportDependencies {
  /** Clock for timeouts, backoff and keep-alive. @default systemClock */
  readonly clock?: Clock;
  /** Source of the backoff's jitter. @default systemRandom */
  readonly random?: Random;
}

/**
 * A transport with one TCP connection per peer, which either side may open.
 *
 * A message sent during a connection attempt is queued, and dropped if the attempt fails. Between
 * attempts, `send` drops the message and returns false. A request waits for the next attempt, for
 * up to `connectTimeoutMs`.
 *
 * A node that is not listed in `peers` may connect too, and can be addressed while it is connected.
 */
export interface TcpTransport extends Transport {
  /**
   * The address that this node listens on, with the actual port if port 0 was requested.
   *
   * @throws {TransportError} `not-started` before `start`, `stopped` after `stop`, or
   * `invalid-option` if there is no `listen` option.
   */
  readonly address: TcpAddress;
  /**
   * Adds a peer or changes its address. An existing connection to the peer stays open.
   *
   * @throws {TransportError} `invalid-option`.
   */
  addPeer(id: NodeId, address: NetworkAddress): void;
  /**
   * Closes the connection to a peer and stops dialing it. The peer may still connect to this node.
   */
  removePeer(id: NodeId): void;
  /**
   * Returns the ID of the node of this cluster that listens at an address, which may be an alias
   * such as `localhost:7001`. Makes one attempt, on a temporary connection, and adds no peer. Works
   * before `start`. With TLS, each side's certificate must be valid for its ID.
   *
   * @throws {TransportError} `unreachable` if the connection or TLS fails, or the other side is not
   * a Quorate node. `refused` if the node belongs to another cluster or a certificate does not name
   * its node. Also `stopped` and `invalid-option`.
   */
  identify(address: NetworkAddress, options?: IdentifyOptions): Promise<NodeId>;
  /**
   * Replaces the certificate, key and CA for new connections. Open connections are not affected.
   *
   * @throws {TransportError} `invalid-option` if the transport was created without `tls`, or if the
   * credentials are unusable, outside their validity period or for another node. The previous
   * credentials then stay in use.
   */
  reloadTls(tls: TlsOptions): void;
  /** The verified certificate of a peer's connection, or this node's own. Undefined without TLS. @internal */
  certificateOf?(peer: NodeId): X509Certificate | "disconnected" | undefined;
  /**
   * Isolates this node until `rejoin` is called: closes all connections, and neither accepts nor
   * opens new ones. For tests and failure drills.
   */
  cutOff(): void;
  /** Ends the isolation that `cutOff` started. */
  rejoin(): void;
  /** Returns a snapshot of the counters and of each peer's state. */
  metrics(): TcpTransportMetrics;
  /**
   * Returns one sentence for each unreachable peer, with the reason. Also reports if this node's
   * certificate, or one presented to it in the last minute, is expired or not yet valid, and if its
   * certificate expires soon, does not name it, or was reloaded with the wrong CA or key usage. After `stop`,
   * names the peers that may have missed messages, and the work that `drainTimeoutMs` cut.
   * Empty if there is no problem.
   */
  explain(): string[];
  /** Same as `stop`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Creates a TCP transport. Call `start` to listen and connect.
 *
 * @throws {TransportError} `invalid-option`, also for an unusable TLS key, certificate or CA.
 *
 * @example
 * ```ts
 * import { createTcpTransport } from "@quorate/transport/tcp";
 *
 * const clusterId = "market";
 * const shop = createTcpTransport({ nodeId: "shop", clusterId, listen: { port: 0 } });
 * shop.onRequest("price", (_from, item) => Buffer.from(`${Buffer.from(item)} is 3.50`));
 * await shop.start();
 *
 * const till = createTcpTransport({ nodeId: "till", clusterId, peers: { shop: shop.address } });
 * await till.start();
 * const price = await till.request("shop", "price", Buffer.from("tea"), { timeoutMs: 5_000 });
 * console.log(Buffer.from(price).toString()); // tea is 3.50
 *
 * await till.stop();
 * await shop.stop();
 * ```
 *
 * @see The guide `docs/reference/transport.md`, which ships with this package.
 */
export function createTcpTransport(
  options: TcpTransportOptions<NetworkAddress>,
  dependencies: TcpTransportDependencies = {},
): TcpTransport {
  const [checked, { clock = systemClock, random = systemRandom }] = validate.withDependencies(
    "createTcpTransport",
    options,
    TCP_OPTION_RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  return new SocketTransport(checkedTcpOptions(checked), clock, random, NODE_PLATFORM);
}

/** Maximum number of departed clients that `explain` names after `stop`. The oldest is evicted. */
const MAX_EARLIER_DOUBTS = 100;

const IDENTIFY_RULES: OptionRules<IdentifyOptions> = {
  timeoutMs: CALL_TIMEOUT,
  signal: is.abortSignal,
};

/**
 * Delivers a node's frames to itself with `setImmediate`, like its frames to other nodes. A timer
 * would add a millisecond in each direction.
 */
const NEXT_TURN: LinkClock = {
  now: () => 0,
  setTimer: (_, fire) => {
    const immediate = setImmediate(fire);
    return { cancel: () => clearImmediate(immediate) };
  },
};

export class SocketTransport extends SessionTransport implements TcpTransport {
  readonly #options: CheckedTcpOptions;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #identity: Identity;
  readonly #peers = new Map<NodeId, TcpPeer>();
  readonly #addresses: Map<NodeId, TcpAddress>;
  readonly #self: MemoryConnection;
  readonly #queries: IdentifyQueries;
  readonly #acceptPriority: AcceptPriority;
  readonly #readAhead = { bytes: 0, inboxes: 0 };
  /** The doubts of peers that have left, oldest first. `stop` adds those of the others. */
  readonly #earlierDoubts = new Map<NodeId, string>();
  #acceptor: Acceptor | undefined;
  #stoppedBy: TransportError | undefined;
  #unconfirmed: readonly string[] = [];
  #unwatchExpiry: (() => void) | undefined;
  #isOpen = false;
  #isCutOff = false;

  constructor(options: CheckedTcpOptions, clock: Clock, random: Random, platform: Platform) {
    super(options.nodeId, options.limits, clock, {
      timeoutMs: options.drainTimeoutMs,
      clock: platform.clock,
    });
    this.#options = options;
    this.#clock = clock;
    this.#random = random;
    this.#identity = new Identity(options, platform);
    this.#acceptPriority = new AcceptPriority(clock, platform);
    this.#queries = new IdentifyQueries(this.#identity, clock);
    this.#addresses = new Map(options.peers);
    this.#self = new MemoryConnection(this.context, this.context, NEXT_TURN, () => 0);
    this.context.drain.watch((isClosing) => ({
      "messages to itself": isClosing ? this.#self.queuedMessages : 0,
      "calls without a connection": isClosing
        ? [...this.#peers.values()].reduce((sum, peer) => sum + peer.waitingCalls, 0)
        : 0,
    }));
  }

  get address(): TcpAddress {
    if (!this.#options.listen) {
      const message = `${this.nodeId} has no address because it has no listen option`;
      throw new TransportError("invalid-option", message);
    }
    if (this.#stoppedBy) throw this.#stoppedBy;
    if (this.#acceptor) return this.#acceptor.address;
    throw new TransportError("not-started", `${this.nodeId} is not listening yet; await start()`);
  }

  addPeer(id: NodeId, address: NetworkAddress): void {
    validate.argument("id", id, NAME);
    const checked = toTcpAddress(validate, "address", address, "connect");
    if (id === this.nodeId) return;
    this.#addresses.set(id, checked);
    if (this.#isOpen && !this.#isCutOff) this.#peer(id).setAddress(checked);
  }

  removePeer(id: NodeId): void {
    validate.argument("id", id, is.string);
    this.#addresses.delete(id);
    const peer = this.#peers.get(id);
    this.#peers.delete(id);
    this.#earlierDoubts.delete(id);
    const message = `${id} was removed from the peers of ${this.nodeId}`;
    peer?.remove(
      new TransportError("unknown-peer", message),
      new TransportError("connection-lost", message),
    );
  }

  async identify(address: NetworkAddress, options?: IdentifyOptions): Promise<NodeId> {
    const target = toTcpAddress(validate, "address", address, "connect");
    const checked = validate.options("identify", options, IDENTIFY_RULES);
    if (this.#stoppedBy) throw this.#stoppedBy;
    if (this.#isCutOff) throw this.#cutOffError("unreachable");
    return this.#queries.run(target, checked);
  }

  reloadTls(tls: TlsOptions): void {
    validate.argument("tls", tls, TLS_RULE);
    const invalid = (problem: string): TransportError =>
      new TransportError("invalid-option", `cannot reload TLS on ${this.nodeId}: ${problem}`);
    if (!this.#identity.credentials)
      throw invalid("the transport was created without the tls option");
    const credentials = new Credentials(tls);
    const problem = this.#certificateProblem(credentials);
    if (problem !== undefined) throw invalid(problem);
    this.#acceptor?.setCredentials(credentials);
    const { flaw } = credentials;
    if (!flaw) {
      this.#identity.reloadDoubt = undefined;
    } else if (flaw !== this.#identity.credentials.flaw) {
      const doubt = `${this.nodeId}: ${flaw}; new connections will probably fail`;
      this.#identity.reloadDoubt = doubt;
      emitWarning("QUORATE_CERTIFICATE_RELOAD", doubt, { node: this.nodeId });
    }
    this.#identity.credentials = credentials;
    if (this.#isOpen) this.#watchExpiry();
  }

  certificateOf(id: NodeId): X509Certificate | "disconnected" | undefined {
    if (!this.#identity.credentials) return undefined;
    if (id === this.nodeId) return this.#identity.credentials.certificate;
    const peer = this.#peers.get(id);
    return (peer?.connection && peer.certificate) ?? "disconnected";
  }

  cutOff(): void {
    this.#isCutOff = true;
    this.#queries.failAll(this.#cutOffError("unreachable"));
    for (const peer of this.#peers.values()) {
      peer.disconnect(this.#cutOffError("unreachable"), this.#cutOffError("connection-lost"));
    }
  }

  rejoin(): void {
    this.#isCutOff = false;
    for (const peer of this.#peers.values()) if (!this.#addresses.has(peer.id)) this.#evict(peer);
    if (this.#isOpen) this.#dialAll();
  }

  metrics(): TcpTransportMetrics {
    return transportMetrics(
      this.context.counters,
      this.#peers.values(),
      this.#identity.credentials,
    );
  }

  explain(): string[] {
    const { credentials, reloadDoubt } = this.#identity;
    const { drain } = this.context;
    const own = credentials && this.#certificateProblem(credentials);
    const invalid = [
      ...(own === undefined ? [] : [`${this.nodeId} needs a valid certificate: ${own}`]),
      ...(reloadDoubt === undefined ? [] : [reloadDoubt]),
    ];
    return [
      ...(invalid.length > 0
        ? invalid
        : describeExpiry(this.nodeId, credentials?.required ?? [], Date.now())),
      ...[...this.#peers.values()].flatMap((peer) => peer.explain() ?? []),
      ...(this.#acceptor?.explain() ?? []),
      ...(drain.report === undefined ? [] : [drain.report]),
      ...this.#unconfirmed,
    ];
  }

  protected override route(to: NodeId): Route {
    const peer = this.#peers.get(to);
    if (peer) return peer;
    if (to === this.nodeId) return this.#self.dialer;
    const message = `${this.nodeId} has no address for ${to}; list it in peers or call addPeer`;
    throw new TransportError("unknown-peer", message);
  }

  protected override async open(): Promise<void> {
    const { listen } = this.#options;
    if (listen) {
      const acceptor = new Acceptor(this.#identity, this.#clock, this.#acceptPriority, (incoming) =>
        this.#handleIncoming(incoming),
      );
      await acceptor.listen(listen);
      this.#acceptor = acceptor;
      // `reloadTls` may have been called while the server was starting.
      if (this.#identity.credentials) acceptor.setCredentials(this.#identity.credentials);
    }
    this.#isOpen = true;
    this.#watchExpiry();
    if (!this.#isCutOff) this.#dialAll();
  }

  protected override async close(error: TransportError): Promise<void> {
    this.#isOpen = false;
    this.#stoppedBy = error;
    this.#unwatchExpiry?.();
    this.#queries.failAll(error);
    const own =
      this.#self.queuedMessages === 0
        ? []
        : [describePossibleLoss(this.nodeId, this.nodeId, "it has stopped")];
    this.#self.close(() => error);
    const { clock } = this.#identity.platform;
    const doubts = this.#earlierDoubts;
    const flushes = [...this.#peers.values()].map(async (peer) => {
      if (peer.doubt !== undefined) doubts.set(peer.id, peer.doubt);
      peer.doubt = undefined;
      const report = await flushPeer(peer, error, this.#options, clock);
      if (report !== undefined) doubts.delete(peer.id);
      return report ?? [];
    });
    this.#unconfirmed = [
      ...own,
      ...(await Promise.all(flushes)).flat(),
      ...Array.from(doubts, ([id, why]) =>
        describePossibleLoss(this.nodeId, id, `before stop(), ${why}`),
      ),
    ];
    this.#peers.clear();
    await this.#acceptor?.close();
  }

  #handleIncoming(incoming: Incoming): void {
    const { from, identify } = incoming.remote;
    // While stopping, a connection is still useful if messages are waiting for it.
    const isWanted = this.#isOpen || (this.#peers.get(from)?.waitingBytes ?? 0) > 0;
    if (!isWanted || this.#isCutOff) incoming.socket.destroy();
    else if (identify === true) incoming.identify();
    else this.#peer(from).offer(incoming);
  }

  /** Removes a peer without an address, such as a client, that has disconnected. */
  #evict({ id, doubt }: TcpPeer): void {
    this.#peers.delete(id);
    if (doubt === undefined) return;
    this.#earlierDoubts.set(id, doubt);
    const [oldest = id] = this.#earlierDoubts.keys();
    if (this.#earlierDoubts.size > MAX_EARLIER_DOUBTS) this.#earlierDoubts.delete(oldest);
  }

  #watchExpiry(): void {
    const required = this.#identity.credentials?.required;
    this.#unwatchExpiry?.();
    this.#unwatchExpiry = required && outsideTraces(() => watchExpiry(this.nodeId, required));
  }

  #certificateProblem(credentials: Credentials): string | undefined {
    return credentials.validityProblem() ?? nameProblem(credentials.certificate, this.nodeId);
  }

  #cutOffError(code: "unreachable" | "connection-lost"): TransportError {
    return new TransportError(code, `${this.nodeId} is cut off from all other nodes`);
  }

  #dialAll(): void {
    for (const [id, address] of this.#addresses) this.#peer(id).setAddress(address);
  }

  #peer(id: NodeId): TcpPeer {
    const known = this.#peers.get(id);
    if (known) return known;
    const gone = (): void => {
      if (this.#peers.get(id) === peer && !this.#isCutOff) this.#evict(peer);
    };
    const context = {
      ...this.context,
      platform: this.#identity.platform,
      acceptPriority: this.#acceptPriority,
      readAhead: this.#readAhead,
    };
    const peer = new TcpPeer(id, this.#identity, context, this.#random, gone);
    this.#peers.set(id, peer);
    return peer;
  }
}
