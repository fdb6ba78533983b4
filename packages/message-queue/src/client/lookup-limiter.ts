import { isTransient, QueueError } from "../queue-error.ts";

/** Each lookup may decode a batch on the leader, so a burst of them would delay its other work. */
const MAX_RUNNING_LOOKUPS = 16;
const MAX_WAITING_LOOKUPS = 1_000_000;

/** Sends a client's lookups of single jobs a few at a time. */
export class LookupLimiter {
  /** A lookup starts when the previous one of its chain has ended. */
  readonly #chains: Promise<unknown>[] = [];
  #started = 0;
  #unfinished = 0;

  /** @throws {QueueError} `overloaded`; the error of an earlier lookup that got no response. */
  run<T>(lookUp: () => Promise<T>): Promise<T> {
    if (this.#unfinished >= MAX_WAITING_LOOKUPS)
      throw new QueueError("overloaded", `${MAX_WAITING_LOOKUPS} lookups of jobs are waiting`);
    this.#unfinished++;
    const at = this.#started++ % MAX_RUNNING_LOOKUPS;
    const result = (this.#chains[at] ?? Promise.resolve()).then(lookUp);
    const chain = result.then(
      () => {},
      // Otherwise, each waiting lookup would time out in turn.
      (error: unknown) => (isTransient(error) ? Promise.reject(error) : undefined),
    );
    const end = (): void => {
      this.#unfinished--;
      if (this.#chains[at] === chain) this.#chains[at] = Promise.resolve();
    };
    this.#chains[at] = chain;
    chain.then(end, end);
    return result;
  }
}
