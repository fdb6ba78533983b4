import type { RecordLocation } from "../../base/record-location.ts";
import { checkTime, invalidTime } from "../../base/check-values.ts";
import { warnNotCaughtUp } from "../../base/warnings.ts";
import type { Channel } from "../channels/channel.ts";
import type { OperatorContext } from "../operators/operator-context.ts";
import { NO_GROUPS } from "../state/layer.ts";
import type { OnRecordError } from "../channels/operator-input.ts";
import type { Batch, DroppedInput } from "./batch.ts";
import {
  type Rest,
  type SlowestSplit,
  type SourceState,
  type Split,
  SourceSplits,
} from "./source-splits.ts";
import { TableLoad, type TableLoadOptions } from "./table-load.ts";
import type { Horizon } from "./horizon.ts";
import { Idleness } from "./idleness.ts";
import { hasEventTime, type WatermarkStrategy } from "../time/watermarks.ts";

/**
 * Of two joined sources, one is paused when it leads the other's watermark by between this many
 * records and twice as many. `earlierWatermarkMs` measures that lead.
 */
const LEAD_RECORDS = 4_096;

/** With `followClock`, a split causes a warning after this long without a record or a report. */
const UNREPORTED_WARNING_MS = 60_000;

/**
 * The next step of an exhausted input. The final watermark is the source's highest in any subtask,
 * once all are exhausted. Event time stays there for the next run.
 */
export type Settling = "idle" | { readonly watermarkMs: number; readonly isFinal: boolean };

/**
 * The start of an operator chain. It assigns timestamps to records, generates watermarks, and
 * stores the positions of the source's splits in each checkpoint.
 */
export class SourceInput<T> {
  /** Number of records read since the subtask started. */
  records = 0;
  /** Set once the end of the input has been sent downstream. */
  isEnded = false;
  /** Set once the reader has ended in a run that keeps its windows open. `settle` must follow. */
  isExhausted = false;
  /** Processing time of the last record, or of the start. */
  lastRecordAtMs: number;
  /** Set while the source is paused for being too far ahead of the slowest one. */
  isAhead = false;
  /** Set while the source has been asked for a batch and has not delivered one. */
  isReadPending = false;
  /** Whether a checkpoint has a state of this source. */
  readonly isResumed: boolean;
  /** Set while the source's position cannot be resumed. See `Batch.defersCheckpoints`. */
  defersCheckpoints = false;
  /** Set by `Batch.needsCheckpoint`, until the subtask has passed the request on. */
  needsCheckpoint = false;
  /** The time in which the process did not run, until a tick has taken it into account. */
  pausedMs = 0;
  /** The watermark as it was at least `LEAD_RECORDS` records ago. */
  earlierWatermarkMs: number = -Infinity;
  /** The next value of `earlierWatermarkMs`, and the number of records when it was taken. */
  #sample = { watermarkMs: -Infinity, records: 0 };
  readonly #horizon: Horizon;
  readonly #context: OperatorContext;
  readonly #next: Channel<T>;
  readonly #strategy: WatermarkStrategy<T>;
  readonly #onError: OnRecordError;
  readonly #onDropped: (dropped: DroppedInput) => void;
  readonly #splits: SourceSplits;
  /** Set for one of `tableSources`, which is idle whenever it has no unread records. */
  readonly #table: TableLoad | undefined;
  readonly #idleness: Idleness;
  #isIdle = false;
  /** The current batch. While `isBusy`, only a part of it has been pushed. */
  #batch: Batch<T> = { records: [], position: undefined };
  #split: Split | undefined;
  /** The position before the current batch. */
  #startPosition: unknown;
  /** The drops of the current batch, until they are counted. */
  #dropped: DroppedInput | undefined;
  #at = 0;
  /** Records from the checkpoint, which precede any batch. `#at` is an index into them. */
  #rest: Rest | undefined;
  /** Whether the codec can store the rest of the current batch. `undefined` until it is needed. */
  #isStorable: boolean | undefined;
  #isEnding = false;
  #hasWarnedOfSilence = false;

  constructor(
    context: OperatorContext,
    next: Channel<T>,
    strategy: WatermarkStrategy<T>,
    horizon: Horizon,
    onError: OnRecordError,
    onDropped: (dropped: DroppedInput) => void,
    table?: TableLoadOptions,
  ) {
    const { codec, restored, subtask, subtasks, processingTime } = context;
    this.#context = context;
    this.#next = next;
    this.#strategy = strategy;
    this.#onError = onError;
    this.#onDropped = onDropped;
    const states = (restored.at(-1)?.own ?? []).map((own) => codec.decode(own) as SourceState);
    this.isResumed = states.length > 0;
    this.#splits = new SourceSplits(states, subtask, processingTime.nowMs, context.horizonMs);
    this.#table = table && new TableLoad(table);
    const idleAfterMs = table?.loadedAfterMs ?? strategy.idleAfterMs;
    this.#idleness = new Idleness(this.#splits, idleAfterMs, processingTime.nowMs);
    this.#horizon = horizon;
    this.lastRecordAtMs = processingTime.nowMs;
    const rest = states[subtask]?.rest;
    // After rescaling, this subtask may have other splits, whose watermarks are unknown.
    this.#rest = rest && states.length !== subtasks ? { ...rest, othersMs: -Infinity } : rest;
    processingTime.onTick((nowMs) => this.#tick(nowMs));
  }

  /** The position of each split: checkpointed by any subtask, or reached here since then. */
  get positions(): ReadonlyMap<string, unknown> {
    return this.#splits.positions();
  }

  /** See `SourceContext.storeIds`. */
  get storeIds(): ReadonlyMap<string, string | undefined> {
    return this.#splits.restoredStoreIds();
  }

  /** The positions of the splits that this subtask has read. */
  get ownPositions(): ReadonlyMap<string, unknown> {
    return this.#splits.ownPositions();
  }

  /** The last watermark that was emitted or restored. */
  get watermarkMs(): number {
    return this.#splits.watermarkMs;
  }

  /** The split that holds the watermark back, if there is one. */
  get slowestSplit(): SlowestSplit | undefined {
    return this.#isIdle || this.isEnded ? undefined : this.#splits.slowest();
  }

  /** Whether the source has reported unread records. */
  get hasMore(): boolean {
    return this.#splits.hasMore;
  }

  get isIdle(): boolean {
    return this.#isIdle;
  }

  get isTable(): boolean {
    return this.#table !== undefined;
  }

  get idleAfterMs(): number {
    return this.#idleness.afterMs;
  }

  get hasIdleTimeout(): boolean {
    return this.idleAfterMs < Infinity;
  }

  /** Whether this source holds windows back without a limit while it has no records. */
  get isAwaited(): boolean {
    return hasEventTime(this.#strategy) && !this.hasIdleTimeout;
  }

  /** Whether a batch or the end of the input was interrupted. */
  get isBusy(): boolean {
    return this.#split !== undefined || this.#isEnding || this.#rest !== undefined;
  }

  /** Whether `resume` would make progress. */
  get canResume(): boolean {
    return this.isBusy && this.#context.flow.blocked === 0;
  }

  /** Whether the source can take a batch: it is not busy and is under no backpressure. */
  get isReady(): boolean {
    return !this.isBusy && this.#context.flow.blocked === 0;
  }

  /** The location of the current record, or of the last one. */
  get place(): RecordLocation {
    const split = this.#batch.split ?? "";
    return { source: this.#context.id, split, position: this.#startPosition, index: this.#at };
  }

  /**
   * Pushes a batch through the chain. Backpressure or the time limit can interrupt it, and `resume`
   * then pushes the rest. Call it only while `isReady`.
   *
   * @throws {StreamError} `record-failed`, or another error that the error policy rethrows.
   */
  push(batch: Batch<T>): void {
    if (!this.isReady)
      throw new Error(`${this.#context.id} was read while it is under backpressure`);
    const { records, split: name = "", isLast = false, hasMore = false } = batch;
    const { nowMs } = this.#context.processingTime;
    const split = this.#splits.of(name, nowMs);
    this.#batch = batch;
    this.#split = split;
    this.#startPosition = split.position;
    this.#dropped = batch.dropped;
    this.#isStorable = undefined;
    this.#at = 0;
    if (batch.defersCheckpoints) this.defersCheckpoints = true;
    if (this.#strategy.atClock && batch.caughtUpAtMs !== undefined) split.activeAtMs = nowMs;
    const isActive = records.length > 0 || hasMore;
    if (records.length > 0) this.lastRecordAtMs = split.lastRecordAtMs = nowMs;
    if (isActive || split.hasMore) {
      split.activeAtMs = nowMs;
      split.isIdle = false;
    }
    split.hasMore = hasMore;
    if (isActive || (!split.isKnown && !isLast)) this.#wake();
    if (batch.isUnsorted) split.deferred ??= { watermarkMs: split.watermarkMs };
    else if (split.deferred) {
      split.watermarkMs = Math.max(split.watermarkMs, split.deferred.watermarkMs);
      split.deferred = undefined;
      this.#advance();
    }
    this.resume();
  }

  /** See `SourceContext.watermarkBefore`. */
  watermarkBefore(value: T): number {
    const { timestampOf, after } = this.#strategy;
    try {
      const timestampMs = timestampOf(value);
      const ms = Math.min(after(value, timestampMs), timestampMs - 1);
      return Number.isFinite(timestampMs) && ms <= this.#horizon.limitMs ? ms : -Infinity;
    } catch {
      // The error policy applies when the record is pushed.
      return -Infinity;
    }
  }

  /** Excludes time in which the reader was blocked from the idle timeout; see `#mayBeQuiet`. */
  notRead(forMs: number): void {
    this.#idleness.notRead(forMs, this.#mayBeQuiet);
  }

  /** Whether a read is waiting for the source, so that a part of blocked time counts as silence. */
  get #mayBeQuiet(): boolean {
    return this.isReadPending && !this.isBusy;
  }

  /**
   * Ends the input with an infinite watermark, unless the run keeps its windows open. Call it only
   * while `isReady`.
   */
  end(): void {
    this.defersCheckpoints = false;
    if (this.#context.closesWindows) this.#endAt(Infinity);
    else this.isExhausted = true;
  }

  /** Continues the end of an exhausted input. Call it only while `isReady`, until `isEnded`. */
  settle(settling: Settling): void {
    if (settling === "idle") {
      if (!this.#isIdle) this.#goIdle();
    } else if (settling.isFinal) this.#endAt(settling.watermarkMs);
    else this.#raiseTo(settling.watermarkMs);
  }

  #raiseTo(watermarkMs: number): void {
    this.#wake();
    if (watermarkMs <= this.#splits.watermarkMs) return;
    this.#splits.watermarkMs = watermarkMs;
    this.#next.watermark(watermarkMs);
  }

  #endAt(watermarkMs: number): void {
    this.#raiseTo(watermarkMs);
    this.#isEnding = true;
    if (watermarkMs < Infinity && !this.isAwaited) this.#goIdle();
    this.resume();
  }

  /** Continues an interrupted batch or end, unless there is still backpressure. */
  resume(): void {
    const split = this.#split;
    if (this.#context.flow.blocked > 0) return;
    if (this.#isEnding) {
      this.#isEnding = false;
      this.isEnded = true;
      this.#next.end();
    }
    if (this.#rest) {
      const records = this.#rest.records as readonly T[];
      if (!this.#pushRecords(records, this.#splits.restored(""), this.#rest.othersMs)) return;
      this.records += records.length;
      this.#rest = undefined;
    }
    if (!split) return;
    if (this.#batch.records.length === 0 || this.#pushBatch(split)) this.#finish(split);
  }

  /**
   * Returns whether it reached the end of the batch. An unsorted batch raises only the deferred
   * watermark, and the current one of its split limits what is emitted.
   */
  #pushBatch(split: Split): boolean {
    const { records } = this.#batch;
    const othersMs = this.#splits.othersMs(split);
    if (!split.deferred) return this.#pushRecords(records, split, othersMs);
    return this.#pushRecords(records, split.deferred, Math.min(othersMs, split.watermarkMs));
  }

  /** Whether a barrier can be sent. With `mayStore`, it may store the rest of the batch. */
  canCheckpoint(mayStore?: (records: readonly unknown[]) => boolean): boolean {
    if (this.defersCheckpoints) return false;
    if (!this.#split || this.#batch.positionBefore) return true;
    // A named split may move to another subtask, which would read past the stored records.
    if (this.#split.name !== "" || this.#context.subtask !== 0) return false;
    return (this.#isStorable ??= mayStore?.(this.#batch.records.slice(this.#at))) ?? false;
  }

  /** Call it only if `canCheckpoint`. */
  barrier(checkpointId: number): void {
    const split = this.#split;
    const batch = this.#batch;
    let rest = this.#rest;
    if (split && batch.positionBefore) split.position = batch.positionBefore(this.#at);
    else if (split) {
      split.position = batch.position;
      this.#countDropped();
      rest = { records: batch.records, othersMs: this.#splits.othersMs(split) };
    }
    rest &&= { ...rest, records: rest.records.slice(this.#at) };
    const state: SourceState = { ...this.#splits.state(), ...(rest && { rest }) };
    this.#context.keep(checkpointId, {
      groups: NO_GROUPS,
      own: [this.#context.codec.encode({ ...state, ...this.#context.facts?.() })],
    });
    this.#next.barrier(checkpointId);
  }

  #countDropped(): void {
    if (this.#dropped) this.#onDropped(this.#dropped);
    this.#dropped = undefined;
  }

  /** Returns whether it reached the end of the records. */
  #pushRecords(
    records: readonly T[],
    split: Pick<Split, "watermarkMs">,
    othersMs: number,
  ): boolean {
    const { flow } = this.#context;
    while (this.#at < records.length) {
      const stride = flow.blocked > 0 ? 0 : flow.nextStride();
      if (stride === 0) return false;
      const end = Math.min(records.length, this.#at + stride);
      if (!this.#pushUntil(end, records, split, othersMs)) return false;
      if (end === records.length) break;
      this.#at = end;
    }
    return true;
  }

  /**
   * The hot loop. `othersMs` is the lowest watermark of the other active splits, which the source's
   * watermark must not pass. Returns false if backpressure interrupted it.
   */
  #pushUntil(
    end: number,
    records: readonly T[],
    split: Pick<Split, "watermarkMs">,
    othersMs: number,
  ): boolean {
    const { timestampOf, after } = this.#strategy;
    const { flow } = this.#context;
    const next = this.#next;
    const { limitMs } = this.#horizon;
    let splitMs = split.watermarkMs;
    let { watermarkMs } = this.#splits;
    for (let at = this.#at; at < end; at++) {
      this.#at = at;
      if (flow.blocked > 0) return false;
      const value = records[at] as T;
      let timestampMs: number;
      let aheadMs: number;
      try {
        timestampMs = timestampOf(value);
        if (!Number.isFinite(timestampMs)) throw invalidTime("its timestamp", timestampMs);
        aheadMs = after(value, timestampMs);
        if (!(aheadMs <= splitMs)) checkTime("the watermark after it", aheadMs);
      } catch (error) {
        this.#onError(error, value, 0);
        continue;
      }
      next.record(value, timestampMs);
      if (aheadMs <= splitMs) continue;
      if (aheadMs > limitMs) {
        this.#horizon.exceeded(aheadMs);
        continue;
      }
      splitMs = aheadMs;
      split.watermarkMs = aheadMs;
      const leastMs = splitMs < othersMs ? splitMs : othersMs;
      if (leastMs <= watermarkMs) continue;
      watermarkMs = leastMs;
      this.#splits.watermarkMs = leastMs;
      next.watermark(leastMs);
    }
    return true;
  }

  #finish(split: Split): void {
    const { records, position, isLast = false, isIdle = false, caughtUpAtMs } = this.#batch;
    const clockMs = caughtUpAtMs === undefined ? undefined : this.#strategy.atClock?.(caughtUpAtMs);
    const watermarkMs = Math.max(this.#batch.watermarkMs ?? -Infinity, clockMs ?? -Infinity);
    this.defersCheckpoints = this.#batch.defersCheckpoints === true;
    if (this.#batch.needsCheckpoint) this.needsCheckpoint = true;
    this.#split = undefined;
    this.records += records.length;
    this.#countDropped();
    split.position = position;
    split.storeId = this.#batch.storeId ?? split.storeId;
    const isRaised = watermarkMs > split.watermarkMs;
    if (isRaised) split.watermarkMs = watermarkMs;
    // A split's first batch must not advance the watermark: others may not be announced yet.
    const mayAdvance = split.isKnown;
    split.isKnown = true;
    this.#splits.setEnded(split, isLast);
    if (this.#batch.isRemoved) this.#splits.remove(split);
    if (mayAdvance && (isLast || isRaised || clockMs !== undefined)) this.#advance();
    if (this.records >= this.#sample.records + LEAD_RECORDS) {
      this.earlierWatermarkMs = this.#sample.watermarkMs;
      this.#sample = { watermarkMs: this.watermarkMs, records: this.records };
    }
    this.#table?.add(this.#batch);
    if (isIdle || (this.#table?.isKnown && !this.#isIdle && !this.hasMore)) this.#goIdle();
  }

  #wake(): void {
    if (!this.#isIdle) return;
    this.#isIdle = false;
    this.#next.watermark(this.#splits.watermarkMs);
  }

  #advance(): void {
    const leastMs = this.#splits.leastMs();
    if (leastMs <= this.#splits.watermarkMs) return;
    this.#splits.watermarkMs = leastMs;
    this.#next.watermark(leastMs);
  }

  #tick(nowMs: number): void {
    const passedMs = this.#idleness.tick(nowMs);
    if (this.isEnded || this.isExhausted) return;
    const isHeld = !this.isReady || this.isAhead;
    if (isHeld && !this.#isIdle) this.#idleness.exclude(passedMs, this.#mayBeQuiet);
    if (this.pausedMs > 0) this.#endPause(isHeld ? 0 : passedMs);
    if (isHeld || this.#isIdle) return;
    if (this.#table && !this.hasMore) this.#table.waited(passedMs);
    if (this.#strategy.atClock && passedMs > 0) this.#warnIfSilent(nowMs);
    const expired = this.#idleness.expire();
    if (expired !== "nothing") this.#advance();
    if (expired !== "source") return;
    this.#table?.timedOut();
    this.#goIdle();
  }

  /**
   * Accounts for a pause of the process. Records may have arrived unseen, so the pause counts as
   * blocked time, and idle splits hold the watermark back again.
   *
   * @param countedMs The time since the last tick that still counts toward the idle timeout.
   */
  #endPause(countedMs: number): void {
    // Waking emits a watermark, which must wait for the end of backpressure.
    if (this.#isIdle && !this.isReady) return;
    const { pausedMs } = this;
    this.pausedMs = 0;
    if (countedMs > 0) this.#idleness.exclude(Math.min(pausedMs, countedMs), true);
    if (this.#table) return;
    this.#idleness.wakeAfter(pausedMs, this.#isIdle);
    this.#wake();
  }

  #warnIfSilent(nowMs: number): void {
    if (this.#hasWarnedOfSilence) return;
    const split = this.#splits.silentSince(nowMs - UNREPORTED_WARNING_MS);
    if (split === undefined) return;
    this.#hasWarnedOfSilence = true;
    warnNotCaughtUp(this.#context.id, split);
  }

  #goIdle(): void {
    this.#isIdle = true;
    this.#next.idle();
  }
}
