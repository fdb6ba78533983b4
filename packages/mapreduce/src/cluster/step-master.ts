import { type Clock, pause, type Timer } from "@quorate/runtime";
import { tryToLog } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { type NodeId, type Transport, TransportError } from "@quorate/transport";
import { MapReduceError } from "../mapreduce-error.ts";
import type { BadRecord, TaskError } from "../task-report.ts";
import { tooManyBadRecords } from "../task/bad-records.ts";
import {
  type AttemptId,
  attemptName,
  type JobOutcome,
  type JobTotals,
  Tracker,
  type TrackerEffect,
  type TrackerInput,
  type TrackerState,
} from "../tracker/index.ts";
import type { JobJournal } from "./job-journal.ts";
import type { JobOutput, JobPlan } from "./job-plan.ts";
import type { StepHistory } from "./journaled-job.ts";
import type { MasterSettings } from "./master-options.ts";
import { decode, encode } from "./json-bytes.ts";
import { SYNC_REQUEST } from "./message-rules.ts";
import { NUDGE, nodeOf, type Run, SYNC, type Sync, type SyncResponse } from "./protocol.ts";
import type { TaskOperations } from "./task-operations.ts";
import { workFor } from "./work-for.ts";
import { WorkerRoster } from "./worker-roster.ts";

export interface StepMasterDependencies {
  readonly settings: MasterSettings;
  readonly run: Run;
  readonly plan: JobPlan;
  readonly transport: Transport;
  readonly journal: JobJournal;
  readonly output: JobOutput;
  readonly clock: Clock;
  readonly operations: TaskOperations;
  /** Called when the journal records that all tasks are committed or that the job has failed. */
  readonly onOutcome: (outcome: JobOutcome) => void;
  /** Called after this master has stopped because a journal write failed or it was replaced. */
  readonly onBroken: (error: MapReduceError) => void;
}

/**
 * Drives the tracker for one job, or one step of a chain. It turns workers' messages and timeouts
 * into tracker inputs, journals them, and executes the resulting effects.
 */
export class StepMaster {
  readonly #dependencies: StepMasterDependencies;
  readonly #tracker: Tracker;
  readonly #roster: WorkerRoster;
  /**
   * The ended attempts that have been journaled. A worker repeats them until it gets a response. If
   * each repeat were journaled, a slow journal would delay every response beyond the timeout.
   */
  readonly #reported = new Set<string>();
  #unsubscribe: () => void = () => {};
  #timer: Timer | undefined;
  #isStopped = false;
  #isOver = false;
  /** Resolves when all inputs so far are journaled. */
  #journaled: Promise<void> = Promise.resolve();

  constructor(dependencies: StepMasterDependencies) {
    const { plan, clock, settings } = dependencies;
    this.#dependencies = dependencies;
    this.#roster = new WorkerRoster(clock);
    this.#tracker = createTracker(plan, settings);
  }

  get state(): TrackerState {
    return this.#tracker.state;
  }

  get plan(): JobPlan {
    return this.#dependencies.plan;
  }

  get output(): JobOutput {
    return this.#dependencies.output;
  }

  get step(): number {
    return this.#dependencies.run.step;
  }

  totals(): JobTotals {
    return this.#tracker.totals();
  }

  badRecords(): readonly BadRecord[] {
    return this.#tracker.badRecords();
  }

  fail(error: TaskError): void {
    this.#apply({ kind: "aborted", error });
  }

  /**
   * Replays the journaled inputs and starts serving workers. If the replay already produces an
   * outcome, `onOutcome` is not called.
   *
   * @param waiting Workers that should sync immediately.
   */
  begin(inputs: readonly TrackerInput[], waiting: readonly string[]): void {
    const { clock, transport } = this.#dependencies;
    const nowMs = clock.now();
    for (const input of inputs) this.#tracker.apply(input, nowMs);
    for (const { id } of this.state.workers) this.#roster.expect(id);
    this.#unsubscribe = transport.onRequest(SYNC, async (from, bytes) =>
      encode(await this.#sync(from, decode(bytes, SYNC_REQUEST) as Sync)),
    );
    for (const worker of waiting) this.#nudge(worker);
    if (this.state.outcome) return;
    if (inputs.length > 0) this.#apply({ kind: "restarted" });
    this.#checkBadRecords(); // The previous master may have crashed before it failed the job.
    this.#scheduleTick();
  }

  /** Marks the whole job as ended, so that workers discard its data. */
  markEnded(): void {
    this.#isOver = true;
  }

  /** Stops all activity and frees the transport for another master. */
  close(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#unsubscribe();
    this.#dependencies.operations.close();
  }

  /** Applies an input immediately, and executes its effects after it is journaled. */
  #apply(input: TrackerInput): void {
    if (this.#isStopped || this.state.outcome) return;
    const effects = this.#tracker.apply(input, this.#dependencies.clock.now());
    this.#dependencies.operations.update(this.#tracker, input, effects);
    this.#journaled = this.#dependencies.journal.append(encode(input));
    this.#journaled.then(
      () => {
        for (const effect of effects) if (!this.#isStopped) this.#execute(effect);
      },
      (error: unknown) => this.#halt(`cannot write the journal: ${messageOf(error)}`, error),
    );
  }

  #execute(effect: TrackerEffect): void {
    switch (effect.kind) {
      case "start":
      case "cancel":
      case "forget":
        return this.#nudge(effect.worker);
      case "commit":
        return void this.#commit(effect.attempt);
      case "job-finished":
      case "job-failed":
        return this.#dependencies.onOutcome(this.state.outcome!);
    }
  }

  /** Asks a worker to sync now. The response to that sync carries its instructions. */
  #nudge(worker: string): void {
    try {
      this.#dependencies.transport.send(nodeOf(worker), NUDGE, new Uint8Array());
    } catch (error) {
      // The worker is unreachable or its address is unknown. It syncs at its next heartbeat.
      if (!(error instanceof TransportError)) throw error;
    }
  }

  async #commit(attempt: AttemptId): Promise<void> {
    try {
      await this.#dependencies.output.commit(attempt);
    } catch (error) {
      return this.#commitFailed(attempt, error);
    }
    this.#apply({ kind: "committed", attempt });
  }

  /** Discards the output first, or an earlier master could commit it in addition to the retry's. */
  async #commitFailed(attempt: AttemptId, cause: unknown): Promise<void> {
    if (this.#isStopped) return;
    try {
      await this.#dependencies.output.discard(attempt);
    } catch (error) {
      return this.#halt(`cannot determine whether ${attemptName(attempt)} is committed`, error);
    }
    const message = messageOf(cause);
    this.#apply({ kind: "commit-failed", attempt, error: { code: "output-failed", message } });
  }

  #halt(message: string, cause?: unknown): void {
    if (this.#isStopped) return;
    this.close();
    this.#dependencies.onBroken(new MapReduceError("journal-failed", message, { cause }));
  }

  /**
   * Computes the response immediately, and returns it after the inputs it reflects are journaled.
   */
  async #sync(from: NodeId, sync: Sync): Promise<SyncResponse> {
    const { job, step, epoch, runId } = this.#dependencies.run;
    // The worker missed the end of an earlier run with this job ID, and still has its attempts.
    if (sync.job === job && sync.runId && sync.runId !== runId) return { kind: "over", job };
    if (sync.job === job && sync.epoch > epoch) {
      this.#halt("another master has taken over the job");
      throw new Error("this master has been replaced by a newer one");
    }
    if (this.#isOver) {
      await this.#awaitJournal(sync);
      return { kind: "over", job };
    }
    if (sync.leaves) {
      if (this.#roster.has(sync.worker)) this.#declareLost(sync.worker, { isPlanned: true });
      await this.#awaitJournal(sync);
      return { kind: "over", job };
    }
    const isCurrentStep = sync.job === job && sync.step === step;
    const isKnown = this.#roster.hasJoined(sync.worker) && isCurrentStep;
    // A worker joins in two syncs: `join` names the step, and it replies with the map output that
    // it `holds`. A restarted master thereby learns which maps it must rerun.
    if (!isKnown && !(isCurrentStep && sync.holds)) {
      // JSON has no Infinity.
      const deadAfterMs = Math.min(
        this.#dependencies.settings.deadAfterMs,
        Number.MAX_SAFE_INTEGER,
      );
      return { kind: "join", job, step, epoch, runId, deadAfterMs };
    }
    if (!isKnown) this.#join(from, sync);
    this.#roster.recordContact(sync.worker);
    this.#applyReports(sync);
    const work = workFor(sync, this.#tracker, this.plan);
    await this.#awaitJournal(sync);
    return { kind: "work", job, step, epoch, ...work };
  }

  async #awaitJournal({ journalTimeoutMs }: Sync): Promise<void> {
    const journaled = this.#journaled;
    if (journalTimeoutMs === undefined) return journaled;
    const expiry = pause(this.#dependencies.clock, journalTimeoutMs, [], journaled).then(() => {
      throw new Error(`the journal did not respond within ${journalTimeoutMs} ms`);
    });
    await Promise.race([journaled, expiry]);
  }

  #join(from: NodeId, { worker, host, slots, holds }: Sync): void {
    for (const earlier of this.#roster.incarnationsOf(from))
      if (earlier !== worker) this.#declareLost(earlier);
    this.#roster.join(worker);
    this.#apply({ kind: "worker-joined", worker, host, slots, ...(holds && { holds }) });
  }

  #declareLost(worker: string, how?: { readonly isPlanned: true }): void {
    this.#roster.remove(worker);
    this.#apply({ kind: "worker-lost", worker, ...how });
  }

  #applyReports({ worker, ended, progressed }: Sync): void {
    const nowMs = this.#dependencies.clock.now();
    for (const attempt of progressed) this.#tracker.progressed(worker, attempt, nowMs);
    for (const each of ended) {
      const key = `${attemptName(each.attempt)} ${worker}`;
      // An earlier run with this job ID may have left a report with the name of a running attempt.
      if (this.#reported.has(key) && !this.#tracker.isRunning(worker, each.attempt)) continue;
      this.#reported.add(key);
      this.#apply({ ...each, worker });
      if (each.kind === "attempt-finished" && each.report.skipped > 0) this.#checkBadRecords();
    }
  }

  #checkBadRecords(): void {
    // JSON turns Infinity into null in a journaled plan.
    const maxBadRecords = this.plan.maxBadRecords ?? Infinity;
    const tooMany = tooManyBadRecords(this.#tracker.skipped(), maxBadRecords);
    if (!tooMany) return;
    const { code, message } = tooMany;
    this.fail({ code, message });
  }

  #scheduleTick(): void {
    this.#timer = this.#dependencies.clock.setTimer(this.#dependencies.settings.heartbeatMs, () => {
      this.#tick();
      if (!this.#isStopped && !this.state.outcome) this.#scheduleTick();
    });
  }

  #tick(): void {
    const nowMs = this.#dependencies.clock.now();
    const { deadAfterMs, withoutWorkersMs } = this.#dependencies.settings;
    for (const worker of this.#roster.silentFor(deadAfterMs)) {
      this.#declareLost(worker);
      // The job recovers on its own, so this is not worth a process warning.
      const { job } = this.#dependencies.run;
      const problem = `worker ${worker} sent no heartbeat for ${deadAfterMs} ms, so its tasks run again`;
      tryToLog("warn", "QUORATE_MAPREDUCE_WORKER_LOST", problem, { job, worker });
    }
    for (const input of this.#tracker.due(nowMs)) this.#apply(input);
    if (this.#roster.emptyForMs() < withoutWorkersMs) return;
    const message = `no worker has been connected for ${withoutWorkersMs} ms (withoutWorkersMs)`;
    this.fail({ code: "worker-lost", message });
  }
}

/** Recovers the records that a finished step skipped from its journaled inputs. */
export function replayBadRecords(
  { plan, inputs }: StepHistory,
  settings: MasterSettings,
): readonly BadRecord[] {
  const tracker = createTracker(plan, settings);
  for (const input of inputs) tracker.apply(input, 0);
  return tracker.badRecords();
}

function createTracker(plan: JobPlan, settings: MasterSettings): Tracker {
  const maps = plan.splits.map(({ split: { hosts } }) => (hosts ? { hosts } : {}));
  return new Tracker({ maps, reduces: plan.partitions }, settings.tracker);
}
