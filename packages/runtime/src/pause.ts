import { CLOCK, type Clock, DELAY } from "./clock.ts";
import { is, type Rule } from "./options/rules.ts";
import { validate } from "./runtime-error.ts";

/** The part of `AbortSignal` that `pause` needs. */
export interface Abortable {
  readonly aborted: boolean;
  addEventListener(type: "abort", listener: () => void): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

const SIGNALS: Rule = {
  expected: "an array of AbortSignals",
  accepts: (value) =>
    Array.isArray(value) && value.every((signal) => !signal || is.abortSignal.accepts(signal)),
};
const PROMISE = is.object("a promise", ["then"]);

/**
 * Resolves after `ms` milliseconds, when one of `signals` aborts, or when `until` settles, whichever
 * comes first. An abort does not reject; check the signal afterwards.
 *
 * @throws {RuntimeError} `invalid-option`, as a rejection.
 */
export function pause(
  clock: Clock,
  ms: number,
  signals: readonly (Abortable | undefined)[] = [],
  until?: Promise<unknown>,
): Promise<void> {
  return new Promise((resolve) => {
    validate.argument("clock", clock, CLOCK);
    validate.argument("ms", ms, DELAY);
    validate.argument("signals", signals, SIGNALS);
    if (until) validate.argument("until", until, PROMISE);
    const finish = (): void => {
      timer.cancel();
      for (const signal of signals) signal?.removeEventListener("abort", finish);
      resolve();
    };
    const timer = clock.setTimer(ms, finish);
    for (const signal of signals) signal?.addEventListener("abort", finish);
    void until?.then(finish, finish);
    if (signals.some((signal) => signal?.aborted)) finish();
  });
}
