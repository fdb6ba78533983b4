import { type Context, context } from "@opentelemetry/api";
import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";

/** Keeps the exceptions of the recorder and the SDK away from the work that they observe. */
export class FaultBarrier {
  readonly #operation: string;
  #hasWarned = false;

  constructor(operation: string) {
    this.#operation = operation;
  }

  /** Wraps a channel's subscriber, whose exception Node.js would rethrow as uncaught. */
  guard(listener: (message: never) => void): (message: unknown) => void {
    return (message) => {
      try {
        listener(message as never);
      } catch (error) {
        this.#warn(error);
      }
    };
  }

  /** Runs `work` once and passes on its outcome, even if the context manager throws. */
  runIn<T>(entered: Context, work: () => T): T {
    let outcome: { value: T } | { error: unknown } | undefined;
    try {
      context.with(entered, () => {
        try {
          outcome = { value: work() };
        } catch (error) {
          outcome = { error };
        }
      });
    } catch (error) {
      this.#warn(error);
    }
    if (!outcome) return work();
    if ("error" in outcome) throw outcome.error;
    return outcome.value;
  }

  #warn(err: unknown): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const operation = this.#operation;
    const message = `could not record ${operation}, so its telemetry is incomplete; check the OpenTelemetry SDK's plugins: ${messageOf(err)}`;
    emitWarning("QUORATE_TELEMETRY", message, { operation, err });
  }
}
