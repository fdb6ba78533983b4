import { is } from "@quorate/runtime/options/internal";
import { StreamError, validate } from "../../base/stream-error.ts";
import { accumulate, type Aggregate, missingReturn } from "../state/aggregate.ts";
import type { Channel } from "../channels/channel.ts";
import { deepCopy } from "../operators/deep-copy.ts";
import { KeyedOperator } from "../operators/keyed-operator.ts";
import type { OperatorContext } from "../operators/operator-context.ts";
import type { OutputTag } from "../channels/output-tag.ts";
import type { Key } from "../state/key-groups.ts";
import { nearMessageSize } from "../state/layer.ts";
import { kindOf, type StateDefinition } from "../state/migrations.ts";
import type { Row } from "../state/row.ts";
import type { KeyTimer } from "../state/key-timer.ts";
import { isEndless, isSliding, type WindowAssigner } from "./assigners.ts";
import type { Evictor, WindowElement } from "./evictors.ts";
import { lastMs, type Window } from "./window.ts";
import { PaneContext } from "./pane-context.ts";
import { namespaceOf, type Pane, Panes } from "./panes.ts";
import { Slices } from "./slices.ts";
import {
  eventTimeTrigger,
  processingTimeTrigger,
  type Trigger,
  type TriggerResult,
} from "./triggers.ts";

const TRIGGER_RESULT = is.oneOf("continue", "fire", "purge", "fire-and-purge");

/** A window and its key, as passed to the function that builds a result. */
export interface KeyedWindow<K> extends Window {
  readonly key: K;
}

export interface WindowSpec<K, In, Acc, Agg, Out> {
  readonly assigner: WindowAssigner;
  readonly trigger: Trigger<In>;
  readonly aggregate: Aggregate<In, Acc, Agg>;
  /** Whether the user wrote `merge`. That of a reduce function may differ from adding. */
  readonly hasOwnMerge?: boolean;
  /** Emits any number of results for a window. */
  readonly result: (value: Agg, window: KeyedWindow<K>, emit: (result: Out) => void) => void;
  /** Set if windows store their elements instead of only an aggregate. */
  readonly elements: ElementsSpec | undefined;
  /** How long a complete window is retained for late records, in ms of event time. */
  readonly allowedLatenessMs: number;
  /** The side output for records that are too late. Without it, they are dropped and counted. */
  readonly lateTag: OutputTag<In> | undefined;
}

/** Settings for windows whose accumulator is a list: of values, or with an evictor, of elements. */
export interface ElementsSpec {
  /** Maximum elements in one window of one key. The next one fails with `window-too-large`. */
  readonly maxElements: number;
  readonly evictor: Evictor<unknown> | undefined;
}

/**
 * Keyed windows, modeled on Flink's `WindowOperator`. The assigner selects a record's windows, the
 * trigger decides when a window emits, and the allowed lateness determines when it is removed.
 * Panes are stored in their key's row, and their timers use the window's start as the namespace.
 */
export class WindowOperator<K extends Key, In, Acc, Agg, Out> extends KeyedOperator<K, In, Out> {
  readonly #spec: WindowSpec<K, In, Acc, Agg, Out>;
  readonly #mayFireAgain: boolean;
  readonly #panes: Panes<Acc>;
  readonly #slices: Slices<K, In, Acc> | undefined;
  readonly #triggerContext: PaneContext;
  readonly #emitResult: (result: Out) => void;
  /** The timestamp of the last record, which the results of global windows use. */
  #recordMs = 0;
  #resultMs = 0;
  #copiesResults = false;
  readonly #onTimer = (timer: KeyTimer<K>): void => this.onTimer(timer);

  constructor(
    context: OperatorContext,
    next: Channel<Out>,
    keyOf: (value: In) => K,
    spec: WindowSpec<K, In, Acc, Agg, Out>,
  ) {
    super(context, next, keyOf);
    this.#spec = spec;
    this.#mayFireAgain = spec.trigger !== eventTimeTrigger || spec.allowedLatenessMs > 0;
    // A row that is split into parts stores a record once for each of its windows, and a whole row
    // only once. So overlapping windows are split only for a changelog, whose messages have a
    // limit.
    const isOverlapping = spec.elements !== undefined && spec.assigner.assign(0).length > 1;
    const maySplit = isOverlapping ? context.isLogged === true : spec.elements !== undefined;
    if (isOverlapping && maySplit) this.rows.limits = nearMessageSize(this.rows.limits);
    this.#panes = new Panes(this.rows, maySplit);
    // A slice refers to its panes, so they must stay in memory, and it skips the trigger.
    const atEnd = spec.assigner.domain === "event" ? eventTimeTrigger : processingTimeTrigger;
    if (isSliding(spec.assigner) && spec.trigger === atEnd && !this.rows.paged)
      this.#slices = new Slices(this.rows, spec.aggregate, spec.hasOwnMerge === true);
    this.#triggerContext = new PaneContext(
      spec.assigner.domain,
      () => this.watermarkMs,
      () => this.context.processingTime.nowMs,
      (domain, timeMs, namespace) => this.timers.set(domain, timeMs, namespace),
    );
    this.#emitResult = (result) =>
      next.record(this.#copiesResults ? deepCopy(result) : result, this.#resultMs);
    this.restore(definitionOf(spec));
  }

  record(value: In, timestampMs: number): void {
    const { assigner, trigger, elements } = this.#spec;
    const added = elements?.evictor ? ({ value, timestampMs } as In) : value;
    this.#recordMs = timestampMs;
    this.rows.select(this.keyOf(value));
    const isEvent = assigner.domain === "event";
    const timeMs = isEvent ? timestampMs : this.context.processingTime.nowMs;
    let isInAny = false;
    const windows = assigner.assign(timeMs);
    if (isEvent && timeMs <= this.closed.throughMs && !isEndless(assigner))
      this.closed.check(timeMs);
    const slice = this.#slices?.of(windows);
    if (slice) {
      if (!this.#slices!.add(slice, added)) for (const pane of slice.panes) this.#add(pane, added);
      return;
    }
    const panes: Pane<Acc>[] | undefined = this.#slices && this.#areOpen(windows) ? [] : undefined;
    for (const window of windows) {
      const pane = assigner.isMerging ? this.#merged(window) : this.#paneOf(window);
      if (!pane) continue;
      isInAny = true;
      panes?.push(pane);
      this.#add(pane, added);
      this.#apply(trigger.onRecord(value, timeMs, this.#triggerContext.of(pane)), pane);
    }
    if (panes) this.#slices!.open(panes);
    if (isInAny || !isEvent) return;
    // A record in the gap between two sliding windows belongs to none, and need not be late.
    const isPast = timestampMs + this.#spec.allowedLatenessMs <= this.watermarkMs;
    if (isPast || windows.length > 0) this.#late(value, timestampMs);
  }

  override barrier(checkpointId: number): void {
    this.#slices?.mergeAll();
    super.barrier(checkpointId);
  }

  override end(): void {
    if (this.#spec.trigger.firesAtEveryEnd) this.timers.fire("event", Infinity, this.#onTimer);
    super.end();
  }

  /** The infinite watermark also closes processing-time windows, before it is forwarded. */
  protected override fireDue(): boolean {
    const isClosing = this.watermarkMs === Infinity && this.#spec.assigner.domain === "processing";
    if (isClosing && !this.timers.fire("processing", Infinity, this.#onTimer, this.context.flow))
      return false;
    return super.fireDue();
  }

  protected onTimer({ domain, timeMs, namespace }: KeyTimer<K>): void {
    this.#slices?.closeAt(timeMs);
    const pane = this.#panes.at(namespace);
    if (!pane) return;
    const { trigger, assigner } = this.#spec;
    if (this.watermarkMs === Infinity) {
      if (assigner.domain === "event") this.closed.extend(lastMs(pane));
      // Early results would only repeat the final one.
      else if (timeMs < lastMs(pane)) return;
    }
    this.#apply(trigger.onTimer(domain, timeMs, this.#triggerContext.of(pane)), pane);
    if (domain !== assigner.domain || timeMs < lastMs(pane)) return;
    if (timeMs >= this.#expiresAtMs(pane)) this.#drop(pane);
    // The timer was set by a program version that allowed less lateness.
    else this.#setCleanupTimer(pane);
  }

  #add(pane: Pane<Acc>, value: In): void {
    const { aggregate, elements } = this.#spec;
    if (elements) this.#checkSize(elements, pane);
    pane.accumulator = accumulate(aggregate, pane.accumulator, value);
    pane.count++;
    this.rows.touch();
  }

  /** Whether none of a record's sliding windows is complete. The last one ends first. */
  #areOpen(windows: readonly Window[]): boolean {
    if (this.#spec.assigner.domain !== "event") return true;
    return windows.length > 0 && lastMs(windows.at(-1)!) > this.watermarkMs;
  }

  /** Finds or creates the pane of a window. Returns `undefined` if the window has expired. */
  #paneOf(window: Window): Pane<Acc> | undefined {
    if (this.#isExpired(window)) return undefined;
    return this.#panes.of(window) ?? this.#open(window, undefined, 0);
  }

  /** Merges a new session with all that it overlaps. Returns `undefined` if it has expired. */
  #merged(window: Window): Pane<Acc> | undefined {
    const overlapped = this.#panes.overlapping(window);
    const [first] = overlapped;
    if (!first) return this.#paneOf(window);
    return overlapped.length === 1
      ? this.#extended(first, window)
      : this.#joined(overlapped, window);
  }

  /** Extends a pane in place, because most records overlap exactly one session. */
  #extended(pane: Pane<Acc>, { startMs, endMs }: Window): Pane<Acc> {
    if (startMs >= pane.startMs && endMs <= pane.endMs) return pane;
    this.timers.clear(pane.startMs);
    if (startMs < pane.startMs) this.#panes.moveStart(pane, startMs);
    pane.endMs = Math.max(pane.endMs, endMs);
    this.#setCleanupTimer(pane);
    return pane;
  }

  #joined(overlapped: readonly Pane<Acc>[], window: Window): Pane<Acc> {
    const startMs = Math.min(window.startMs, ...overlapped.map((pane) => pane.startMs));
    const endMs = Math.max(window.endMs, ...overlapped.map((pane) => pane.endMs));
    const accumulator = overlapped
      .map((pane) => pane.accumulator)
      .reduce((one, other) => this.#mergedAccumulator(one, other));
    const count = overlapped.reduce((sum, pane) => sum + pane.count, 0);
    for (const pane of overlapped) this.#drop(pane);
    return this.#open({ startMs, endMs }, accumulator, count);
  }

  #mergedAccumulator(one: Acc | undefined, other: Acc | undefined): Acc | undefined {
    if (one === undefined || other === undefined) return one ?? other;
    const { merge } = this.#spec.aggregate;
    if (!merge) throw new Error("session windows need an aggregate with merge(a, b)");
    const merged = merge.call(this.#spec.aggregate, one, other);
    if (merged === undefined) throw missingReturn("merge");
    return merged;
  }

  #open(window: Window, accumulator: Acc | undefined, count: number): Pane<Acc> {
    const pane = this.#panes.add(window, accumulator, count);
    this.#setCleanupTimer(pane);
    return pane;
  }

  #setCleanupTimer(pane: Pane<Acc>): void {
    if (pane.endMs === Infinity) return;
    this.timers.set(this.#spec.assigner.domain, this.#expiresAtMs(pane), namespaceOf(pane));
  }

  #apply(result: TriggerResult, pane: Pane<Acc>): void {
    if (result === "continue") return;
    if (result === "fire") return this.#emit(pane, this.#mayFireAgain);
    validate.argument("the result of a trigger", result, TRIGGER_RESULT);
    if (result === "fire-and-purge") this.#emit(pane, false);
    // A global window has no cleanup timer.
    if (pane.endMs === Infinity) return this.#drop(pane);
    pane.accumulator = undefined;
    pane.count = 0;
    this.rows.touch();
  }

  /** `mayChange` is true if later records may modify the accumulator that the result refers to. */
  #emit(pane: Pane<Acc>, mayChange: boolean): void {
    if (pane.accumulator === undefined) return;
    const { aggregate, result, elements } = this.#spec;
    const { startMs, endMs } = pane;
    const { key } = this.rows.row as Row<K>;
    const evictor = elements?.evictor;
    if (elements) this.rows.exposeAll();
    if (evictor?.when === "before") this.#evict(evictor, pane);
    this.#resultMs = endMs === Infinity ? this.#recordMs : endMs - 1;
    const value = aggregate.result(pane.accumulator);
    this.#copiesResults = mayChange && typeof pane.accumulator === "object";
    result(value, { startMs, endMs, key }, this.#emitResult);
    if (evictor?.when === "after") this.#evict(evictor, pane);
  }

  #evict(evictor: Evictor<unknown>, pane: Pane<Acc>): void {
    const { startMs, endMs } = pane;
    const kept = evictor.keep(pane.accumulator as WindowElement<unknown>[], { startMs, endMs });
    pane.accumulator = [...kept] as Acc;
    this.rows.touch();
  }

  #checkSize({ maxElements }: ElementsSpec, { startMs, endMs, accumulator }: Pane<Acc>): void {
    if (((accumulator ?? []) as unknown[]).length < maxElements) return;
    const { key } = this.rows.row as Row<K>;
    const window = `window ${startMs} to ${endMs} of key ${String(key)}`;
    throw new StreamError(
      "window-too-large",
      `${window} has ${maxElements} elements, which is the limit; raise maxElements or aggregate`,
    );
  }

  #drop(pane: Pane<Acc>): void {
    if (this.#panes.remove(pane)) this.timers.clear(namespaceOf(pane));
  }

  #late(value: In, timestampMs: number): void {
    const { lateTag } = this.#spec;
    this.context.countLate(this.watermarkMs, lateTag);
    if (lateTag) this.context.sideOutput(lateTag).record(value, timestampMs);
  }

  #expiresAtMs(window: Window): number {
    const { assigner, allowedLatenessMs } = this.#spec;
    return lastMs(window) + (assigner.domain === "event" ? allowedLatenessMs : 0);
  }

  #isExpired(window: Window): boolean {
    if (this.#spec.assigner.domain !== "event") return false;
    // A global window does not expire, even at the final watermark.
    return window.endMs < Infinity && this.#expiresAtMs(window) <= this.watermarkMs;
  }
}

/**
 * Describes the state, so that a restore can reject incompatible windows. The size, offset and
 * lateness may change between versions, because each open window keeps its original end. Global
 * windows are identified by the counts of their trigger and evictor.
 */
function definitionOf<K, In, Acc, Agg, Out>(
  spec: WindowSpec<K, In, Acc, Agg, Out>,
): StateDefinition {
  const { assigner, aggregate, trigger, elements } = spec;
  const isGlobal = isEndless(assigner);
  const kind = assigner.isMerging ? "sessions" : isGlobal ? "global windows" : "windows";
  const most = isGlobal ? trigger.count : undefined;
  const last = isGlobal ? elements?.evictor?.count : undefined;
  const name = [
    ...(assigner.name === undefined ? [] : [assigner.name]),
    ...(most === undefined ? [] : [`${most} records at a time`]),
    ...(last === undefined ? [] : [`the last ${last} records`]),
  ].join(", ");
  const kept = elements?.evictor ? "elements with their times" : "elements";
  const keeps = elements ? kept : kindOf(aggregate.create());
  return {
    of: `${kind} by ${assigner.domain} time`,
    ...(keeps && { keeps }),
    ...(most !== undefined && { most }),
    ...(last !== undefined && { last }),
    ...(name && { as: name }),
  };
}
