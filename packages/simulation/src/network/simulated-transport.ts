import type { Clock } from "@quorate/runtime";
import type { TransportError } from "@quorate/transport";
import {
  type Route,
  type SessionContext,
  type SessionLimits,
  SessionTransport,
} from "@quorate/transport/session";

/** The operations that a transport needs from its network. */
export interface NetworkSwitch {
  join(transport: SimulatedTransport): void;
  leave(transport: SimulatedTransport, error: TransportError): void;
  route(from: SimulatedTransport, to: string): Route;
}

/** The process that owns a transport. */
export interface Program {
  readonly isAlive: boolean;
  /**
   * Runs `callback` now, queues it if the process is paused, or drops it if the process is dead.
   */
  enter(callback: () => void): void;
}

const NEVER: Promise<never> = new Promise(() => {});

/**
 * The route for code that still runs after its process died: nothing is sent and nothing settles.
 */
const DEAD: Route = { send: () => false, request: () => NEVER, openStream: () => NEVER };

export class SimulatedTransport extends SessionTransport {
  readonly program: Program;
  readonly #network: NetworkSwitch;

  constructor(
    nodeId: string,
    limits: SessionLimits,
    clock: Clock,
    program: Program,
    network: NetworkSwitch,
  ) {
    super(nodeId, limits, clock);
    this.program = program;
    this.#network = network;
  }

  get sessionContext(): SessionContext {
    return this.context;
  }

  protected override route(to: string): Route {
    return this.program.isAlive ? this.#network.route(this, to) : DEAD;
  }

  protected override async open(): Promise<void> {
    if (!this.program.isAlive) await NEVER;
    this.#network.join(this);
  }

  protected override async close(error: TransportError): Promise<void> {
    if (!this.program.isAlive) await NEVER;
    this.#network.leave(this, error);
  }
}
