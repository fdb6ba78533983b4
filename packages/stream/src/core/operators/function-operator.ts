import { rejectPromise } from "../../base/check-results.ts";
import { checkTime, invalidTime, TIME_DOMAIN } from "../../base/check-values.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import { deepCopy } from "./deep-copy.ts";
import { KeyedCore } from "./keyed-core.ts";
import { OUTPUT_TAG, type OutputTag } from "../channels/output-tag.ts";
import type { Key } from "../state/key-groups.ts";
import { type KeyedStates, statesOf } from "../state/states.ts";
import type { ExpiringCell, ExpiryHost } from "../state/time-to-live.ts";
import type { ClosedTime } from "../time/closed-time.ts";
import type { KeyTimer, TimeDomain } from "../state/key-timer.ts";

/** The API of a process function. State and timers belong to the current key. */
export interface ProcessContext<K extends Key, Out> {
  readonly state: KeyedStates;
  /** The key of the current record or timer. */
  readonly key: K;
  /** The current watermark, or `-Infinity` before the first one. */
  readonly watermarkMs: number;
  /** The machine's clock at the last tick of the run. */
  readonly processingTimeMs: number;
  /** Calls `onTimer` when the clock of `domain` reaches `timeMs`. Identical timers fire once. */
  setTimer(domain: TimeDomain, timeMs: number): void;
  /** Cancels a timer. Does nothing if the timer is not set. */
  deleteTimer(domain: TimeDomain, timeMs: number): void;
  /** Emits a record, as a deep copy if the function has state. `timestampMs` defaults to the time of the current record or timer. */
  emit(value: Out, timestampMs?: number): void;
  /** Sends a record to a side output. It is discarded if nothing reads that output. */
  sideOutput<T>(tag: OutputTag<T>, value: T): void;
  /** Counts a record that the function drops as late, for the metrics and the result of the run. */
  countLate(): void;
}

/** The context of built-in joins. */
export interface JoinContext<K extends Key, Out> extends ProcessContext<K, Out> {
  readonly closed: ClosedTime;
  /** Whether a row can be written to disk at any time, and not only at a barrier. */
  readonly isPaged: boolean;
}

export interface TimerFunction {
  /** Called when a timer fires, with its key as the current key. */
  onTimer?(timeMs: number, domain: TimeDomain): void;
}

/** Base class of operators that run a user's function with state and timers. */
export abstract class FunctionOperator<K extends Key, Out> extends KeyedCore<K, Out> {
  /** The time of the current record or timer. */
  protected timestampMs = 0;
  protected abstract readonly timerFunction: TimerFunction;
  readonly #expiring: ExpiringCell[] = [];
  /**
   * The time of the event timer that is firing. State expires by this time and not by the
   * watermark, which may have jumped far ahead, as it does at the end of the input.
   */
  #firingAtMs: number | undefined;

  protected onTimer(timer: KeyTimer<K>): void {
    if (timer.domain === "event") this.#firingAtMs = timer.timeMs;
    this.#fire(timer);
    this.#firingAtMs = undefined;
  }

  #fire(timer: KeyTimer<K>): void {
    // The function's own timers have namespace 0. All others expire state.
    if (timer.namespace !== 0) {
      for (const cell of this.#expiring) cell.expire();
      return;
    }
    this.timestampMs = timer.timeMs;
    this.checkResult("onTimer", this.timerFunction.onTimer?.(timer.timeMs, timer.domain));
  }

  protected checkResult(handler: string, returned: unknown): void {
    if (returned !== undefined) rejectPromise(`${handler} of ${this.context.id}`, returned);
  }

  protected processContext(): JoinContext<K, Out> {
    const watermarkMs = (): number => this.watermarkMs;
    const { rows, timers, context, next } = this;
    // A user's function may emit an object of its state, and modify it for the next record.
    const detached = <T>(value: T): T =>
      context.isUserFunction && rows.names.length > 0 ? deepCopy(value) : value;
    return {
      state: statesOf(this.#expiryHost(), this.#expiring),
      closed: this.closed,
      isPaged: rows.paged !== undefined,
      get key() {
        if (!rows.row) throw noKey("key");
        return rows.row.key;
      },
      get watermarkMs() {
        return watermarkMs();
      },
      get processingTimeMs() {
        return context.processingTime.nowMs;
      },
      setTimer(domain, timeMs) {
        checkDomain(domain);
        checkTime("a timer's time", timeMs);
        if (!rows.row) throw noKey("setTimer");
        timers.set(domain, timeMs);
      },
      deleteTimer(domain, timeMs) {
        checkDomain(domain);
        if (!rows.row) throw noKey("deleteTimer");
        timers.delete(domain, timeMs);
      },
      emit: (value, timestampMs) => {
        const atMs = timestampMs ?? this.timestampMs;
        if (atMs !== this.timestampMs && !Number.isFinite(atMs)) {
          throw invalidTime("the timestamp passed to emit", atMs);
        }
        next.record(detached(value), atMs);
      },
      sideOutput: (tag, value) => {
        validate.argument("the tag of sideOutput", tag, OUTPUT_TAG);
        context.sideOutput(tag).record(detached(value), this.timestampMs);
      },
      countLate: () => context.countLate(this.watermarkMs),
    };
  }

  #expiryHost(): ExpiryHost {
    const processingMs = (): number => this.context.processingTime.nowMs;
    return {
      rows: this.rows,
      timers: this.timers,
      nowMs: (domain) =>
        domain === "event" ? (this.#firingAtMs ?? this.watermarkMs) : processingMs(),
      touchedAtMs: (domain) => (domain === "event" ? this.timestampMs : processingMs()),
    };
  }
}

function checkDomain(domain: TimeDomain): void {
  if (domain !== "event") validate.argument("a timer's domain", domain, TIME_DOMAIN);
}

function noKey(member: string): StreamError {
  const message = `context.${member} is available only while a keyed record or timer is processed`;
  return new StreamError("record-failed", message);
}
