/**
 * Runs a saga while this process holds its claim (Garcia-Molina and Salem, "Sagas", 1987).
 *
 * A step's end is recorded before the next step starts, and the first record wins. Two processes
 * that run the same saga therefore take the same path. A process whose record did not win is late:
 * its step may have had its effect after the winner compensated it, so it compensates it again.
 */
import { unlessAborted } from "@quorate/runtime/internal";
import { describeValue, messageOf } from "@quorate/runtime/options/internal";
import { codeField, reasonOf } from "../failure-reason.ts";
import { decodeValue, encodeValue, hashValue } from "../stored-value.ts";
import { TransactionsError } from "../transactions-error.ts";
import type { SagaClaim } from "./saga-claim.ts";
import { isPermanent, type SagaEnvironment } from "./saga-environment.ts";
import {
  describeSaga,
  type EndRecord,
  keyOf,
  type OpenRecord,
  SagaJournal,
  type SagaRef,
  type StepRecord,
} from "./saga-journal.ts";
import {
  actsAsPivot,
  isPastPivot,
  remainingSteps,
  type SagaProgress,
  type StoredResult,
} from "./saga-progress.ts";
import { hasCompensation, type NamedStep } from "./saga-steps.ts";
import type { Takeover } from "./saga-takeovers.ts";
import { isUnstoredResult, splitResults, type StepAttempt, StepCalls } from "./step-calls.ts";
import { refusalIn } from "./step-refusal.ts";

/** A saga that this process has claimed. */
export interface ClaimedSaga {
  readonly ref: SagaRef;
  readonly open: OpenRecord;
  readonly progress: SagaProgress;
  readonly claim: SagaClaim;
  /**
   * Absent if this process has started the saga. A takeover counts as a crash, toward the limit at
   * which the saga is stuck, until `survived` shows that the step did not kill the process.
   */
  readonly takeover?: Takeover;
}

/** How the caller controls an execution. */
export interface ExecutionOptions {
  /** Aborts the step in flight. Its end is not recorded. */
  readonly signal?: AbortSignal | undefined;
  /** Ends the execution once the step in flight is recorded. */
  readonly stopping?: AbortSignal;
  /** Called before a step or compensation is retried. If it throws, the execution ends. */
  readonly beforeRetry?: (error: unknown) => void;
}

/** Characters of an error message that the journal stores. */
const MAX_MESSAGE_CHARACTERS = 4_000;
/** Characters up to which a result is assumed to fit into any store. */
const SMALL_RESULT_CHARACTERS = 16_384;

/** One process's work on one saga, under one claim. */
export class SagaExecution {
  readonly #environment: SagaEnvironment;
  readonly #definition: readonly NamedStep[];
  readonly #saga: ClaimedSaga;
  readonly #options: ExecutionOptions;
  readonly #journal: SagaJournal;
  readonly #calls: StepCalls;
  readonly #inputHash: string;
  readonly #resumedStep: string | undefined;
  /** The error that this execution last stored, to avoid writing it again. */
  #storedError: string | undefined;
  #createdSignal: AbortSignal | undefined;
  /** Aborts with the caller's signal, or when the claim is lost. */
  readonly #signal = (): AbortSignal => {
    const { signal } = this.#options;
    const lost = this.#saga.claim.signal;
    return (this.#createdSignal ??= signal ? AbortSignal.any([signal, lost]) : lost);
  };

  constructor(
    environment: SagaEnvironment,
    definition: readonly NamedStep[],
    saga: ClaimedSaga,
    options: ExecutionOptions,
  ) {
    const { ref, open } = saga;
    const input = encodeValue(open.input, "the input");
    this.#environment = environment;
    this.#definition = definition;
    this.#saga = saga;
    this.#options = options;
    this.#journal = new SagaJournal(ref, environment.retryingStore(this.#signal));
    const keyPrefix = open.hasNamedKeys ? `${environment.name}/${keyOf(ref)}` : ref.id;
    this.#calls = new StepCalls(environment, ref, input, keyPrefix);
    this.#inputHash = hashValue(input);
    this.#resumedStep = saga.takeover && remainingSteps(saga.progress)[0];
  }

  /** Returns the saga's end, or `undefined` if another process has taken the saga over. */
  async run(): Promise<EndRecord | undefined> {
    const { ref, claim } = this.#saga;
    try {
      const end = await claim.holdDuring(() => this.#runToEnd());
      // The caller need not wait for this. If it fails, recovery closes the saga.
      const journal = new SagaJournal(ref, this.#environment.decisions);
      if (end) void this.#environment.track(journal.close());
      return end;
    } catch (error) {
      if (claim.signal.aborted) return undefined;
      const { signal, stopping } = this.#options;
      if (signal?.aborted || stopping?.aborted || this.#environment.stopped.aborted) {
        this.#environment.trackRelease(claim.release());
      }
      throw error;
    }
  }

  async #runToEnd(): Promise<EndRecord | undefined> {
    const { progress, claim, takeover } = this.#saga;
    for (;;) {
      const [name] = remainingSteps(progress);
      if (name === undefined) break;
      const step = this.#definition.find((each) => each.name === name);
      if (!step) throw new Error(`the step ${name} was not checked against the definition`);
      if (progress.failure) {
        await this.#compensate(step);
        if (takeover) await takeover.survived();
        continue;
      }
      const attempt = await this.#runStep(step);
      const record = await this.#record(name, attempt).catch(async (error: unknown) => {
        await this.#handleLate(step, attempt);
        throw error;
      });
      // A record with a `kind` is the saga's end: the last step writes it, and so does abandoning.
      // This execution is late if it finds an end other than `finished`, or another owner's record.
      if ("kind" in record && record.kind === "finished") return record;
      if ("kind" in record || record.owner !== claim.owner) {
        await this.#handleLate(step, attempt);
        return undefined;
      }
      if (record.failure !== undefined)
        progress.failure = { step: name, reason: record.failure, ...codeField(record) };
      else if (record.unstored) progress.results.set(name, { unstored: record.unstored });
      else if ("result" in attempt) progress.results.set(name, attempt.result);
      if (takeover) await takeover.survived();
    }
    const { failure, results } = progress;
    return this.#journal.recordEnd(
      failure
        ? { kind: "undone", ...failure, inputHash: this.#inputHash }
        : this.#finished(results),
    );
  }

  /** Runs the step until it has succeeded, or has failed in a way that the saga can compensate. */
  async #runStep(step: NamedStep): Promise<StepAttempt> {
    const { progress } = this.#saga;
    // The process before a takeover may have sent this step's request.
    let isInDoubt = step.name === this.#resumedStep;
    // Counts the calls that timed out and are still running. While one of them can still succeed,
    // the failure of a retry proves nothing.
    let unsettled = 0;
    let lateResult: StoredResult | undefined;
    return this.#retry(step.name, async () => {
      // A copy, because a call that times out can outlast later steps.
      const attempt = await this.#calls.run(step, new Map(progress.results), this.#signal);
      if ("result" in attempt) return attempt;
      const { error, pending } = attempt;
      if (pending) unsettled++;
      void pending?.then((result) => {
        unsettled--;
        lateResult ??= result;
        return this.#handleLate(step, result ? { result } : { error });
      });
      if (lateResult) return { result: lateResult };
      const refusal = refusalIn(error);
      if (!refusal) isInDoubt = true;
      const isUnknown = actsAsPivot(progress, this.#definition, step)
        ? refusal !== "final" && isInDoubt
        : codeField(error).code === "timeout";
      const mustRetry = !hasCompensation(step.step) && (unsettled > 0 || isUnknown);
      // Throwing retries the step. Returning the error fails it, which starts the compensation.
      if (mustRetry || isPastPivot(progress)) throw error;
      return attempt;
    });
  }

  async #compensate(step: NamedStep): Promise<void> {
    const { results, compensated } = this.#saga.progress;
    await this.#retry(step.name, () => this.#calls.compensate(step, results, this.#signal));
    await this.#journal.recordCompensation(step.name);
    compensated.add(step.name);
  }

  /** Calls the application until the call succeeds, and stores the last error for operators. */
  async #retry<T>(name: string, call: () => Promise<T>): Promise<T> {
    const { stopping, beforeRetry } = this.#options;
    const environment = this.#environment;
    let backoff;
    for (;;) {
      stopping?.throwIfAborted();
      await this.#requireClaim();
      try {
        return await call();
      } catch (error) {
        this.#throwIfAborted();
        if (isUnstoredResult(error)) throw await this.#stuck(name, error);
        const { ref, progress } = this.#saga;
        const canFail = !progress.failure && !isPastPivot(progress);
        environment.report(canFail ? inDoubt(name, error) : error, { saga: ref.saga, step: name });
        await this.#storeError(name, error, false);
        beforeRetry?.(error);
        backoff ??= environment.backoff();
        await environment.pauseAfter(error, backoff, this.#signal(), stopping);
        // Only after the pause, because a call can fail first and crash the process afterwards.
        await this.#saga.takeover?.survived();
      }
    }
  }

  #throwIfAborted(): void {
    if (this.#options.signal?.aborted || this.#saga.claim.signal.aborted)
      this.#signal().throwIfAborted();
  }

  /** Throws if the execution must end. Renews a claim that may have expired. */
  async #requireClaim(): Promise<void> {
    const { claim } = this.#saga;
    this.#throwIfAborted();
    if (claim.isFresh) return;
    await this.#environment.retry(this.#signal, () => claim.renew());
    this.#throwIfAborted();
  }

  /** Records how the step ended, and returns the record that won. */
  async #record(name: string, attempt: StepAttempt): Promise<StepRecord | EndRecord> {
    await this.#requireClaim();
    const { progress, claim } = this.#saga;
    const { owner } = claim;
    if ("error" in attempt) {
      const { error } = attempt;
      return this.#journal.recordStep(name, {
        failure: shortMessage(error),
        ...codeField(error),
        owner,
      });
    }
    const write = (convert: (step: string, result: StoredResult) => StoredResult) => {
      if (name === progress.steps.at(-1)) {
        const all = [...progress.results, [name, attempt.result] as const];
        const results = new Map(all.map(([step, result]) => [step, convert(step, result)]));
        return this.#journal.recordStep(name, this.#finished(results));
      }
      const result = convert(name, attempt.result);
      return this.#journal.recordStep(name, successRecord(result, owner));
    };
    try {
      return await write((_step, result) => result);
    } catch (cause) {
      this.#throwIfAborted();
      const hasLarge = [...progress.results.values(), attempt.result].some(isLarge);
      // After `stop()` the write was not retried, so its failure says nothing about the size.
      if (!isPermanent(cause) && (!hasLarge || this.#environment.stopped.aborted)) throw cause;
      // The step has had its effect. If the store rejects a large result, record it without one.
      return write((step, result) => {
        if (!isLarge(result)) return result;
        const message = `the result of the step ${describeValue(step)} cannot be stored`;
        const error = new Error(`${message}: ${shortMessage(cause)}`, { cause });
        return this.#calls.unstored(step, error);
      }).catch(async (error: unknown) => {
        throw isPermanent(error) ? await this.#stuck(name, error) : error;
      });
    }
  }

  #finished(results: ReadonlyMap<string, StoredResult>): EndRecord {
    return { kind: "finished", ...splitResults(results), inputHash: this.#inputHash };
  }

  /** Waits for `#compensateIfLate`, which continues in the background if the caller has aborted. */
  async #handleLate(step: NamedStep, attempt: StepAttempt): Promise<void> {
    if (!hasCompensation(step.step) && !(step.isPivot && "result" in attempt)) return;
    const environment = this.#environment;
    const work = this.#compensateIfLate(step, attempt).catch((cause: unknown) => {
      const subject = `the step ${describeValue(step.name)} of ${describeSaga(this.#saga.ref)}`;
      const message = `${subject} ended late, and its effect may remain: ${messageOf(cause)}`;
      environment.report(new TransactionsError("unavailable", message, { cause }));
    });
    const { signal } = this.#options;
    const tracked = environment.track(work);
    await (signal ? unlessAborted(signal, tracked).catch(() => {}) : tracked);
  }

  /**
   * Compensates a step whose end this execution has not recorded, if the saga's own compensation of
   * that step may have started. Otherwise that compensation starts later, and covers the effect.
   */
  async #compensateIfLate(step: NamedStep, attempt: StepAttempt): Promise<void> {
    const environment = this.#environment;
    const { ref, open, progress: own } = this.#saga;
    const journal = new SagaJournal(ref, environment.retryingStore());
    const progress = await journal.readProgress(open, own);
    // Read last: the step records of a saga that has ended can be pruned.
    const end = await journal.findEnd();
    const [current] = remainingSteps(progress);
    const mayHaveStarted = current === step.name || progress.compensated.has(step.name);
    if (end ? end.kind !== "undone" : !(progress.failure && mayHaveStarted)) return;
    if (!hasCompensation(step.step)) throw new Error("it succeeded after the saga had failed");

    const results = new Map(own.results);
    if ("result" in attempt) results.set(step.name, attempt.result);
    const { signal } = new AbortController();
    for (const backoff = environment.backoff(); ;) {
      try {
        return await this.#calls.compensate(step, results, () => signal);
      } catch (error) {
        environment.report(error);
        await environment.pauseAfter(error, backoff);
      }
    }
  }

  async #stuck(name: string, cause: unknown): Promise<TransactionsError> {
    await this.#storeError(name, cause, true);
    const where = `${describeSaga(this.#saga.ref)} is stuck at the step ${describeValue(name)}`;
    const message = `${where}: ${messageOf(cause)}. Fix the cause, then call resolveSaga()`;
    return new TransactionsError("saga-stuck", message, { cause });
  }

  /** Tries once, because the error record only informs operators. */
  async #storeError(step: string, error: unknown, isStuck: boolean): Promise<void> {
    const { ref, progress } = this.#saga;
    const isCompensating = progress.failure !== undefined;
    const record = { step, isCompensating, message: shortMessage(error), isStuck };
    const text = JSON.stringify(record);
    if (text === this.#storedError) return;
    try {
      await new SagaJournal(ref, this.#environment.decisions).replaceError(record);
      this.#storedError = text;
    } catch (failure) {
      this.#environment.report(failure);
    }
  }
}

function inDoubt(step: string, cause: unknown): TransactionsError {
  const message =
    `the step ${describeValue(step)} may have had its effect, and is retried: ` +
    `${shortMessage(cause)}. To undo the saga, a step must throw a StepRefusedError`;
  return new TransactionsError("unavailable", message, { cause });
}

function isLarge(result: StoredResult): boolean {
  return "text" in result && result.text.length > SMALL_RESULT_CHARACTERS;
}

function successRecord(stored: StoredResult, owner: string): StepRecord {
  if ("unstored" in stored) return { unstored: stored.unstored, owner };
  const result = decodeValue(stored.text);
  return result === undefined ? { owner } : { result, owner };
}

function shortMessage(thrown: unknown): string {
  return reasonOf(thrown).slice(0, MAX_MESSAGE_CHARACTERS);
}
