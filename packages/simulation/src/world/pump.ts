import { SimulationError, toFailure } from "../simulation-error.ts";
import type { Scheduler } from "./scheduler.ts";
import { tickCounter, uncountedNextTick } from "./tick-counter.ts";

/** The real event loop gets a turn after this many events, for progress bars and Ctrl-C. */
const EVENTS_PER_TURN = 1_000;
/** Limits the wait for ticks after one event, because a loop of ticks may be polling for the next. */
const MAX_TICK_ROUNDS = 10_000;

/** A condition that a caller is waiting for. The pump runs while there is at least one. */
interface Goal {
  readonly isReached: () => boolean;
  readonly untilMs: number;
  readonly reached: () => void;
  readonly missed: () => void;
  readonly failed: (error: unknown) => void;
}

/** Hooks through which the pump controls the determinism guard. */
export interface GuardHooks {
  /** Called when the pump starts running. */
  readonly begin: () => void;
  /** Called before simulated code runs. */
  readonly enter: () => void;
  /** Called before code outside the simulation can run. */
  readonly leave: () => void;
  /** Called when the pump stops running. */
  readonly end: () => void;
}

/**
 * Runs events one at a time, and drains all promise callbacks caused by an event before the next.
 *
 * A `process.nextTick` callback scheduled from a microtask runs once the microtask queue is empty,
 * however long its promise chains are. `setImmediate` would also work, at twice the cost. If the
 * program has scheduled ticks of its own, the pump waits again until it schedules no more.
 */
export class Pump {
  readonly #scheduler: Scheduler;
  readonly #guard: GuardHooks;
  readonly #maxEventsPerInstant: number;
  readonly #goals = new Set<Goal>();
  #running = false;
  #inside = false;
  #events = 0;
  #eventsThisInstant = 0;
  /** Calls of `process.nextTick` up to the last check. Without a new one, no tick is pending. */
  #ticksSeen = 0;
  #tickRounds = 0;
  /** The pump's next action, which runs once no microtask or tick is pending. */
  #next: () => void = () => {};
  #failure: unknown;

  constructor(scheduler: Scheduler, guard: GuardHooks, maxEventsPerInstant: number) {
    this.#scheduler = scheduler;
    this.#guard = guard;
    this.#maxEventsPerInstant = maxEventsPerInstant;
  }

  /** The number of events run so far. */
  get events(): number {
    return this.#events;
  }

  /** Whether the calling code was invoked by the simulation. */
  get isInside(): boolean {
    return this.#inside;
  }

  /** The error that ended the simulation, if any. */
  get failure(): unknown {
    return this.#failure;
  }

  /**
   * Calls simulated code on behalf of the test, such as a program's startup. The guard applies to
   * the call and to the promise callbacks that follow it, but not to the rest of the caller.
   */
  callGuarded<T>(callback: () => T): T {
    if (this.#inside) return callback();
    const guard = this.#guard;
    guard.begin();
    queueMicrotask(() => {
      guard.enter();
      uncountedNextTick(() => {
        guard.leave();
        guard.end();
      });
    });
    guard.enter();
    try {
      return callback();
    } finally {
      guard.leave();
    }
  }

  /** Rejects all current and future goals with `error`. Only the first failure is kept. */
  fail(error: unknown): void {
    this.#failure ??= toFailure(error);
  }

  /**
   * Runs events until `isReached` returns true or the time is `untilMs`, and resolves to whether
   * the goal was reached. `isReached` is called after each event and must not throw.
   */
  run(isReached: () => boolean, untilMs: number): Promise<boolean> {
    return new Promise((resolve, reject) => {
      this.#goals.add({
        isReached,
        untilMs,
        reached: () => resolve(true),
        missed: () => resolve(false),
        failed: reject,
      });
      if (this.#running) return;
      this.#running = true;
      tickCounter.begin();
      this.#guard.begin();
      this.#afterMicrotasks(this.#resume);
    });
  }

  /** Rejects all current and future goals with `disposed`. */
  stop(): void {
    this.fail(new SimulationError("disposed", "the simulation has ended"));
  }

  /** Resumes the callers whose goals have finished, outside the guard. */
  readonly #yieldToCallers = (): void => {
    this.#leave();
    this.#eventsThisInstant = 0;
    this.#settleGoals();
    this.#afterMicrotasks(this.#resume);
  };

  readonly #resume = (): void => {
    if (this.#goals.size === 0) {
      this.#running = false;
      this.#guard.end();
      tickCounter.end();
      return;
    }
    if (this.#hasSettled()) return this.#yieldToCallers();
    this.#enter();
    this.#step();
  };

  readonly #step = (): void => {
    const next = this.#scheduler.nextAtMs() ?? Infinity;
    const goalMs = this.#earliestGoal();
    if (next > goalMs) {
      this.#scheduler.moveTo(goalMs);
    } else if (this.#isStalled(next)) {
      this.fail(this.#stalledError());
    } else {
      this.#events++;
      try {
        this.#scheduler.step();
      } catch (error) {
        this.fail(error);
      }
      if (this.#events % EVENTS_PER_TURN === 0) return this.#pauseForEventLoop();
    }
    this.#afterMicrotasks(this.#afterEvent);
  };

  readonly #afterEvent = (): void => {
    if (this.#hasSettled()) this.#yieldToCallers();
    else this.#step();
  };

  /** Counts an event due at `atMs` against the limit for that instant. */
  #isStalled(atMs: number): boolean {
    if (atMs > this.#scheduler.now()) this.#eventsThisInstant = 0;
    return ++this.#eventsThisInstant > this.#maxEventsPerInstant;
  }

  #stalledError(): SimulationError {
    return new SimulationError(
      "stalled",
      `simulated time is stuck at ${this.#scheduler.now()} ms after ` +
        `${this.#maxEventsPerInstant} events; look for a retry loop with no delay, ` +
        "or raise maxEventsPerInstant",
    );
  }

  #pauseForEventLoop(): void {
    this.#afterMicrotasks(() => {
      this.#leave();
      setRealImmediate(this.#resume);
    });
  }

  #enter(): void {
    this.#inside = true;
    this.#guard.enter();
  }

  #leave(): void {
    if (!this.#inside) return;
    this.#inside = false;
    this.#guard.leave();
  }

  #afterMicrotasks(next: () => void): void {
    this.#next = next;
    this.#tickRounds = 0;
    queueMicrotask(this.#scheduleTick);
  }

  readonly #scheduleTick = (): void => uncountedNextTick(this.#onTick);

  readonly #onTick = (): void => {
    const ticks = tickCounter.read();
    const isDrained = ticks === this.#ticksSeen;
    this.#ticksSeen = ticks;
    if (isDrained || ++this.#tickRounds > MAX_TICK_ROUNDS) this.#next();
    else queueMicrotask(this.#scheduleTick);
  };

  #hasSettled(): boolean {
    if (this.#failure !== undefined) return true;
    for (const goal of this.#goals) if (this.#hasFinished(goal)) return true;
    return false;
  }

  #settleGoals(): void {
    for (const goal of this.#goals) {
      if (this.#failure !== undefined) goal.failed(this.#failure);
      else if (goal.isReached()) goal.reached();
      else if (this.#hasFinished(goal)) goal.missed();
      else continue;
      this.#goals.delete(goal);
    }
  }

  #hasFinished(goal: Goal): boolean {
    const next = this.#scheduler.nextAtMs() ?? Infinity;
    const isTimeUp = this.#scheduler.now() >= goal.untilMs && next > goal.untilMs;
    const wouldWaitForever = next === Infinity && goal.untilMs === Infinity;
    return isTimeUp || wouldWaitForever || goal.isReached();
  }

  #earliestGoal(): number {
    let earliest = Infinity;
    for (const { untilMs } of this.#goals) earliest = Math.min(earliest, untilMs);
    return earliest;
  }
}

/** Captured before the guard replaces it. */
const setRealImmediate = setImmediate;
