import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { encodeValue } from "../stored-value.ts";
import { TransactionsError, validate } from "../transactions-error.ts";
import type { SagaEnvironment } from "./saga-environment.ts";
import { describeSaga, type EndRecord, SagaJournal } from "./saga-journal.ts";
import type { SagaMetrics } from "./saga-meter.ts";
import { SagaRunner } from "./saga-runner.ts";
import { keyPart, MAX_ID_BYTES, type NamedStep, type SagaSteps } from "./saga-steps.ts";
import { withUnstored } from "./step-calls.ts";

/**
 * How a saga ended.
 *
 * - `finished`: every step has succeeded.
 * - `undone`: `step` failed with the message `reason`. It and the steps before it are compensated.
 *   `code` is that of the error, if it is a string of up to 200 characters. It is not enumerable.
 */
export type SagaOutcome<Results> =
  | { readonly kind: "finished"; readonly results: Results }
  | {
      readonly kind: "undone";
      readonly step: string;
      readonly reason: string;
      readonly code?: string;
    };

/** Options for `Saga.run` and `Transactions.resolveSaga`. */
export interface SagaRunOptions {
  /**
   * Stops the work in this call, and releases the saga's claim once the step in flight has ended.
   * The saga stays open, and recovery or the next `run` resumes it.
   */
  readonly signal?: AbortSignal | undefined;
}

export const SAGA_RUN_OPTIONS: OptionRules<SagaRunOptions> = { signal: is.abortSignal };
const ID = keyPart(MAX_ID_BYTES);

/**
 * A sequence of steps that each take effect immediately, and are compensated if a later one fails.
 * `Transactions.saga` defines one.
 */
export class Saga<Input, Results> {
  readonly #name: string;
  readonly #definition: readonly NamedStep[];
  readonly #environment: SagaEnvironment;

  /** @internal */
  constructor(name: string, steps: SagaSteps<Input>, environment: SagaEnvironment) {
    this.#name = name;
    this.#definition = steps.all;
    this.#environment = environment;
  }

  /**
   * Runs the saga to its end. If `id` was used before, it resumes that saga, waits for the process
   * that is running it, or returns its outcome. The input must then equal the first one, or be
   * `undefined`.
   *
   * @param id Up to 512 bytes.
   * @throws {TransactionsError} `invalid-option` for a bad ID, or an input that cannot be stored or
   * differs from the first one; `saga-stuck`; `saga-abandoned`; `unavailable` if the decision store
   * fails for 15 minutes, or if anything would have to be retried after `stop()`.
   * @throws The reason of `signal`, or an error of the store that a retry cannot fix.
   */
  async run(id: string, input: Input, options?: SagaRunOptions): Promise<SagaOutcome<Results>> {
    const { signal } = validate.options("Saga.run", options, SAGA_RUN_OPTIONS);
    const ref = { saga: this.#name, id: toSagaId(id) };
    validate.argument("a saga's ID", ref.id, ID);
    const name = `the input of the saga ${this.#name}`;
    const stored = input === undefined ? undefined : encodeValue(input, name);
    signal?.throwIfAborted();
    const environment = this.#environment;
    const journal = new SagaJournal(
      ref,
      environment.retryingStore(() => signal),
    );
    const runner = new SagaRunner(environment, this.#definition, journal, { signal });
    const outcome = outcomeOf(await environment.track(runner.run(stored)));
    if (outcome.kind !== "abandoned") return outcome as SagaOutcome<Results>;
    const message = `${describeSaga(ref)} was abandoned by an operator`;
    throw new TransactionsError("saga-abandoned", `${message}, and was not compensated`);
  }

  /** Returns this saga's part of `Transactions.metrics`. */
  metrics(): SagaMetrics {
    return this.#environment.meterOf(this.#name).metrics();
  }
}

/** Returns the public part of an end record. */
export function outcomeOf(end: EndRecord): SagaOutcome<unknown> | { readonly kind: "abandoned" } {
  if (end.kind === "finished") {
    return { kind: "finished", results: withUnstored(end.results, end.unstored) };
  }
  if (end.kind === "abandoned") return { kind: "abandoned" };
  const undone = { kind: "undone", step: end.step, reason: end.reason } as const;
  // Not enumerable, because programs compare and serialize outcomes.
  return end.code === undefined
    ? undone
    : Object.defineProperty(undone, "code", { value: end.code });
}

/** JavaScript callers also pass numbers, and objects with a `toString` such as an ObjectId. */
function toSagaId(id: unknown): string {
  const isNumber = typeof id === "bigint" || Number.isFinite(id);
  const isPrintable =
    is.object("", ["toString"]).accepts(id) && !/^\[object \w+\]$/.test(String(id));
  return (isNumber || isPrintable ? String(id) : id) as string;
}
