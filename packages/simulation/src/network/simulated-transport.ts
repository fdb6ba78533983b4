import type { Clock } from "@quorate/runtime";
import type {
  RequestHandler,
  StreamHandler,
  TransportError,
  Unsubscribe,
} from "@quorate/transport";
import {
  type Route,
  type SessionContext,
  type SessionLimits,
  SessionTransport,
} from "@quorate/transport/session";
import { SimulationError } from "../simulation-error.ts";

/** The operations that a transport needs from its network. */
export interface NetworkSwitch {
  join(transport: SimulatedTransport): void;
  leave(transport: SimulatedTransport, error: TransportError): void;
  route(from: SimulatedTransport, to: string): Route;
  /** Fails the simulation with `error`. */
  failRun(error: unknown): void;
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

  override onRequest(protocol: string, handler: RequestHandler): Unsubscribe {
    return super.onRequest(protocol, this.#watched(handler));
  }

  override onStream(protocol: string, handler: StreamHandler): Unsubscribe {
    return super.onStream(protocol, this.#watched(handler));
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

  /**
   * Fails the run if a handler calls a nondeterministic API, which throws a `real-world` error. The
   * transport alone would only report that to the peer as a failed call.
   */
  #watched<Values extends unknown[], Result>(
    handler: (...values: Values) => Result,
  ): (...values: Values) => Result {
    if (typeof handler !== "function") return handler;
    const watched = (...values: Values): Result => {
      try {
        const result = handler(...values);
        if (result instanceof Promise) result.catch(this.#onHandlerError);
        return result;
      } catch (error) {
        this.#onHandlerError(error);
        throw error;
      }
    };
    // The number of parameters decides whether a request handler gets its own abort signal.
    return Object.defineProperty(watched, "length", { value: handler.length });
  }

  readonly #onHandlerError = (error: unknown): void => {
    const isFromGuard = error instanceof SimulationError && error.code === "real-world";
    if (isFromGuard) this.#network.failRun(error);
  };
}
