import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { Backoff, type Clock, type Random, type Timer } from "@quorate/runtime";
import { DEFAULT_TIMEOUT_MS } from "../session/outgoing-requests.ts";
import type { Route } from "../session/route.ts";
import { TransportError } from "../transport-error.ts";
import type { TransportStream } from "../transport-stream.ts";
import type { NodeId, RequestOptions } from "../transport.ts";
import type { TcpAddress } from "./address.ts";
import { peerCertificate } from "./certificate.ts";
import { ConnectQueue } from "./connect-queue.ts";
import { Connection, type ConnectionContext } from "./connection.ts";
import {
  downChannel,
  refusedChannel,
  unreachableChannel,
  upChannel,
  violationChannel,
} from "./diagnostics.ts";
import { DialAttempt } from "./dial-attempt.ts";
import type { Greeting } from "./greeting.ts";
import type { Identity } from "./handshake.ts";
import type { Incoming } from "./incoming.ts";

type State =
  | { readonly kind: "idle" }
  | { readonly kind: "dialling"; readonly attempt: DialAttempt }
  | { readonly kind: "waiting"; readonly timer: Timer; readonly untilMs: number }
  | { readonly kind: "connected"; readonly connection: Connection; readonly sinceMs: number };

const IDLE: State = { kind: "idle" };

/** The largest multiple of its timeouts that a handshake gets. */
const MAX_TIMEOUT_FACTOR = 16;

/**
 * Maintains the single connection to one peer, which either side may have opened. At most one
 * incoming connection is held without a response, until the fate of a connection with priority is
 * known.
 */
export class TcpPeer implements Route {
  readonly id: NodeId;
  /** The latest reason why messages that `send` accepted may be lost. */
  doubt: string | undefined;
  /** With TLS, the certificate of the latest connection. */
  certificate: X509Certificate | undefined;
  readonly #identity: Identity;
  readonly #context: ConnectionContext;
  readonly #clock: Clock;
  readonly #backoff: Backoff;
  readonly #queue: ConnectQueue;
  readonly #onGone: () => void;
  #address: TcpAddress | undefined;
  #state: State = IDLE;
  /** An incoming connection that awaits the outcome of this node's dial, a probe or a close. */
  #held: Incoming | undefined;
  #lastError: TransportError | undefined;
  /** Set once `flush` was called. The peer is removed when its messages are sent or dropped. */
  #flush: { readonly error: TransportError; readonly resolve: () => void } | undefined;
  /**
   * Multiplies the timeouts of a dial, and doubles with each handshake that expires. A busy peer
   * may be slow to accept connections, and each retry starts at the end of its listen queue.
   */
  #timeoutFactor = 1;
  /** Whether requests need progress reports that the greeting does not ask for. */
  #asksForProgress = false;
  #removed = false;

  /** `onGone` is called when there is neither a connection nor an address to dial. */
  constructor(
    id: NodeId,
    identity: Identity,
    context: ConnectionContext,
    random: Random,
    onGone: () => void,
  ) {
    const { min: minBackoffMs, max: maxBackoffMs } = identity.options.reconnectBackoffMs;
    this.id = id;
    this.#identity = identity;
    this.#context = context;
    this.#clock = context.clock;
    this.#backoff = new Backoff({ minBackoffMs, maxBackoffMs, jitter: 0.5 }, random.fork(id));
    this.#queue = new ConnectQueue(
      id,
      context,
      () => this.#lastError,
      (reason) => void (this.doubt = reason),
    );
    this.#onGone = onGone;
  }

  get connection(): Connection | undefined {
    return this.#state.kind === "connected" ? this.#state.connection : undefined;
  }

  get state(): State["kind"] {
    return this.#state.kind;
  }

  get waitingBytes(): number {
    return this.#queue.bytes;
  }

  get waitingCalls(): number {
    return this.#queue.calls;
  }

  /** Describes why the peer is unreachable. Undefined while it is connected. */
  explain(): string | undefined {
    if (this.#state.kind === "connected") return undefined;
    const cause = this.#lastError ? `: ${this.#lastError.message}` : "";
    if (this.#state.kind === "dialling") return `${this.id} is being dialed${cause}`;
    if (this.#state.kind === "idle") return `${this.id} is not being dialed${cause}`;
    const inMs = Math.max(0, Math.round(this.#state.untilMs - this.#clock.now()));
    return `${this.id} will be dialed again in ${inMs} ms${cause}`;
  }

  /** Sets the address to dial. An existing connection stays open. */
  setAddress(address: TcpAddress): void {
    if (address.host !== this.#address?.host || address.port !== this.#address.port) this.#hurry();
    this.#address = address;
    if (this.#state.kind === "waiting") this.#state.timer.cancel();
    if (this.#state.kind === "idle" || this.#state.kind === "waiting") this.#dial();
  }

  send(protocol: string, message: Uint8Array): boolean {
    const { connection } = this;
    if (connection?.isPeerClosing === false) return connection.session.send(protocol, message);
    if (this.#state.kind === "dialling") return this.#queue.send(protocol, message);
    // The peer is gone or leaving. The message is dropped, since it may be stale when it returns.
    this.#context.counters.messagesDropped++;
    return false;
  }

  request(protocol: string, message: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    if (options.maxTimeoutMs !== undefined) this.#askForProgress();
    const { connection } = this;
    if (connection?.hasPeerDrained === false)
      return connection.session.request(protocol, message, options);
    const { timeoutMs = DEFAULT_TIMEOUT_MS, maxTimeoutMs = Infinity, signal } = options;
    const waitMs = Math.min(timeoutMs, maxTimeoutMs, this.#identity.options.connectTimeoutMs);
    const copy = new Uint8Array(message);
    return this.#queue.call(copy.length, waitMs, signal, (session, waitedMs) => {
      const left =
        options.maxTimeoutMs === undefined
          ? { timeoutMs: Math.max(1, timeoutMs - waitedMs) }
          : { maxTimeoutMs: Math.max(1, maxTimeoutMs - waitedMs) };
      return session.request(protocol, copy, { ...options, ...left });
    });
  }

  openStream(protocol: string, signal: AbortSignal | undefined): Promise<TransportStream> {
    const { connection } = this;
    if (connection?.hasPeerDrained === false)
      return connection.session.openStream(protocol, signal);
    const { connectTimeoutMs } = this.#identity.options;
    return this.#queue.call(0, connectTimeoutMs, signal, (session) =>
      session.openStream(protocol, signal),
    );
  }

  /**
   * Handles an incoming connection with this peer's ID. If both nodes dial concurrently, the
   * connection that the smaller ID opened wins. The package's DESIGN.md lists all cases.
   */
  offer(incoming: Incoming): void {
    const { remote } = incoming;
    if (this.#state.kind === "connected") {
      const current = this.#state.connection.remote;
      // `incarnation` identifies the peer's transport instance, and `sequence` orders its
      // greetings.
      if (remote.incarnation !== current.incarnation) this.#holdDuringProbe(incoming);
      else if (remote.sequence > current.sequence) this.#replaceBy(incoming);
      else incoming.refuse(`${remote.to} has a newer connection with ${remote.from}`, true);
      return;
    }
    const hasPriority = this.#identity.options.nodeId < this.id;
    if (this.#state.kind === "dialling" && this.#state.attempt.greeted && hasPriority) {
      this.#hold(incoming); // Held until this node's own attempt succeeds or fails.
      this.#hurry();
    } else {
      this.#accept(incoming);
    }
  }

  /**
   * Rejects all calls with `error`, delivers the queued messages, and then removes the peer.
   * Messages that wait for a connection attempt are dropped if it fails. `remove` cuts the flush
   * short.
   */
  flush(error: TransportError): Promise<void> {
    this.#queue.rejectCalls(error);
    return new Promise((resolve) => {
      this.#flush = { error, resolve };
      if (this.#state.kind === "connected") this.#state.connection.end(error);
      else if (this.#queue.bytes === 0) this.remove(error, error);
    });
  }

  /**
   * Disconnects permanently. Calls that wait for a connection fail with `waiting`, and calls that
   * were sent fail with `connected`.
   */
  remove(waiting: TransportError, connected: TransportError): void {
    this.#removed = true;
    this.#close(waiting, connected);
    this.#flush?.resolve();
  }

  /** Same as `remove`, but `setAddress` makes the peer usable again. */
  disconnect(waiting: TransportError, connected: TransportError): void {
    this.#close(waiting, connected);
    this.#lastError = waiting;
  }

  #close(waiting: TransportError, connected: TransportError): void {
    this.#address = undefined;
    if (this.#state.kind === "dialling") this.#state.attempt.abandon();
    if (this.#state.kind === "waiting") this.#state.timer.cancel();
    this.#held?.socket.destroy();
    this.#held = undefined;
    this.#queue.rejectAll(waiting);
    if (this.#state.kind === "connected") this.#state.connection.close(connected);
    this.#state = IDLE;
  }

  #askForProgress(): void {
    if (this.#asksForProgress || this.#identity.options.wantsProgress) return;
    this.#asksForProgress = true;
    this.connection?.askForProgress();
  }

  #dial(): void {
    if (!this.#address) return;
    const attempt: DialAttempt = new DialAttempt(
      this.id,
      this.#address,
      this.#identity,
      this.#clock,
      {
        onEstablished: (socket, remote, rest) => {
          this.#refuseHeld();
          this.#establish(socket, remote, rest, true);
        },
        onFailed: (error) => {
          const factor = attempt.hasHandshakeExpired ? 2 * this.#timeoutFactor : 1;
          this.#timeoutFactor = Math.min(factor, MAX_TIMEOUT_FACTOR);
          this.#attemptFailed(error);
        },
        onRedundant: () => this.#retryLater(), // The peer's own connection is about to arrive.
      },
    );
    attempt.setTimeoutFactor(this.#timeoutFactor);
    this.#state = { kind: "dialling", attempt };
  }

  /** Returns to the usual timeouts, because the peer may no longer be where it was dialed. */
  #hurry(): void {
    this.#timeoutFactor = 1;
    if (this.#state.kind === "dialling") this.#state.attempt.setTimeoutFactor(1);
  }

  #attemptFailed(error: TransportError): void {
    this.#lastError = error;
    const channel = error.code === "refused" ? refusedChannel : unreachableChannel;
    this.#publish(channel, error.message);
    this.#state = IDLE;
    if (this.#acceptHeld()) return;
    this.#queue.rejectAll(error);
    this.#retryLater();
  }

  /** `sinceLastMs` is the part of the backoff that has already passed. */
  #retryLater(sinceLastMs: number = 0): void {
    this.#state = IDLE;
    if (this.#removed) return;
    if (this.#flush && this.#queue.bytes === 0) {
      this.remove(this.#flush.error, this.#flush.error);
      return;
    }
    if (this.#acceptHeld()) return;
    if (!this.#address) {
      this.#queue.rejectAll(new TransportError("unreachable", `${this.id} has disconnected`));
      this.#onGone();
      return;
    }
    const delayMs = Math.max(0, this.#backoff.next() - sinceLastMs);
    const timer = this.#clock.setTimer(delayMs, () => this.#dial());
    this.#state = { kind: "waiting", timer, untilMs: this.#clock.now() + delayMs };
  }

  #accept(incoming: Incoming): void {
    if (this.#state.kind === "dialling") this.#state.attempt.abandon();
    if (this.#state.kind === "waiting") this.#state.timer.cancel();
    incoming.accept();
    this.#establish(incoming.socket, incoming.remote, incoming.rest, false);
  }

  #establish(socket: Socket, remote: Greeting, rest: Uint8Array, dialed: boolean): void {
    const { keepAliveMs } = this.#identity.options;
    this.certificate = this.#identity.credentials && peerCertificate(socket);
    const lost = (error: TransportError): void => this.#connectionLost(connection, error);
    const connection = new Connection(socket, remote, this.#context, keepAliveMs, dialed, lost);
    this.#state = { kind: "connected", connection, sinceMs: this.#clock.now() };
    this.#lastError = undefined;
    this.#timeoutFactor = 1;
    if (this.#asksForProgress) connection.askForProgress();
    this.#queue.dispatchAll(connection.session);
    this.#publish(upChannel, "");
    this.#context.handlers.emitPeer(this.id, "up");
    if (this.#flush) connection.end(this.#flush.error);
    connection.start(rest);
  }

  #connectionLost(connection: Connection, error: TransportError): void {
    if (this.#state.kind !== "connected" || this.#state.connection !== connection) return;
    const lastedMs = this.#clock.now() - this.#state.sinceMs;
    // After a short-lived connection the backoff continues, since the cause is likely to persist.
    if (lastedMs >= this.#identity.options.reconnectBackoffMs.max) this.#backoff.reset();
    this.#lastError = error;
    if (connection.isInDoubt) this.doubt = `${this.id} disconnected without confirming them`;
    if (error.code === "protocol-violation") this.#publish(violationChannel, error.message);
    this.#publish(downChannel, error.message);
    this.#state = IDLE;
    this.#context.handlers.emitPeer(this.id, "down");
    // A listener may have changed the state, for example with `setAddress`.
    if (this.#state === IDLE) this.#retryLater(lastedMs);
  }

  #replaceBy(incoming: Incoming): void {
    const { from, to } = incoming.remote;
    const message = `the connection from ${to} to ${from} was replaced by a newer one`;
    if (this.#state.kind === "connected") {
      this.#held = incoming; // `#retryLater` accepts it once the old connection is closed.
      this.#state.connection.close(new TransportError("connection-lost", message));
    }
  }

  #hold(incoming: Incoming): void {
    this.#refuseHeld();
    this.#held = incoming;
  }

  /** Pings the current connection to distinguish a restarted peer from another node with its ID. */
  #holdDuringProbe(incoming: Incoming): void {
    if (this.#state.kind !== "connected") return;
    const { connection } = this.#state;
    this.#hold(incoming);
    connection.probe(this.#identity.options.handshakeTimeoutMs / 2, (alive) => {
      if (this.#held !== incoming) return;
      if (!alive) {
        this.#replaceBy(incoming);
        return;
      }
      this.#held = undefined;
      const { from, to } = incoming.remote;
      const reason = `${to} is already connected to another node named ${from}, at ${connection.remoteAddress}`;
      incoming.refuse(reason, false);
      this.#publish(refusedChannel, reason);
    });
  }

  #acceptHeld(): boolean {
    const held = this.#held;
    this.#held = undefined;
    if (!held?.isOpen) return false;
    this.#accept(held);
    return true;
  }

  #refuseHeld(): void {
    const held = this.#held;
    this.#held = undefined;
    if (!held) return;
    const { from, to } = held.remote;
    held.refuse(`${to} has another connection with ${from}`, true);
  }

  #publish(channel: typeof upChannel, reason: string): void {
    if (!channel.hasSubscribers) return;
    channel.publish({ nodeId: this.#identity.options.nodeId, peer: this.id, reason });
  }
}
