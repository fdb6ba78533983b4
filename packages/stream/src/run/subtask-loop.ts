import { setImmediate } from "node:timers";
import { type Clock, pause } from "@quorate/runtime";
import type { Graph } from "../graph/graph.ts";
import type { SubtaskMetrics } from "./metrics.ts";
import { Subtask, type SubtaskOptions } from "./subtask.ts";
import type { SubtaskEvents, SubtaskHandle } from "./subtask-handle.ts";

/** The loop yields to the event loop after this many steps or this much time. */
const YIELD_STEPS = 32;
const YIELD_MS = 2;
/**
 * Time spent encoding changed rows between two steps; the current piece is always finished. A
 * shorter time costs more in total, because rows that are used in between must be copied first.
 */
const ENCODE_MS = 4;
/** Longest time that records are buffered for other subtasks. */
const LINGER_MS = 5;
/** Timeout for each stage of closing: the current step, the sources and the sinks. */
const CLOSE_MS = 5_000;
/** First poll delay while waiting for slower subtasks. It doubles, up to `tickMs`. */
const DRIFT_POLL_MS = 1;

export interface LoopOptions extends Omit<SubtaskOptions, "nowMs" | "onReady"> {
  readonly clock: Clock;
  readonly tickMs: number;
  /** Yields to other work on this thread. @default one turn of the event loop */
  readonly giveWay?: () => Promise<void>;
}

/** Runs a subtask in this thread, one step at a time, and sleeps when it has no work. */
export class SubtaskLoop implements SubtaskHandle {
  readonly subtask: Subtask;
  readonly #clock: Clock;
  readonly #tickMs: number;
  readonly #giveWay: () => Promise<void>;
  readonly #events: SubtaskEvents;
  readonly #commits: Commit[] = [];
  #isClosed = false;
  #isEnded = false;
  #isDeferring = false;
  #wake: (() => void) | undefined;
  /** Whether `wake` was called during this step. The loop must then not sleep after it. */
  #isAwake = false;
  #running: Promise<void> = Promise.resolve();
  readonly #startedAtMs: number;
  /** Time spent under backpressure, including waits for sinks. */
  #heldMs = 0;
  #idleMs = 0;
  #yieldedAtMs = 0;
  #flushedAtMs = 0;
  #steps = 0;
  #driftPollMs = DRIFT_POLL_MS;

  /** @throws {StreamError} `invalid-graph`, `incompatible-state` */
  constructor(graph: Graph, options: LoopOptions, events: SubtaskEvents) {
    const { clock, tickMs, giveWay = nextTurn } = options;
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#giveWay = giveWay;
    this.#events = events;
    this.#startedAtMs = clock.now();
    const nowMs = clock.wallTime();
    this.subtask = new Subtask(graph, { ...options, nowMs, onReady: () => this.wake() });
  }

  async start(): Promise<void> {
    await this.open();
    this.run();
  }

  /** Opens sinks and sources. */
  async open(): Promise<void> {
    await this.subtask.open();
  }

  /** Starts processing. Call it after `open`. */
  run(): void {
    this.#running = this.#run();
  }

  barrier(id: number, isFinal: boolean): void {
    this.subtask.barrier(id, isFinal);
    this.wake();
  }

  commit(id: number): Promise<void> {
    return new Promise((resolve) => {
      this.#commits.push({ id, resolve });
      this.wake();
    });
  }

  async metrics(): Promise<SubtaskMetrics> {
    return {
      operators: this.subtask.job.counts(),
      retainedBytes: this.subtask.retainedBytes,
      heldMs: this.#heldMs,
      idleMs: this.#idleMs,
      totalMs: this.#clock.now() - this.#startedAtMs,
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.wake();
    // A sink that never responds must not block the next attempt.
    await pause(this.#clock, CLOSE_MS, [], this.#running);
    await this.subtask.close((closing) => pause(this.#clock, CLOSE_MS, [], closing));
  }

  /** Wakes the loop, for example when a batch or a credit arrives from another subtask. */
  wake(): void {
    this.#isAwake = true;
    this.#wake?.();
  }

  async #run(): Promise<void> {
    try {
      while (!this.#isClosed) await this.#step();
    } catch (error) {
      if (this.#isClosed) return;
      this.#isClosed = true;
      this.#events.onFailed(error);
    }
  }

  async #step(): Promise<void> {
    this.#isAwake = false;
    const commit = this.#commits.shift();
    if (commit) {
      await this.#waitForSinks(this.subtask.commit(commit.id));
      commit.resolve();
    }
    const isWorking = await this.#work();
    const isBusy = this.#encode() || isWorking;
    if (this.#isDeferring !== this.subtask.defersCheckpoints) {
      this.#isDeferring = !this.#isDeferring;
      this.#events.onDeferring?.(this.#isDeferring);
    }
    if (this.subtask.takeCheckpointRequest()) this.#events.onNeedsCheckpoint?.();
    const part = this.subtask.takePart();
    if (part) this.#events.onPart(part);
    if (!this.#isEnded && this.subtask.isEnded) {
      this.#isEnded = true;
      this.#events.onEnded();
    }
    const nowMs = this.#clock.now();
    if (!isBusy || nowMs - this.#flushedAtMs >= LINGER_MS) {
      for (const output of this.subtask.job.outputs) output.flush();
      this.#flushedAtMs = nowMs;
    }
    if (!isBusy) await this.#wait(nowMs);
    else await this.#yield(nowMs);
    if (isBusy) this.#driftPollMs = DRIFT_POLL_MS;
  }

  async #work(): Promise<boolean> {
    const { subtask } = this;
    const { isWriteDue } = subtask;
    if (isWriteDue) await this.#waitForSinks(subtask.drain());
    subtask.tick(this.#clock.wallTime());
    return subtask.workOn() || isWriteDue;
  }

  async #waitForSinks(work: Promise<unknown>): Promise<void> {
    const beforeMs = this.#clock.now();
    await work;
    const heldMs = this.#clock.now() - beforeMs;
    this.#heldMs += heldMs;
    this.subtask.notRead(heldMs);
  }

  /** Encodes for up to `ENCODE_MS`, and returns whether there was anything to encode. */
  #encode(): boolean {
    const startedAtMs = this.#clock.now();
    if (!this.subtask.encode()) return false;
    while (this.#clock.now() - startedAtMs < ENCODE_MS && this.subtask.encode());
    return true;
  }

  /** Sleeps until `wake` is called or the next tick is due. */
  async #wait(sinceMs: number): Promise<void> {
    if (this.#isAwake || this.#isClosed) return;
    const { isHeld, isAhead } = this.subtask;
    const delayMs = isAhead ? Math.min(this.#tickMs, this.#driftPollMs) : this.#tickMs;
    this.#driftPollMs *= 2;
    await new Promise<void>((resolve) => {
      const timer = this.#clock.setTimer(delayMs, resolve);
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
    this.#wake = undefined;
    const waitedMs = this.#clock.now() - sinceMs;
    if (isHeld) this.#heldMs += waitedMs;
    else this.#idleMs += waitedMs;
  }

  async #yield(nowMs: number): Promise<void> {
    if (++this.#steps < YIELD_STEPS && nowMs - this.#yieldedAtMs < YIELD_MS) return;
    this.#steps = 0;
    await this.#giveWay();
    this.#yieldedAtMs = this.#clock.now();
  }
}

interface Commit {
  readonly id: number;
  readonly resolve: () => void;
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
