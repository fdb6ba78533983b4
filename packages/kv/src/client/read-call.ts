import type { CommandResult } from "../operation-result.ts";
import { Abandoned } from "./attempts.ts";
import type { Caller } from "./call.ts";
import type { CallLimits } from "./call-limits.ts";
import { rejectedReadError, abandonedReadError } from "./read-task.ts";

/** Extracts the caller's value from a read result. */
export type ResultPicker<T> = (result: CommandResult) => T;

/** Settles the promise of a read. It avoids chained promises, which cost more than the read. */
export class ReadCall<T> implements Caller<CommandResult> {
  readonly #limits: CallLimits;
  readonly #signal: AbortSignal | undefined;
  readonly #pick: ResultPicker<T>;
  readonly #resolve: (value: T) => void;
  readonly #reject: (error: unknown) => void;

  constructor(
    limits: CallLimits,
    signal: AbortSignal | undefined,
    pick: ResultPicker<T>,
    resolve: (value: T) => void,
    reject: (error: unknown) => void,
  ) {
    this.#limits = limits;
    this.#signal = signal;
    this.#pick = pick;
    this.#resolve = resolve;
    this.#reject = reject;
  }

  ended(result: CommandResult | Abandoned): void {
    this.#limits.leave();
    try {
      this.#resolve(this.#pick(unwrapRead(result, this.#signal)));
    } catch (error) {
      this.#reject(error);
    }
  }

  failed(error: unknown): void {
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
