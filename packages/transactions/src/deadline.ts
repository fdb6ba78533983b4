import type { Clock } from "@quorate/runtime";
import { TransactionsError } from "./transactions-error.ts";

/**
 * Runs one call to a participant or the decision store, and stops waiting at the deadline. The
 * call may still take effect later.
 *
 * @param callee Names the other side in the error message.
 * @throws {TransactionsError} `unavailable` at the deadline.
 */
export type Deadline = <T>(callee: string, call: () => Promise<T>) => Promise<T>;

export function deadlineOf(clock: Clock, timeoutMs: number): Deadline {
  return (callee, call) =>
    new Promise((resolve, reject) => {
      const pending = Promise.resolve(call());
      const timer = clock.setTimer(timeoutMs, () => {
        const message = `${callee} did not respond within ${timeoutMs} ms`;
        reject(new TransactionsError("unavailable", message));
      });
      pending.then(resolve, reject).finally(() => timer.cancel());
    });
}
