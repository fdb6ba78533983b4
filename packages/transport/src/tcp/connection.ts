import type { Socket } from "node:net";
import type { Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing";
import { FRAME, NO_BYTES } from "../session/frame.ts";
import { Session } from "../session/session.ts";
import type { SessionContext } from "../session/session-context.ts";
import { TransportError } from "../transport-error.ts";
import { FrameDecoder } from "./frame-decoder.ts";
import type { Greeting } from "./greeting.ts";
import { Outbox } from "./outbox.ts";

/** A socket that has completed its handshake, with its session and keep-alive timer. */
export class Connection {
  readonly session: Session;
  /** The peer's greeting. */
  readonly remote: Greeting;
  readonly #socket: Socket;
  readonly #context: SessionContext;
  readonly #keepAliveMs: number;
  readonly #outbox: Outbox;
  readonly #decoder: FrameDecoder;
  readonly #onClosed: (error: TransportError) => void;
  #bytesReceived = 0;
  #bytesAtLastCheck = 0;
  #pinged = false;
  #timer: Timer | undefined;
  #probe: Timer | undefined;
  #endedBy: TransportError | undefined;
  #isClosed = false;

  constructor(
    socket: Socket,
    remote: Greeting,
    context: SessionContext,
    keepAliveMs: number,
    dialed: boolean,
    onClosed: (error: TransportError) => void,
  ) {
    this.remote = remote;
    this.#socket = socket;
    this.#context = context;
    this.#keepAliveMs = keepAliveMs;
    this.#onClosed = onClosed;
    this.#outbox = new Outbox(socket, () => this.session.drained());
    this.session = new Session(remote.from, this.#outbox, context, remote, dialed);
    const receive = this.session.receive.bind(this.session);
    this.#decoder = new FrameDecoder(context.limits.maxMessageBytes, receive);
    socket.on("data", (chunk: Buffer) => outsideTraces(() => this.#receive(chunk)));
    socket.on("error", (cause) => this.close(this.#lost(cause.message, cause)));
    socket.on("close", () => this.close(this.#lost("the peer closed it")));
    this.#scheduleKeepAlive();
  }

  /** The peer's address, for messages. */
  get remoteAddress(): string {
    return `${this.#socket.remoteAddress}:${this.#socket.remotePort}`;
  }

  get bytesSent(): number {
    return this.#outbox.bytesSent;
  }

  get bytesReceived(): number {
    return this.#bytesReceived;
  }

  get queuedBytes(): number {
    return this.#outbox.queuedBytes;
  }

  /** Starts reading. `rest` holds the bytes that arrived together with the greeting. */
  start(rest: Uint8Array): void {
    if (rest.length > 0) this.#receive(rest);
    this.#socket.resume();
  }

  /** Pings the peer, and reports after `timeoutMs` whether anything was received. */
  probe(timeoutMs: number, onResult: (alive: boolean) => void): void {
    const before = this.#bytesReceived;
    this.#outbox.push(FRAME.PING, 0, 0, NO_BYTES);
    this.#probe?.cancel();
    this.#probe = this.#context.clock.setTimer(timeoutMs, () => {
      onResult(this.#bytesReceived > before);
    });
  }

  /**
   * Closes gracefully: sends the queued frames and a FIN, and waits until the peer closes its side,
   * which it does after reading everything. Incoming frames are read and discarded in the meantime,
   * because closing a socket with unread data sends a reset that discards undelivered data.
   */
  end(error: TransportError): void {
    if (!this.#outbox.hasSentData) this.close(error);
    if (this.#isClosed || this.#endedBy) return;
    this.#endedBy = error;
    this.#stopSending();
    this.#socket.end();
    this.session.close(error);
  }

  /** Closes immediately. Frames that the kernel has not accepted yet are lost. */
  close(error: TransportError): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#stopSending();
    this.#socket.destroy();
    this.session.close(error);
    this.#onClosed(this.#endedBy ?? error);
  }

  #stopSending(): void {
    this.#timer?.cancel();
    this.#probe?.cancel();
    this.#outbox.flush();
    this.#outbox.close();
  }

  #receive(chunk: Uint8Array): void {
    if (this.#isClosed) return;
    this.#bytesReceived += chunk.length;
    try {
      this.#decoder.push(chunk);
      this.#checkQueue();
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      this.close(error);
    }
  }

  /** Bounds the replies that cannot be dropped, such as failures, which a peer's frames trigger. */
  #checkQueue(): void {
    const { queuedBytes } = this.#outbox;
    if (queuedBytes <= 2 * this.#context.limits.maxQueuedBytesPerPeer) return;
    this.close(this.#lost(`the peer sends but does not read, and ${queuedBytes} bytes are queued`));
  }

  #scheduleKeepAlive(): void {
    this.#timer = this.#context.clock.setTimer(this.#keepAliveMs, () => this.#checkKeepAlive());
  }

  #checkKeepAlive(): void {
    if (this.#bytesReceived === this.#bytesAtLastCheck) {
      if (this.#pinged) {
        // If this process was stalled, the reply may be waiting in the kernel. Read it first.
        setImmediate(() => this.#closeIfSilent());
        return;
      }
      this.#pinged = true;
      this.#outbox.push(FRAME.PING, 0, 0, NO_BYTES);
    } else {
      this.#pinged = false;
      this.#bytesAtLastCheck = this.#bytesReceived;
    }
    this.#scheduleKeepAlive();
  }

  #closeIfSilent(): void {
    if (this.#isClosed || this.#endedBy) return;
    if (this.#bytesReceived === this.#bytesAtLastCheck) {
      this.close(this.#lost(`the peer was silent for ${2 * this.#keepAliveMs} ms`));
    } else {
      this.#pinged = false;
      this.#scheduleKeepAlive();
    }
  }

  #lost(reason: string, cause?: Error): TransportError {
    const { from, to } = this.remote;
    const message = `the connection from ${to} to ${from} was lost: ${reason}`;
    return new TransportError("connection-lost", message, { cause });
  }
}
