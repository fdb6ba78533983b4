import type { Clock } from "@quorate/runtime";
import { emitFailure, emitWarning } from "@quorate/runtime/internal";
import { describeValue, messageOf } from "@quorate/runtime/options/internal";
import type { ReplicatedLog } from "../../replicated-log.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Replica } from "../replica/replica.ts";
import type { SlowCalls } from "../rounds/slow-calls.ts";
import { describeOrphan, type ScheduledCall } from "../timers/timers.ts";
import type { CallQueue } from "./call-queue.ts";

interface Parts {
  readonly log: ReplicatedLog<Replica>;
  readonly calls: CallQueue;
  readonly peers: Peers;
  readonly readiness: Readiness;
  readonly slowCalls: SlowCalls;
  readonly clock: Clock;
}

const MAX_TIMERS_PER_ROUND = 1_000;
/** A follower fires a timer that has been due for this long, as when the leader lacks its action. */
const FOLLOWER_DELAY_MS = 1_000;
const WARNING_INTERVAL_MS = 60_000;

/**
 * Proposes the timers that are due. A round runs a timer only if it is pending and next, so
 * several nodes may propose it, and a proposal may fail or be repeated.
 */
export class TimerFiring {
  readonly #parts: Parts;
  readonly #warnedAtMs = new Map<string, number>();
  /** The earliest due timer, and when `step` first saw it. */
  #earliest: { readonly timer: ScheduledCall | undefined; readonly sinceMs: number } | undefined;
  #isFiring = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Call this periodically. */
  step(): void {
    const { log, readiness, peers, clock } = this.#parts;
    const { timers } = log.machine;
    if (this.#isFiring || timers.size === 0 || !readiness.isReady) return;
    if (this.#parts.slowCalls.isTimerRunning) return;
    // An orphan is a timer whose action this node's code does not have.
    const { orphan } = timers;
    if (orphan && orphan.atMs <= peers.timeMs && this.#mayWarnOf(orphan)) {
      emitWarning("QUORATE_TIMER_FAILED", describeOrphan(orphan), { action: orphan.action });
    }
    const [timer] = timers.due(peers.timeMs, 1);
    if (timer !== this.#earliest?.timer) this.#earliest = { timer, sinceMs: clock.now() };
    const isOverdue = timer && clock.now() - this.#earliest!.sinceMs >= FOLLOWER_DELAY_MS;
    if (isOverdue || (timer && log.status().role === "leader")) void this.#fireAll();
  }

  /** Continues without a pause for as long as there is a backlog. */
  async #fireAll(): Promise<void> {
    const { log, peers, readiness } = this.#parts;
    this.#isFiring = true;
    const hasRun = (timer: ScheduledCall): boolean => log.machine.timers.get(timer.name) !== timer;
    let limit = MAX_TIMERS_PER_ROUND;
    while (limit > 0 && readiness.isReady) {
      const due = log.machine.timers.due(peers.timeMs, limit);
      await Promise.all(due.map((timer) => this.fire(timer)));
      // A timer that schedules an earlier one makes the rest of these calls do nothing.
      limit = Math.min(MAX_TIMERS_PER_ROUND, 2 * due.filter(hasRun).length);
    }
    this.#isFiring = false;
  }

  async fire(timer: ScheduledCall): Promise<void> {
    const { name, action } = timer;
    const result = await this.#parts.calls.fire(timer);
    if (!result?.threw || !this.#mayWarnOf(timer)) return;
    const subject = `the action ${describeValue(action)} of the timer ${describeValue(name)}`;
    const message = `${subject} threw, and is not repeated until you call timers.rerun(): ${messageOf(result.value)}`;
    emitFailure("QUORATE_TIMER_FAILED", message, { action, timer: name, err: result.value });
  }

  #mayWarnOf({ action }: ScheduledCall): boolean {
    const nowMs = this.#parts.clock.now();
    if (nowMs - (this.#warnedAtMs.get(action) ?? -Infinity) < WARNING_INTERVAL_MS) return false;
    this.#warnedAtMs.set(action, nowMs);
    return true;
  }
}
