import type { InvokedWrite } from "./check-watched.ts";

/** Records requested writes with their call and return times, as input for `checkWatched`. */
export class WriteHistory {
  readonly #now: () => number;
  readonly #writes: InvokedWrite[] = [];
  readonly #rejected = new Set<number>();

  constructor(now: () => number) {
    this.#now = now;
  }

  /** All recorded writes except the rejected ones. */
  get writes(): readonly InvokedWrite[] {
    return this.#writes.filter((_, index) => !this.#rejected.has(index));
  }

  /** Records the start of a write and returns its index. The outcome is unknown until `settle`. */
  invoke(name: string): number {
    return this.#writes.push({ name, call: this.#now(), return: null }) - 1;
  }

  settle(write: number, isAcknowledged: boolean): void {
    if (!isAcknowledged) this.#rejected.add(write);
    this.#writes[write] = { ...this.#writes[write]!, return: this.#now() };
  }
}
