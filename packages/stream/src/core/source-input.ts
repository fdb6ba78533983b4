import type { Batch, DroppedInput } from "../connector.ts";
import { checkTime, invalidTime } from "../check-values.ts";
import type { Channel } from "./channel.ts";
import type { OperatorContext } from "./operator-context.ts";
import { NO_GROUPS } from "./state/layer.ts";
import type { OnRecordError } from "./operator-input.ts";
import type { RecordPlace } from "./record-place.ts";
import { type SlowestSplit, type SourceState, type Split, SourceSplits } from "./source-splits.ts";
import type { WatermarkStrategy } from "./time/watermarks.ts";

/**
 * The head of a chain: gives records their timestamps, makes the watermarks, and keeps the positions
 * of the source's splits in each checkpoint.
 */
export class SourceInput<T> {
  /** Since the start of the subtask. */
  records = 0;
  isEnded = false;
  /** Too far ahead of other sources to be read. */
  isAhead = false;
  readonly #context: OperatorContext;
  readonly #next: Channel<T>;
  readonly #strategy: WatermarkStrategy<T>;
  readonly #onError: OnRecordError;
  readonly #onDropped: (dropped: DroppedInput) => void;
  readonly #splits: SourceSplits;
  #isIdle = false;
  #tickedAtMs: number;
  /** What is being pushed: stopped in its middle while `isBusy`. */
  #batch: Batch<T> = { records: [], position: undefined };
  #split: Split | undefined;
  #at = 0;
  #isEnding = false;

  constructor(
    context: OperatorContext,
    next: Channel<T>,
    strategy: WatermarkStrategy<T>,
    onError: OnRecordError,
    onDropped: (dropped: DroppedInput) => void,
  ) {
    const { codec, restored, subtask, processingTime } = context;
    this.#context = context;
    this.#next = next;
    this.#strategy = strategy;
    this.#onError = onError;
    this.#onDropped = onDropped;
    const states = (restored.at(-1)?.own ?? []).map((own) => codec.decode(own) as SourceState);
    this.#splits = new SourceSplits(states, subtask, processingTime.nowMs);
    this.#tickedAtMs = processingTime.nowMs;
    processingTime.onTick((nowMs) => this.#tick(nowMs));
  }

  /** Where to read on, by split: what the checkpoint has of all subtasks, and was read since. */
  get positions(): ReadonlyMap<string, unknown> {
    return this.#splits.positions();
  }

  /** Of the splits that this subtask has had batches of. */
  get ownPositions(): ReadonlyMap<string, unknown> {
    return this.#splits.ownPositions();
  }

  /** What was handed on last. */
  get watermarkMs(): number {
    return this.#splits.watermarkMs;
  }

  /** What its watermark waits for; undefined: for nothing. */
  get slowestSplit(): SlowestSplit | undefined {
    return this.#isIdle || this.isEnded ? undefined : this.#splits.slowest();
  }

  get isIdle(): boolean {
    return this.#isIdle;
  }

  /** Stopped in the middle of a batch, or of its end. */
  get isBusy(): boolean {
    return this.#split !== undefined || this.#isEnding;
  }

  /** Neither in the middle of a batch, nor held by what follows. */
  get isReady(): boolean {
    return !this.isBusy && this.#context.flow.blocked === 0;
  }

  /** The record that is being pushed, or was last. */
  get place(): RecordPlace {
    const name = this.#batch.split ?? "";
    const { position } = this.#splits.of(name, this.#context.processingTime.nowMs);
    return { source: this.#context.id, split: name, position, index: this.#at };
  }

  /**
   * Pushes a batch through the chain. Stops in its middle when what follows has no room: `resume` then
   * pushes the rest. Only while `isReady`.
   *
   * @throws {StreamError} `record-failed`, or what the error policy lets through
   */
  push(batch: Batch<T>): void {
    if (!this.isReady) throw new Error(`${this.#context.id} is read while it is held`);
    const { records, split: name = "", isLast = false, hasMore = false } = batch;
    const { nowMs } = this.#context.processingTime;
    const split = this.#splits.of(name, nowMs);
    this.#batch = batch;
    this.#split = split;
    this.#at = 0;
    const isActive = records.length > 0 || hasMore;
    if (records.length > 0) split.lastRecordAtMs = nowMs;
    if (isActive || split.hasMore) {
      split.activeAtMs = nowMs;
      split.isIdle = false;
    }
    split.hasMore = hasMore;
    if (isActive || (!split.isKnown && !isLast)) this.#wake();
    this.resume();
  }

  /** Since the last tick, whoever reads the source has waited for something else for so long. */
  notRead(forMs: number): void {
    this.#tickedAtMs += forMs;
    this.#splits.notRead(forMs);
  }

  /** The source has no more: all event time has come. Only while `isReady`. */
  end(): void {
    this.#wake();
    this.#isEnding = true;
    this.#splits.watermarkMs = Infinity;
    this.#next.watermark(Infinity);
    this.resume();
  }

  /** Pushes what is left, once what follows has room. */
  resume(): void {
    const split = this.#split;
    if (this.#context.flow.blocked > 0) return;
    if (this.#isEnding) {
      this.#isEnding = false;
      this.isEnded = true;
      this.#next.end();
    }
    if (split && this.#pushRecords(split)) this.#finish(split);
  }

  barrier(checkpointId: number): void {
    const own = this.#context.codec.encode(this.#splits.state());
    this.#context.keep(checkpointId, { groups: NO_GROUPS, own: [own] });
    this.#next.barrier(checkpointId);
  }

  /** Whether it came to the end of the batch. */
  #pushRecords(split: Split): boolean {
    const { records } = this.#batch;
    if (records.length === 0) return true;
    const { timestampOf, after } = this.#strategy;
    const { flow } = this.#context;
    const next = this.#next;
    const othersMs = this.#splits.othersMs(split);
    let splitMs = split.watermarkMs;
    let { watermarkMs } = this.#splits;
    for (let at = this.#at; at < records.length; at++) {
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
    const { records, position, isLast = false, isIdle = false, dropped } = this.#batch;
    this.#split = undefined;
    this.records += records.length;
    if (dropped) this.#onDropped(dropped);
    split.position = position;
    // An announcement moves nothing: others may not be announced yet.
    const mayAdvance = split.isKnown;
    split.isKnown = true;
    this.#splits.setEnded(split, isLast);
    if (mayAdvance && isLast) this.#advance();
    if (isIdle) this.#goIdle();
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
    const passedMs = nowMs - this.#tickedAtMs;
    this.#tickedAtMs = nowMs;
    if (this.#isIdle || this.isEnded) return;
    if (!this.isReady || this.isAhead) return this.#splits.notRead(passedMs);
    const sinceMs = nowMs - this.#strategy.idleAfterMs;
    if (!this.#splits.goIdle(sinceMs)) return;
    this.#advance();
    if (this.#splits.isIdle(sinceMs)) this.#goIdle();
  }

  #goIdle(): void {
    this.#isIdle = true;
    this.#next.idle();
  }
}
