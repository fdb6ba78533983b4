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

  /** Ends a phase, and starts the next. The time of a phase that is repeated adds up. */
  end(phase: keyof WritePhases): void {
    const nowMs = this.#clock.now();
    this.#phases[phase] = (this.#phases[phase] ?? 0) + nowMs - this.#phaseStartMs;
    this.#phaseStartMs = nowMs;
  }
}
