import { type Clock, integerBetween, type Random } from "@quorate/runtime";
import type { Simulation } from "@quorate/simulation";
import type { LinkWeather } from "@quorate/test-kit/simulated-link";
import type { Session, SimulatedDatabase } from "./simulated-database.ts";

/** The network between one process incarnation and the databases. */
export interface Link {
  readonly world: Simulation;
  /** The process's clock. Its timers wait while the process is paused, and end when it dies. */
  readonly clock: Clock;
  readonly random: Random;
  readonly weather: () => LinkWeather;
  /** The process's open connections. */
  readonly connections: Set<SimulatedConnection>;
}

/** The connection cannot be used after this error. */
export class ConnectionError extends Error {
  override readonly name = "ConnectionError";
}

type Fault = "lost call" | "late call" | "lost response";
type Statement<T> = (session: Session) => T | Promise<T>;

/** A connection that runs one call at a time, and can lose or delay calls and responses. */
export class SimulatedConnection {
  readonly database: SimulatedDatabase;
  /** Whether it was opened outside the pool. */
  readonly isExtra: boolean;
  readonly #link: Link;
  readonly #session: Session;
  #previousCall: Promise<unknown> = Promise.resolve();
  /** Resolves when the server has handled the last call. */
  #served: Promise<void> = Promise.resolve();
  #failCall: ((error: Error) => void) | undefined;

  private constructor(database: SimulatedDatabase, link: Link, isExtra: boolean) {
    this.database = database;
    this.isExtra = isExtra;
    this.#link = link;
    this.#session = database.connect(link);
    link.connections.add(this);
  }

  static async open(
    database: SimulatedDatabase,
    link: Link,
    isExtra: boolean,
  ): Promise<SimulatedConnection> {
    if (database.silence) await database.silence.ended;
    await new Promise<void>((resolve) => link.clock.setTimer(latencyMs(link), resolve));
    if (isExtra && database.isFull) {
      link.world.trace.count("rejected connection");
      throw new Error("too many connections");
    }
    return new SimulatedConnection(database, link, isExtra);
  }

  get isOpen(): boolean {
    return this.#link.connections.has(this) && this.database.isConnected(this.#session);
  }

  /** Runs `statement` on the server, after the earlier calls. */
  call<T>(statement: Statement<T>): Promise<T> {
    const result = this.#previousCall.then(() => this.#send(statement));
    this.#previousCall = result.catch(() => {});
    return result;
  }

  /** Closes the connection, and fails the call in flight. The server may still execute it. */
  close(): void {
    this.#failCall?.(new ConnectionError("the connection was closed"));
    this.drop();
  }

  /**
   * Closes the connection without notifying the process. Like PostgreSQL, the server notices only
   * after its current statement, which may be waiting for a lock.
   */
  drop(): void {
    if (!this.#link.connections.delete(this)) return;
    void this.#served.then(async () => {
      await this.#link.world.sleep(latencyMs(this.#link));
      await this.database.silence?.ended;
      this.database.disconnect(this.#session);
    });
  }

  #send<T>(statement: Statement<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (!this.#link.connections.has(this)) throw new ConnectionError("the connection is closed");
      this.#failCall = reject;
      const fault = this.#nextFault();
      if (fault === "late call") this.#respond(() => this.close());
      this.#served = this.#serve(statement, fault, resolve, reject);
    });
  }

  async #serve<T>(
    statement: Statement<T>,
    fault: Fault | undefined,
    resolve: (value: T) => void,
    reject: (error: unknown) => void,
  ): Promise<void> {
    const { world, random, weather } = this.#link;
    const { database } = this;
    const lateMs = fault === "late call" ? integerBetween(random, 0, weather().maxLateMs) : 0;
    await world.sleep(lateMs + latencyMs(this.#link));
    if (database.silence && (await this.#isDroppedInSilence())) return;
    if (fault === "lost call" || !database.isConnected(this.#session)) {
      return this.#respond(() => this.close());
    }
    let deliver: () => void;
    try {
      const value = await statement(this.#session);
      deliver = () => resolve(value);
    } catch (error) {
      deliver = () => reject(error);
    }
    if (database.silence && (await this.#isDroppedInSilence())) return;
    const isLost = fault === "lost response" || !database.isConnected(this.#session);
    this.#respond(isLost ? () => this.close() : deliver);
  }

  /** The process never learns of a dropped call. Only its own deadline ends the wait. */
  async #isDroppedInSilence(): Promise<boolean> {
    const { dropsCalls, ended } = this.database.silence!;
    await ended;
    if (dropsCalls) this.database.disconnect(this.#session);
    return dropsCalls;
  }

  #respond(deliver: () => void): void {
    this.#link.clock.setTimer(latencyMs(this.#link), deliver);
  }

  #nextFault(): Fault | undefined {
    const { random, weather, world } = this.#link;
    const { lossProbability, lateProbability } = weather();
    const value = random.next();
    if (value >= 2 * lossProbability + lateProbability) return undefined;
    let fault: Fault = "late call";
    if (value < 2 * lossProbability)
      fault = value < lossProbability ? "lost call" : "lost response";
    world.trace.count(fault);
    return fault;
  }
}

function latencyMs({ random, weather }: Link): number {
  return Math.floor(random.next() * (weather().maxLatencyMs + 1));
}
