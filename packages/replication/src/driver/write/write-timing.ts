import type { Clock } from "@quorate/runtime";
import type { WritePhases } from "@quorate/runtime/tracing";

/** Divides the time of one traced write into its phases. */
export class WriteTiming {
  readonly #phases: WritePhases;
  readonly #clock: Clock;
  #phaseStartMs: number;

  constructor(phases: WritePhases, clock: Clock) {
    this.#phases = phases;
    this.#clock = clock;
    this.#phaseStartMs = clock.now();
  }

  /**
   * Ends a phase, and starts the next. The time of a phase that is repeated adds up.
   *
   * @param runMs The part of the phase in which actions ran, which counts toward the next phase.
   */
  end(phase: keyof WritePhases, runMs = 0): void {
    const nowMs = this.#clock.now();
    const endMs = Math.max(this.#phaseStartMs, nowMs - runMs);
    this.#phases[phase] = (this.#phases[phase] ?? 0) + endMs - this.#phaseStartMs;
    this.#phaseStartMs = endMs;
  }
}
