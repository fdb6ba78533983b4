import type { Clock } from "@quorate/runtime";

/** Calls that each wait for a condition, which `notify` re-evaluates. */
export class Waiters {
  readonly #clock: Clock;
  readonly #checks = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#checks.size;
  }

  notify(): void {
    for (const check of this.#checks) check();
  }

  /** Resolves once `holds` returns true, the deadline passes or `signal` aborts. */
  until(holds: () => boolean, deadlineMs: number, signal?: AbortSignal): Promise<void> {
    if (holds() || signal?.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const finish = (): void => {
        timer.cancel();
        this.#checks.delete(check);
        signal?.removeEventListener("abort", finish);
        resolve();
      };
      const check = (): void => {
        if (holds()) finish();
      };
      const timer = this.#clock.setTimer(deadlineMs - this.#clock.now(), finish);
      this.#checks.add(check);
      signal?.addEventListener("abort", finish);
    });
  }
}
