import type { Socket } from "node:net";
import type { Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing";
import { FRAME, NO_BYTES } from "../session/frame.ts";
import { Session } from "../session/session.ts";
import type { SessionContext } from "../session/session-context.ts";
import { TransportError } from "../transport-error.ts";
import { FrameDecoder } from "./frame-decoder.ts";
import type { Greeting } from "./greeting.ts";
import { Inbox, type InboxContext } from "./inbox.ts";
import { Outbox } from "./outbox.ts";

/** How often a caller hears that its large request is still arriving. */
const REQUEST_PROGRESS_MS = 100;
/** A chunk may hold thousands of frames, and reading the clock for each would slow them down. */
const FRAMES_PER_PROGRESS_CHECK = 16;

/** The state that all connections of one transport share. */
export type ConnectionContext = SessionContext & InboxContext;

/** A socket that has completed its handshake, with its session and keep-alive timer. */
export class Connection {
  readonly session: Session;
  /** The peer's greeting. */
  readonly remote: Greeting;
  readonly #socket: Socket;
  readonly #context: ConnectionContext;
  readonly #keepAliveMs: number;
  readonly #inbox: Inbox;
  readonly #outbox: Outbox;
  readonly #decoder: FrameDecoder;
  readonly #onClosed: (error: TransportError) => void;
  #bytesReceived = 0;
  #bytesAtLastCheck = 0;
  #framesReceived = 0;
  /** The time of the first input since the last write, and the number of writes by then. */
  #unansweredSinceMs = 0;
  #writesAtLastInput = -1;
  #pinged = false;
  #timer: Timer | undefined;
  #probe: Timer | undefined;
  #endedBy: TransportError | undefined;
  #isClosed = false;

  constructor(
    socket: Socket,
    remote: Greeting,
    context: ConnectionContext,
    keepAliveMs: number,
    dialed: boolean,
    onClosed: (error: TransportError) => void,
  ) {
    this.remote = remote;
    this.#socket = socket;
    this.#context = context;
    this.#keepAliveMs = keepAliveMs;
    this.#onClosed = onClosed;
    this.#outbox = new Outbox(socket, context.platform, () => this.session.drained());
    this.session = new Session(remote.from, this.#outbox, context, remote, dialed);
    this.#decoder = new FrameDecoder(
      context.limits.maxMessageBytes,
      (kind, number, id, payload) => {
        this.session.receive(kind, number, id, payload);
        if (++this.#framesReceived % FRAMES_PER_PROGRESS_CHECK === 0) this.#reportProgress();
      },
    );
    this.#inbox = new Inbox(socket, context, (chunk) => outsideTraces(() => this.#receive(chunk)));
    const lose = (error: TransportError): void => this.#inbox.afterChunks(() => this.close(error));
    socket.on("error", (cause) => lose(this.#lost(cause.message, cause)));
    socket.on("close", () => lose(this.#lost("the peer closed it")));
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
    this.session.flushStreams();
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
      if (this.#decoder.incompleteKind !== undefined) this.session.receivedPart();
      this.#reportProgress();
      this.#checkQueue();
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      this.close(error);
    }
  }

  /**
   * Sends a `PONG` after an interval with input but no output, because the peer's own ping waits
   * behind its data. A timer would not fire while slow listeners work through a backlog.
   */
  #reportProgress(): void {
    const nowMs = this.#context.clock.now();
    if (this.#outbox.writes === this.#writesAtLastInput) {
      const { keepAliveMs = this.#keepAliveMs } = this.remote;
      const isRequest = this.#decoder.incompleteKind === FRAME.REQUEST;
      const intervalMs = isRequest ? Math.min(REQUEST_PROGRESS_MS, keepAliveMs) : keepAliveMs;
      if (nowMs - this.#unansweredSinceMs < intervalMs) return;
      this.#outbox.push(FRAME.PONG, 0, 0, NO_BYTES);
      this.#outbox.flush();
    }
    this.#writesAtLastInput = this.#outbox.writes;
    this.#unansweredSinceMs = nowMs;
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
        this.#context.platform.setImmediate(() => this.#closeIfSilent());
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
    if (this.#bytesReceived === this.#bytesAtLastCheck && this.#inbox.isEmpty) {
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
