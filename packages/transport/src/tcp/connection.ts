import type { Socket } from "node:net";
import type { Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { FRAME, NO_BYTES } from "../session/frame.ts";
import { Session } from "../session/session.ts";
import type { SessionContext } from "../session/session-context.ts";
import { TransportError } from "../transport-error.ts";
import { FrameDecoder } from "./frame-decoder.ts";
import type { Greeting } from "./greeting.ts";
import { type Batch, Inbox, type InboxContext } from "./inbox.ts";
import { MAX_FLUSH_MS } from "./options.ts";
import { Outbox } from "./outbox.ts";
import { ProgressReports } from "./progress-reports.ts";
import { isReceiptId, Receipts } from "./receipts.ts";

/** Keep-alives and the pacer use the ping IDs up to this one. */
const LAST_RESERVED_PING_ID = 1;
/** A `PONG` with this ID has the meaning of `wantsProgress` in a greeting. */
const WANTS_PROGRESS_ID = 0xffff_ffff;
/** A `PING` with this ID asks the peer to send no more messages. */
const CLOSING_ID = 0xffff_fffe;
/**
 * The `number` of a stopping node's last `PING`. `DRAINED` adds that the
 * node has responded to every request that it has started.
 */
const LAST_PING = { STOPPED: 1, DRAINED: 2 } as const;

function settlesCall(kind: number): boolean {
  return kind === FRAME.RESPONSE || kind === FRAME.FAILURE;
}

/** The state that all connections of one transport share. */
export type ConnectionContext = SessionContext & InboxContext;

/**
 * A socket that has completed its handshake. Input passes through the `Inbox` and the decoder to
 * the `Session`, and output through the `Outbox`. This class handles the pings in between:
 * keep-alives, probes, receipts, progress reports and the exchange that closes the connection.
 */
export class Connection {
  readonly session: Session;
  /** The peer's greeting. */
  readonly remote: Greeting;
  /** Whether the peer has finished draining, so that new calls must wait for its successor. */
  hasPeerDrained = false;
  /** Whether the peer's drain is about to finish, so that new messages would be lost. */
  isPeerClosing = false;
  readonly #socket: Socket;
  readonly #context: ConnectionContext;
  readonly #keepAliveMs: number;
  readonly #inbox: Inbox;
  readonly #outbox: Outbox;
  readonly #receipts: Receipts;
  readonly #progress: ProgressReports;
  readonly #decoder: FrameDecoder;
  readonly #onClosed: (error: TransportError) => void;
  readonly #unwatch: () => void;
  /** Whether this node has sent the ping with `CLOSING_ID`, and whether the peer has replied. */
  #closing: "announced" | "confirmed" | undefined;
  /** The bytes that the decoder has consumed. Those that wait in the inbox do not count yet. */
  #bytesReceived = 0;
  /** `#bytesReceived` at the last keep-alive check. */
  #bytesAtLastCheck = 0;
  /** The last ping of `probe` or `end`. Its reply shows that all earlier frames were handled. */
  #challenge = { id: LAST_RESERVED_PING_ID, isAnswered: false };
  /** The kind of the last frame that can start work in the application. */
  #lastWorkKind = 0;
  /** The number of such frames so far, by which a batch is limited. */
  #workFrames = 0;
  /** Whether the last call of `#receive` left a part of its chunk. */
  #isWithinChunk = false;
  /** Whether the last keep-alive check found no new input, and sent a ping. */
  #pinged = false;
  /** When the peer's last ping (`LAST_PING`) was handled. */
  #peerStoppedAtMs = -Infinity;
  #keepAliveTimer: Timer | undefined;
  #probeTimer: Timer | undefined;
  /** Set by `end`, after which no new frame is queued. `onClosed` reports this error. */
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
    this.#progress = new ProgressReports(
      context.clock,
      remote.keepAliveMs ?? keepAliveMs,
      remote.wantsProgress === true,
    );
    this.#socket = socket;
    this.#context = context;
    this.#keepAliveMs = keepAliveMs;
    this.#onClosed = onClosed;
    this.#outbox = new Outbox(
      socket,
      context.platform,
      (link) => new Receipts(link, context.clock),
      () => this.session.drained(),
    );
    this.#receipts = this.#outbox.receipts;
    this.session = new Session(remote.from, this.#outbox, context, remote, dialed);
    this.#decoder = new FrameDecoder(context.limits.maxMessageBytes, (kind, number, id, payload) =>
      this.#handleFrame(kind, number, id, payload),
    );
    this.#inbox = new Inbox(
      socket,
      context,
      (chunk, batch) => outsideTraces(() => this.#receive(chunk, batch)),
      () => this.#progress.read(!this.#inbox.isEmpty),
    );
    // The peer's FIN is returned only after its frames are handled, not when they are read ahead.
    socket.allowHalfOpen = true;
    socket.on("end", () => this.#inbox.afterChunks(() => this.#sendFin()));
    const lose = (error: TransportError): void => this.#inbox.afterChunks(() => this.close(error));
    socket.on("error", (cause) => lose(this.#lost(cause.message, cause)));
    socket.on("close", () => lose(this.#lost("the peer closed it")));
    this.#unwatch = context.drain.watch(() => ({
      [`confirmations from ${remote.from}`]:
        context.drain.isClosing && context.handlers.isServer && !this.#announceClosing() ? 1 : 0,
    }));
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

  /** Whether messages or stream data were sent, and the peer has not confirmed them. */
  get isInDoubt(): boolean {
    return this.#receipts.isInDoubt;
  }

  askForProgress(): void {
    this.#outbox.push(FRAME.PONG, 0, WANTS_PROGRESS_ID, NO_BYTES);
  }

  /** Starts reading. `rest` holds the bytes that arrived together with the greeting. */
  start(rest: Uint8Array): void {
    if (rest.length > 0) this.#inbox.add(rest);
    this.#socket.resume();
  }

  /**
   * Pings the peer. Reports that it is alive if it replies, and dead if it sends nothing for
   * `timeoutMs`. Other input proves neither: it may be the backlog of a process that has exited, or
   * the reply may be waiting behind it. Such input extends the wait by another `timeoutMs`.
   */
  probe(timeoutMs: number, onResult: (alive: boolean) => void): void {
    const wait = (bytesBefore: number): void => {
      this.#probeTimer = this.#context.clock.setTimer(timeoutMs, () => {
        const { isAnswered } = this.#challenge;
        if (isAnswered || this.#isSilentSince(bytesBefore)) onResult(isAnswered);
        else wait(this.#bytesReceived);
      });
    };
    this.#probeTimer?.cancel();
    this.#sendChallenge(0);
    wait(this.#bytesReceived);
  }

  /**
   * Closes gracefully: sends the queued frames and a last ping. The FIN follows only when the peer
   * has replied or stops too, because a proxy may close both directions at a FIN. Incoming frames are
   * read and discarded in the meantime, because closing a socket with unread data sends a reset that
   * discards undelivered data.
   */
  end(error: TransportError): void {
    const hasDrained = this.#context.drain.hasStarted && this.#context.handlers.isServer;
    // Without data to confirm or a drain to report, the last ping has no purpose.
    if (!this.#receipts.hasSentData && !hasDrained) this.close(error);
    if (this.#isClosed || this.#endedBy) return;
    this.#endedBy = error;
    this.session.flushStreams();
    this.#receipts.sendIfNew();
    this.#receipts.request();
    const isDrained = hasDrained && this.session.unansweredRequests === 0;
    this.#sendChallenge(isDrained ? LAST_PING.DRAINED : LAST_PING.STOPPED);
    this.#cancelTimers();
    this.#outbox.close();
    this.session.close(error);
  }

  /** Closes immediately. Frames that the kernel has not accepted yet are lost. */
  close(error: TransportError): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#unwatch();
    this.#cancelTimers();
    this.#outbox.close();
    this.#socket.destroy();
    this.session.close(error);
    this.#onClosed(this.#endedBy ?? error);
  }

  /**
   * Asks the peer, once, to send no more messages, and returns whether it has replied. Frames are
   * handled in order, so the reply shows that the peer has this node's earlier responses, and that
   * all of its messages have arrived here.
   */
  #announceClosing(): boolean {
    if (!this.#closing) this.#outbox.push(FRAME.PING, 0, CLOSING_ID, NO_BYTES);
    this.#closing ??= "announced";
    return this.#closing === "confirmed";
  }

  #sendChallenge(number: number): void {
    this.#challenge = { id: this.#challenge.id + 1, isAnswered: false };
    this.#outbox.push(FRAME.PING, number, this.#challenge.id, NO_BYTES);
  }

  #sendFin(): void {
    this.#outbox.close();
    this.#socket.end();
  }

  #cancelTimers(): void {
    this.#keepAliveTimer?.cancel();
    this.#probeTimer?.cancel();
    this.#receipts.stopRequesting();
  }

  #handleFrame(kind: number, number: number, id: number, payload: Uint8Array): void {
    if (kind === FRAME.REQUEST || kind === FRAME.RESPONSE) {
      this.#lastWorkKind = kind;
      this.#workFrames++;
      return this.session.receive(kind, number, id, payload);
    }
    if (kind === FRAME.PING) return this.#handlePing(number, id);
    if (kind === FRAME.PONG) return this.#handlePong(id);
    if (kind !== FRAME.NAME && kind !== FRAME.TRACE) {
      this.#lastWorkKind = kind;
      this.#workFrames++;
    }
    // From the call of `stop()` on, messages are dropped, so nothing may confirm them.
    if (!this.#context.handlers.isCleared) this.#receipts.handling(kind, number);
    this.session.receive(kind, number, id, payload);
  }

  #handlePong(id: number): void {
    this.session.receive(FRAME.PONG, 0, id, NO_BYTES);
    if (isReceiptId(id)) this.#receipts.receive(id);
    if (id === WANTS_PROGRESS_ID) this.#progress.areWanted = true;
    if (id === CLOSING_ID) this.#closing = "confirmed";
    if (id !== this.#challenge.id) return;
    this.#challenge.isAnswered = true;
    if (this.#endedBy) this.#sendFin();
  }

  #handlePing(number: number, id: number): void {
    if (isReceiptId(id)) return this.#receipts.requested();
    if (id === CLOSING_ID) this.isPeerClosing = true;
    const isLast = number === LAST_PING.STOPPED || number === LAST_PING.DRAINED;
    // The peer closes when it has the reply, so the receipt must come first.
    if (isLast) this.#receipts.sendIfNew();
    // The session replies. A reply confirms the earlier frames, so none is sent after `stop()`.
    if (!this.#context.handlers.isCleared) this.session.receive(FRAME.PING, number, id, NO_BYTES);
    if (!isLast) return;
    this.#peerStoppedAtMs = this.#context.clock.now();
    this.#sendFin();
    if (number !== LAST_PING.DRAINED) return;
    // The response to every request that the peer has started came before this ping. The calls that
    // are still pending therefore never started, and fail with an error that allows a retry.
    this.hasPeerDrained = true;
    const message = `${this.remote.from} was stopping, and did not start the call`;
    this.session.close(
      this.#lost("the peer has stopped"),
      new TransportError("unreachable", message),
    );
  }

  /** The inbox's `ChunkListener`. Returns the bytes that remain to be handled. */
  #receive(chunk: Uint8Array, batch: Batch): Uint8Array | undefined {
    // The peer sent the rest of a chunk before it could read the replies to its first part.
    if (!this.#isWithinChunk) this.#closeIfQueueOverflows();
    if (this.#isClosed) return undefined;
    const { incompleteKind } = this.#decoder;
    if (this.#progress.isDue(this.#outbox.writes, incompleteKind)) {
      // Returning the whole chunk makes the inbox read ahead for a slice before the report is sent.
      const isOneWay = (incompleteKind ?? this.#lastWorkKind) === FRAME.MESSAGE;
      if (isOneWay && this.#progress.mustCatchUp(this.#socket, chunk, this.#inbox.hasBacklog))
        return chunk;
      this.#reportProgress();
    }
    this.#bytesReceived += chunk.length;
    try {
      const framesBefore = this.#workFrames;
      // A response only resolves a promise, so reading the clock after it would be wasted.
      const mustYield = (): boolean =>
        !settlesCall(this.#lastWorkKind) &&
        (this.#workFrames - framesBefore >= batch.maxFrames ||
          this.#context.clock.now() >= batch.untilMs);
      const rest = this.#decoder.push(chunk, mustYield);
      batch.frames = this.#workFrames - framesBefore;
      batch.endsWithResponse = settlesCall(this.#lastWorkKind);
      this.#bytesReceived -= rest?.length ?? 0;
      if (this.#decoder.incompleteKind !== undefined) this.session.receivedPart();
      else if (!rest && !this.#inbox.hasBacklog) this.#receipts.sendIfRequested();
      this.#progress.handled();
      this.#isWithinChunk = rest !== undefined;
      return rest;
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      this.close(error);
      return undefined;
    }
  }

  #reportProgress(): void {
    this.#receipts.send();
    this.#outbox.flush();
    this.#progress.sent(this.#outbox.writes);
  }

  /** Bounds the replies that cannot be dropped, such as failures, which a peer's frames trigger. */
  #closeIfQueueOverflows(): void {
    const maxBytes = 2 * this.#context.limits.maxQueuedBytesPerPeer;
    // Bytes that the kernel has not been offered yet say nothing about the peer.
    if (this.#outbox.queuedBytes > maxBytes) this.#outbox.flush();
    const { queuedBytes } = this.#outbox;
    if (queuedBytes <= maxBytes) return;
    this.close(this.#lost(`the peer sends but does not read, and ${queuedBytes} bytes are queued`));
  }

  #scheduleKeepAlive(): void {
    this.#keepAliveTimer = this.#context.clock.setTimer(this.#keepAliveMs, () =>
      this.#checkKeepAlive(),
    );
  }

  /** Sends a ping after one interval without input, and closes the connection after another. */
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
    // After its last ping, a stopping peer only reads until it reaches the reply. Its silence is
    // expected while output to it is still queued, for at most `MAX_FLUSH_MS`.
    const isReading =
      this.queuedBytes > 0 && this.#context.clock.now() - this.#peerStoppedAtMs < MAX_FLUSH_MS;
    if (!isReading && this.#isSilentSince(this.#bytesAtLastCheck)) {
      this.close(this.#lost(`the peer was silent for ${2 * this.#keepAliveMs} ms`));
    } else {
      this.#pinged = false;
      this.#scheduleKeepAlive();
    }
  }

  #isSilentSince(bytesReceived: number): boolean {
    return this.#bytesReceived === bytesReceived && this.#inbox.isEmpty;
  }

  #lost(reason: string, cause?: Error): TransportError {
    const { from, to } = this.remote;
    const message = `the connection from ${to} to ${from} was lost: ${reason}`;
    return new TransportError("connection-lost", message, { cause });
  }
}
