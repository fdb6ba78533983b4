import { type Clock, pause } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { ReplicatedLog } from "../../replicated-log.ts";
import type { Program } from "../definition/definition.ts";
import type { LongRun, Round } from "../entries/entry.ts";
import { CLIENT_PREFIX } from "../protocol/client-protocol.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { StateQuota } from "../readiness/state-quota.ts";
import type { Replica } from "../replica/replica.ts";
import type { EntryWriter } from "./entry-writer.ts";
import { runRound } from "./run-round.ts";
import type { SlowCalls } from "./slow-calls.ts";
import type { Submission } from "./submission.ts";

interface Parts {
  readonly program: Program;
  readonly timeoutMs: number;
  readonly log: ReplicatedLog<Replica>;
  readonly writer: EntryWriter;
  readonly readiness: Readiness;
  readonly quota: Pick<StateQuota, "allowance">;
  readonly slowCalls: SlowCalls;
  readonly clock: Clock;
  /** False with an injected random source, whose runs must be reproducible. */
  readonly isUnpredictable: boolean;
}

/**
 * `refused` means that this attempt has not applied the batch, and never will. So does `declined`,
 * for another node's batch whose results should stay out of the log.
 */
export type RunOutcome = "applied" | "refused" | "declined" | "unknown";

/** One attempt to have a batch applied. */
export interface Attempt {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Whether an earlier attempt was left without a reply, so that the batch may block its node. */
  readonly mayBeSlow: boolean;
}

interface Waiting {
  readonly submission: Submission;
  readonly mayBeSlow: boolean;
  /** The leader when the batch was given to this node. */
  readonly leader: string | undefined;
  readonly resolve: (outcome: RunOutcome) => void;
  /** Whether a round with the batch is in flight, or may still be applied. */
  isProposed: boolean;
  /** Whether the attempt has its outcome. */
  isOver: boolean;
}

/** Time for the commits around a round, for which others hold back in addition to its run. */
const HOLD_MARGIN_MS = 1_000;
/** For this long after a slow round has failed, a repeated batch is expected to be that slow. */
const SLOW_MEMORY_MS = 60_000;
/** Limits the doubling of a hold whose round has not been timed. */
const MAX_GUESSED_HOLD_MS = 600_000;
/** From `min` calls of nodes in a round, they are likely to have more. `max` repay a round's fixed cost. */
const GATHERED_CALLS = { min: 8, max: 256 };
const MAX_GATHERING_MS = 5;
const MAX_PROPOSALS = 3;
const RETRY_MS = 20;

/**
 * Runs batches and proposes their writes, one round at a time.
 *
 * A round names the revision that it ran on, and replicas skip it if another has come first. So any
 * node may run one. A node that was overtaken, or expects to be, commits a hold, which asks the
 * others to wait for its next round. Safety does not depend on holds.
 */
export class Runner {
  /** Rounds of this node that another has overtaken. */
  overtakenRounds = 0;
  readonly #parts: Parts;
  readonly #replica: Replica;
  #waiting: Waiting[] = [];
  #isRunning = false;
  /** The index of the last hold of another node, and when it ends on this one. */
  #heldUntil = { index: 0, atMs: 0 };
  /** The hold that a recent round would have needed, on any node. */
  #needed = { forMs: 0, untilMs: 0 };
  /** The nodes whose batches the next round waits for, and until when. */
  #expected: { readonly callers: readonly string[]; readonly untilMs: number } | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#replica = parts.log.machine;
  }

  get isIdle(): boolean {
    return !this.#isRunning;
  }

  /** Runs a batch on this node. */
  run(submission: Submission, { timeoutMs, signal, mayBeSlow }: Attempt): Promise<RunOutcome> {
    const { log, clock } = this.#parts;
    const { leader } = log.status();
    return new Promise((resolveOnce) => {
      const resolve = (outcome: RunOutcome): void => {
        waiting.isOver = true;
        timer.cancel();
        signal?.removeEventListener("abort", giveUp);
        resolveOnce(outcome);
      };
      const giveUp = (): void => resolve(waiting.isProposed ? "unknown" : "refused");
      const waiting: Waiting = {
        submission,
        mayBeSlow,
        leader,
        resolve,
        isProposed: false,
        isOver: false,
      };
      const timer = clock.setTimer(timeoutMs, giveUp);
      if (signal?.aborted) return giveUp();
      signal?.addEventListener("abort", giveUp);
      this.#waiting.push(waiting);
      if (this.#expected) this.#parts.readiness.notify();
      this.#start();
    });
  }

  /** Ends a hold or a long run of this node that no round has followed. Call it periodically. */
  step(): void {
    const { log, readiness, slowCalls } = this.#parts;
    const isOpen = this.#replica.hold?.by === log.status().nodeId || slowCalls.mustReport;
    if (readiness.isReady && isOpen) this.#start();
  }

  #start(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    outsideTraces(() => this.#runAll()).catch((error: unknown) =>
      this.#parts.readiness.stop(error as Error),
    );
  }

  async #runAll(): Promise<void> {
    const { readiness, slowCalls, timeoutMs } = this.#parts;
    /** The duration of the hold that the next round needs, because the last one was overtaken. */
    let holdMs = 0;
    if (this.#waiting.length === 0) await this.#runOnce();
    while (this.#dropFinished()) {
      if (this.#heldForMs > 0) await this.#awaitHold();
      else if (this.#expected) await this.#gather();
      else if (!readiness.isReady) for (const { resolve } of this.#waiting) resolve("refused");
      else {
        const mayBeSlow = this.#waiting.some((waiting) => waiting.mayBeSlow);
        const longRun = slowCalls.takeRequest();
        const longMs = longRun ? 2 * longRun.tookMs + HOLD_MARGIN_MS : 0;
        const forMs = Math.max(holdMs, longMs, mayBeSlow ? this.#holdForUnknownMs : 0);
        if (forMs > 0 && !(await this.#hold(forMs, longRun))) continue;
        const lostMs = await this.#runOnce();
        const longerMs = Math.min(2 * holdMs, timeoutMs);
        holdMs = lostMs === undefined ? 0 : Math.max(2 * lostMs + HOLD_MARGIN_MS, longerMs);
        if (holdMs > timeoutMs) this.#remember(holdMs);
      }
    }
    this.#isRunning = false;
    if (readiness.isStopping) readiness.notify();
  }

  /**
   * A node sends its next batch only after it has applied the last round, just too late for the one
   * that would start now. Busy nodes would then take turns, in rounds of half the size.
   */
  async #gather(): Promise<void> {
    const { readiness, clock } = this.#parts;
    const { callers, untilMs } = this.#expected!;
    const isWaiting = (caller: string): boolean =>
      this.#waiting.some(({ submission }) => submission.caller === caller);
    const isGathered = (): boolean =>
      callers.every(isWaiting) || callsIn(this.#waiting) >= GATHERED_CALLS.max;
    if (clock.now() < untilMs) await readiness.until(isGathered, untilMs);
    this.#expected = undefined;
  }

  /** Waiting at most as long as a round takes can no more than double the latency. */
  #expectAgain(applied: readonly Waiting[], roundMs: number): void {
    const ofNodes = applied.filter(
      ({ submission }) => !submission.caller.startsWith(CLIENT_PREFIX),
    );
    if (callsIn(ofNodes) < GATHERED_CALLS.min) return;
    const untilMs = this.#parts.clock.now() + Math.min(roundMs, MAX_GATHERING_MS);
    this.#expected = { callers: ofNodes.map(({ submission }) => submission.caller), untilMs };
  }

  /** A timer has no timeout, so its action may need more than any call's. */
  get #holdForUnknownMs(): number {
    const { timeoutMs, clock } = this.#parts;
    return Math.max(timeoutMs, clock.now() < this.#needed.untilMs ? this.#needed.forMs : 0);
  }

  #remember(forMs: number): void {
    this.#needed = { forMs, untilMs: this.#parts.clock.now() + forMs + SLOW_MEMORY_MS };
  }

  /** Returns whether any batch still waits. */
  #dropFinished(): boolean {
    this.#waiting = this.#waiting.filter(({ submission, resolve, isOver }) => {
      const isApplied = this.#replica.lastSequenceOf(submission.caller) >= submission.sequence;
      if (isApplied) resolve("applied");
      return !isApplied && !isOver;
    });
    return this.#waiting.length > 0;
  }

  /** The time for which another node's hold still lasts, counted from when this one first met it. */
  get #heldForMs(): number {
    const { log, readiness, clock } = this.#parts;
    const { hold } = this.#replica;
    if (!hold || hold.by === log.status().nodeId || readiness.isStopped) return 0;
    if (hold.index !== this.#heldUntil.index)
      this.#heldUntil = { index: hold.index, atMs: clock.now() + hold.forMs };
    return this.#heldUntil.atMs - clock.now();
  }

  async #awaitHold(): Promise<void> {
    const { hold } = this.#replica;
    await this.#parts.readiness.until(() => this.#replica.hold !== hold, this.#heldUntil.atMs);
    if (this.#replica.hold === hold) this.#remember(Math.min(2 * hold!.forMs, MAX_GUESSED_HOLD_MS));
  }

  /** Resolves to whether this node has the hold. The next round ends it, even an empty one. */
  async #hold(forMs: number, longRun: LongRun | undefined): Promise<boolean> {
    const { log, writer, readiness, clock } = this.#parts;
    const by = log.status().nodeId;
    const outcome = await writer.commit({
      kind: "hold",
      by,
      forMs,
      replaces: this.#replica.hold?.index,
      longRun,
    });
    if (outcome !== "committed") await pause(clock, RETRY_MS);
    this.#dropFinished();
    return outcome === "committed" && this.#replica.hold?.by === by && readiness.isReady;
  }

  /** If the round is overtaken, its batches keep waiting, and this resolves to its run time. */
  async #runOnce(): Promise<number | undefined> {
    const { clock } = this.#parts;
    const startedMs = clock.now();
    const [round, covered] = this.#nextRound();
    const runMs = clock.now() - startedMs;
    for (const waiting of covered) {
      waiting.isProposed = true;
      waiting.submission.firstRunMs ??= runMs;
    }
    const mayBeApplied = await this.#commit(round, covered);
    const isStale = this.#replica.revision !== round.base;
    let isOvertaken = false;
    for (const waiting of covered) {
      const { caller, sequence } = waiting.submission;
      if (this.#replica.lastSequenceOf(caller) >= sequence) waiting.resolve("applied");
      else if (!isStale) waiting.resolve(mayBeApplied ? "unknown" : "refused");
      else if (this.#belongsToNewLeader(waiting)) waiting.resolve("refused");
      else {
        waiting.isProposed = false;
        isOvertaken = true;
      }
    }
    if (!isOvertaken) return void this.#expectAgain(covered, clock.now() - startedMs);
    this.overtakenRounds++;
    return runMs;
  }

  /** A new leader needs no hold, which would make all nodes wait for this one's links. */
  #belongsToNewLeader({ leader, submission }: Waiting): boolean {
    const status = this.#parts.log.status();
    return status.leader !== leader && status.role !== "leader" && !submission.wasSlow;
  }

  #nextRound(): [round: Round, covered: Waiting[]] {
    const { program, clock, quota, slowCalls, isUnpredictable } = this.#parts;
    for (;;) {
      const submissions = this.#waiting.map(({ submission }) => submission);
      const result = slowCalls.run(submissions, (chosen, watch) =>
        runRound(program, this.#replica, chosen, clock, {
          isUnpredictable,
          allowance: quota.allowance(),
          watch,
        }),
      );
      if ("round" in result) return [result.round, this.#waiting.slice(0, result.count)];
      if ("delayed" in result) this.#waiting.splice(result.delayed, 1)[0]!.resolve("unknown");
      else this.#waiting.splice(result.declined, 1)[0]!.resolve("declined");
    }
  }

  /**
   * Repeats a round for as long as it fits, because only its first copy is applied. Resolves to
   * whether a copy may be in the log.
   */
  async #commit(round: Round, covered: readonly Waiting[]): Promise<boolean> {
    const { log, writer, readiness, clock } = this.#parts;
    const fits = (): boolean => this.#replica.revision === round.base && !readiness.isStopped;
    let mayBeApplied = false;
    for (let count = 0; count < MAX_PROPOSALS && fits(); count++) {
      if (count > 0) await pause(clock, RETRY_MS);
      // This node may be isolated, so its clients must be free to try another.
      if (mayBeApplied && log.status().leader === undefined)
        for (const { resolve } of covered) resolve("unknown");
      if ((await writer.commit(round)) !== "rejected") mayBeApplied = true;
    }
    return mayBeApplied;
  }
}

function callsIn(batches: readonly Waiting[]): number {
  return batches.reduce((count, { submission }) => count + submission.calls.length, 0);
}
