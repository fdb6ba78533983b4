import { is } from "@quorate/runtime/options/internal";
import type { PeerEvent, PeerListener } from "../peer-event.ts";
import { TransportError } from "../transport-error.ts";
import type {
  MessageListener,
  NodeId,
  RequestHandler,
  StreamHandler,
  Unsubscribe,
} from "../transport.ts";
import { NAME, validate } from "../validate.ts";

type ArrivalListener = (from: NodeId, forMs: number) => void;

/** A transport's listeners and handlers, by protocol. */
export class HandlerTable {
  readonly messages: Map<string, MessageListener> = new Map();
  readonly requests: Map<string, RequestHandler> = new Map();
  readonly streams: Map<string, StreamHandler> = new Map();
  /** True once `stop()` has removed the handlers. Messages that arrive later are dropped. */
  isCleared = false;
  /** Whether any protocol has ever had a handler. If not, a drain needs no peer's confirmation. */
  isServer = false;
  readonly #peers = new Set<{ readonly listener: PeerListener }>();
  readonly #arrivals = new Set<{ readonly listener: ArrivalListener }>();

  /** Registers a handler. @throws {TransportError} `already-handled` or `invalid-option`. */
  add<H>(table: Map<string, H>, protocol: string, handler: H): Unsubscribe {
    validate.argument("protocol", protocol, NAME);
    validate.argument("handler", handler, is.function);
    if (table.has(protocol)) {
      throw new TransportError("already-handled", `protocol ${protocol} already has a handler`);
    }
    table.set(protocol, handler);
    this.isServer = true;
    return () => {
      if (table.get(protocol) === handler) table.delete(protocol);
    };
  }

  onPeer(listener: PeerListener): Unsubscribe {
    validate.argument("listener", listener, is.function);
    const entry = { listener }; // Wrapped, because one function may subscribe twice.
    this.#peers.add(entry);
    return () => void this.#peers.delete(entry);
  }

  emitPeer(peer: NodeId, state: PeerEvent["state"]): void {
    for (const { listener } of this.#peers) guarded(() => listener({ peer, state }));
  }

  onArriving(listener: ArrivalListener): Unsubscribe {
    validate.argument("listener", listener, is.function);
    const entry = { listener };
    this.#arrivals.add(entry);
    return () => void this.#arrivals.delete(entry);
  }

  emitArriving(from: NodeId, forMs: number): void {
    for (const { listener } of this.#arrivals) guarded(() => listener(from, forMs));
  }

  clear(): void {
    this.isCleared = true;
    this.messages.clear();
    this.requests.clear();
    this.streams.clear();
    this.#peers.clear();
    this.#arrivals.clear();
  }
}

/**
 * Calls a user's function. Its error becomes an uncaught exception and does not unwind the caller.
 */
function guarded(call: () => void): void {
  try {
    call();
  } catch (error) {
    throwUncaught(error);
  }
}

export function throwUncaught(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}
