import { TransportError } from "../transport-error.ts";
import type { TransportStream } from "../transport-stream.ts";
import type { NodeId, RequestOptions } from "../transport.ts";
import { FRAME, type Link, NO_BYTES } from "./frame.ts";
import { throwUncaught } from "./handler-table.ts";
import { IncomingRequests } from "./incoming-requests.ts";
import { OutgoingRequests } from "./outgoing-requests.ts";
import { IncomingNames, OutgoingNames } from "./protocol-names.ts";
import { encodeTraces, MAX_TRACE_BYTES } from "./request-traces.ts";
import type { Route } from "./route.ts";
import type { RemoteLimits, SessionContext } from "./session-context.ts";
import { StreamTable } from "./stream-table.ts";

/** Minimum time between two reports to `onArriving`. A quicker frame is never reported. */
const ARRIVAL_INTERVAL_MS = 100;

/**
 * One side of a connection between two nodes. It converts calls to frames and frames to calls, and
 * does no I/O: outgoing frames go to a `Link`, and the transport passes incoming ones to `receive`.
 */
export class Session implements Route {
  readonly peer: NodeId;
  readonly #link: Link;
  readonly #context: SessionContext;
  readonly #maxMessageBytes: number;
  readonly #acceptsTraces: boolean;
  readonly #outgoingNames: OutgoingNames;
  readonly #incomingNames = new IncomingNames();
  readonly #outgoing: OutgoingRequests;
  readonly #incoming: IncomingRequests;
  readonly #streams: StreamTable;
  readonly #unwatch: () => void;
  #closedBy: TransportError | undefined;
  /** The frame that has partly arrived. */
  #arrival: { readonly startMs: number; reportedAtMs: number } | undefined;

  /**
   * @param remote The peer's limits.
   * @param dialed Must be true on exactly one side, so that the sides choose different stream IDs.
   */
  constructor(
    peer: NodeId,
    link: Link,
    context: SessionContext,
    remote: RemoteLimits,
    dialed: boolean,
  ) {
    this.peer = peer;
    this.#link = link;
    this.#context = context;
    this.#maxMessageBytes = Math.min(remote.maxMessageBytes, context.limits.maxMessageBytes);
    this.#acceptsTraces = remote.acceptsTraces === true;
    this.#outgoingNames = new OutgoingNames(link);
    this.#outgoing = new OutgoingRequests(peer, link, context);
    this.#incoming = new IncomingRequests(peer, link, context, this.#maxMessageBytes);
    this.#streams = new StreamTable(peer, link, context, remote, dialed);
    // Tells a graceful stop what to wait for: first the peer's requests, and once it is closing
    // also our own requests and the open streams.
    this.#unwatch = context.drain.watch((isClosing) => ({
      [`requests to ${peer}`]: isClosing ? this.requestsInFlight : 0,
      [`requests from ${peer}`]: this.unansweredRequests,
      [`streams with ${peer}`]: isClosing ? this.openStreams : 0,
    }));
  }

  get requestsInFlight(): number {
    return this.#outgoing.size;
  }

  /** The number of the peer's requests that were accepted and have no response yet. */
  get unansweredRequests(): number {
    return this.#incoming.size;
  }

  get openStreams(): number {
    return this.#streams.size;
  }

  send(protocol: string, message: Uint8Array): boolean {
    const { counters } = this.#context;
    this.#checkSize(message);
    if (this.#closedBy || this.#isFullWith(message)) {
      counters.messagesDropped++;
      return false;
    }
    this.#link.push(FRAME.MESSAGE, this.#outgoingNames.numberOf(protocol), 0, message);
    counters.messagesSent++;
    return true;
  }

  request(protocol: string, message: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    this.#checkSize(message);
    this.#checkOpen();
    const { maxRequestsInFlightPerPeer } = this.#context.limits;
    if (this.#outgoing.size >= maxRequestsInFlightPerPeer) {
      throw overloaded(`${this.#outgoing.size} requests to ${this.peer} are already in flight`);
    }
    if (this.#isFullWith(message)) {
      throw overloaded(`the queue to ${this.peer} is full: ${this.#link.queuedBytes} bytes`);
    }
    const number = this.#outgoingNames.numberOf(protocol);
    const traces = this.#acceptsTraces ? encodeTraces(options) : undefined;
    if (traces && this.#hasRoomFor(traces, message)) this.#link.push(FRAME.TRACE, 0, 0, traces);
    return this.#outgoing.send(number, message, options);
  }

  openStream(protocol: string, signal: AbortSignal | undefined): Promise<TransportStream> {
    this.#checkOpen();
    return this.#streams.open(this.#outgoingNames.numberOf(protocol), signal);
  }

  /**
   * Processes the peer's next frame. Listeners and handlers are called synchronously.
   *
   * @throws {TransportError} `protocol-violation`. The caller must then close the connection.
   */
  receive(kind: number, number: number, id: number, payload: Uint8Array): void {
    if (this.#closedBy) return;
    this.#outgoing.recordContact();
    this.#arrival = undefined;
    switch (kind) {
      case FRAME.MESSAGE:
        this.#deliver(number, payload);
        break;
      case FRAME.REQUEST:
        this.#incoming.serve(this.#incomingNames.nameOf(number), id, payload);
        break;
      case FRAME.TRACE:
        this.#incoming.expectTraced(payload);
        break;
      case FRAME.RESPONSE:
        this.#outgoing.responded(id, payload);
        break;
      case FRAME.FAILURE:
        this.#outgoing.failed(id, number, payload);
        break;
      case FRAME.CANCEL:
        this.#incoming.cancel(id);
        break;
      case FRAME.OPEN:
        this.#streams.receiveOpen(id, this.#incomingNames.nameOf(number));
        break;
      case FRAME.ACCEPT:
      case FRAME.DATA:
      case FRAME.CREDIT:
      case FRAME.END:
      case FRAME.RESET:
        this.#streams.receive(kind, number, id, payload);
        break;
      case FRAME.NAME:
        this.#incomingNames.register(number, payload);
        break;
      case FRAME.PING:
        this.#link.push(FRAME.PONG, 0, id, NO_BYTES);
        break;
      case FRAME.PONG:
        this.#streams.receivePong(id);
        break;
      default:
        throw new TransportError("protocol-violation", `unknown frame kind ${kind}`);
    }
  }

  /** Call it when a part of a frame has arrived, which shows that the peer is alive. */
  receivedPart(): void {
    this.#outgoing.recordContact();
    const nowMs = this.#context.clock.now();
    const arrival = (this.#arrival ??= { startMs: nowMs, reportedAtMs: nowMs });
    if (this.#closedBy || nowMs - arrival.reportedAtMs < ARRIVAL_INTERVAL_MS) return;
    arrival.reportedAtMs = nowMs;
    this.#context.handlers.emitArriving(this.peer, nowMs - arrival.startMs);
  }

  /** Resumes waiting responses and writes. Call it when the link's `queuedBytes` has decreased. */
  drained(): void {
    this.#incoming.drained();
    this.#streams.pump();
  }

  /** Sends the stream data that waits only for its turn. Call it before a graceful close. */
  flushStreams(): void {
    this.#streams.flush();
  }

  /**
   * Aborts running handlers and resets all streams with `error`. Rejects the pending calls of
   * `request` and `openStream` with `callError`.
   */
  close(error: TransportError, callError: TransportError = error): void {
    if (this.#closedBy) return;
    this.#closedBy = error;
    this.#unwatch();
    this.#outgoing.close(callError);
    this.#incoming.close(error);
    this.#streams.close(error, callError);
  }

  #deliver(protocol: number, message: Uint8Array): void {
    const { handlers, counters, drain } = this.#context;
    const listener = handlers.messages.get(this.#incomingNames.nameOf(protocol));
    if (!listener) {
      counters.messagesUnhandled++;
      return;
    }
    counters.messagesReceived++;
    drain.runningListeners++;
    try {
      drain.watchListener(listener(this.peer, message));
    } catch (error) {
      throwUncaught(error);
    }
    drain.runningListeners--;
  }

  #checkSize(message: Uint8Array): void {
    if (message.length <= this.#maxMessageBytes) return;
    const size = `${message.length} bytes, but ${this.peer} accepts at most ${this.#maxMessageBytes}`;
    throw new TransportError("too-large", `the message has ${size}`);
  }

  #checkOpen(): void {
    if (this.#closedBy) throw new TransportError("unreachable", this.#closedBy.message);
  }

  /**
   * Trace contexts are optional. They are sent only if the queue stays at most half full, so that
   * they rarely crowd out a request.
   */
  #hasRoomFor(traces: Uint8Array, message: Uint8Array): boolean {
    if (traces.length > Math.min(MAX_TRACE_BYTES, this.#maxMessageBytes)) return false;
    const queuedBytes = this.#link.queuedBytes + traces.length + message.length;
    return queuedBytes <= this.#context.limits.maxQueuedBytesPerPeer / 2;
  }

  #isFullWith(message: Uint8Array): boolean {
    const queuedBytes = this.#link.queuedBytes + message.length;
    return queuedBytes > this.#context.limits.maxQueuedBytesPerPeer;
  }
}

function overloaded(message: string): TransportError {
  return new TransportError("overloaded", message);
}
