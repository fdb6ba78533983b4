import type { AddressInfo, Server, Socket } from "node:net";
import type { Server as TlsServer } from "node:tls";
import type { Clock } from "@quorate/runtime";
import { TransportError } from "../transport-error.ts";
import type { AcceptPriority } from "./accept-priority.ts";
import { describeAddress, type TcpAddress } from "./address.ts";
import { type CertificateProblem, peerCertificate, subjectOf } from "./certificate.ts";
import type { Credentials } from "./credentials.ts";
import { refusedChannel, violationChannel } from "./diagnostics.ts";
import { PROTOCOL_VERSION } from "./greeting.ts";
import { type Identity, readGreeting, respondAndClose } from "./handshake.ts";
import { Incoming } from "./incoming.ts";

/** Maximum number of out-of-date certificates that `explain` reports. The oldest is evicted. */
const MAX_REJECTIONS = 16;

/** How long `explain` reports an out-of-date certificate after its last use. */
const REJECTION_RETENTION_MS = 60_000;

/** Listens for connections and passes on those with a valid certificate and greeting. */
export class Acceptor {
  readonly #identity: Identity;
  readonly #clock: Clock;
  readonly #onIncoming: (incoming: Incoming) => void;
  readonly #server: Server;
  /** All open TCP sockets, including those in the TLS handshake. */
  readonly #sockets = new Set<Socket>();
  /** Recently rejected out-of-date certificates by subject, oldest first. */
  readonly #rejections = new Map<string, { readonly reason: string; readonly atMs: number }>();
  /** Number of open sockets whose greeting has arrived. */
  #greeted = 0;

  constructor(
    identity: Identity,
    clock: Clock,
    priority: AcceptPriority,
    onIncoming: (incoming: Incoming) => void,
  ) {
    this.#identity = identity;
    this.#clock = clock;
    this.#onIncoming = onIncoming;
    const { platform, credentials, options } = identity;
    this.#server = platform.createListener(credentials, options.handshakeTimeoutMs, {
      onSocket: (socket) => this.#awaitGreeting(socket),
      onUntrusted: (socket, problem) => this.#rejectCertificate(socket, problem),
    });
    this.#server.on("connection", (socket: Socket) => {
      priority.accepted();
      this.#sockets.add(socket);
      socket.once("close", () => this.#sockets.delete(socket));
      this.#limitHandshakes(socket);
    });
    this.#server.on("tlsClientError", (error: Error, socket: Socket) => {
      socket.destroy(); // Node.js leaves the socket open after a handshake timeout.
      this.#publish(refusedChannel, `TLS failed: ${error.message}`);
    });
  }

  get address(): TcpAddress {
    const { address, port } = this.#server.address() as AddressInfo;
    return { host: address, port };
  }

  listen(address: TcpAddress): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#server.once("error", (cause: NodeJS.ErrnoException) => {
        const message = `cannot listen on ${describeAddress(address)}: ${cause.message}`;
        const code = cause.code === "EADDRINUSE" ? "address-in-use" : "invalid-option";
        reject(new TransportError(code, message, { cause }));
      });
      this.#server.listen({ host: address.host, port: address.port }, () => {
        // A later error means that one `accept` failed. The server continues to listen.
        this.#server.removeAllListeners("error").on("error", () => {});
        resolve();
      });
    });
  }

  /**
   * Uses new credentials for future connections. Only for an acceptor that was created with TLS.
   */
  setCredentials(credentials: Credentials): void {
    (this.#server as TlsServer).setSecureContext(credentials.serverOptions);
  }

  /** Describes the expired or not yet valid certificates that were recently rejected. */
  explain(): string[] {
    const sinceMs = this.#clock.now() - REJECTION_RETENTION_MS;
    return [...this.#rejections.values()]
      .filter(({ atMs }) => atMs > sinceMs)
      .map(({ reason }) => `${this.#identity.options.nodeId} rejected a connection: ${reason}`);
  }

  /** Stops listening and destroys all incoming connections. Resolves when they are closed. */
  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      for (const socket of this.#sockets) socket.destroy();
    });
  }

  #awaitGreeting(socket: Socket): void {
    socket.on("error", () => {}); // A `close` event follows.
    // A renewed certificate clears the report about its predecessor.
    if (this.#rejections.size > 0) this.#rejections.delete(subjectOf(peerCertificate(socket)));
    const { handshakeTimeoutMs } = this.#identity.options;
    const timer = this.#clock.setTimer(handshakeTimeoutMs, () => socket.destroy());
    readGreeting(
      socket,
      (remote, rest) => {
        timer.cancel();
        this.#greeted++;
        socket.once("close", () => this.#greeted--);
        if ("refused" in remote) socket.destroy();
        else this.#checkGreeting(new Incoming(socket, remote, rest, this.#identity, this.#clock));
      },
      (error) => {
        timer.cancel();
        socket.destroy();
        if (error.code === "protocol-violation") this.#publish(violationChannel, error.message);
      },
    );
  }

  /**
   * The other side is not authenticated, so the refusal names neither this node nor its cluster.
   */
  #rejectCertificate(socket: Socket, { subject, reason, outOfDate }: CertificateProblem): void {
    socket.on("error", () => {}); // A `close` event follows.
    const refusal = { version: PROTOCOL_VERSION, refused: reason, redundant: false, tls: true };
    respondAndClose(socket, refusal, this.#clock, this.#identity.options.handshakeTimeoutMs);
    if (outOfDate) {
      this.#rejections.delete(subject);
      this.#rejections.set(subject, { reason, atMs: this.#clock.now() });
      const [oldest = subject] = this.#rejections.keys();
      if (this.#rejections.size > MAX_REJECTIONS) this.#rejections.delete(oldest);
    }
    this.#publish(refusedChannel, `TLS failed: ${reason}`);
  }

  #limitHandshakes(socket: Socket): void {
    const others = this.#sockets.size - this.#greeted - 1;
    if (others < this.#identity.options.maxHandshakes) return;
    this.#publish(refusedChannel, `${others} handshakes are already in progress (maxHandshakes)`);
    socket.destroy();
  }

  #checkGreeting(incoming: Incoming): void {
    const reason = this.#identity.checkDialer(incoming.remote, incoming.socket);
    if (reason === undefined) {
      this.#onIncoming(incoming);
    } else {
      incoming.refuse(reason, false);
      this.#publish(refusedChannel, reason, incoming.remote.from);
    }
  }

  #publish(channel: typeof refusedChannel, reason: string, peer?: string): void {
    if (!channel.hasSubscribers) return;
    channel.publish({ nodeId: this.#identity.options.nodeId, peer, reason });
  }
}
