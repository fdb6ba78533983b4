import { type Clock, emitWarning } from "@quorate/runtime";
import type { JoinedSources, SourceContext } from "../../connector.ts";
import { isIdlenessUnset } from "../../core/time/watermarks.ts";

const HOUR_MS = 3_600_000;
/** Without `idleAfterMs`, a directory is awaited this long, which covers a late daily file. */
const MAX_QUIET_HOURS = 36;
const MAX_QUIET_MS = MAX_QUIET_HOURS * HOUR_MS;
/** When all joined sources were idle, the first to resume waits this long for the others. */
const RESUME_WAIT_HOURS = 12;
const RESUME_WAIT_MS = RESUME_WAIT_HOURS * HOUR_MS;
const WARN_AFTER_MS = 60_000;

/** Decides how long joins and windows wait for a followed directory whose files have settled. */
export class QuietDirectory {
  readonly #directory: string;
  readonly #context: SourceContext;
  readonly #clock: Clock;
  #changedAtMs = -Infinity;
  #hasWarned = false;
  #waitsUntilMs = -Infinity;

  constructor(directory: string, context: SourceContext, clock: Clock) {
    this.#directory = directory;
    this.#context = context;
    this.#clock = clock;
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
    const endedAtMs = times.findLast((ms, at) => ms - (times[at - 1] ?? ms) > MAX_QUIET_MS);
    const { pause } = this.#context.joined ?? {};
    if (!pause || endedAtMs === undefined) return;
    pause.endedAtMs = Math.max(pause.endedAtMs, Math.min(endedAtMs, this.#clock.wallTime()));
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
    if (!joined) return true;
    if (watermarks?.idleAfterMs !== Infinity) return false;
    const quietMs = this.#clock.now() - this.#changedAtMs;
    const isLimited = isIdlenessUnset(watermarks);
    const subject = `${this.#directory}, the directory of source ${id}, has not changed for`;
    const mayFollow = this.#clock.wallTime() < joined.pause.endedAtMs + RESUME_WAIT_MS;
    if (isLimited && quietMs > MAX_QUIET_MS && !mayFollow) {
      emitWarning(
        "QUORATE_FILES_QUIET",
        `${subject} ${MAX_QUIET_HOURS} hours, so joins and windows continue without it, and its ` +
          "next records may be late. To wait longer, set idleAfterMs in its watermark options",
        { source: id, directory: this.#directory },
      );
      return true;
    }
    if (quietMs > WARN_AFTER_MS && !this.#hasWarned) {
      const hours = quietMs > MAX_QUIET_MS ? RESUME_WAIT_HOURS : MAX_QUIET_HOURS;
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
}

/** A source with `idleAfterMs` is never awaited for longer than that. */
function isAwaited({ isIdle, hasDefaultIdleness }: JoinedSources["others"][number]): boolean {
  return isIdle && hasDefaultIdleness;
}
