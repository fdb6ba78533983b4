import type { Current, Decision, Operation } from "../core/operation.ts";
import type { RegisterOutcome } from "../core/outcome.ts";

/** An operation that a caller is waiting for. */
export class Call<R> implements Operation<R> {
  readonly key: string;
  readonly kind: Operation["kind"];
  deadlineMs: number;
  readonly #decide: (current: Current) => Decision<R>;
  readonly #signal: AbortSignal | undefined;
  #resolve!: (outcome: RegisterOutcome<R>) => void;
  #reject!: (reason: unknown) => void;
  #thrown: { readonly error: unknown } | undefined;
  #onAbort: (() => void) | undefined;

  constructor(
    key: string,
    kind: Operation["kind"],
    decide: (current: Current) => Decision<R>,
    deadlineMs: number,
    signal: AbortSignal | undefined,
  ) {
    this.key = key;
    this.kind = kind;
    this.#decide = decide;
    this.deadlineMs = deadlineMs;
    this.#signal = signal;
  }

  /** Returns the outcome's promise. Calls `abort` if the caller's signal aborts first. */
  outcome(abort: () => void): Promise<RegisterOutcome<R>> {
    if (this.#signal) {
      this.#onAbort = abort;
      this.#signal.addEventListener("abort", abort, { once: true });
    }
    return new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  /** An exception from the caller's function fails this call only, and does not stop the node. */
  decide(current: Current): Decision<R> {
    this.#thrown = undefined;
    try {
      return this.#decide(current);
    } catch (error) {
      this.#thrown = { error };
      return { kind: "refuse", outcome: { kind: "rejected", reason: "aborted" } };
    }
  }

  settle(outcome: RegisterOutcome<R>): void {
    if (this.#onAbort) this.#signal!.removeEventListener("abort", this.#onAbort);
    if (this.#thrown && outcome.kind === "rejected") this.#reject(this.#thrown.error);
    else this.#resolve(outcome);
  }
}
