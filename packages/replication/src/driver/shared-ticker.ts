import type { Clock, Timer } from "@quorate/runtime";
import { startTicking } from "./start-ticking.ts";

type Tick = (elapsedMs: number, nowMs: number) => void;

/**
 * Ticks the groups of a process from one timer per step length. The messages that their ticks
 * produce then also share a write to each socket.
 */
export class SharedTicker {
  readonly #clock: Clock;
  readonly #byStep = new Map<number, { readonly ticks: Set<Tick>; readonly timer: Timer }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Same as `startTicking`, except that the first tick may come early. */
  start(stepMs: number, tick: Tick): Timer {
    const { ticks, timer } = this.#byStep.get(stepMs) ?? this.#startTimer(stepMs);
    ticks.add(tick);
    return {
      cancel: () => {
        if (!ticks.delete(tick) || ticks.size > 0) return;
        timer.cancel();
        this.#byStep.delete(stepMs);
      },
    };
  }

  #startTimer(stepMs: number): { readonly ticks: Set<Tick>; readonly timer: Timer } {
    const ticks = new Set<Tick>();
    const timer = startTicking(this.#clock, stepMs, (elapsedMs, nowMs) => {
      for (const tick of ticks) tick(elapsedMs, nowMs);
    });
    this.#byStep.set(stepMs, { ticks, timer });
    return { ticks, timer };
  }
}
