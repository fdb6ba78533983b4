import type { Random } from "@quorate/runtime";
import type { Trace } from "../trace/trace.ts";
import type { CheckedNetworkOptions } from "./network-options.ts";

/**
 * Maximum queueing delay on a throttled link. Without it, a few seconds of traffic could delay the
 * link for minutes after it recovers, which real networks do not do.
 */
const MAX_QUEUE_MS = 10_000;

/**
 * The current faults of the link from one node to another. Outlives the connections that use it.
 */
export class Direction {
  readonly from: string;
  readonly to: string;
  readonly trace: Trace;
  readonly random: Random;
  readonly #options: () => CheckedNetworkOptions;
  /** Whether the link delivers nothing. */
  blocked = false;
  /** Nothing arrives before this time. */
  cloggedUntilMs = 0;
  /** The bandwidth limit, or `undefined` for none. */
  bytesPerSecond: number | undefined;
  /** Whether loss, duplication and reordering are disabled, regardless of the options. */
  isCalm = false;
  /** Called after the link is blocked, unblocked, clogged or restored. */
  onChange: () => void = () => {};
  #freeAtMs = 0;

  constructor(
    from: string,
    to: string,
    options: () => CheckedNetworkOptions,
    random: Random,
    trace: Trace,
  ) {
    this.from = from;
    this.to = to;
    this.#options = options;
    this.random = random;
    this.trace = trace;
  }

  /** The link from a node to itself has no faults. */
  get isLoopback(): boolean {
    return this.from === this.to;
  }

  get options(): CheckedNetworkOptions {
    return this.#options();
  }

  happens(probability: number): boolean {
    return probability > 0 && !this.isLoopback && !this.isCalm && this.random.next() < probability;
  }

  /** The time for which `bytes` occupy the link. */
  transferMs(bytes: number): number {
    return (1_000 * bytes) / this.#bandwidth;
  }

  get #bandwidth(): number {
    return Math.min(this.bytesPerSecond ?? Infinity, this.options.bytesPerSecond);
  }

  /** The arrival time of a frame of `bytes` sent now, ignoring clogs and partitions. */
  arrivalMs(nowMs: number, bytes: number): number {
    if (this.isLoopback) return nowMs;
    let departsAtMs = nowMs;
    if (this.#bandwidth < Infinity) {
      const freeAtMs = Math.max(nowMs, this.#freeAtMs) + this.transferMs(bytes);
      departsAtMs = Math.min(freeAtMs, nowMs + MAX_QUEUE_MS);
      this.#freeAtMs = departsAtMs;
    }
    const { min, mean, max } = this.options.latencyMs;
    const above = mean > min ? -(mean - min) * Math.log(1 - this.random.next()) : 0;
    return departsAtMs + Math.min(max, min + above);
  }
}
