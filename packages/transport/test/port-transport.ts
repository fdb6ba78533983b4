import { MessageChannel, type MessagePort } from "node:worker_threads";
import { systemClock } from "@quorate/runtime";
import { type LimitOptions, type NodeId, TransportError } from "@quorate/transport";
import {
  checkedLimits,
  type Link,
  type Route,
  Session,
  SessionTransport,
} from "@quorate/transport/session";

type Frame = Parameters<Link["push"]>;

/** Counts a header too, so that the number of empty frames is bounded. */
const sizeOf = (frame: Frame): number => 12 + frame[3].length;

/** A transport over message ports. All nodes must use the same limits. */
export class PortTransport extends SessionTransport {
  readonly #peers = new Map<NodeId, Session>();
  readonly #ports = new Map<Session, MessagePort>();

  constructor(nodeId: NodeId, limits: LimitOptions = {}) {
    super(nodeId, checkedLimits(limits), systemClock);
  }

  /** Connects a running node to a peer. Replaces an existing connection to that peer. */
  connect(peer: NodeId, port: MessagePort): void {
    const previous = this.#peers.get(peer);
    if (previous) this.#drop(previous);
    this.#peers.set(peer, this.#attach(peer, port, this.nodeId < peer));
    this.context.handlers.emitPeer(peer, "up");
  }

  protected override route(to: NodeId): Route {
    const session = this.#peers.get(to);
    if (session) return session;
    throw new TransportError("unknown-peer", `${to} is not connected`);
  }

  protected override async open(): Promise<void> {
    // A node reaches itself through a channel of which it holds both ends.
    const { port1, port2 } = new MessageChannel();
    this.#peers.set(this.nodeId, this.#attach(this.nodeId, port1, true));
    this.#attach(this.nodeId, port2, false);
  }

  protected override async close(error: TransportError): Promise<void> {
    for (const session of this.#ports.keys()) this.#drop(session, error);
  }

  #attach(peer: NodeId, port: MessagePort, dialed: boolean): Session {
    // A port has no backpressure, so the receiver acknowledges the size of each frame.
    const link = {
      queuedBytes: 0,
      push(...frame: Frame): void {
        link.queuedBytes += sizeOf(frame);
        // Posting a view would copy its whole buffer.
        frame[3] = new Uint8Array(frame[3]);
        port.postMessage(frame);
      },
    };
    const session = new Session(peer, link, this.context, this.context.limits, dialed);
    port.on("message", (message: Frame | number) => {
      if (typeof message === "number") {
        link.queuedBytes -= message;
        session.drained();
        return;
      }
      try {
        port.postMessage(sizeOf(message));
        session.receive(...message);
      } catch (cause) {
        this.#drop(session, new TransportError("protocol-violation", "invalid frame", { cause }));
      }
    });
    port.on("close", () => this.#drop(session));
    this.#ports.set(session, port);
    return session;
  }

  #drop(session: Session, error?: TransportError): void {
    const { peer } = session;
    this.#ports.get(session)?.close();
    this.#ports.delete(session);
    session.close(error ?? new TransportError("connection-lost", `${peer} disconnected`));
    if (this.#peers.get(peer) !== session) return;
    this.#peers.delete(peer);
    this.context.handlers.emitPeer(peer, "down");
  }
}
