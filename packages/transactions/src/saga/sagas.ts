import { describeValue, is, messageOf, type Rule } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { TransactionsError, validate } from "../transactions-error.ts";
import type { TransactionsMetrics } from "../transactions-metrics.ts";
import {
  isPermanent,
  SagaEnvironment,
  type SagaWorld,
  sharedController,
} from "./saga-environment.ts";
import {
  describeSaga,
  keyOf,
  listOpenSagas,
  listReleases,
  SagaJournal,
  type SagaRef,
} from "./saga-journal.ts";
import { remainingSteps } from "./saga-progress.ts";
import { CRASH_LOOP, SagaRunner, type SagaState } from "./saga-runner.ts";
import { type NamedStep, SagaSteps } from "./saga-steps.ts";
import { MAX_CRASHED_TAKEOVERS } from "./saga-takeovers.ts";
import {
  outcomeOf,
  Saga,
  SAGA_RUN_OPTIONS,
  type SagaOutcome,
  type SagaRunOptions,
} from "./saga.ts";

/** A saga that has started and has not ended. */
export interface OpenSaga {
  /** The name under which the saga is defined. */
  readonly saga: string;
  readonly id: string;
  /**
   * - `running`: a process has claimed the saga.
   * - `retrying`: the same, and the current step or compensation has failed before.
   * - `waiting`: no process has claimed it. Recovery will resume it.
   * - `stuck`: no process has claimed it, and this one cannot resume it, or it keeps crashing
   *   the processes that do.
   */
  readonly state: "running" | "retrying" | "waiting" | "stuck";
  readonly isCompensating: boolean;
  /** The step that is being run or compensated. Absent if the journal does not show it. */
  readonly step?: string;
  /** Time since the saga started. */
  readonly ageMs: number;
  /** Why the saga is stuck, or else the last error of the current step. */
  readonly lastError?: string;
  /** Describes the state in one sentence. */
  explain(): string;
}

/**
 * An operator's decision about an open saga.
 *
 * - `retry`: continue it now, in this process.
 * - `compensate`: count the current step as failed, and compensate it and the steps before it.
 *   Rejected once the pivot has succeeded.
 * - `abandon`: end it without running anything. The effects of its steps remain.
 */
export type SagaResolution = "retry" | "compensate" | "abandon";

/** How a saga ended after `resolveSaga`. */
export type ResolvedSaga = SagaOutcome<unknown> | { readonly kind: "abandoned" };

/**
 * Sagas that recovery checks or runs concurrently; the others wait. A saga that has started to
 * retry no longer counts, so sagas that keep failing do not block the rest.
 */
const MAX_RESUMED_SAGAS = 32;

const STEPS: Rule = {
  expected: "the value that the last call of step() or pivot() returned",
  accepts: (value) => value instanceof SagaSteps && value.all.length > 0,
};
const RESOLUTION = is.oneOf("retry", "compensate", "abandon");

/** The sagas of one coordinator: their definitions, their recovery, and the operator's calls. */
export class Sagas {
  readonly #environment: SagaEnvironment;
  readonly #definitions = new Map<string, readonly NamedStep[]>();
  /** Sagas that wait for a free slot, by `keyOf`. */
  readonly #queued = new Map<string, SagaRef>();
  /** Sagas that recovery is checking or running, by `keyOf`. */
  readonly #active = new Set<string>();
  /** The members of `#active` that count towards `MAX_RESUMED_SAGAS`. */
  readonly #slots = new Set<string>();
  /** When recovery checks a claimed or stuck saga again, by `keyOf`. */
  readonly #nextChecks = new Map<string, { readonly atMs: number; readonly isStuck: boolean }>();
  /** The released claims that the last round of recovery found, by `keyOf`. */
  #releases: ReadonlyMap<string, number> = new Map();
  #stopping = sharedController();
  #oldestOpenMs = 0;

  constructor(world: SagaWorld) {
    this.#environment = new SagaEnvironment(world);
  }

  define<Input, Results>(name: string, steps: SagaSteps<Input>): Saga<Input, Results> {
    validate.argument(`the result of the function that defines the saga ${name}`, steps, STEPS);
    if (this.#definitions.has(name)) {
      throw new TransactionsError("invalid-option", `the saga ${name} is already defined`);
    }
    this.#definitions.set(name, steps.all);
    return new Saga<Input, Results>(name, steps, this.#environment);
  }

  /**
   * Starts to resume the sagas whose claims have expired or were released, unless `signal` has
   * aborted. They run in the background until `drain`. Called periodically.
   */
  async recover(signal: AbortSignal): Promise<void> {
    const { decisions, clock, overdueMs } = this.#environment;
    const stopping = this.#stopping.signal;
    if (!signal.aborted) this.#environment.restart();
    const open = await listOpenSagas(decisions);
    this.#releases = open.length > 0 ? await listReleases(decisions) : new Map();
    if (signal.aborted || stopping.aborted) return;
    this.#oldestOpenMs = open.reduce((oldest, { ageMs }) => Math.max(oldest, ageMs), 0);
    const keys = new Set(open.map(keyOf));
    for (const key of this.#nextChecks.keys()) if (!keys.has(key)) this.#nextChecks.delete(key);
    for (const ref of open) {
      if (this.#environment.isHeld(ref)) continue;
      const key = keyOf(ref);
      const { atMs = -Infinity, isStuck = false } = this.#nextChecks.get(key) ?? {};
      const isDefined = this.#definitions.has(ref.saga);
      // A saga that is not defined here waits twice as long, so that a process that defines it,
      // such as a worker, can resume it before this one reports it as stuck.
      const isDue = clock.now() >= atMs && ref.ageMs >= (isDefined ? overdueMs : 2 * overdueMs);
      const isReleased = isDefined && !isStuck && this.#releases.has(key);
      if ((isDue || isReleased) && !this.#active.has(key)) this.#queued.set(key, ref);
    }
    this.#fillSlots();
  }

  /** Returns the key prefixes that pruning must retain although they may be older than `keepMs`. */
  async retainedPrefixes(keepMs: number): Promise<readonly string[]> {
    const { decisions } = this.#environment;
    const retained: string[] = [];
    for (const ref of await listOpenSagas(decisions)) {
      const journal = new SagaJournal(ref, decisions);
      try {
        // Closes an ended saga before its end record can be pruned. An open record that outlived it
        // would start the saga again.
        if (await this.#runner(journal).closeIfEnded()) continue;
        // A younger saga has no record that reaches `keepMs`, provided that pruning takes less than
        // the other half.
        if (ref.ageMs < keepMs / 2) continue;
      } catch (error) {
        if (!isPermanent(error)) throw error;
      }
      retained.push(...journal.prefixes);
    }
    return retained;
  }

  /**
   * Waits until `deadline` aborts for calls of `run`, and for the steps that recovery has in
   * flight. Recovery starts no further step. Calls of `run` continue after the deadline, but
   * retry nothing. Resolves to the number of claims whose release is still in flight.
   */
  async drain(deadline: AbortSignal): Promise<number> {
    this.#queued.clear();
    this.#stopping.abort();
    const unreleased = await this.#environment.drain(deadline);
    this.#stopping = sharedController();
    return unreleased;
  }

  /** Lists the open sagas of all processes, the oldest first. */
  async list(): Promise<readonly OpenSaga[]> {
    const { decisions } = this.#environment;
    const listed: OpenSaga[] = [];
    for (const ref of await listOpenSagas(decisions)) {
      const journal = new SagaJournal(ref, decisions);
      const runner = this.#runner(journal);
      const [newest = { number: 0, ageMs: ref.ageMs }] = await journal.listClaims();
      const isClaimed = await runner.isClaimed(newest);
      try {
        const state = await runner.inspect();
        if (state) listed.push(explained({ ...ref, ...summarize(state, isClaimed) }));
      } catch (error) {
        if (!isPermanent(error)) throw error;
        const lastError = messageOf(error);
        listed.push(explained({ ...ref, state: "stuck", isCompensating: false, lastError }));
      }
    }
    return listed;
  }

  /** Applies an operator's decision. A step that must succeed is tried once. */
  async resolve(
    ref: SagaRef,
    resolution: SagaResolution,
    options?: SagaRunOptions,
  ): Promise<ResolvedSaga> {
    validate.argument("the saga", ref, is.object("an object such as { saga, id }"));
    validate.argument("saga", ref.saga, is.nonEmptyString);
    validate.argument("id", ref.id, is.string);
    validate.argument("the resolution", resolution, RESOLUTION);
    const { signal } = validate.options("resolveSaga", options, SAGA_RUN_OPTIONS);
    signal?.throwIfAborted();
    const beforeRetry = (cause: unknown): never => {
      const message = `${describeSaga(ref)} failed again and stays open: ${messageOf(cause)}`;
      throw new TransactionsError("saga-stuck", message, { cause });
    };
    const environment = this.#environment;
    const journal = new SagaJournal(ref, environment.decisions);
    const definition = this.#definitions.get(ref.saga);
    const runner = new SagaRunner(environment, definition, journal, { signal, beforeRetry });
    const outcome = outcomeOf(await environment.track(runner[resolution]()));
    const expected = { retry: outcome.kind, compensate: "undone", abandon: "abandoned" }[
      resolution
    ];
    if (outcome.kind === expected) return outcome;
    const message = `cannot ${resolution} ${describeSaga(ref)}: it is already ${outcome.kind}`;
    throw new TransactionsError("invalid-option", message);
  }

  metrics(): Pick<TransactionsMetrics, "oldestOpenSagaMs" | "stuckSagas" | "sagas"> {
    const names = [...this.#definitions.keys()];
    return {
      oldestOpenSagaMs: this.#oldestOpenMs,
      stuckSagas: [...this.#nextChecks.values()].filter(({ isStuck }) => isStuck).length,
      sagas: Object.fromEntries(
        names.map((name) => [name, this.#environment.meterOf(name).metrics()]),
      ),
    };
  }

  #fillSlots(): void {
    for (const [key, ref] of this.#queued) {
      if (this.#slots.size >= MAX_RESUMED_SAGAS) return;
      this.#queued.delete(key);
      this.#active.add(key);
      this.#slots.add(key);
      void this.#environment.track(outsideTraces(() => this.#resume(key, ref)));
    }
  }

  async #resume(key: string, ref: SagaRef): Promise<void> {
    const environment = this.#environment;
    const stopping = this.#stopping.signal;
    const freeSlot = (): void => {
      if (this.#slots.delete(key)) this.#fillSlots();
    };
    const options = { signal: environment.stopped, stopping, beforeRetry: freeSlot };
    // Store calls are not retried here, because the next round of recovery repeats them.
    const journal = new SagaJournal(ref, environment.decisions);
    const checkAgainIn = (ms: number, isStuck: boolean): void => {
      this.#nextChecks.set(key, { atMs: environment.clock.now() + ms, isStuck });
    };
    try {
      const claimedMs = await new SagaRunner(
        environment,
        this.#definitions.get(ref.saga),
        journal,
        options,
      ).recover(this.#releases.get(key));
      checkAgainIn(claimedMs, false);
    } catch (error) {
      if (stopping.aborted) return;
      const isStuck = error instanceof TransactionsError && error.code === "saga-stuck";
      if (!isStuck || !this.#nextChecks.get(key)?.isStuck) environment.report(error);
      if (isStuck) checkAgainIn(environment.overdueMs, true);
    } finally {
      this.#active.delete(key);
      freeSlot();
    }
  }

  #runner(journal: SagaJournal): SagaRunner {
    return new SagaRunner(this.#environment, this.#definitions.get(journal.ref.saga), journal);
  }
}

function summarize(
  { progress, error, mismatch, crashes }: SagaState,
  isClaimed: boolean,
): Pick<OpenSaga, "state" | "isCompensating" | "step" | "lastError"> {
  const [step] = progress.unexpected.length === 0 ? remainingSteps(progress) : [];
  const obstacle = crashes >= MAX_CRASHED_TAKEOVERS ? CRASH_LOOP : mismatch;
  const isStuck = error?.isStuck || (!isClaimed && obstacle !== undefined);
  const claimedState = error ? "retrying" : "running";
  const lastError = (isStuck ? obstacle : undefined) ?? error?.message;
  return {
    state: isStuck ? "stuck" : isClaimed ? claimedState : "waiting",
    isCompensating: progress.failure !== undefined,
    ...(step !== undefined && { step }),
    ...(lastError !== undefined && { lastError }),
  };
}

function explained(saga: Omit<OpenSaga, "explain">): OpenSaga {
  const { state, isCompensating, step, ageMs, lastError } = saga;
  const part = isCompensating ? "the compensation of" : "the step";
  const where = step === undefined ? "" : ` at ${part} ${describeValue(step)}`;
  const age = `started ${Math.round(ageMs / 1_000)} s ago`;
  const why = lastError === undefined ? "" : `: ${lastError}`;
  return { ...saga, explain: () => `${describeSaga(saga)} ${age} and is ${state}${where}${why}` };
}
