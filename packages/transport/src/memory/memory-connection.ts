import { Session } from "../session/session.ts";
import type { RemoteLimits, SessionContext } from "../session/session-context.ts";
import type { TransportError } from "../transport-error.ts";
import type { NodeId } from "../transport.ts";
import { type LinkClock, MemoryLink } from "./memory-link.ts";

/**
 * Two sessions joined by in-memory links. The TCP transport uses one for a node's messages to
 * itself.
 */
export class MemoryConnection {
  readonly dialer: Session;
  readonly acceptor: Session;
  readonly #fromDialer: MemoryLink;
  readonly #fromAcceptor: MemoryLink;

  constructor(from: SessionContext, to: SessionContext, clock: LinkClock, delayMs: () => number) {
    this.#fromDialer = new MemoryLink(clock, delayMs);
    this.#fromAcceptor = new MemoryLink(clock, delayMs);
    this.dialer = new Session(to.nodeId, this.#fromDialer, from, limitsOf(to), true);
    this.acceptor = new Session(from.nodeId, this.#fromAcceptor, to, limitsOf(from), false);
    this.#fromDialer.connect(this.dialer, this.acceptor);
    this.#fromAcceptor.connect(this.acceptor, this.dialer);
  }

  /** The dialer's messages that have not arrived yet. */
  get queuedMessages(): number {
    return this.#fromDialer.queuedMessages;
  }

  /** Immediately delivers the frames for `to` that are due within `timeoutMs`. */
  flush(to: NodeId, timeoutMs: number): void {
    (this.dialer.peer === to ? this.#fromDialer : this.#fromAcceptor).flush(timeoutMs);
  }

  /** Drops the frames in flight, and closes each session with the error that `errorOf` returns. */
  close(errorOf: (side: Session) => TransportError): void {
    this.#fromDialer.cut();
    this.#fromAcceptor.cut();
    for (const side of [this.dialer, this.acceptor]) side.close(errorOf(side));
  }
}

function limitsOf({ limits }: SessionContext): RemoteLimits {
  return { ...limits, acceptsTraces: true };
}
