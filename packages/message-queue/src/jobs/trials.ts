// A suspect is a job whose workers keep dying, and a trial is one run of a suspect. A worker has
// few trials at first, so that a crash points to the job that caused it, and more as it survives
// them, so that harmless suspects soon use all its slots again.
import { isLastRun, leaseId, leasesOfProcess, type Report } from "../core/job-leases.ts";
import { interruptionsOf, SUSPECT_INTERRUPTIONS } from "../core/job-state.ts";
import type { Consumer, Group, QueueState } from "../core/state.ts";
import type { WaitingJob, WaitingJobs } from "./waiting-jobs.ts";

/** Suspects first run singly for this long, which identifies one among a few short jobs at once. */
const SINGLY_MS = 2_000;

/** A suspect that has been set aside for a worker, or that the worker is running. */
interface Trial {
  readonly job: WaitingJob;
  /** The worker's process gets no other jobs, so that a crash identifies this one. */
  readonly isExclusive: boolean;
  isStarted: boolean;
  /** The trial ends at this time, so that a hung job cannot block the worker. */
  untilMs: number;
}

/** The trials of one worker. It may have one more than it has survived, so their number doubles. */
interface Series {
  readonly group: Group;
  readonly incarnation: Consumer["life"];
  trials: Trial[];
  survived: number;
  /** Trials that end before this time do not add to `survived`. */
  countsFromMs: number;
  /** A suspect with more interruptions than this starts the count again. */
  interruptions: number;
}

/** The planner's current round, as `Trials.run` uses it. */
export interface TrialRound {
  readonly state: QueueState;
  readonly group: Group;
  readonly waiting: WaitingJobs;
  readonly nowMs: number;
  hasSlot(): boolean;
  /** Grants the job, and resolves with false if it cannot be granted. */
  start(job: WaitingJob): Promise<boolean>;
}

/** The trials of all workers during one leadership. Those that have started outlive a planner. */
export class Trials {
  /** By member. */
  readonly #series = new Map<string, Series>();

  /** Whether the worker's process waits for an exclusive trial, or runs one. */
  isIsolated(incarnation: Consumer["life"], nowMs: number): boolean {
    for (const series of this.#series.values()) {
      if (series.incarnation !== incarnation) continue;
      if (series.trials.some(({ isExclusive, untilMs }) => isExclusive && nowMs < untilMs))
        return true;
    }
    return false;
  }

  /** Forgets the jobs that are set aside for these workers, because a new index has them. */
  reset(members: Iterable<string>): void {
    for (const member of members) {
      const series = this.#series.get(member);
      if (series) series.trials = series.trials.filter(({ isStarted }) => isStarted);
    }
  }

  /** Forgets the workers that have left their groups, or all of them. */
  prune(isAll: boolean): void {
    for (const [member, { group }] of this.#series)
      if (isAll || !group.consumers.has(member)) this.#series.delete(member);
  }

  /** Ends the trials that a worker has survived, and starts as many as it may have. */
  async run({ member, results }: Report, round: TrialRound): Promise<void> {
    const { group, waiting, nowMs } = round;
    const worker = group.consumers.get(member);
    if (!worker?.leases || (!this.#series.has(member) && waiting.suspects.size === 0)) return;
    const held = new Set(worker.leases.held.keys());
    for (const [key, offset] of results) held.delete(leaseId(key, offset));
    const { life: incarnation } = worker;
    const series = this.#series.get(member) ?? {
      group,
      incarnation,
      trials: [],
      survived: 0,
      countsFromMs: 0,
      interruptions: 0,
    };
    this.#series.set(member, series);
    const remaining = series.trials.filter(({ job, isStarted, untilMs }) => {
      return !isStarted || (nowMs < untilMs && held.has(leaseId(job.key, job.offset)));
    });
    if (nowMs >= series.countsFromMs) series.survived += series.trials.length - remaining.length;
    series.trials = remaining;
    for (let trial; (trial = this.#nextTrial(series, worker, round));) {
      const mustWait = trial.isExclusive && nowMs < trial.untilMs;
      if (round.hasSlot() && mustWait && (held.size > 0 || hasBusySibling(round.state, worker)))
        return;
      if (round.hasSlot()) trial.isStarted = await round.start(trial.job);
      else waiting.add(trial.job); // The worker is full or stopping.
      if (!trial.isStarted) return void series.trials.pop();
      trial.untilMs = nowMs + trialMs(worker, trial.job);
      held.add(leaseId(trial.job.key, trial.job.offset));
    }
    if (series.trials.length + waiting.suspects.size === 0) this.#series.delete(member);
  }

  /** Returns the trial that has been set aside, or sets one aside if the worker may have another. */
  #nextTrial(series: Series, worker: Consumer, round: TrialRound): Trial | undefined {
    const { waiting, nowMs } = round;
    const { trials } = series;
    const last = trials.at(-1);
    if (last && !last.isStarted) return last;
    const job = waiting.suspects.peek();
    if (!job || !round.hasSlot() || this.isIsolated(worker.life, nowMs)) return undefined;
    if (interruptionsOf(job.state) > series.interruptions) {
      if (trials.length > 0) return undefined;
      series.interruptions = interruptionsOf(job.state);
      series.survived = 0;
      series.countsFromMs = nowMs + SINGLY_MS;
    }
    if (trials.length > series.survived) return undefined;
    waiting.suspects.pop();
    const isExclusive = series.survived === 0 && isLastRun(job.state, worker.leases!);
    const trial = { job, isExclusive, isStarted: false, untilMs: nowMs + trialMs(worker, job) };
    trials.push(trial);
    return trial;
  }
}

function hasBusySibling(state: QueueState, { life: incarnation, leases: own }: Consumer): boolean {
  return leasesOfProcess(state, incarnation).some(
    (leases) => leases !== own && leases.held.size > 0,
  );
}

/** The time doubles, so that a job that crashes only after a long time is eventually identified. */
function trialMs({ sessionMs }: Consumer, { state }: WaitingJob): number {
  return sessionMs * 2 ** Math.min(interruptionsOf(state) - SUSPECT_INTERRUPTIONS, 20);
}
