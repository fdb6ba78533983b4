import type { CommandResult } from "../operation-result.ts";
import { Abandoned, type CallDeadline } from "./attempts.ts";
import type { Caller } from "./call.ts";
import type { CallLimits } from "./call-limits.ts";
import { rejectedReadError, abandonedReadError } from "./read-task.ts";

/** Extracts the caller's value from a read result. */
export type ResultPicker<T> = (result: CommandResult) => T;

/** Settles the promise of a read. It avoids chained promises, which cost more than the read. */
export class ReadCall<T> implements Caller<CommandResult> {
  readonly #limits: CallLimits;
  readonly #deadline: CallDeadline;
  readonly #pick: ResultPicker<T>;
  readonly #resolve: (value: T) => void;
  readonly #reject: (error: unknown) => void;

  constructor(
    limits: CallLimits,
    deadline: CallDeadline,
    pick: ResultPicker<T>,
    resolve: (value: T) => void,
    reject: (error: unknown) => void,
  ) {
    this.#limits = limits;
    this.#deadline = deadline;
    this.#pick = pick;
    this.#resolve = resolve;
    this.#reject = reject;
  }

  ended(result: CommandResult | Abandoned): void {
    this.#limits.counters.read.record(this.#limits.elapsedMs(this.#deadline));
    this.#limits.leave();
    try {
      this.#resolve(this.#pick(unwrapRead(result, this.#deadline.signal)));
    } catch (error) {
      if (!this.#deadline.signal?.aborted) this.#limits.counters.failedReads++;
      this.#reject(error);
    }
  }

  failed(error: unknown): void {
    this.#limits.counters.failedReads++;
    this.#limits.leave();
    this.#reject(error);
  }
}

/** Returns the result of a read, or throws its failure. */
export function unwrapRead(
  read: CommandResult | Abandoned,
  signal: AbortSignal | undefined,
): CommandResult {
  if (read instanceof Abandoned) throw abandonedReadError(read, signal);
  if (read.kind === "refused") throw rejectedReadError(read);
  return read;
}
