import type { Clock } from "@quorate/runtime";
import { Session } from "@quorate/transport/session";
import type { TransportError } from "@quorate/transport";
import type { Direction } from "./direction.ts";
import { type Endpoint, FaultyLink } from "./faulty-link.ts";
import type { SimulatedTransport } from "./simulated-transport.ts";

/** One side of a connection. */
export interface Side extends Endpoint {
  readonly transport: SimulatedTransport;
  /** The link to the other side. */
  readonly link: FaultyLink;
  /** False once this side's process has died or closed the connection. */
  isOpen: boolean;
}

/** Two transport sessions joined by one faulty link in each direction. */
export class SimulatedConnection {
  readonly dialler: Side;
  readonly acceptor: Side;

  constructor(
    from: SimulatedTransport,
    to: SimulatedTransport,
    directions: { readonly forward: Direction; readonly back: Direction },
    clock: Clock,
  ) {
    this.dialler = side(from, to, new FaultyLink(clock, directions.forward), true);
    this.acceptor = side(to, from, new FaultyLink(clock, directions.back), false);
    this.dialler.link.connect(this.dialler, this.acceptor);
    this.acceptor.link.connect(this.acceptor, this.dialler);
  }

  sideOf(transport: SimulatedTransport): Side {
    return this.dialler.transport === transport ? this.dialler : this.acceptor;
  }

  otherSideOf(transport: SimulatedTransport): Side {
    return this.dialler.transport === transport ? this.acceptor : this.dialler;
  }

  /**
   * Handles the death of one side's process. It receives nothing more, the frames it sent stay in
   * flight, and the other side is not notified yet.
   */
  abandon(transport: SimulatedTransport): void {
    const gone = this.sideOf(transport);
    gone.isOpen = false;
    gone.link.orphan();
    this.otherSideOf(transport).link.cut();
  }

  /** Closes one side of the connection and drops the frames in flight to it. */
  close(at: Side, error: TransportError): void {
    if (!at.isOpen) return;
    at.isOpen = false;
    this.otherSideOf(at.transport).link.cut();
    at.enter(() => at.session.close(error));
  }
}

function side(
  local: SimulatedTransport,
  remote: SimulatedTransport,
  link: FaultyLink,
  dialled: boolean,
): Side {
  const session = new Session(
    remote.nodeId,
    link,
    local.sessionContext,
    remote.sessionContext.limits,
    dialled,
  );
  const enter = (callback: () => void): void => local.program.enter(callback);
  return { session, enter, transport: local, link, isOpen: true };
}
