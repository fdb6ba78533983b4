import type { Clock } from "@quorate/runtime";

/** Time after which synchronous work pauses, so that checkpoints and `stop()` get their turn. */
const SLICE_MS = 50;

/** The deadline for a subtask's current piece of work. Without a clock, time stands still. */
export class TimeSlice {
  endMs: number = Infinity;
  readonly #clock: Pick<Clock, "now"> | undefined;

  constructor(clock: Pick<Clock, "now"> | undefined) {
    this.#clock = clock;
  }

  now(): number {
    return this.#clock?.now() ?? 0;
  }

  start(): void {
    this.endMs = this.now() + SLICE_MS;
  }
}
