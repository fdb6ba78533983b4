/**
 * Limits how often a step can crash the process that resumes it.
 *
 * A process records each takeover before it calls the step. It removes all those records as soon as
 * it has evidence that the step does not crash it. The remaining records count crashes in a row.
 */
import type { Clock } from "@quorate/runtime";
import type { SagaJournal } from "./saga-journal.ts";

/** After this many takeovers in a row have crashed, the saga is stuck. */
export const MAX_CRASHED_TAKEOVERS = 8;
/**
 * After this many, a saga is a suspect. A process runs one suspect at a time, so that the sagas that
 * only shared their processes with the cause do not reach the limit together with it.
 */
const SUSPECT_TAKEOVERS = 3;
/** A process that runs a step for this long is not in a crash loop. */
const SURVIVAL_MS = 10 * 60_000;

/** Uncaught exceptions since the first takeover in this process. */
let uncaughtExceptions: number | undefined;

/** A takeover that counts as a crash until `survived` is called. */
export interface Takeover {
  /** Writes the takeover's record. */
  record(): Promise<void>;
  /** Resets the saga's count, if `record` was called. Acts only once, and never rejects. */
  survived(): Promise<void>;
}

/** The takeovers of one coordinator that still count as crashes. */
export class SagaTakeovers {
  readonly #clock: Clock;
  readonly #report: (thrown: unknown) => void;
  readonly #onStop = new Set<() => Promise<void>>();
  #suspects = 0;

  constructor(clock: Clock, report: (thrown: unknown) => void) {
    this.#clock = clock;
    this.#report = report;
  }

  /** Whether a saga with this many crashed takeovers must wait for another suspect. */
  mustWait(crashes: number): boolean {
    return crashes >= SUSPECT_TAKEOVERS && this.#suspects > 0;
  }

  start(journal: SagaJournal, crashes: number): Takeover {
    const suspects = crashes >= SUSPECT_TAKEOVERS ? 1 : 0;
    const exceptions = countUncaughtExceptions();
    let isRecorded = false;
    const end = async (hasSurvived: boolean): Promise<void> => {
      if (!this.#onStop.delete(onStop)) return;
      timer.cancel();
      if (hasSurvived && isRecorded) await journal.removeTakeovers().catch(this.#report);
      this.#suspects -= suspects;
    };
    // An application that calls `stop()` from its handler for uncaught exceptions has crashed.
    const onStop = (): Promise<void> => end(countUncaughtExceptions() === exceptions);
    const timer = this.#clock.setTimer(SURVIVAL_MS, () => void end(true));
    this.#onStop.add(onStop);
    this.#suspects += suspects;
    return {
      record: () => {
        isRecorded = true;
        return journal.recordTakeover(Math.min(crashes + 1, MAX_CRASHED_TAKEOVERS));
      },
      survived: () => end(true),
    };
  }

  /** Resets the counts at the start of a graceful stop, because a step may outlast the process. */
  async stop(): Promise<void> {
    await Promise.all([...this.#onStop].map((onStop) => onStop()));
  }
}

function countUncaughtExceptions(): number {
  if (uncaughtExceptions === undefined) {
    uncaughtExceptions = 0;
    process.on("uncaughtExceptionMonitor", () => uncaughtExceptions!++);
  }
  return uncaughtExceptions;
}
