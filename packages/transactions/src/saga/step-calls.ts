/** Calls the application's steps and compensations, and converts values on the way in and out. */
import { withTimeout } from "@quorate/runtime";
import { describeValue, messageOf } from "@quorate/runtime/options/internal";
import { decodeValue, encodeValue } from "../stored-value.ts";
import { TransactionsError } from "../transactions-error.ts";
import type { LazySignal, SagaEnvironment } from "./saga-environment.ts";
import type { SagaRef } from "./saga-journal.ts";
import type { StoredResult } from "./saga-progress.ts";
import { hasCompensation, type NamedStep, type SagaContext } from "./saga-steps.ts";

/** How one call of `run` ended. `pending` is a call that is still running after its timeout. */
export type StepAttempt =
  | { readonly result: StoredResult }
  | { readonly error: unknown; readonly pending?: Promise<StoredResult | undefined> };

type Results = ReadonlyMap<string, StoredResult>;

interface Values {
  readonly input: unknown;
  readonly results: Readonly<Record<string, unknown>>;
}

/** The calls of one saga. */
export class StepCalls {
  readonly #environment: SagaEnvironment;
  readonly #ref: SagaRef;
  readonly #input: string;
  readonly #keyPrefix: string;
  /** The number of calls so far, by step. */
  readonly #attempts = { run: new Map<string, number>(), compensate: new Map<string, number>() };

  /**
   * @param input The saga's input in its stored form.
   * @param keyPrefix The part of an idempotency key that precedes the step's name.
   */
  constructor(environment: SagaEnvironment, ref: SagaRef, input: string, keyPrefix: string) {
    this.#environment = environment;
    this.#ref = ref;
    this.#input = input;
    this.#keyPrefix = keyPrefix;
  }

  /** Calls the step's `run` once. Never throws. */
  async run(named: NamedStep, results: Results, signal: LazySignal): Promise<StepAttempt> {
    const { name, step } = named;
    let pending: Promise<StoredResult> | undefined;
    let isRunning = true;
    const call = async (callSignal: LazySignal): Promise<StoredResult> => {
      try {
        const result = await step.run(this.#context(name, this.#values(results), callSignal));
        return this.#store(name, result);
      } finally {
        isRunning = false;
      }
    };
    try {
      const result = await this.#attempt(name, "run", () =>
        this.#withTimeout(named, signal, (each) => (pending = call(each))),
      );
      return { result };
    } catch (error) {
      return isRunning && pending ? { error, pending: pending.catch(() => undefined) } : { error };
    }
  }

  /** Calls the step's compensation once, if it has one. Results that were not stored are absent. */
  async compensate(named: NamedStep, results: Results, signal: LazySignal): Promise<void> {
    const { name, step } = named;
    const stored = new Map([...results].filter(([, result]) => "text" in result));
    const values = this.#values(stored);
    const result = Object.hasOwn(values.results, name) ? values.results[name] : undefined;
    const call = async (callSignal: LazySignal): Promise<void> => {
      const context = Object.assign(this.#context(name, values, callSignal), { result });
      await (step.compensate ? step.compensate(context) : step.undo?.(context));
    };
    const compensate = (): Promise<void> => this.#withTimeout(named, signal, call);
    await (hasCompensation(step) ? this.#attempt(name, "compensate", compensate) : compensate());
  }

  /** Reports that a step has succeeded and its result is lost. */
  unstored(name: string, error: unknown): StoredResult {
    const unstored = messageOf(error);
    this.#warn(
      "result",
      name,
      `${unstored}. The step counts as done, and reading its result throws`,
    );
    this.#environment.report(error);
    return { unstored };
  }

  #warn(lost: "result" | "part", step: string, message: string): void {
    const fields = { saga: this.#ref.saga, step };
    this.#environment.warn("QUORATE_LOSSY_VALUE", `${lost} ${this.#label(step)}`, message, fields);
  }

  #attempt<T>(step: string, kind: "run" | "compensate", call: () => Promise<T>): Promise<T> {
    const { saga, id } = this.#ref;
    const attempt = (this.#attempts[kind].get(step) ?? 0) + 1;
    this.#attempts[kind].set(step, attempt);
    const details = { saga, id, step, isCompensation: kind === "compensate", attempt };
    return this.#environment.meterOf(saga).step(details, call);
  }

  #store(name: string, result: unknown): StoredResult {
    // The step has had its effect, so a refusal would only hide the rest from its compensation.
    const onLoss = (message: string): void => this.#warn("part", name, message);
    try {
      return { text: encodeValue(result, `the result of ${this.#label(name)}`, onLoss) };
    } catch (error) {
      return this.unstored(name, error);
    }
  }

  /** Only the timeout ends the wait. If `signal` aborts, the call is still awaited. */
  #withTimeout<T>(
    { step: { timeoutMs = Infinity } }: NamedStep,
    signal: LazySignal,
    call: (signal: LazySignal) => Promise<T>,
  ): Promise<T> {
    if (timeoutMs === Infinity) return call(signal);
    const timeout = new AbortController();
    let either: AbortSignal | undefined;
    return withTimeout(this.#environment.clock, timeoutMs, timeout, () =>
      call(() => (either ??= AbortSignal.any([signal(), timeout.signal]))),
    );
  }

  #context(
    name: string,
    { input, results }: Values,
    signal: LazySignal,
  ): SagaContext<unknown, object> {
    return {
      input,
      results,
      key: `${this.#keyPrefix}/${name}`,
      get signal() {
        return signal();
      },
    };
  }

  #values(results: Results): Values {
    const { results: values, unstored } = splitResults(results);
    return { input: decodeValue(this.#input), results: withUnstored(values, unstored) };
  }

  #label(name: string): string {
    return `the step ${describeValue(name)} of the saga ${this.#ref.saga}`;
  }
}

/** Restores the stored results other than `undefined`, and lists the unstored ones separately. */
export function splitResults(all: Results): {
  readonly results: Record<string, unknown>;
  readonly unstored?: Record<string, string>;
} {
  const stored: [string, unknown][] = [];
  const unstored: [string, string][] = [];
  for (const [name, result] of all) {
    const value = "text" in result ? decodeValue(result.text) : undefined;
    if (value !== undefined) stored.push([name, value]);
    if ("unstored" in result) unstored.push([name, result.unstored]);
  }
  const results = Object.fromEntries(stored);
  return unstored.length === 0 ? { results } : { results, unstored: Object.fromEntries(unstored) };
}

/** Whether `error` was thrown by reading a result that could not be stored. */
export function isUnstoredResult(error: unknown): boolean {
  return error instanceof TransactionsError && error.code === "saga-stuck";
}

/** Adds a non-enumerable getter that throws for each result that could not be stored. */
export function withUnstored<T extends object>(
  results: T,
  unstored: Readonly<Record<string, string>> = {},
): T {
  for (const [name, reason] of Object.entries(unstored)) {
    const get = (): never => {
      throw new TransactionsError("saga-stuck", reason);
    };
    Object.defineProperty(results, name, { get });
  }
  return results;
}
