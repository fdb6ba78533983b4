import { renewed } from "@quorate/runtime/internal";
import { TransportError } from "../transport-error.ts";
import type { NodeId, RequestOptions } from "../transport.ts";
import { Deadline } from "./deadlines.ts";
import { decodeReason, failureCode } from "./failure.ts";
import { FRAME, type Link, NO_BYTES } from "./frame.ts";
import { throwUncaught } from "./handler-table.ts";
import type { SessionContext } from "./session-context.ts";

export const DEFAULT_TIMEOUT_MS = 10_000;

const MAX_ID = 0xffff_ffff;

/**
 * The state of a patient request: one with `maxTimeoutMs`, whose `timeoutMs` limits only silence.
 */
interface Patience {
  readonly maxTimeoutMs: number;
  readonly endMs: number;
  readonly onSilence: RequestOptions["onSilence"];
  /** When the request was sent, or the peer was last known to be alive. */
  silentSinceMs: number;
  hasPinged: boolean;
}

/** This node's requests that are waiting for a response on one connection. */
export class OutgoingRequests {
  readonly #peer: NodeId;
  readonly #link: Link;
  readonly #context: SessionContext;
  #pending = new Map<number, OutgoingRequest>();
  #lastId = 0;
  #patientRequests = 0;
  /** The last arrival from the peer. Updated only while a patient request is pending. */
  #lastContactMs = -Infinity;
  /** Whether nothing has arrived since the last ping. All patient requests share one ping. */
  #isPinging = false;

  constructor(peer: NodeId, link: Link, context: SessionContext) {
    this.#peer = peer;
    this.#link = link;
    this.#context = context;
  }

  get size(): number {
    return this.#pending.size;
  }

  send(protocol: number, message: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const { signal, timeoutMs = DEFAULT_TIMEOUT_MS, maxTimeoutMs, onSilence } = options;
    return new Promise((resolve, reject) => {
      const id = this.#freeId();
      const request = new OutgoingRequest(this, id, timeoutMs, resolve, reject, signal);
      this.#pending = renewed(this.#pending, id).set(id, request);
      if (maxTimeoutMs === undefined) {
        this.#context.deadlines.add(request, timeoutMs);
      } else {
        const silentSinceMs = this.#context.clock.now();
        const endMs = silentSinceMs + maxTimeoutMs;
        request.patience = { maxTimeoutMs, endMs, onSilence, silentSinceMs, hasPinged: false };
        this.#patientRequests++;
        this.#context.deadlines.add(request, Math.min(timeoutMs / 2, maxTimeoutMs));
      }
      this.#context.counters.requestsSent++;
      this.#link.push(FRAME.REQUEST, protocol, id, message);
    });
  }

  /** Notes that something has arrived from the peer. */
  recordContact(): void {
    this.#isPinging = false;
    if (this.#patientRequests > 0) this.#lastContactMs = this.#context.clock.now();
  }

  /** Resolves a request. A response to a cancelled request is ignored. */
  responded(id: number, response: Uint8Array): void {
    const request = this.#take(id);
    if (request) request.resolve(response);
  }

  /** @throws {TransportError} `protocol-violation` if the failure code is unknown. */
  failed(id: number, codeNumber: number, reason: Uint8Array): void {
    const code = failureCode(codeNumber);
    this.#fail(id, new TransportError(code, decodeReason(reason)));
  }

  /** Rejects a request and notifies the peer. */
  cancel(id: number, reason: unknown): void {
    this.#fail(id, reason);
    this.#link.push(FRAME.CANCEL, 0, id, NO_BYTES);
  }

  /**
   * Called when a request's timer fires. A patient request pings the peer after half of `timeoutMs`
   * in silence. After the other half it fails, or calls `onSilence` and waits until `endMs`.
   */
  expire(id: number, timeoutMs: number): void {
    const request = this.#pending.get(id)!;
    const { patience } = request;
    if (!patience) return this.cancel(id, this.#timeoutError(timeoutMs));
    const nowMs = this.#context.clock.now();
    if (nowMs >= patience.endMs) {
      const isAlive = nowMs - this.#lastContactMs < Math.min(timeoutMs, patience.maxTimeoutMs);
      const hint = isAlive
        ? ", although it is alive; it may be waiting for other nodes, or need more time for this much data"
        : "";
      return this.cancel(id, this.#timeoutError(patience.maxTimeoutMs, hint));
    }
    const waitUntil = (atMs: number): void =>
      this.#context.deadlines.add(request, Math.max(1, Math.min(atMs, patience.endMs) - nowMs));
    if (this.#lastContactMs > patience.silentSinceMs) {
      patience.silentSinceMs = this.#lastContactMs;
      patience.hasPinged = false;
      waitUntil(this.#lastContactMs + timeoutMs / 2);
    } else if (!patience.hasPinged) {
      if (!this.#isPinging) this.#link.push(FRAME.PING, 0, 0, NO_BYTES);
      patience.hasPinged = this.#isPinging = true;
      waitUntil(nowMs + timeoutMs / 2);
    } else if (patience.onSilence) {
      waitUntil(patience.endMs);
      try {
        patience.onSilence(this.#timeoutError(timeoutMs));
      } catch (error) {
        throwUncaught(error);
      }
    } else {
      this.cancel(id, this.#timeoutError(timeoutMs));
    }
  }

  close(error: TransportError): void {
    for (const id of this.#pending.keys()) this.#fail(id, error);
  }

  #timeoutError(timeoutMs: number, hint: string = ""): TransportError {
    const message = `no response from ${this.#peer} within ${Math.round(timeoutMs)} ms${hint}`;
    return new TransportError("timeout", message);
  }

  #fail(id: number, reason: unknown): void {
    const request = this.#take(id);
    if (!request) return;
    this.#context.counters.requestsFailed++;
    request.reject(reason);
  }

  #take(id: number): OutgoingRequest | undefined {
    const request = this.#pending.get(id);
    if (!request) return undefined;
    this.#pending.delete(id);
    this.#context.deadlines.remove(request);
    if (request.patience) this.#patientRequests--;
    request.stopListening();
    return request;
  }

  #freeId(): number {
    do this.#lastId = this.#lastId === MAX_ID ? 1 : this.#lastId + 1;
    while (this.#pending.has(this.#lastId));
    return this.#lastId;
  }
}

class OutgoingRequest extends Deadline {
  patience: Patience | undefined;
  readonly resolve: (response: Uint8Array) => void;
  readonly reject: (reason: unknown) => void;
  readonly #requests: OutgoingRequests;
  readonly #id: number;
  readonly #timeoutMs: number;
  readonly #signal: AbortSignal | undefined;
  readonly #abort: (() => void) | undefined;

  constructor(
    requests: OutgoingRequests,
    id: number,
    timeoutMs: number,
    resolve: (response: Uint8Array) => void,
    reject: (reason: unknown) => void,
    signal: AbortSignal | undefined,
  ) {
    super();
    this.#requests = requests;
    this.#id = id;
    this.#timeoutMs = timeoutMs;
    this.resolve = resolve;
    this.reject = reject;
    if (!signal) return;
    this.#signal = signal;
    this.#abort = () => requests.cancel(id, signal.reason);
    signal.addEventListener("abort", this.#abort, { once: true });
  }

  override expire(): void {
    this.#requests.expire(this.#id, this.#timeoutMs);
  }

  stopListening(): void {
    if (this.#abort) this.#signal?.removeEventListener("abort", this.#abort);
  }
}
