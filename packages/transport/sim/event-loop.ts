import { setImmediate as afterMicrotasks } from "node:timers/promises";
import type { Clock, Timer } from "@quorate/runtime";
import { MinHeap } from "@quorate/runtime/min-heap/internal";

/** The least time that a callback takes, so that a loop which spins lets time pass. */
const CALLBACK_MS = 0.02;

export type Callback = () => void;

interface Event {
  readonly atMs: number;
  readonly order: number;
  readonly run: () => Promise<void> | void;
}

/** Virtual time, and the events of all kernels and processes in order. */
export class World {
  nowMs = 0;
  events = 0;
  readonly #queue = new MinHeap<Event>((a, b) => (a.atMs - b.atMs || a.order - b.order) < 0);

  at(atMs: number, run: Event["run"]): void {
    this.#queue.push({ atMs: Math.max(atMs, this.nowMs), order: this.events++, run });
  }

  /** Runs for `ms`, or until `isDone` returns true. */
  async run(ms: number, isDone: () => boolean): Promise<void> {
    const endMs = this.nowMs + ms;
    this.at(endMs, () => {});
    while (this.nowMs < endMs && !isDone()) {
      const event = this.#queue.pop()!;
      this.nowMs = event.atMs;
      const running = event.run();
      if (running) await running;
    }
  }
}

/** A socket or a listener. */
export interface Handle {
  /** Yields the callbacks of one iteration of the loop. */
  poll(): Iterable<Callback>;
  /** Called when the process ends. After a power loss, its kernel tells nobody. */
  release(isPowerLoss: boolean): void;
}

/**
 * The event loop of one process, with the phases of Node.js: timers, I/O and immediates. A callback
 * that calls `work` runs ahead of the world's time, and the loop continues once the world is there.
 */
export class EventLoop implements Clock {
  readonly handles: Set<Handle> = new Set();
  readonly timers: Set<Timer> = new Set();
  longestIterationMs = 0;
  hasExited = false;
  readonly #world: World;
  readonly #due: Callback[] = [];
  readonly #immediates: Callback[] = [];
  #callbacks: Iterator<Callback> | undefined;
  #isWoken = false;
  #busyUntilMs = 0;
  #stalledMs = 0;

  constructor(world: World) {
    this.#world = world;
  }

  now(): number {
    return Math.max(this.#world.nowMs, this.#busyUntilMs);
  }

  wallTime(): number {
    return this.now();
  }

  /** Blocks the process. */
  work(ms: number): void {
    this.#busyUntilMs = this.now() + ms;
  }

  /** Blocks the process for a reason that the transport cannot prevent. */
  stall(ms: number): void {
    this.work(ms);
    this.#stalledMs += ms;
  }

  setTimer(delayMs: number, fire: Callback): Timer {
    const timer: Timer = { cancel: () => void this.timers.delete(timer) };
    this.timers.add(timer);
    this.#world.at(this.now() + Math.max(1, delayMs), () => {
      this.#due.push(() => this.timers.delete(timer) && fire());
      this.wake();
    });
    return timer;
  }

  setImmediate(callback: Callback): void {
    this.#immediates.push(callback);
    this.wake();
  }

  /** Asks for another iteration. */
  wake(): void {
    this.#isWoken = true;
    if (this.#callbacks) return;
    this.#callbacks = this.#iterate();
    this.#world.at(this.now(), () => this.#step());
  }

  exit(isPowerLoss: boolean): void {
    this.hasExited = true;
    for (const handle of this.handles) handle.release(isPowerLoss);
  }

  *#iterate(): Iterator<Callback> {
    while (this.#isWoken) {
      this.#isWoken = false;
      const startMs = this.now();
      this.#stalledMs = 0;
      yield* this.#due.splice(0);
      for (const handle of Array.from(this.handles)) yield* handle.poll();
      yield* this.#immediates.splice(0);
      const iterationMs = this.now() - startMs - this.#stalledMs;
      this.longestIterationMs = Math.max(this.longestIterationMs, iterationMs);
    }
    this.#callbacks = undefined;
  }

  async #step(): Promise<void> {
    if (this.hasExited) return;
    const next = this.#callbacks!.next();
    if (next.done) return;
    next.value();
    await afterMicrotasks();
    this.work(CALLBACK_MS);
    this.#world.at(this.now(), () => this.#step());
  }
}
