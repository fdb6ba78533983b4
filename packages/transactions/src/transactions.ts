import { Backoff, pause } from "@quorate/runtime";
import { backoffBoundMs, emitWarning, timeOrderedId } from "@quorate/runtime/internal";
import { describeValue, is, messageOf } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { Attempt } from "./attempt.ts";
import { branchPrefix } from "./branch-name.ts";
import type { Verdict } from "./core/coordinator.ts";
import { type Deadline, deadlineOf } from "./deadline.ts";
import { type Decisions, decisionsOf } from "./decisions.ts";
import { failureReporter } from "./failure-reporter.ts";
import { InFlight } from "./in-flight.ts";
import { isConflict, type Participant, type Participants } from "./participant.ts";
import { prunePeriodically } from "./pruning.ts";
import { queuedDecisions } from "./queued-decisions.ts";
import { type InDoubtBranch, Recovery } from "./recovery.ts";
import { SagaSteps } from "./saga/saga-steps.ts";
import type { Saga, SagaRunOptions } from "./saga/saga.ts";
import { type OpenSaga, type ResolvedSaga, type SagaResolution, Sagas } from "./saga/sagas.ts";
import { TransactionsError, validate } from "./transactions-error.ts";
import { TransactionsMeter, type TransactionsMetrics } from "./transactions-metrics.ts";
import {
  MEMBER_NAME,
  type RunOptions,
  runSettingsOf,
  type Settings,
  settingsOf,
  TRANSACTION_ID,
  type TransactionsDependencies,
  type TransactionsOptions,
} from "./transactions-options.ts";

/** The argument of a transaction's callback: each participant's handle, under its name. */
export type Work<P extends Participants> = {
  readonly [Name in keyof P]: P[Name] extends Participant<infer Handle> ? Handle : never;
};

/**
 * How a transaction ended.
 *
 * - `committed`: every participant commits. One that is unreachable does so when it is back.
 * - `repeated`: another run with this ID has committed, and this run has changed nothing.
 * - `rejected`: this run has no lasting effect. If a cancel or an undo fails, recovery repeats it.
 * - `unknown`: it may end either way. Call `outcome(id)` to find out.
 */
export type Outcome<T> =
  | { readonly kind: "committed"; readonly id: string; readonly value: T }
  | { readonly kind: "repeated"; readonly id: string }
  | {
      readonly kind: "rejected" | "unknown";
      readonly id: string;
      readonly reason: string;
      readonly cause?: unknown;
    };

const TOKEN_CHARACTERS = 8;
/** A version 7 UUID, as `timeOrderedId` generates. It starts with `Date.now()` in hexadecimal. */
const GENERATED_ID = /^([\da-f]{8})-([\da-f]{4})-7[\da-f]{3}-[\da-f]{4}-[\da-f]{12}$/;
/** The part of `keepMs` for which a decision is certain to exist. The rest allows for clock skew. */
const RETAINED_SHARE = 0.99;
const CONFLICT_BACKOFF = { minBackoffMs: 10, maxBackoffMs: 1_000 };
/** Minimum timeout for each check of `start`, which may create tables or load a log. */
const START_TIMEOUT_MS = 60_000;

/**
 * Creates a coordinator of transactions that commit in all participants or in none. Call `start`
 * before `run`.
 *
 * @throws {TransactionsError} `invalid-option`.
 */
export function createTransactions<P extends Participants>(
  options: TransactionsOptions<P>,
  dependencies: TransactionsDependencies = {},
): Transactions<P> {
  return new Transactions(options, dependencies);
}

/** A coordinator, created by `createTransactions`. */
export class Transactions<P extends Participants = Participants> implements AsyncDisposable {
  readonly #settings: Settings;
  readonly #prefix: string;
  readonly #deadline: Deadline;
  readonly #decisions: Decisions;
  /**
   * The same store with limited concurrency, for sagas and lookups of an ID. These must not delay
   * the decisions of prepared transactions, which hold locks.
   */
  readonly #queued: Decisions;
  readonly #report: (error: unknown, logFields?: object) => void;
  readonly #recovery: Recovery;
  readonly #sagas: Sagas;
  readonly #meter: TransactionsMeter;
  /** Runs and background loops, which `stop` waits for. */
  readonly #inFlight = new InFlight();
  /** Present between `start` and `stop`. Aborting it stops the background loops. */
  #running: AbortController | undefined;
  /** Counts the calls of `stop`, so that `start` can detect one that happened while it waited. */
  #stops = 0;

  /** @throws {TransactionsError} `invalid-option`. */
  constructor(options: TransactionsOptions<P>, dependencies: TransactionsDependencies = {}) {
    const settings = settingsOf(options, dependencies);
    const { name, clock, random, overdueMs } = settings;
    this.#settings = settings;
    this.#prefix = branchPrefix(name);
    this.#deadline = deadlineOf(clock, settings.callTimeoutMs);
    this.#decisions = decisionsOf(name, settings.decisions, this.#deadline);
    this.#queued = queuedDecisions(this.#decisions);
    this.#meter = new TransactionsMeter(clock);
    const { onFailure } = settings;
    const report = failureReporter<[logFields: object | undefined]>(
      onFailure && ((error) => onFailure(error)),
      clock,
      (fields) => ({ coordinator: name, ...fields }),
    );
    this.#report = (error, logFields) => {
      this.#meter.backgroundFailures++;
      report(error, logFields);
    };
    this.#recovery = new Recovery({
      ...settings,
      prefix: this.#prefix,
      decisions: this.#decisions,
      deadline: this.#deadline,
      report: this.#report,
    });
    this.#sagas = new Sagas({
      name,
      decisions: this.#queued,
      onFailure: this.#report,
      overdueMs,
      clock,
      random,
    });
  }

  /**
   * Verifies the servers, creates missing tables and starts recovery, which finishes what any
   * process with the same name has left in doubt. May be called again after `stop`.
   *
   * @throws {TransactionsError} `unsuitable` or `unavailable`, or the error of a server's driver.
   */
  async start(): Promise<void> {
    const { participants, clock, callTimeoutMs } = this.#settings;
    const deadline = deadlineOf(clock, Math.max(callTimeoutMs, START_TIMEOUT_MS));
    const stops = this.#stops;
    await Promise.all(
      Object.entries(participants).map(([name, each]) => deadline(name, () => each.check(name))),
    );
    await deadline("the decision store", () => this.#decisions.start());
    if (this.#running || this.#stops !== stops) return;
    this.#running = new AbortController();
    const { signal } = this.#running;
    const pruning = {
      ...this.#settings,
      decisions: this.#decisions,
      recovery: this.#recovery,
      sagas: this.#sagas,
      report: this.#report,
    };
    outsideTraces(() => {
      void this.#inFlight.track(this.#recovery.run(signal));
      void this.#inFlight.track(this.#recoverSagas(signal));
      void this.#inFlight.track(prunePeriodically(pruning, signal));
    });
  }

  /**
   * Stops recovery, and waits up to `callTimeoutMs` for the transactions and saga steps in flight.
   * Call it before you close the pools. It does not reject later runs. Calls of `Saga.run` continue,
   * but retry nothing until the next `start`. A saga that the stop ends is released to the other
   * processes, which can take another second.
   */
  async stop(): Promise<void> {
    const { clock, callTimeoutMs } = this.#settings;
    this.#stops++;
    this.#running?.abort();
    this.#running = undefined;
    const deadline = new AbortController();
    const sagas = this.#sagas.drain(deadline.signal);
    let isDrained = false;
    const drained = Promise.allSettled([this.#inFlight.settled(), sagas]);
    await pause(
      clock,
      callTimeoutMs,
      [],
      drained.then(() => (isDrained = true)),
    );
    const isLate = !isDrained;
    deadline.abort();
    const unreleased = await sagas;
    if (isLate || unreleased > 0) this.#warnOfUnfinishedWork(unreleased);
  }

  /** Same as `stop`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /**
   * Runs `work`, and commits it in all participants or in none. If `work` throws, the transaction
   * is rolled back and the error is the outcome's `cause`. Always check the outcome's `kind`.
   *
   * @throws {TransactionsError} `invalid-option`.
   */
  async run<T>(
    work: (transaction: Work<P>) => Promise<T>,
    options?: RunOptions,
  ): Promise<Outcome<T>> {
    validate.argument("work", work, is.function);
    const { id, timeoutMs, retries } = runSettingsOf(options, this.#settings);
    return this.#inFlight.track(
      this.#meter.run((onAttempt) => this.#runWithRetries(work, id, timeoutMs, retries, onAttempt)),
    );
  }

  /** Returns the metrics of transactions, sagas and recovery. Does not contact any server. */
  metrics(): TransactionsMetrics {
    const { oldestPreparedMs } = this.#recovery;
    return this.#meter.metrics({ oldestPreparedMs, ...this.#sagas.metrics() });
  }

  /**
   * Returns how a transaction ended. The result is final: a transaction that is undecided, or has
   * not been run, is aborted by this call, and its ID cannot commit for `keepMs`. The decision is
   * pruned after `keepMs`. An ID of your own then looks like one that has never been run, unless it
   * is a version 7 UUID, which holds its time as a generated ID does.
   *
   * @throws {TransactionsError} `expired` if the ID's time is about `keepMs` ago or earlier, and no
   * commit is stored.
   * @throws If the decision store cannot be reached.
   */
  async outcome(id: string): Promise<"committed" | "rejected"> {
    validate.argument("id", id, TRANSACTION_ID);
    const { keepMs } = this.#settings;
    const [, high, low] = GENERATED_ID.exec(id) ?? [];
    const expiresMs = high ? Number(`0x${high}${low}`) + RETAINED_SHARE * keepMs : Infinity;
    // An abort must not take the place of a pruned commit.
    const decision = await (Date.now() < expiresMs
      ? this.#decisions.decide([id], "abort")
      : this.#decisions.find([id]));
    if (decision !== undefined && decision !== "abort") return "committed";
    if (Date.now() < expiresMs) return "rejected";
    const message =
      `the outcome of ${id} is no longer known, because decisions are retained for keepMs, which ` +
      `is ${keepMs}; look for the transaction's data, and raise keepMs to ask this late`;
    throw new TransactionsError("expired", message);
  }

  /**
   * Defines a saga. All processes with the same name should define it, so that each can resume it.
   *
   * To infer the types of all results, annotate the parameter: `(steps: SagaSteps<Order>) => ...`.
   * With `saga<Order>(...)`, the steps see typed results, but those of the outcome are `unknown`.
   *
   * @param name Same rules as for a participant's name.
   * @param define Adds the steps.
   * @throws {TransactionsError} `invalid-option`.
   */
  // oxlint-disable-next-line typescript/no-explicit-any -- an input without a type stays usable
  saga<Input = any, Results extends object = Readonly<Record<string, unknown>>>(
    name: string,
    define: (steps: SagaSteps<Input>) => SagaSteps<Input, Results>,
  ): Saga<Input, Results> {
    validate.argument("a saga's name", name, MEMBER_NAME);
    validate.argument("define", define, is.function);
    const steps = define(new SagaSteps<Input>()) as unknown as SagaSteps<Input>;
    return this.#sagas.define(name, steps);
  }

  /**
   * Lists the sagas that have not ended, oldest first. It includes those of other processes, and
   * those that this process does not define.
   *
   * @throws If the decision store cannot be reached.
   */
  openSagas(): Promise<readonly OpenSaga[]> {
    return this.#sagas.list();
  }

  /**
   * Retries, compensates or abandons an open saga in this process, even if another one is running
   * it. Steps and compensations that must succeed are tried once.
   *
   * @throws {TransactionsError} `saga-stuck` if this process does not have the saga's steps, or one
   * of them fails again. `invalid-option` if the saga does not exist or cannot end in this way.
   * @throws If the decision store cannot be reached. The call can be repeated.
   */
  resolveSaga(
    saga: Pick<OpenSaga, "saga" | "id">,
    resolution: SagaResolution,
    options?: SagaRunOptions,
  ): Promise<ResolvedSaga> {
    return this.#sagas.resolve(saga, resolution, options);
  }

  /**
   * Lists the branches that are prepared and not finished, oldest first.
   *
   * @throws If a participant or the decision store cannot be reached.
   */
  inDoubt(): Promise<readonly InDoubtBranch[]> {
    return this.#recovery.inDoubt();
  }

  /**
   * Commits or rolls back one branch, regardless of the decision. This can break atomicity, so use
   * it only when the decision is permanently lost.
   *
   * @throws {TransactionsError} `invalid-option`, or the participant's error.
   */
  async force(inDoubt: Pick<InDoubtBranch, "participant" | "branch">, as: Verdict): Promise<void> {
    const { participants } = this.#settings;
    validate.argument("inDoubt", inDoubt, is.object("an entry of inDoubt()"));
    const { participant, branch } = inDoubt;
    validate.argument("participant", participant, is.oneOf(...Object.keys(participants)));
    validate.argument("branch", branch, is.string);
    validate.argument("the verdict", as, is.oneOf("commit", "abort"));
    if (!branch.startsWith(this.#prefix)) {
      const message = `branch must start with "${this.#prefix}", not ${describeValue(branch)}`;
      throw new TransactionsError("invalid-option", message);
    }
    await this.#deadline(participant, () => participants[participant]!.finish(branch, as));
  }

  #warnOfUnfinishedWork(unreleased: number): void {
    const { name, callTimeoutMs } = this.#settings;
    const { running: transactions, sagas: byName } = this.metrics();
    const sagas = Object.values(byName).reduce((sum, { running }) => sum + running, unreleased);
    if (transactions + sagas === 0) return;
    const message =
      `stop() of ${name} left unfinished work (transactions: ${transactions}, sagas: ${sagas}), ` +
      "for which other processes wait up to overdueMs if this one exits now; callTimeoutMs, " +
      `which is ${callTimeoutMs}, can extend the wait`;
    emitWarning("QUORATE_DRAIN_INCOMPLETE", message, { coordinator: name });
  }

  async #runWithRetries<T>(
    work: (transaction: Work<P>) => Promise<T>,
    givenId: string | undefined,
    timeoutMs: number,
    retries: number,
    onAttempt: () => void,
  ): Promise<Outcome<T>> {
    const { participants, clock, random, keepMs, callTimeoutMs, deadlockTimeoutMs } =
      this.#settings;
    let backoff: Backoff | undefined;
    for (let retry = 0; ; retry++) {
      // No commit is proposed after this time. An abort of this ID is pruned after `keepMs`, and
      // could then no longer prevent the commit.
      const expiresMs = clock.now() + keepMs / 2;
      const earlier = givenId === undefined ? undefined : await this.#earlierOutcome(givenId);
      if (earlier) return earlier;
      const id = givenId ?? timeOrderedId();
      onAttempt();
      const result = await new Attempt({
        id,
        // Several attempts can share a given ID, so a random suffix tells them apart.
        attempt: givenId === undefined ? id : `${id}~${this.#token()}`,
        prefix: this.#prefix,
        participants,
        decisions: this.#decisions,
        deadline: this.#deadline,
        report: this.#report,
        timeoutMs,
        deadlockTimeoutMs: retry < retries ? backoffBoundMs(deadlockTimeoutMs, retry) : undefined,
        settleMs: callTimeoutMs,
        expiresMs,
        clock,
      }).run((handles) => work(handles as Work<P>));
      if (result.kind !== "rejected") return { ...result, id };
      if (retry === retries || !isConflict(result.cause, participants)) {
        // A concurrent run with this ID may be the reason, for example through a unique key.
        const other = givenId === undefined ? undefined : await this.#earlierOutcome(givenId);
        return other?.kind === "repeated" ? other : { ...result, id };
      }
      backoff ??= new Backoff(CONFLICT_BACKOFF, random);
      await pause(clock, backoff.next());
    }
  }

  /** Returns `undefined` if no transaction with this ID has been decided. */
  async #earlierOutcome(id: string): Promise<Outcome<never> | undefined> {
    try {
      const decision = await this.#queued.find([id]);
      if (decision === undefined) return undefined;
      if (decision !== "abort") return { kind: "repeated", id };
      const reason = "this ID was permanently aborted by outcome(); use a new ID";
      return { kind: "rejected", id, reason };
    } catch (cause) {
      const reason = `this run did nothing, but an earlier one may have: ${messageOf(cause)}`;
      return { kind: "unknown", id, reason, cause };
    }
  }

  async #recoverSagas(signal: AbortSignal): Promise<void> {
    const { clock, resolveEveryMs } = this.#settings;
    while (!signal.aborted) {
      await this.#sagas.recover(signal).catch(this.#report);
      await pause(clock, resolveEveryMs, [signal]);
    }
  }

  #token(): string {
    const digit = (): string => Math.floor(this.#settings.random.next() * 36).toString(36);
    return Array.from({ length: TOKEN_CHARACTERS }, digit).join("");
  }
}
