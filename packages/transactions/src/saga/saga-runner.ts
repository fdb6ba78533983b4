import { pause } from "@quorate/runtime";
import { describeValue } from "@quorate/runtime/options/internal";
import { decodeValue, encodeValue, hashValue } from "../stored-value.ts";
import { TransactionsError } from "../transactions-error.ts";
import { SagaClaim } from "./saga-claim.ts";
import type { SagaEnvironment } from "./saga-environment.ts";
import { type ClaimedSaga, type ExecutionOptions, SagaExecution } from "./saga-execution.ts";
import {
  type ClaimAge,
  describeSaga,
  type EndRecord,
  type ErrorRecord,
  type OpenRecord,
  type SagaJournal,
  type SagaRef,
} from "./saga-journal.ts";
import {
  findMismatch,
  initialProgress,
  isPastPivot,
  remainingSteps,
  type SagaProgress,
  stepListOf,
} from "./saga-progress.ts";
import type { NamedStep } from "./saga-steps.ts";
import { MAX_CRASHED_TAKEOVERS } from "./saga-takeovers.ts";

/** An open saga, as read from its journal. */
export interface SagaState {
  readonly open: OpenRecord;
  readonly progress: SagaProgress;
  /** The last error of the current step. */
  readonly error: ErrorRecord | undefined;
  /** Why this process cannot resume the saga. */
  readonly mismatch: string | undefined;
  /** Takeovers in a row that no process has survived. Includes that of a current claim. */
  readonly crashes: number;
}

/** The reason why a saga is stuck after `MAX_CRASHED_TAKEOVERS`. */
export const CRASH_LOOP: string = `${MAX_CRASHED_TAKEOVERS} processes in a row crashed after resuming it`;

/** Interval at which `run` polls a saga that another process has claimed. */
const POLL_INTERVAL_MS = 500;
/** Times that an operator's call tries to claim a saga whose holder renews concurrently. */
const MAX_TAKEOVER_ATTEMPTS = 10;

/** Starts, claims and resolves one saga. Each call on the saga uses a runner of its own. */
export class SagaRunner {
  readonly #environment: SagaEnvironment;
  readonly #ref: SagaRef;
  readonly #definition: readonly NamedStep[] | undefined;
  readonly #journal: SagaJournal;
  readonly #options: ExecutionOptions;

  /** @param definition `undefined` if this process does not define the saga. */
  constructor(
    environment: SagaEnvironment,
    definition: readonly NamedStep[] | undefined,
    journal: SagaJournal,
    options: ExecutionOptions = {},
  ) {
    this.#environment = environment;
    this.#ref = journal.ref;
    this.#definition = definition;
    this.#journal = journal;
    this.#options = options;
  }

  /** Starts the saga unless it exists, and returns its end. `input` is in its stored form. */
  async run(input: string | undefined): Promise<EndRecord> {
    const list = stepListOf(this.#definition ?? []);
    const heldAtMs = this.#environment.clock.now();
    const owner = crypto.randomUUID();
    const open = await this.#journal.open(
      input === undefined ? { owner, ...list } : { input: decodeValue(input), owner, ...list },
    );
    // Read after the write: a saga that ends in between has removed its open record.
    let end = await this.closeIfEnded();
    if (end) {
      this.#compareInput(input, end.inputHash);
    } else if (open.owner === owner) {
      // This call wrote the open record, which serves as claim 0.
      const claim = new SagaClaim(this.#environment, this.#ref, open, { number: 0, heldAtMs });
      end = await this.#execute({ ref: this.#ref, open, progress: initialProgress(list), claim });
    } else {
      this.#compareInput(input, hashValue(encodeValue(open.input, "the input")));
    }
    return end ?? this.#awaitEnd();
  }

  /**
   * Resumes the saga unless it has ended, is claimed, or waits for an operator.
   *
   * @param released The number of a claim that is known to be released.
   * @returns The time until the claim of another process can expire, in ms, or else 0.
   */
  async recover(released: number | undefined): Promise<number> {
    const newest = await this.#journal.newestClaim();
    if (!newest) return 0;
    const { overdueMs } = this.#environment;
    const isClaimed = newest.ageMs < overdueMs && newest.number !== released;
    if (isClaimed) return overdueMs - Math.max(0, newest.ageMs);
    const state = await this.inspect();
    if (!state) return 0;
    if (state.error?.isStuck) throw this.#stuck(state.error.message);
    await this.#takeOverExpired(state, newest.number);
    return 0;
  }

  /** Takes the saga over, even from a live process, and runs it to its end. */
  async retry(): Promise<EndRecord> {
    for (let attempt = 0; attempt < MAX_TAKEOVER_ATTEMPTS; attempt++) {
      const newest = await this.#journal.newestClaim();
      const state = await this.inspect();
      if (!state) break;
      const end = await this.#takeOver(state, newest?.number ?? 0);
      if (end) return end;
    }
    return this.#awaitEnd();
  }

  /** Records the current step as failed, and compensates the saga. */
  async compensate(): Promise<EndRecord> {
    for (let state = await this.inspect(); state; state = await this.inspect()) {
      const { progress } = state;
      const [step] = remainingSteps(progress);
      if (progress.failure || step === undefined) break;
      if (isPastPivot(progress)) {
        const problem = `its pivot ${describeValue(progress.pivot)} has succeeded`;
        const message = `cannot compensate ${describeSaga(this.#ref)}: ${problem}`;
        throw new TransactionsError("invalid-option", `${message}; retry or abandon it`);
      }
      const failure = { step, reason: "compensated by an operator" };
      const mismatch = this.#findMismatch({ ...progress, failure });
      if (mismatch !== undefined) throw this.#stuck(mismatch);
      // If the step ends concurrently, its record wins, and the loop tries the next step.
      await this.#journal.recordStep(step, { failure: failure.reason });
    }
    return this.retry();
  }

  /** Ends the saga without running anything. */
  async abandon(): Promise<EndRecord> {
    for (let state = await this.inspect(); state; state = await this.inspect()) {
      const { progress } = state;
      const [step] = remainingSteps(progress);
      const reason = "abandoned by an operator";
      const end = { kind: "abandoned", step: step ?? "", reason } as const;
      // Taking the step's key keeps a process that is running this step from starting the next one.
      if (step === undefined || progress.failure) await this.#journal.recordEnd(end);
      else await this.#journal.recordStep(step, end);
    }
    return this.#requireEnd();
  }

  /** Returns the saga's state, or `undefined` if it is not open. */
  async inspect(): Promise<SagaState | undefined> {
    const open = await this.#journal.findOpen();
    if (!open) return undefined;
    const progress = await this.#readProgress(open);
    const stored = await this.#journal.findError();
    const crashes = await this.#journal.countTakeovers();
    if (await this.closeIfEnded()) return undefined;
    const isCurrent =
      stored?.step === remainingSteps(progress)[0] &&
      stored?.isCompensating === (progress.failure !== undefined);
    const error = isCurrent ? stored : undefined;
    return { open, progress, error, crashes, mismatch: this.#findMismatch(progress) };
  }

  /** Whether the newest claim has neither expired nor been released. */
  async isClaimed(newest: ClaimAge | undefined): Promise<boolean> {
    if (!newest || newest.ageMs >= this.#environment.overdueMs) return false;
    return !(await this.#journal.isReleased(newest.number));
  }

  /** Returns the saga's end if it has one, and removes an open record that was left behind. */
  async closeIfEnded(): Promise<EndRecord | undefined> {
    const end = await this.#journal.findEnd();
    if (end) await this.#journal.close();
    return end;
  }

  /** Waits for the process that has claimed the saga, and takes over when its claim ends. */
  async #awaitEnd(): Promise<EndRecord> {
    const { signal } = this.#options;
    for (;;) {
      signal?.throwIfAborted();
      let end = await this.closeIfEnded();
      if (end) return end;
      const newest = await this.#journal.newestClaim();
      if (!(await this.isClaimed(newest))) {
        const state = await this.inspect();
        if (!state) return this.#requireEnd();
        end = await this.#takeOverExpired(state, newest?.number ?? 0);
        if (end) return end;
      }
      await pause(this.#environment.clock, POLL_INTERVAL_MS, [signal]);
    }
  }

  /** Same as `#takeOver`, unless earlier crashes require the saga to wait or to stay stuck. */
  async #takeOverExpired(state: SagaState, newestClaim: number): Promise<EndRecord | undefined> {
    if (state.crashes >= MAX_CRASHED_TAKEOVERS) {
      const [step] = remainingSteps(state.progress);
      const where = `${describeSaga(this.#ref)} is stuck at the step ${describeValue(step)}`;
      const message = `${where}: ${CRASH_LOOP}. Fix the cause, then call resolveSaga()`;
      throw new TransactionsError("saga-stuck", message);
    }
    if (this.#environment.takeovers.mustWait(state.crashes)) return undefined;
    return this.#takeOver(state, newestClaim);
  }

  /** Returns the saga's end, or `undefined` if another process has claimed it. */
  async #takeOver(state: SagaState, newestClaim: number): Promise<EndRecord | undefined> {
    const { open, error, mismatch, crashes } = state;
    // Checked before the claim, so that a process that still has the old steps can finish the saga.
    if (mismatch !== undefined) throw this.#stuck(mismatch);
    const claim = new SagaClaim(this.#environment, this.#ref, open, { number: newestClaim });
    const retry = (call: () => Promise<void>): Promise<void> =>
      this.#environment.retry(() => this.#options.signal, call);
    const takeover = this.#environment.takeovers.start(this.#journal, crashes);
    try {
      await retry(() => claim.renew());
      if (claim.signal.aborted) return undefined;
      await this.#journal.removeRelease(newestClaim);
      if (error?.isStuck) await this.#journal.replaceError(undefined);
      // The previous holder may have recorded more steps since `state` was read.
      const progress = await this.#readProgress(open);
      if (this.#findMismatch(progress) !== undefined) return undefined;
      await retry(() => takeover.record());
      return await this.#execute({ ref: this.#ref, open, progress, claim, takeover });
    } finally {
      await takeover.survived();
    }
  }

  #execute(saga: ClaimedSaga): Promise<EndRecord | undefined> {
    const environment = this.#environment;
    const execution = new SagaExecution(environment, this.#definition ?? [], saga, this.#options);
    return environment.meterOf(saga.ref.saga).run(saga.ref.id, () => execution.run());
  }

  #readProgress(open: OpenRecord): Promise<SagaProgress> {
    return this.#journal.readProgress(open, stepListOf(this.#definition ?? []));
  }

  #findMismatch(progress: SagaProgress): string | undefined {
    if (!this.#definition) return "this process does not define it";
    return findMismatch(progress, this.#definition);
  }

  async #requireEnd(): Promise<EndRecord> {
    const end = await this.#journal.findEnd();
    if (end) return end;
    throw new TransactionsError("invalid-option", `${describeSaga(this.#ref)} was not found`);
  }

  /**
   * Throws unless `input` is the saga's first input. An `undefined` input only requests the outcome,
   * and end records of earlier versions have no hash to compare with.
   */
  #compareInput(input: string | undefined, firstHash: string | undefined): void {
    if (input === undefined || firstHash === undefined || hashValue(input) === firstHash) return;
    const message =
      `${describeSaga(this.#ref)} was started with a different input. Use a new ID to start ` +
      "another saga, or pass undefined as the input to get the outcome of this one";
    throw new TransactionsError("invalid-option", message);
  }

  #stuck(problem: string): TransactionsError {
    const message =
      `cannot resume ${describeSaga(this.#ref)}: ${problem}. It stays open until a process that ` +
      "has its steps resumes it, or resolveSaga() ends it";
    return new TransactionsError("saga-stuck", message);
  }
}
