// Checks the runs of jobs as their handlers see them: exclusion, order and delays.
import type { Clock } from "@quorate/runtime";
import type { SimulatedNode, SwarmContext } from "@quorate/simulation";
import assert from "node:assert/strict";
import { DUE_AT_HEADER } from "../src/client/messages.ts";
import type { Job } from "../src/index.ts";

/** A handler that has started, and whose signal has not aborted. */
interface Run {
  readonly job: Job<number>;
  readonly worker: SimulatedNode;
  /** A frozen process cannot abort its jobs in time. */
  wasFrozen: boolean;
}

/** A node's clock may run this much faster than the publisher's. */
const MAX_CLOCK_RATE = 1.25;
const ROUNDING_MS = 5;

export class JobRuns {
  /** The clocks of the queue's nodes, by name. */
  readonly clocks: Map<string, Clock> = new Map();
  readonly #context: Pick<SwarmContext<unknown>, "world" | "swarm">;
  readonly #isOrdered: boolean;
  readonly #runs = new Set<Run>();
  /** The highest offset that has started without a delay, by partition and key. */
  readonly #lastOffsets = new Map<string, number>();

  constructor(context: Pick<SwarmContext<unknown>, "world" | "swarm">, isOrdered: boolean) {
    this.#context = context;
    this.#isOrdered = isOrdered;
  }

  /** Checks a run that starts now, and returns a function that ends it. */
  start(job: Job<number>, worker: SimulatedNode, delay: Delay): () => void {
    if (!this.#hasFault("clock-rate")) this.#checkExclusion(job, worker);
    if (DUE_AT_HEADER in job.headers) this.#checkDelay(job, delay);
    else if (this.#isOrdered && job.key !== undefined) this.#checkOrder(job);
    const run = { job, worker, wasFrozen: false };
    const end = (): void => void this.#runs.delete(run);
    this.#runs.add(run);
    job.signal.addEventListener("abort", end);
    return end;
  }

  onFrozen(worker: SimulatedNode): void {
    for (const run of this.#runs) if (run.worker === worker) run.wasFrozen = true;
  }

  /** Call it when a worker's process has ended. */
  onEnded(worker: SimulatedNode): void {
    for (const run of this.#runs) if (run.worker === worker) this.#runs.delete(run);
  }

  #checkExclusion({ value, key }: Job<number>, worker: SimulatedNode): void {
    for (const { job, worker: other, wasFrozen } of this.#runs) {
      if (wasFrozen || other.state === "down") continue;
      assert(job.value !== value, `job ${value} runs twice at the same time`);
      if (key === undefined || job.key !== key || (other === worker && !this.#isOrdered)) continue;
      assert.fail(`jobs ${job.value} and ${value} of the key ${key} overlap`);
    }
  }

  #checkOrder({ value, key, partition, offset }: Job<number>): void {
    const lane = `${partition} ${key}`;
    const last = this.#lastOffsets.get(lane) ?? 0;
    assert(
      offset >= last,
      `job ${value} at offset ${offset} starts after offset ${last} of its key`,
    );
    this.#lastOffsets.set(lane, offset);
  }

  #checkDelay({ value, headers }: Job<number>, { publishedAtMs, delayMs }: Delay): void {
    if (this.#hasFault("clock-jump")) return;
    const waitedMs = this.#context.world.clock.now() - publishedAtMs;
    const dueAtMs = Number(headers[DUE_AT_HEADER]) - ROUNDING_MS;
    const isDue = [...this.clocks.values()].some((clock) => clock.wallTime() >= dueAtMs);
    assert(isDue || waitedMs * MAX_CLOCK_RATE >= delayMs, `job ${value} starts before it is due`);
  }

  #hasFault(kind: string): boolean {
    return this.#context.swarm.plan.some(({ fault }) => fault.kind === kind);
  }
}

interface Delay {
  readonly publishedAtMs: number;
  readonly delayMs: number;
}
