import { type Clock, type Random, seededRandom } from "@quorate/runtime";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import { FaultAtlas } from "../disk/fault-atlas.ts";
import { SimulatedDisk } from "../disk/simulated-disk.ts";
import { guard } from "../guard/guard.ts";
import { SimulatedNetwork } from "../network/simulated-network.ts";
import { SimulationError, toFailure } from "../simulation-error.ts";
import { Trace } from "../trace/trace.ts";
import { DURATION_OR_INFINITY, isThenable, requireSynchronous, validate } from "../validation.ts";
import { MachineTime } from "./machine-time.ts";
import { Pump, type GuardHooks } from "./pump.ts";
import { Scheduler } from "./scheduler.ts";
import { type NodeProgram, SimulatedNode } from "./simulated-node.ts";
import {
  type CheckedSimulationOptions,
  checkedSimulationOptions,
  type SimulationOptions,
} from "./simulation-options.ts";

/** Options for `runUntil` and `settled`. */
export interface WaitOptions {
  /**
   * Simulated time to wait before failing with `not-reached`, in ms.
   *
   * @default 60_000
   */
  readonly withinMs?: number;
}

const DEFAULT_WITHIN_MS = 60_000;
const WAIT_RULES: OptionRules<WaitOptions> = { withinMs: DURATION_OR_INFINITY };
const PROMISE: Rule = { expected: "a promise", accepts: isThenable };

const NO_GUARD: GuardHooks = { begin() {}, enter() {}, leave() {}, end() {} };

/**
 * A simulated world, in which time advances only from one event to the next. Create one with
 * `createSimulation`.
 */
export class Simulation implements AsyncDisposable {
  readonly seed: string | number;
  /**
   * Simulated time, for the test and its clients. Unlike a node's clock it never drifts or pauses.
   */
  readonly clock: Clock;
  /** Seeded randomness for the test. Use `fork` to give each purpose an independent stream. */
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly trace: Trace;
  readonly faultAtlas: FaultAtlas;
  readonly #options: CheckedSimulationOptions;
  readonly #scheduler = new Scheduler();
  readonly #pump: Pump;
  readonly #nodes = new Map<string, SimulatedNode>();

  constructor(options: SimulationOptions) {
    this.#options = checkedSimulationOptions(options);
    const { seed, network, damagedNodes, maxEventsPerInstant } = this.#options;
    this.seed = seed;
    this.clock = this.#scheduler;
    this.trace = new Trace(() => this.#scheduler.now());
    this.random = seededRandom(seed);
    this.faultAtlas = new FaultAtlas(damagedNodes);
    this.network = new SimulatedNetwork(network, {
      clock: this.#scheduler,
      random: this.random.fork("network"),
      trace: this.trace,
    });
    const hooks = this.#options.guard ? guard : NO_GUARD;
    this.#pump = new Pump(this.#scheduler, hooks, maxEventsPerInstant);
  }

  /** The number of events run so far. */
  get events(): number {
    return this.#pump.events;
  }

  /** All nodes, in creation order. */
  get nodes(): readonly SimulatedNode[] {
    return [...this.#nodes.values()];
  }

  /**
   * Adds a node, which is down until it is started. `program` is called on every start.
   *
   * @throws {SimulationError} `invalid-option` if the name is already in use.
   */
  node<T>(name: string, program: NodeProgram<T>): SimulatedNode<T> {
    validate.argument("the node's name", name, is.nonEmptyString);
    validate.argument("the node's program", program, is.function);
    if (this.#nodes.has(name)) {
      throw new SimulationError("invalid-option", `a node named ${name} already exists`);
    }
    const random = this.random.fork(`node/${name}`);
    const parts = {
      scheduler: this.#scheduler,
      network: this.network,
      disk: this.#disk(name, random),
      time: this.#machineTime(random.fork("clock")),
      random,
      trace: this.trace,
      callGuarded: <R>(callback: () => R) => this.#pump.callGuarded(callback),
      settled: <R>(promise: Promise<R>, subject: string) =>
        this.#pump.isInside ? promise : this.#waitFor(promise, subject),
    };
    const node = new SimulatedNode(name, program, parts);
    this.network.registerNode(name);
    this.#nodes.set(name, node);
    return node;
  }

  /**
   * Advances simulated time by `ms` and runs all events that become due. With `Infinity`, runs
   * until no event is left.
   *
   * @throws The first error thrown by a timer callback or passed to `fail`.
   * @throws {SimulationError} `stalled`, `disposed`.
   */
  async run(ms: number): Promise<void> {
    validate.argument("the duration passed to run()", ms, DURATION_OR_INFINITY);
    await this.#pump.run(() => false, this.#scheduler.now() + ms);
  }

  /**
   * Advances simulated time until `condition` returns true. The condition is evaluated after every
   * event. It must be synchronous and have no side effects.
   *
   * @throws {SimulationError} `not-reached` after `withinMs`.
   * @throws The error that `condition` throws, and the errors of `run`.
   */
  async runUntil(condition: () => boolean, options?: WaitOptions): Promise<void> {
    validate.argument("the condition passed to runUntil()", condition, is.function);
    const withinMs = timeLimit("runUntil", options);
    let failure: unknown;
    const isDone = (): boolean => {
      if (failure !== undefined) return true;
      try {
        return requireSynchronous("the condition passed to runUntil()", condition());
      } catch (error) {
        failure = toFailure(error);
        return true;
      }
    };
    const isReached = await this.#pump.run(isDone, this.#scheduler.now() + withinMs);
    if (failure !== undefined) throw failure;
    if (isReached) return;
    throw new SimulationError(
      "not-reached",
      `${String(condition)} did not become true within ${withinMs} ms (seed ${this.seed})`,
    );
  }

  /**
   * Advances simulated time until `promise` settles, and returns its value.
   *
   * @throws {SimulationError} `not-reached` after `withinMs`.
   * @throws The error that `promise` rejects with, and the errors of `run`.
   */
  settled<T>(promise: Promise<T>, options?: WaitOptions): Promise<T> {
    return this.#waitFor(promise, "a promise", options);
  }

  /**
   * Resolves after `ms` of simulated time, but does not advance time itself. Use it in simulated
   * clients. In the test body, use `run`.
   */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#scheduler.setTimer(ms, resolve));
  }

  /** Fails the simulation: every pending and later wait rejects with `error`. */
  fail(error: unknown): void {
    this.#pump.fail(error);
  }

  /** Ends the simulation. No more events run, and pending waits reject with `disposed`. */
  async stop(): Promise<void> {
    this.#pump.stop();
    await this.#pump.run(() => true, this.#scheduler.now()).catch(() => {});
  }

  /** Same as `stop`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /**
   * Throws a failure that was recorded after the last wait.
   *
   * @internal
   */
  throwIfFailed(): void {
    if (this.#pump.failure !== undefined) throw this.#pump.failure;
  }

  async #waitFor<T>(promise: Promise<T>, subject: string, options?: WaitOptions): Promise<T> {
    validate.argument("the argument of settled()", promise, PROMISE);
    const withinMs = timeLimit("settled", options);
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
    };
    promise.then(settle, settle);
    if (await this.#pump.run(() => isSettled, this.#scheduler.now() + withinMs)) return promise;
    throw new SimulationError(
      "not-reached",
      `${subject} did not settle within ${withinMs} ms (seed ${this.seed})`,
    );
  }

  #disk(name: string, random: Random): SimulatedDisk {
    return new SimulatedDisk(name, this.#options.disk, {
      scheduler: this.#scheduler,
      random: random.fork("disk"),
      trace: this.trace,
      atlas: this.faultAtlas,
    });
  }

  #machineTime(random: Random): MachineTime {
    const { skewPpm, wallOffsetMs } = this.#options.clocks;
    const rate = 1 + (skewPpm * (2 * random.next() - 1)) / 1e6;
    const time = new MachineTime(this.#scheduler, 1_000 * random.next(), rate);
    time.jumpWallTime(wallOffsetMs * (random.next() - 0.5));
    return time;
  }
}

function timeLimit(method: string, options: WaitOptions | undefined): number {
  if (options === undefined) return DEFAULT_WITHIN_MS;
  return validate.options(method, options, WAIT_RULES).withinMs ?? DEFAULT_WITHIN_MS;
}
