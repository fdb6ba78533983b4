import type { Clock } from "@quorate/runtime";
import { emitWarning, LruMap } from "@quorate/runtime/internal";
import { describeValue } from "@quorate/runtime/options/internal";
import type { Peers } from "../readiness/peers.ts";
import type { Watchdog } from "./watchdog.ts";

interface Parts {
  readonly peers: Pick<Peers, "silentBetween" | "poll">;
  readonly watchdog: Watchdog;
  readonly clock: Clock;
}

/** For this long, every call of a suspected action or query gets a trial run. */
const SUSPECTED_MS = 600_000;
const MAX_SLOW_SUBJECTS = 1_000;
/** Members contact each other every second. */
const SILENT_MS = 2_000;
const WARNING_INTERVAL_MS = 60_000;

/**
 * The actions, or the queries, that may be blocking another member. A _subject_ identifies one call,
 * timer or query with its arguments.
 */
export class Suspects {
  readonly #kind: "action" | "query";
  readonly #parts: Parts;
  readonly #suspectedUntilMs = new Map<string, number>();
  /** The time at which the trial run of each subject was interrupted. */
  readonly #slowSinceMs = new LruMap<string, number>();
  #nextWarningMs = -Infinity;

  constructor(kind: "action" | "query", parts: Parts) {
    this.#kind = kind;
    this.#parts = parts;
  }

  has(name: string): boolean {
    const untilMs = this.#suspectedUntilMs.get(name);
    return untilMs !== undefined && this.#parts.clock.now() < untilMs;
  }

  add(name: string): void {
    this.#suspectedUntilMs.set(name, this.#parts.clock.now() + SUSPECTED_MS);
  }

  /** Called when a slow call has returned. */
  clear(name: string): void {
    this.#suspectedUntilMs.delete(name);
  }

  get hasSlowSubjects(): boolean {
    return this.#slowSinceMs.size > 0;
  }

  isSlow(subject: string): boolean {
    return this.#slowSinceMs.get(subject) !== undefined;
  }

  failedTrial(subject: string): void {
    const slow = this.#slowSinceMs;
    slow.set(subject, this.#parts.clock.now());
    if (slow.size > MAX_SLOW_SUBJECTS) slow.delete(slow.oldest!.key);
    void this.#parts.peers.poll();
  }

  /**
   * Returns a member that the subject may be blocking, in which case it must not block this one too.
   *
   * @param isRepeat Whether this very subject may have reached another member. That one must then
   * have responded since the trial run.
   */
  blockedMember(subject: string, isRepeat: boolean): string | undefined {
    const { peers, watchdog, clock } = this.#parts;
    const nowMs = clock.now();
    const trialMs = isRepeat ? this.#slowSinceMs.get(subject) : undefined;
    const untilMs = Math.max(nowMs - SILENT_MS, trialMs ?? -Infinity);
    return peers.silentBetween(nowMs - watchdog.longestSilenceMs, untilMs);
  }

  describeDelay(name: string, member: string): string {
    return `the ${this.#kind} ${describeValue(name)} takes over ${this.#parts.watchdog.trialMs} ms, and is not run while a slow ${this.#kind} may be blocking the member ${member}`;
  }

  warn(name: string, message: string): void {
    const nowMs = this.#parts.clock.now();
    if (nowMs < this.#nextWarningMs) return;
    this.#nextWarningMs = nowMs + WARNING_INTERVAL_MS;
    emitWarning("QUORATE_CALL_BLOCKS", message, { [this.#kind]: name });
  }
}
