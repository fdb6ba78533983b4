import { messageOf } from "@quorate/runtime/options/internal";
import { TransportError } from "../transport-error.ts";
import type { TransportStream } from "../transport-stream.ts";
import type { NodeId, StreamHandler } from "../transport.ts";
import {
  decodeReason,
  encodeReason,
  failureCode,
  type FailureCode,
  failureNumber,
} from "./failure.ts";
import { FRAME, FRAME_OVERHEAD_BYTES, type Link, NO_BYTES, NO_READER } from "./frame.ts";
import type { RemoteLimits, SessionContext } from "./session-context.ts";
import type { Slice } from "./slice.ts";
import { StreamPacer } from "./stream-pacer.ts";
import { type StreamOwner, WindowedStream } from "./windowed-stream.ts";

/** Longer chunks are split into several frames, so that they do not delay messages. */
const MAX_DATA_BYTES = 64 * 1_024;

const STREAM_LIMIT_HINT =
  "(maxStreamsPerPeer). A stream stays open until both sides call end(), or one calls reset()";

interface Opening {
  readonly resolve: (stream: TransportStream) => void;
  readonly reject: (reason: unknown) => void;
}

/**
 * The streams of one connection. The side that dialed uses odd stream IDs, the other side even
 * ones.
 */
export class StreamTable implements StreamOwner {
  readonly link: Link;
  readonly slice: Slice;
  /** Streams leave the other half of the queue to messages and requests, which cannot wait. */
  readonly #maxQueuedBytes: number;
  readonly #maxDataBytes: number;
  readonly #pacer: StreamPacer | undefined;
  readonly #peer: NodeId;
  readonly #context: SessionContext;
  readonly #remote: RemoteLimits;
  readonly #parity: 0 | 1;
  readonly #streams = new Map<number, WindowedStream>();
  readonly #opening = new Map<number, Opening>();
  /** The streams that wait for room on the connection, in the order of their turns. */
  readonly #waiting = new Set<WindowedStream>();
  #nextId: number;

  constructor(
    peer: NodeId,
    link: Link,
    context: SessionContext,
    remote: RemoteLimits,
    dialed: boolean,
  ) {
    this.#peer = peer;
    this.link = link;
    this.slice = context.slice;
    this.#maxQueuedBytes = Math.floor(context.limits.maxQueuedBytesPerPeer / 2);
    this.#maxDataBytes = Math.min(MAX_DATA_BYTES, remote.maxMessageBytes);
    if (link.pacesStreams) this.#pacer = new StreamPacer(link, context.clock, this.#maxQueuedBytes);
    this.#context = context;
    this.#remote = remote;
    this.#parity = dialed ? 1 : 0;
    this.#nextId = dialed ? 1 : 2;
  }

  get size(): number {
    return this.#streams.size;
  }

  open(protocol: number, signal: AbortSignal | undefined): Promise<TransportStream> {
    const { counters, limits } = this.#context;
    if (this.#streams.size >= limits.maxStreamsPerPeer) {
      const message = `${this.#streams.size} streams with ${this.#peer} are already open ${STREAM_LIMIT_HINT}`;
      return Promise.reject(new TransportError("overloaded", message));
    }
    const id = this.#freeId();
    const stream = this.#create(id);
    counters.streamsOpened++;
    this.link.push(FRAME.OPEN, protocol, id, NO_BYTES);
    if (signal) this.#resetOnAbort(id, stream, signal);
    return new Promise((resolve, reject) => this.#opening.set(id, { resolve, reject }));
  }

  /** @throws {TransportError} `protocol-violation`. */
  receiveOpen(id: number, protocol: string): void {
    if (id % 2 === this.#parity || this.#streams.has(id)) {
      throw new TransportError("protocol-violation", `stream ID ${id} is invalid or in use`);
    }
    const { drain, handlers, limits, nodeId, counters } = this.#context;
    const handler = handlers.streams.get(protocol);
    const rejection = drain.rejectionFor(this.#peer);
    if (rejection !== undefined) {
      this.#reject(id, "overloaded", rejection);
    } else if (!handler) {
      this.#reject(id, "no-handler", `${nodeId} has no stream handler for protocol ${protocol}`);
    } else if (this.#streams.size >= limits.maxStreamsPerPeer) {
      this.#reject(
        id,
        "overloaded",
        `${nodeId} already has ${this.#streams.size} streams with this node ${STREAM_LIMIT_HINT}`,
      );
    } else {
      const stream = this.#create(id);
      counters.streamsAccepted++;
      this.link.push(FRAME.ACCEPT, 0, id, NO_BYTES);
      void this.#handle(handler, stream);
    }
  }

  /**
   * Frames for an unknown stream are ignored, since they may have been in flight when it was reset.
   *
   * @throws {TransportError} `protocol-violation`.
   */
  receive(kind: number, number: number, id: number, payload: Uint8Array): void {
    const stream = this.#streams.get(id);
    if (!stream) return;
    switch (kind) {
      case FRAME.ACCEPT: {
        const opening = this.#opening.get(id);
        this.#opening.delete(id);
        opening?.resolve(stream);
        break;
      }
      case FRAME.DATA:
        stream.receive(payload);
        break;
      case FRAME.CREDIT:
        stream.receiveCredit(decodeCredit(payload));
        if (number === NO_READER) stream.receiveNoReader();
        break;
      case FRAME.END:
        stream.receiveEnd();
        break;
      default: // `FRAME.RESET`, whose `number` encodes the failure.
        this.#fail(id, stream, new TransportError(failureCode(number), decodeReason(payload)));
    }
  }

  receivePong(id: number): void {
    this.#pacer?.receivePong(id);
    this.pump();
  }

  schedule(stream: WindowedStream): void {
    this.#waiting.add(stream);
    this.pump();
  }

  /** Lets the waiting streams send one frame each in turn, while the connection has room. */
  pump(): void {
    for (const stream of this.#waiting) {
      const room = this.#pacer?.room ?? this.#maxQueuedBytes - this.link.queuedBytes;
      if (room <= 0) return;
      this.#waiting.delete(stream);
      const bytes = stream.sendData(Math.min(room, this.#maxDataBytes));
      this.#pacer?.sent(bytes + FRAME_OVERHEAD_BYTES);
      if (stream.hasDataToSend) this.#waiting.add(stream);
    }
  }

  /** Sends the data that has credit, unpaced and up to the full queue limit, before a close. */
  flush(): void {
    const { maxQueuedBytesPerPeer } = this.#context.limits;
    for (const stream of this.#waiting) {
      while (stream.hasDataToSend) {
        if (this.link.queuedBytes > maxQueuedBytesPerPeer) return;
        stream.sendData(this.#maxDataBytes);
      }
      this.#waiting.delete(stream);
    }
  }

  /** Fails all streams. Calls of `open` that are still pending reject with `openingError`. */
  close(error: TransportError, openingError: TransportError): void {
    for (const [id, stream] of this.#streams) {
      this.#opening.get(id)?.reject(openingError);
      const reset = new TransportError("stream-reset", error.message, { cause: error });
      if (error.code === "stopped") stream.fail(reset);
      else stream.disconnect(reset);
    }
    this.#opening.clear();
  }

  remove(id: number): void {
    const stream = this.#streams.get(id);
    if (stream) this.#waiting.delete(stream);
    this.#streams.delete(id);
  }

  #create(id: number): WindowedStream {
    const { streamWindowBytes } = this.#context.limits;
    const stream = new WindowedStream(id, this, streamWindowBytes, this.#remote.streamWindowBytes);
    this.#streams.set(id, stream);
    this.#pacer?.streamOpened();
    return stream;
  }

  #reject(id: number, code: FailureCode, reason: string): void {
    this.link.push(FRAME.RESET, failureNumber(code), id, encodeReason(reason));
  }

  async #handle(handler: StreamHandler, stream: WindowedStream): Promise<void> {
    this.#context.drain.runningHandlers++;
    try {
      await handler(this.#peer, stream);
      stream.onHandled();
    } catch (error) {
      stream.reset(messageOf(error));
    }
    await stream.closed;
    this.#context.drain.runningHandlers--;
  }

  /** Rejects `open` if it is still pending, and fails the stream. */
  #fail(id: number, stream: WindowedStream, error: TransportError): void {
    this.#opening.get(id)?.reject(error);
    this.#opening.delete(id);
    stream.fail(new TransportError("stream-reset", error.message, { cause: error }));
  }

  #resetOnAbort(id: number, stream: WindowedStream, signal: AbortSignal): void {
    const abort = (): void => {
      this.#opening.get(id)?.reject(signal.reason);
      this.#opening.delete(id);
      stream.reset(messageOf(signal.reason));
    };
    signal.addEventListener("abort", abort, { once: true });
    void stream.closed.then(() => signal.removeEventListener("abort", abort));
  }

  #freeId(): number {
    const id = this.#nextId;
    this.#nextId = id + 2 > 0xffff_ffff ? 2 - this.#parity : id + 2;
    return this.#streams.has(id) ? this.#freeId() : id;
  }
}

function decodeCredit(payload: Uint8Array): number {
  if (payload.length !== 4) {
    throw new TransportError(
      "protocol-violation",
      `a credit frame has ${payload.length} bytes, not 4`,
    );
  }
  return new DataView(payload.buffer, payload.byteOffset, 4).getUint32(0, true);
}
