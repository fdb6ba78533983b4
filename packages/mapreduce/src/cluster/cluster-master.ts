import { type Clock, systemClock } from "@quorate/runtime";
import { emitFailure } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { finishedJobError } from "../executors/finished-job-error.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { type JobMetrics, jobMetrics } from "../observability/metrics.ts";
import type { BadRecord, TaskError } from "../task-report.ts";
import { warnOfBadRecords } from "../task/bad-records.ts";
import { plainError, taskError } from "../task/task-error.ts";
import type { JobOutcome, JobTotals, TrackerState } from "../tracker/index.ts";
import type { JobPlan } from "./job-plan.ts";
import type { JobReport } from "./job-report.ts";
import type { JournaledJob, JournaledStep } from "./journaled-job.ts";
import { encode } from "./json-bytes.ts";
import type { MasterDependencies, Master } from "./master.ts";
import { type MasterSettings, planStep } from "./master-options.ts";
import { replayBadRecords, StepMaster } from "./step-master.ts";
import { type JobOperation, TaskOperations } from "./task-operations.ts";

/** Runs the steps of a chain in order. A single job is a chain with one step. */
export class ClusterMaster implements Master {
  readonly result: Promise<JobReport>;
  readonly #settings: MasterSettings;
  readonly #dependencies: MasterDependencies;
  readonly #clock: Clock;
  readonly #epoch: number;
  readonly #runId: string | undefined;
  readonly #operation: JobOperation | undefined;
  readonly #previous: JobTotals[];
  /** The records that earlier steps skipped. They are published with the final output. */
  #earlierBadRecords: readonly BadRecord[];
  #step: StepMaster;
  #resolve!: (report: JobReport) => void;
  #reject!: (error: MapReduceError) => void;
  #abortReason: string | undefined;
  #isStopped = false;
  #isSettled = false;
  #closed: Promise<void> = Promise.resolve();

  constructor(
    settings: MasterSettings,
    dependencies: MasterDependencies,
    epoch: number,
    { plan, previous, finishedSteps }: JournaledJob,
    operation: JobOperation | undefined,
  ) {
    this.#operation = operation;
    this.#settings = settings;
    this.#dependencies = dependencies;
    this.#clock = dependencies.clock ?? systemClock;
    this.#epoch = epoch;
    this.#runId = (finishedSteps[0]?.plan ?? plan).runId;
    this.#previous = [...previous];
    this.#earlierBadRecords = finishedSteps.flatMap((step) => replayBadRecords(step, settings));
    this.#step = this.#createStep(plan, previous.length);
    this.result = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    const onSettled = (): void => void (this.#isSettled = true);
    this.result.then(onSettled, onSettled);
    // Callers do not have to await the result.
    this.result.catch((err: MapReduceError) => {
      if (err.code === "aborted") return;
      const { job } = settings;
      const message = `the master of the job "${job}" has stopped: ${err.message}`;
      emitFailure("QUORATE_MAPREDUCE_FAILED", message, { job, err });
    });
  }

  get state(): TrackerState {
    return this.#step.state;
  }

  totals(): JobReport {
    const { step, plan } = this.#step;
    const { steps = 1 } = plan;
    const totals = this.#step.totals();
    const previous = [...this.#previous];
    const badRecords = previous.reduce((sum, { maps }) => sum + maps.skipped, totals.maps.skipped);
    return { ...totals, step, steps, previous, badRecords };
  }

  metrics(): JobMetrics {
    return jobMetrics(!this.#isSettled, this.#step.step, this.state);
  }

  abort(reason: unknown = "the job was aborted"): void {
    const message = messageOf(reason);
    this.#abortReason = message; // Also applies to a step that has not started.
    this.#step.fail({ code: "aborted", message });
  }

  async stop(): Promise<void> {
    if (!this.#isStopped) this.#shutDown(new MapReduceError("aborted", "the master was stopped"));
    await this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Resumes from the journal. Throws if the output's `begin` does. */
  async begin({ inputs, previous, error }: JournaledJob): Promise<void> {
    const isNew = inputs.length === 0 && previous.length === 0;
    const { output } = this.#step;
    if (!error) await (isNew ? output.begin(this.#runId) : output.begin(undefined, this.#runId));
    this.#step.begin(inputs, []);
    const { outcome } = this.state;
    if (error) void this.#fail(error);
    else if (outcome) this.#onOutcome(outcome);
  }

  #createStep(plan: JobPlan, step: number): StepMaster {
    const { transport, journal, output } = this.#dependencies;
    const { steps = 1 } = plan;
    return new StepMaster({
      settings: this.#settings,
      run: { job: this.#settings.job, step, epoch: this.#epoch, runId: this.#runId },
      plan,
      transport,
      journal,
      output: typeof output === "function" ? output(step, steps) : output,
      clock: this.#clock,
      operations: new TaskOperations(this.#settings.job, this.#operation),
      onOutcome: (outcome) => this.#onOutcome(outcome),
      onBroken: (error) => this.#shutDown(error),
    });
  }

  #onOutcome(outcome: JobOutcome): void {
    // A user's output can throw synchronously, which must not become an unhandled rejection.
    this.#finishStep(outcome).catch((error: unknown) => this.#shutDown(taskError(error)));
  }

  async #finishStep(outcome: JobOutcome): Promise<void> {
    if (outcome.kind === "failed") return this.#fail(outcome.error, outcome.cause);
    const { output, plan, step } = this.#step;
    const mistake = finishedJobError(this.state, plan.splits);
    if (mistake) return this.#fail(plainError(mistake));
    const isLast = step + 1 >= (plan.steps ?? 1);
    if (isLast) this.#step.markEnded();
    const badRecords = [...this.#earlierBadRecords, ...this.#step.badRecords()];
    try {
      await output.finish(plan.partitions || plan.splits.length, badRecords);
    } catch (error) {
      return this.#reject(
        new MapReduceError("output-failed", `cannot commit the job: ${messageOf(error)}`, {
          cause: error,
        }),
      );
    }
    if (this.#isStopped) return;
    if (isLast) return this.#succeed();
    this.#earlierBadRecords = badRecords;
    await this.#startNextStep();
  }

  #succeed(): void {
    const report = this.totals();
    if (report.badRecords > 0 && this.#step.plan.warnsOfBadRecords !== false) {
      warnOfBadRecords(this.#settings.job, report.badRecords, "_bad-records.jsonl in its output");
    }
    this.#resolve(report);
  }

  /** Journals the completed step and the next step's plan, and then starts the next step. */
  async #startNextStep(): Promise<void> {
    const before = this.#step.totals();
    let plan: JobPlan;
    try {
      const finished = { plan: this.#step.plan, counters: before.counters };
      plan = await planStep(this.#settings, this.#step.step + 1, finished);
    } catch (thrown) {
      const error = plainError(thrown);
      if (await this.#journal({ kind: "step", before, error })) await this.#fail(error);
      return;
    }
    if (!(await this.#journal({ kind: "step", before, plan }))) return;
    const next = this.#createStep(plan, this.#step.step + 1);
    const failure = await next.output.begin().then(() => undefined, taskError);
    if (this.#isStopped) return;
    // `output-exists` fails the job below. Any other error stops only this master.
    if (failure && failure.code !== "output-exists") return this.#shutDown(failure);
    const waiting = this.state.workers.map(({ id }) => id);
    this.#step.close();
    this.#previous.push(before);
    this.#step = next;
    next.begin([], waiting);
    if (failure) next.fail(plainError(failure));
    if (this.#abortReason !== undefined) this.abort(this.#abortReason);
  }

  /** Returns false if this master must not continue. */
  async #journal(record: JournaledStep): Promise<boolean> {
    if (this.#isStopped) return false;
    try {
      await this.#dependencies.journal.append(encode(record));
    } catch (cause) {
      this.#shutDown(
        new MapReduceError("journal-failed", `cannot write the journal: ${messageOf(cause)}`, {
          cause,
        }),
      );
    }
    return !this.#isStopped;
  }

  async #fail({ code, message, place }: TaskError, cause?: TaskError): Promise<void> {
    this.#step.markEnded();
    const error = new MapReduceError(code, message, { place, cause });
    await this.#step.output.abort().catch(() => {}); // Leftover files are hidden from readers.
    this.#reject(error);
  }

  /** Stops this master. The next one resumes from the journal. */
  #shutDown(error: MapReduceError): void {
    this.#isStopped = true;
    this.#step.close();
    this.#reject(error);
    // A failed close is harmless, because nothing acts on a record before it is durable.
    this.#closed = this.#dependencies.journal.close().catch(() => {});
  }
}
