import type { Clock } from "@quorate/runtime";
import { emitFailure, emitWarning } from "@quorate/runtime/internal";
import type { JoinedSources, PauseHistory, SourceContext } from "../../connector.ts";
import { isIdlenessUnset } from "../../core/time/watermarks.ts";

const HOUR_MS = 3_600_000;
/** Without `idleAfterMs`, a directory is awaited at least this long, which covers a daily file. */
const MIN_WAIT_MS = 36 * HOUR_MS;
/** A longer pause, as after a leftover file, extends the wait only if it has made records late. */
const MAX_REGULAR_PAUSE_MS = 100 * 24 * HOUR_MS;
/** When all joined sources were idle, the first to resume waits this long for the others. */
const RESUME_WAIT_HOURS = 12;
const RESUME_WAIT_MS = RESUME_WAIT_HOURS * HOUR_MS;
const WARN_AFTER_MS = 60_000;

/**
 * Decides how long joins and windows wait for a followed directory whose files have stopped
 * growing. A pause is the time between two changes of the directory. It is "skipped" if it outlasts
 * the wait, so that the source goes idle and the joined sources advance without it.
 */
export class QuietDirectory {
  readonly #directory: string;
  readonly #context: SourceContext;
  readonly #clock: Clock;
  readonly #pauses: PauseHistory;
  /** The watermark of the joined sources at the checkpoint, before they read their backlogs. */
  readonly #restoredOthersMs: number;
  /**
   * Set while the files that ended a skipped pause are read. `passedMs` is the watermark that the
   * joined sources had reached, and `records` counts the records at or behind it.
   */
  #overdue: { readonly pauseMs: number; readonly passedMs: number; records: number } | undefined;
  /** Monotonic time of the last change. `#pauses` uses wall time, because it is checkpointed. */
  #changedAtMs = -Infinity;
  #hasWarned = false;
  #waitsUntilMs = -Infinity;

  constructor(directory: string, context: SourceContext, clock: Clock) {
    this.#directory = directory;
    this.#context = context;
    this.#clock = clock;
    this.#pauses = context.joined?.ownPauses ?? {};
    this.#restoredOthersMs = this.#othersMs();
  }

  /** Call it when a scan after the first has found new or modified files. */
  arrived(): void {
    this.changed();
    this.#endPause(this.#clock.wallTime(), this.#othersMs());
  }

  /** @param modifiedAtMs The wall time of the change. Undefined if it is unknown or just now. */
  changed(modifiedAtMs?: number): void {
    const ageMs = Math.max(0, this.#clock.wallTime() - (modifiedAtMs ?? Infinity));
    this.#changedAtMs = Math.max(this.#changedAtMs, this.#clock.now() - ageMs);
  }

  /** Call it with the times of the files that the first scan has found, which may show a pause. */
  found(modifiedAtMs: readonly (number | undefined)[]): void {
    for (const ms of modifiedAtMs) this.changed(ms);
    const times = modifiedAtMs.filter((ms) => ms !== undefined).toSorted((a, b) => a - b);
    const nowMs = this.#clock.wallTime();
    for (const ms of times) this.#endPause(Math.min(ms, nowMs), this.#restoredOthersMs);
    const endedAtMs = times.findLast((ms, at) => ms - (times[at - 1] ?? ms) > MIN_WAIT_MS);
    const { pause } = this.#context.joined ?? {};
    if (!pause || endedAtMs === undefined) return;
    pause.endedAtMs = Math.max(pause.endedAtMs, Math.min(endedAtMs, nowMs));
  }

  /** Counts the records that arrive behind the joined sources after a skipped pause. */
  read(records: readonly unknown[]): void {
    // A copy may keep an old modification time, which `found` does not take for a change.
    if (this.#pauses.isSkipped && records.length > 0)
      this.#endPause(this.#clock.wallTime(), this.#restoredOthersMs);
    const overdue = this.#overdue;
    if (!overdue) return;
    for (const record of records) {
      try {
        if (this.#context.watermarks!.timestampOf(record) <= overdue.passedMs) overdue.records++;
      } catch {
        // The error policy applies when the record is pushed.
      }
    }
    if (overdue.records > 0) this.#learn(overdue.pauseMs);
  }

  /** Call it when all files have been read. It reports a wait that was too short. */
  caughtUp(): void {
    if (!this.#overdue?.records) return;
    const { records, pauseMs } = this.#overdue;
    const { id } = this.#context;
    this.#overdue = undefined;
    emitFailure(
      "QUORATE_FILES_LATE",
      `${records} records of source ${id} arrived after joins and windows had stopped waiting for ` +
        `${this.#directory}, so results that were already emitted lack them. The directory paused ` +
        `for ${hoursOf(pauseMs)} hours, and is now awaited for ${hoursOf(this.#waitMs)}. To wait ` +
        "without a limit, set idleAfterMs: Infinity in its watermark options",
      { source: id, directory: this.#directory, records },
    );
  }

  /**
   * Call it when an idle source has new files. Returns whether it must wait for the joined sources:
   * after a common pause, such as a weekend, their files probably follow.
   */
  resumed(): boolean {
    const { id, joined, watermarks } = this.#context;
    const open = joined?.others.filter(({ isEnded }) => !isEnded) ?? [];
    if (!watermarks || !isIdlenessUnset(watermarks)) return false;
    if (!open.some(isAwaited) || !open.every(({ isIdle }) => isIdle)) return false;
    this.#waitsUntilMs = this.#clock.now() + RESUME_WAIT_MS;
    emitWarning(
      "QUORATE_FILES_QUIET",
      `source ${id} has new files after a pause of all sources that it is joined with. Joins and ` +
        `windows wait up to ${RESUME_WAIT_HOURS} hours for the others to resume. To choose how ` +
        "long they wait, set idleAfterMs in the watermark options of each source",
      { source: id, directory: this.#directory },
    );
    return true;
  }

  /** Whether the wait that `resumed` has started is still needed. */
  get isWaitingForOthers(): boolean {
    const { others = [] } = this.#context.joined ?? {};
    return this.#clock.now() < this.#waitsUntilMs && others.some(isAwaited);
  }

  /** Whether the source may become idle. Call it only while it is not, because it warns. */
  mayGoIdle(): boolean {
    const { id, joined, watermarks } = this.#context;
    this.#overdue = undefined;
    if (this.#context.followsClock) return false;
    if (!joined) return true;
    if (watermarks?.idleAfterMs !== Infinity) return false;
    const quietMs = this.#clock.now() - this.#changedAtMs;
    const isLimited = isIdlenessUnset(watermarks);
    const subject = `${this.#directory}, the directory of source ${id}, has not changed for`;
    const mayFollow = this.#clock.wallTime() < joined.pause.endedAtMs + RESUME_WAIT_MS;
    if (isLimited && quietMs > this.#waitMs && !mayFollow) {
      this.#pauses.isSkipped = true;
      this.#pauses.changedAtMs ??= this.#clock.wallTime() - quietMs;
      emitWarning(
        "QUORATE_FILES_QUIET",
        `${subject} ${hoursOf(this.#waitMs)} hours, so joins and windows continue without it, and ` +
          "its next records may be late. To wait longer, set idleAfterMs in its watermark options",
        { source: id, directory: this.#directory },
      );
      return true;
    }
    if (quietMs > WARN_AFTER_MS && !this.#hasWarned) {
      const hours = quietMs > this.#waitMs ? RESUME_WAIT_HOURS : hoursOf(this.#waitMs);
      this.#hasWarned = true;
      emitWarning(
        "QUORATE_FILES_QUIET",
        `${subject} over a minute, and joins and windows wait for its next file` +
          `${isLimited ? ` for up to ${hours} hours` : ""}. To choose how long they ` +
          "wait, set idleAfterMs in its watermark options",
        { source: id, directory: this.#directory },
      );
    }
    return false;
  }

  get #waitMs(): number {
    return Math.max(MIN_WAIT_MS, 2 * (this.#pauses.longestMs ?? 0));
  }

  #endPause(atMs: number, passedMs: number): void {
    const pauses = this.#pauses;
    if (atMs <= (pauses.changedAtMs ?? -Infinity)) return;
    const pauseMs = atMs - (pauses.changedAtMs ?? atMs);
    if (pauseMs <= MAX_REGULAR_PAUSE_MS) this.#learn(pauseMs);
    if (pauses.isSkipped) this.#overdue = { pauseMs, passedMs, records: 0 };
    pauses.changedAtMs = atMs;
    pauses.isSkipped = false;
  }

  #learn(pauseMs: number): void {
    this.#pauses.longestMs = Math.max(this.#pauses.longestMs ?? 0, pauseMs);
  }

  /** The watermark of the joined sources in this subtask, combined as `Inputs` does. */
  #othersMs(): number {
    const open = this.#context.joined?.others.filter((one) => one.watermarkMs < Infinity) ?? [];
    const activeMs = open.filter(({ isIdle }) => !isIdle).map(({ watermarkMs }) => watermarkMs);
    if (activeMs.length > 0) return Math.min(...activeMs);
    return Math.max(...open.map(({ watermarkMs }) => watermarkMs));
  }
}

function hoursOf(ms: number): number {
  return Math.round(ms / HOUR_MS);
}

/**
 * Whether to wait for a joined source to resume. One with `idleAfterMs` has already been awaited
 * for as long as the program allows.
 */
function isAwaited({ isIdle, hasDefaultIdleness }: JoinedSources["others"][number]): boolean {
  return isIdle && hasDefaultIdleness;
}
