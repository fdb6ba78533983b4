import type { Clock, FileSystem, Random } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import type { Transport } from "@quorate/transport";
import { MountedFileSystem } from "../disk/mounted-file-system.ts";
import type { SimulatedDisk } from "../disk/simulated-disk.ts";
import type { SimulatedNetwork } from "../network/simulated-network.ts";
import { SimulationError } from "../simulation-error.ts";
import type { Trace } from "../trace/trace.ts";
import { validate } from "../validation.ts";
import { Incarnation } from "./incarnation.ts";
import { type MachineTime, NodeClock } from "./machine-time.ts";
import type { Scheduler } from "./scheduler.ts";

/** The simulated clock, randomness, network and disk passed to a node's program. */
export interface NodeEnvironment {
  readonly name: string;
  readonly clock: Clock;
  /** A different stream after each restart. */
  readonly random: Random;
  /** The program must call `transport.start()`. */
  readonly transport: Transport;
  /** Files persist across restarts. */
  readonly fileSystem: FileSystem;
}

/** Starts a node's program. The result becomes the node's `instance`. */
export type NodeProgram<T> = (environment: NodeEnvironment) => Promise<T> | T;

/** The parts of the simulation that a node uses. */
export interface NodeParts {
  readonly scheduler: Scheduler;
  readonly network: SimulatedNetwork;
  readonly disk: SimulatedDisk;
  readonly time: MachineTime;
  readonly random: Random;
  readonly trace: Trace;
  /** Advances time until `promise` settles, unless called from simulated code. */
  readonly settled: <R>(promise: Promise<R>, subject: string) => Promise<R>;
  /** Calls into the program with the determinism guard active. */
  readonly callGuarded: <R>(callback: () => R) => R;
}

/** The lifecycle state of a node. */
export type NodeState = "down" | "starting" | "running" | "paused";

/** A simulated machine with a disk, a clock and one program. */
export class SimulatedNode<T = unknown> implements AsyncDisposable {
  readonly name: string;
  readonly #parts: NodeParts;
  readonly #program: NodeProgram<T>;
  #incarnation: Incarnation | undefined;
  #starts = 0;
  #instance: T | undefined;
  #hasInstance = false;
  /** Rejects the `start` and `stop` calls that are still pending when the process ends. */
  readonly #rejectOnEnd: ((error: SimulationError) => void)[] = [];

  /** @internal */
  constructor(name: string, program: NodeProgram<T>, parts: NodeParts) {
    this.name = name;
    this.#program = program;
    this.#parts = parts;
  }

  get state(): NodeState {
    if (!this.#incarnation) return "down";
    if (this.#incarnation.isPaused) return "paused";
    return this.#hasInstance ? "running" : "starting";
  }

  /** The program's result, or `undefined` while the node is down or starting. */
  get instance(): T | undefined {
    return this.#instance;
  }

  get disk(): SimulatedDisk {
    return this.#parts.disk;
  }

  /**
   * Starts the program and resolves to its instance. When called from the test, advances time until
   * startup finishes, for up to 60 simulated seconds. When called from simulated code, a failure is
   * reported only through the returned promise.
   *
   * @throws {SimulationError} `wrong-state` if the node is not down, `crashed` if it goes down
   * during startup, `not-reached`.
   * @throws The error that the program throws. The node is then down.
   */
  start(): Promise<T> {
    if (this.#incarnation) {
      const message = `cannot start node ${this.name} because it is ${this.state}`;
      return markHandled(Promise.reject(new SimulationError("wrong-state", message)));
    }
    const incarnation = new Incarnation();
    this.#incarnation = incarnation;
    this.#record("start");
    const started = new Promise<T>((resolve, reject) => {
      this.#rejectOnEnd.push(reject);
      this.#parts
        .callGuarded(() => this.#run(incarnation))
        .then(
          (instance) => {
            if (!incarnation.isAlive) return;
            this.#instance = instance;
            this.#hasInstance = true;
            this.#record("started");
            resolve(instance);
          },
          (error: unknown) => {
            if (!incarnation.isAlive) return;
            reject(error);
            this.#end("start failed", false);
            this.#parts.disk.killProgram();
          },
        );
    });
    return this.#parts.settled(markHandled(started), `start() of node ${this.name}`);
  }

  /**
   * Shuts the node down gracefully: calls `instance.stop()` if it exists, then ends the process,
   * even if that call fails. Advances time in the same way as `start`. Has no effect if the node is
   * down.
   */
  stop(): Promise<void> {
    const incarnation = this.#incarnation;
    if (!incarnation) return Promise.resolve();
    const stopped = new Promise<void>((resolve, reject) => {
      this.#rejectOnEnd.push(reject);
      const ended = this.#parts.callGuarded(() => this.#stopInstance());
      const end = (): void => {
        if (this.#incarnation !== incarnation) return;
        this.#end("stop", false);
        this.#parts.disk.killProgram();
      };
      ended.then(() => resolve(), reject);
      ended.then(end, end);
    });
    return this.#parts.settled(markHandled(stopped), `stop() of node ${this.name}`);
  }

  /** Same as `stop`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /**
   * Cuts the power. The program's timers never fire and its pending I/O never settles. Data that
   * was not synced may be lost, messages already sent still arrive, and peers notice after the
   * network's `silenceMs`. Has no effect if the node is down.
   */
  crash(): void {
    if (!this.#incarnation) return;
    this.#parts.trace.count("crash");
    this.#end("crash", true);
    this.#parts.disk.losePower();
  }

  /**
   * Kills the process, like SIGKILL. Completed writes are not lost, and peers see their connections
   * close. Has no effect if the node is down.
   */
  kill(): void {
    if (!this.#incarnation) return;
    this.#parts.trace.count("kill");
    this.#end("kill", false);
    this.#parts.disk.killProgram();
  }

  /** Calls `crash` and then `start`. */
  restart(): Promise<T> {
    this.crash();
    this.#parts.trace.count("restart");
    return this.start();
  }

  /** Suspends the process, like SIGSTOP or a long garbage collection. Its clock keeps running. */
  pause(): void {
    if (!this.#incarnation || this.#incarnation.isPaused) return;
    this.#incarnation.pause();
    this.#parts.trace.count("pause");
    this.#record("pause");
  }

  /** Resumes a paused process. Events that became due during the pause run now, in order. */
  resume(): void {
    const incarnation = this.#incarnation;
    if (!incarnation?.isPaused) return;
    this.#record("resume");
    for (const callback of incarnation.resume()) {
      this.#parts.scheduler.setTimer(0, () => incarnation.enter(callback));
    }
  }

  /** Makes the node's clock run at `rate` times the speed of simulated time. Must be above 0. */
  setClockRate(rate: number): void {
    validate.argument("the clock rate", rate, is.positiveNumber);
    this.#parts.time.setRate(rate);
    this.#parts.trace.record(this.name, "clock rate", "", rate);
    this.#parts.trace.count("clock skew");
  }

  /** Moves the wall clock forward or back. The monotonic clock is unaffected. */
  jumpWallClock(byMs: number): void {
    validate.argument("the wall clock jump", byMs, is.number());
    this.#parts.time.jumpWallTime(byMs);
    this.#parts.trace.record(this.name, "clock jump", "", byMs);
    this.#parts.trace.count("clock jump");
  }

  async #run(incarnation: Incarnation): Promise<T> {
    const { network, disk, time, scheduler, random } = this.#parts;
    const clock = new NodeClock(time, scheduler, incarnation);
    return this.#program({
      name: this.name,
      clock,
      random: random.fork(`life ${this.#starts++}`),
      transport: network.attach(this.name, clock, incarnation),
      fileSystem: new MountedFileSystem(disk, incarnation),
    });
  }

  #stopInstance(): Promise<unknown> {
    const { stop } = (this.#instance ?? {}) as { stop?: () => unknown };
    try {
      return Promise.resolve(stop?.call(this.#instance));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #end(reason: string, silently: boolean): void {
    this.#incarnation?.end();
    this.#incarnation = undefined;
    this.#instance = undefined;
    this.#hasInstance = false;
    this.#record(reason);
    this.#parts.network.crash(this.name, silently);
    const message = `node ${this.name} went down while starting or stopping (${reason})`;
    const error = new SimulationError("crashed", message);
    for (const reject of this.#rejectOnEnd.splice(0)) reject(error);
  }

  #record(kind: string): void {
    this.#parts.trace.record(this.name, kind, "");
  }
}

/** Marks a rejection as handled, for callers that do not await the promise. */
function markHandled<R>(promise: Promise<R>): Promise<R> {
  promise.catch(() => {});
  return promise;
}
