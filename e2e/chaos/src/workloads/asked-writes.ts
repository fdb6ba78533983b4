import type { AskedWrite } from "./check-watched.ts";

/** Records requested writes with their call and return times, as input for `checkWatched`. */
export class AskedWrites {
  readonly #now: () => number;
  readonly #writes: AskedWrite[] = [];
  readonly #refused = new Set<number>();

  constructor(now: () => number) {
    this.#now = now;
  }

  /** All recorded writes except the rejected ones. */
  get writes(): readonly AskedWrite[] {
    return this.#writes.filter((_, at) => !this.#refused.has(at));
  }

  /** Records the start of a write and returns its index. The outcome is unknown until `settle`. */
  asks(name: string): number {
    return this.#writes.push({ name, call: this.#now(), return: null }) - 1;
  }

  settle(write: number, isDone: boolean): void {
    if (!isDone) this.#refused.add(write);
    this.#writes[write] = { ...this.#writes[write]!, return: this.#now() };
  }
}
