import type { Clock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";

const WARNING_INTERVAL_MS = 60_000;

/**
 * Returns a function that reports failures of background work and never throws. Without a
 * listener, or if the listener fails, it emits a process warning at most once a minute.
 *
 * @param fieldsOf Identifies the failed work in the log.
 */
export function failureReporter<Details extends readonly unknown[] = []>(
  listener: ((error: Error, ...details: Details) => unknown) | undefined,
  clock: Clock,
  fieldsOf?: (...details: Details) => object,
): (thrown: unknown, ...details: Details) => void {
  let warnedMs = -Infinity;
  const warn = (message: string, err: unknown, details: Details): void => {
    if (clock.now() - warnedMs < WARNING_INTERVAL_MS) return;
    warnedMs = clock.now();
    emitWarning("QUORATE_TRANSACTIONS_ERROR", message.replaceAll(/\p{Cc}/gu, " "), {
      ...fieldsOf?.(...details),
      err,
    });
  };
  return (thrown, ...details) => {
    if (!listener) return warn(`background work failed: ${messageOf(thrown)}`, thrown, details);
    const error =
      thrown instanceof Error ? thrown : new Error(messageOf(thrown), { cause: thrown });
    const notify = async (): Promise<unknown> => listener(error, ...details);
    notify().catch((failure: unknown) =>
      warn(`onFailure threw: ${messageOf(failure)}`, failure, details),
    );
  };
}
