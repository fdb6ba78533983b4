/** Keeps a call that does not return from blocking more than one node. DESIGN.md has the rules. */
import type { Clock } from "@quorate/runtime";
import { describeValue } from "@quorate/runtime/options/internal";
import type { ReplicatedLog } from "../../replicated-log.ts";
import { refusal } from "../actions/refusal.ts";
import type { Verdict } from "../actions/run-call.ts";
import { isTimerCall, type LongRun } from "../entries/entry.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Replica } from "../replica/replica.ts";
import { forgetRunningAction } from "../state/run-action.ts";
import type { ScheduledCall } from "../timers/timers.ts";
import { ROUND, type RoundResult, type RoundWatch } from "./run-round.ts";
import type { Submission } from "./submission.ts";
import { Suspects } from "./suspects.ts";
import type { Interruption, Watchdog } from "./watchdog.ts";

interface Parts {
  readonly log: ReplicatedLog<Replica>;
  readonly peers: Peers;
  readonly watchdog: Watchdog;
  readonly clock: Clock;
}

/** A call or a timer that a round has reached. */
class Reached implements Pick<LongRun, "subject" | "action" | "isTimer"> {
  readonly submission: Submission;
  readonly action: string;
  readonly isTimer: boolean;
  readonly atMs: number;
  readonly #position: number;
  readonly #timer: ScheduledCall | undefined;

  constructor(
    submission: Submission,
    position: number,
    timer: ScheduledCall | undefined,
    atMs: number,
  ) {
    this.submission = submission;
    this.action = submission.calls[position]![0];
    this.isTimer = timer !== undefined;
    this.atMs = atMs;
    this.#position = position;
    this.#timer = timer;
  }

  /** Computed on demand, because few calls need it. */
  get subject(): string {
    const timer = this.#timer;
    const { caller, sequence } = this.submission;
    return timer ? `${timer.atMs}:${timer.name}` : `${caller}/${sequence}/${this.#position}`;
  }
}

/** Abandons a round at a slow call, which needs a long run or must wait. */
class Postponement extends Error {
  /** Undefined if the call needs a long run. */
  delayed: Submission | undefined;
}

/** What the watch of one round has seen. */
interface Sightings {
  last?: Reached;
  /** The subject of this node's long run. */
  long?: Reached;
  hasRejected?: true;
}

/** A subject is rejected after this many long runs that a crash or a pause may have ended. */
const MAX_UNFINISHED = 3;
/** For this long after a call was delayed, `explain()` says so. */
const EXPLAINED_MS = 5_000;

export class SlowCalls {
  /** The long run that this node must announce in a hold before its next round. */
  #request: LongRun | undefined;
  readonly #parts: Parts;
  readonly #replica: Replica;
  readonly #suspects: Suspects;
  /** Whether this process has announced a long run, and has not made it yet. */
  #hasAnnounced = false;
  /** The end of this node's last long run. */
  #lastReport: LongRun | undefined;
  /** The index of the log's long run, and when this node first saw it. */
  #seen: { readonly index: number | undefined; readonly atMs: number };
  #delay = { reason: "", atMs: -Infinity };

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#replica = parts.log.machine;
    this.#suspects = new Suspects("action", parts);
    this.#replica.observe({
      advanced: () => {
        const index = this.#replica.longRun?.index;
        if (index !== this.#seen.index) this.#seen = { index, atMs: parts.clock.now() };
      },
    });
    this.#seen = { index: this.#replica.longRun?.index, atMs: parts.clock.now() };
  }

  /** Whether a round of this node must tell the others that its long run is over. */
  get mustReport(): boolean {
    return this.#report !== undefined || this.#own !== undefined;
  }

  /** Whether a timer has a long run, which all later timers must wait for. */
  get isTimerRunning(): boolean {
    return this.#running?.isTimer ?? false;
  }

  explain(): string[] {
    const running = this.#running;
    const { reason, atMs } = this.#delay;
    const lines = this.#parts.clock.now() - atMs < EXPLAINED_MS ? [reason] : [];
    if (running)
      lines.push(
        `the member ${running.by} is running the slow action ${describeValue(running.action)}`,
      );
    return lines;
  }

  /**
   * Calls `runRound`, with a watch if the round gets a time limit. Returns an empty round in place of
   * one that was interrupted or abandoned, or the position of a batch that must be sent again later.
   */
  run(
    submissions: readonly Submission[],
    runRound: (submissions: readonly Submission[], watch?: RoundWatch) => RoundResult | undefined,
  ): RoundResult | { readonly delayed: number } {
    const own = this.#own;
    // An earlier process of this node has announced it, so it stays unfinished.
    if (own && !this.#hasAnnounced) this.#end(own, own.unfinished);
    const seen: Sightings = {};
    let result: RoundResult | undefined;
    try {
      result = runRound(submissions, this.#watch(submissions, seen));
    } catch (error) {
      if (!(error instanceof Postponement)) throw error;
      if (error.delayed) return { delayed: submissions.indexOf(error.delayed) };
    }
    this.#endOwn(seen);
    const hasRejected = result && seen.hasRejected;
    result ??= runRound([])!;
    const longRun = this.#report;
    if (!("round" in result) || !(longRun || hasRejected)) return result;
    return { ...result, round: { ...result.round, longRun, hasRejected } };
  }

  /** Returns the long run for a hold, if one is needed. */
  takeRequest(): LongRun | undefined {
    const request = this.#request;
    this.#request = undefined;
    if (request) this.#hasAnnounced = true;
    return request;
  }

  #isSuspected({ isRepeat, calls }: Submission): boolean {
    return isRepeat || calls.some((call) => isTimerCall(call) || this.#suspects.has(call[0]));
  }

  #watch(submissions: readonly Submission[], seen: Sightings): RoundWatch | undefined {
    const { watchdog, clock } = this.#parts;
    const long = this.#own;
    const isTrial = !long && submissions.some((submission) => this.#isSuspected(submission));
    const limitMs = long ? watchdog.limitMs : isTrial ? watchdog.trialMs : watchdog.sample();
    if (limitMs === Infinity) return undefined;
    const knowsSlowCalls =
      !!(this.#report ?? this.#replica.longRun) || this.#suspects.hasSlowSubjects;
    let interruption: Interruption | undefined;
    return {
      // No call starts after the round's duration, so each has the whole limit.
      limit: (work) => !(interruption = watchdog.run(limitMs + ROUND.durationMs, work)),
      judge: (submission, position, timer) => {
        const call = (seen.last = new Reached(submission, position, timer, clock.now()));
        if (!knowsSlowCalls) return undefined;
        if (call.subject !== long?.subject) return this.#judge(call, seen);
        seen.long = call;
        return undefined;
      },
      // The next slow call would abandon the round, and replace the record of this one.
      endsRound: () => seen.long !== undefined || seen.hasRejected === true,
      interrupted: () => {
        // Outside an action, the interruption may have left the timers half changed.
        if (!forgetRunningAction()) this.#replica.rebuildTimers();
        if (seen.last && isTrial) this.#failedTrial(seen.last);
        else if (seen.last) this.#reachedLimit(seen.last, interruption!);
      },
    };
  }

  /** Ends this node's long run, whose subject has returned or was not reached. */
  #endOwn({ long }: Sightings): void {
    const own = this.#own;
    if (!own) return;
    if (!long) return this.#end(own, own.unfinished - 1);
    this.#suspects.clear(own.action);
    this.#end({ ...own, tookMs: this.#parts.clock.now() - long.atMs }, 0);
  }

  /** @throws {Postponement} */
  #judge(call: Reached, seen: Sightings): Verdict {
    const { subject, action, isTimer, submission } = call;
    const suspects = this.#suspects;
    const earlier = this.#earlierRunOf(subject);
    const running = this.#running;
    if (!earlier && !suspects.isSlow(subject)) return undefined;
    if (earlier && earlier !== running && earlier.unfinished >= MAX_UNFINISHED) {
      seen.hasRejected = true;
      return this.#parts.watchdog.tooSlow("action", action);
    }
    // A timer has had no other run than those in the log, and those have ended.
    const isKnown = isTimer || earlier || !(submission.isRepeat || suspects.has(action));
    const member =
      running?.by ?? (isKnown ? undefined : suspects.blockedMember(subject, submission.isRepeat));
    if (member === undefined) {
      const unfinished = (earlier?.unfinished ?? 0) + 1;
      this.#request = { ...this.#longRunOf(call, unfinished), isRunning: true };
      throw new Postponement();
    }
    if (isTimer) return "skip";
    const reason = suspects.describeDelay(action, member);
    this.#delay = { reason, atMs: this.#parts.clock.now() };
    suspects.warn(action, reason);
    if (!submission.isRepeat) return refusal("unavailable", reason);
    // The first attempt may still succeed.
    throw Object.assign(new Postponement(), { delayed: submission });
  }

  #failedTrial({ subject, action, submission }: Reached): void {
    this.#suspects.failedTrial(subject);
    if (submission.isRepeat) this.#suspects.add(action);
  }

  #reachedLimit(call: Reached, interruption: Interruption): void {
    const { watchdog, clock } = this.#parts;
    const { subject, action, submission } = call;
    const counted = this.#own?.subject === subject ? this.#own.unfinished : 0;
    const unfinished = interruption === "busy" ? MAX_UNFINISHED : counted;
    this.#end(this.#longRunOf(call, unfinished), unfinished);
    this.#suspects.add(action);
    const message = `the action ${describeValue(action)} was interrupted after ${watchdog.limitMs} ms`;
    this.#suspects.warn(action, message);
    submission.firstRunMs = (submission.firstRunMs ?? 0) + clock.now() - call.atMs;
  }

  #longRunOf({ subject, action, isTimer }: Reached, unfinished: number): LongRun {
    const by = this.#parts.log.status().nodeId;
    const { tookMs = 0 } = this.#earlierRunOf(subject) ?? {};
    const after = this.#replica.index;
    return { subject, action, isTimer, by, unfinished, tookMs, after, isRunning: false };
  }

  #end(run: LongRun, unfinished: number): void {
    this.#hasAnnounced = false;
    this.#lastReport = { ...run, unfinished, after: this.#replica.index, isRunning: false };
  }

  /** The end of this node's long run, until the log has that or anything newer. */
  get #report(): LongRun | undefined {
    const report = this.#lastReport;
    return report && (this.#replica.longRun?.index ?? 0) <= report.after ? report : undefined;
  }

  #earlierRunOf(subject: string): LongRun | undefined {
    const run = this.#report ?? this.#replica.longRun;
    return run?.subject === subject && (run.unfinished > 0 || run.tookMs > 0) ? run : undefined;
  }

  /** The long run in the log, unless it has ended, or its node must have been lost. */
  get #running(): LongRun | undefined {
    const { watchdog, clock } = this.#parts;
    const run = this.#replica.longRun;
    if (!run?.isRunning || this.#report) return undefined;
    return clock.now() - this.#seen.atMs < watchdog.longestSilenceMs ? run : undefined;
  }

  get #own(): LongRun | undefined {
    const run = this.#replica.longRun;
    if (!run?.isRunning || this.#report) return undefined;
    return run.by === this.#parts.log.status().nodeId ? run : undefined;
  }
}
