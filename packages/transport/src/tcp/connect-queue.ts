import { messageOf } from "@quorate/runtime/options/internal";
import { Deadline } from "../session/deadlines.ts";
import type { Session } from "../session/session.ts";
import type { SessionContext } from "../session/session-context.ts";
import { TransportError } from "../transport-error.ts";
import type { NodeId } from "../transport.ts";

/** Added to the size of each entry, so that the number of empty messages is bounded too. */
const OVERHEAD_BYTES = 64;

/** A bounded queue of the messages, requests and stream openings that wait for a connection. */
export class ConnectQueue {
  readonly #peer: NodeId;
  readonly #context: SessionContext;
  readonly #lastError: () => TransportError | undefined;
  readonly #onDropped: (reason: string) => void;
  readonly #entries = new Set<Entry>();
  #bytes = 0;

  /**
   * @param lastError Returns the latest connection failure, which a timeout reports as its cause.
   * @param onDropped Called for each message that was accepted and does not reach a session.
   */
  constructor(
    peer: NodeId,
    context: SessionContext,
    lastError: () => TransportError | undefined,
    onDropped: (reason: string) => void,
  ) {
    this.#peer = peer;
    this.#context = context;
    this.#lastError = lastError;
    this.#onDropped = onDropped;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get calls(): number {
    return [...this.#entries].filter(({ kind }) => kind === "call").length;
  }

  /** Queues a copy of a message. Returns false if the queue is full. */
  send(protocol: string, message: Uint8Array): boolean {
    const { counters } = this.#context;
    const bytes = message.length + OVERHEAD_BYTES;
    if (this.#isFullWith(bytes)) {
      counters.messagesDropped++;
      return false;
    }
    const copy = new Uint8Array(message);
    const drop = (error: unknown): void => {
      counters.messagesDropped++;
      this.#onDropped(messageOf(error));
    };
    const dispatch = (session: Session): void => {
      try {
        if (!session.send(protocol, copy)) this.#onDropped(`the queue to ${this.#peer} was full`);
      } catch (error) {
        drop(error); // The message exceeds the peer's `maxMessageBytes`.
      }
    };
    this.#add(new Entry("message", bytes, dispatch, drop));
    return true;
  }

  /** Queues a request or a stream opening. `start` is called when there is a connection. */
  call<T>(
    messageBytes: number,
    timeoutMs: number,
    signal: AbortSignal | undefined,
    start: (session: Session, waitedMs: number) => Promise<T>,
  ): Promise<T> {
    const bytes = messageBytes + OVERHEAD_BYTES;
    if (this.#isFullWith(bytes)) {
      const message = `the queue to ${this.#peer} is full: ${this.#bytes} bytes wait for a connection`;
      throw new TransportError("overloaded", message);
    }
    const { clock, deadlines } = this.#context;
    const sinceMs = clock.now();
    return new Promise((resolve, reject) => {
      const abort = (): void => this.#reject(entry, signal?.reason);
      const dispatch = (session: Session): void => {
        try {
          resolve(start(session, clock.now() - sinceMs));
        } catch (error) {
          reject(error);
        }
      };
      const entry = new Entry("call", bytes, dispatch, reject);
      entry.onRemove = () => signal?.removeEventListener("abort", abort);
      entry.onExpire = () => this.#reject(entry, this.#timeoutError(timeoutMs));
      signal?.addEventListener("abort", abort, { once: true });
      deadlines.add(entry, timeoutMs);
      this.#add(entry);
    });
  }

  /** Passes all entries to a new connection's session, in order. */
  dispatchAll(session: Session): void {
    for (const entry of this.#entries) {
      this.#remove(entry);
      entry.dispatch(session);
    }
  }

  /** Drops all messages and rejects all calls. */
  rejectAll(error: TransportError): void {
    for (const entry of this.#entries) this.#reject(entry, error);
  }

  /** Rejects all calls, and leaves the messages queued. */
  rejectCalls(error: TransportError): void {
    for (const entry of this.#entries) if (entry.kind === "call") this.#reject(entry, error);
  }

  #add(entry: Entry): void {
    this.#entries.add(entry);
    this.#bytes += entry.bytes;
  }

  #remove(entry: Entry): void {
    this.#entries.delete(entry);
    this.#bytes -= entry.bytes;
    this.#context.deadlines.remove(entry);
    entry.onRemove();
  }

  #reject(entry: Entry, reason: unknown): void {
    this.#remove(entry);
    entry.reject(reason);
  }

  #timeoutError(timeoutMs: number): TransportError {
    const message = `no connection to ${this.#peer} within ${Math.round(timeoutMs)} ms`;
    const cause = this.#lastError();
    if (!cause) return new TransportError("unreachable", message);
    return new TransportError("unreachable", `${message}: ${cause.message}`, { cause });
  }

  #isFullWith(bytes: number): boolean {
    return this.#bytes + bytes > this.#context.limits.maxQueuedBytesPerPeer;
  }
}

class Entry extends Deadline {
  readonly kind: "message" | "call";
  readonly bytes: number;
  readonly dispatch: (session: Session) => void;
  readonly reject: (reason: unknown) => void;
  onRemove: () => void = () => {};
  onExpire: () => void = () => {};

  constructor(
    kind: "message" | "call",
    bytes: number,
    dispatch: (session: Session) => void,
    reject: (reason: unknown) => void,
  ) {
    super();
    this.kind = kind;
    this.bytes = bytes;
    this.dispatch = dispatch;
    this.reject = reject;
  }

  override expire(): void {
    this.onExpire();
  }
}
