import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { checkFunction } from "../../base/check-function.ts";
import { validate } from "../../base/stream-error.ts";
import { rejectingPromises } from "../../base/check-results.ts";
import type { CoProcessFactory, CoProcessFunction } from "../operators/co-process.ts";
import type { JoinContext } from "../operators/function-operator.ts";
import type { Key } from "../state/key-groups.ts";
import type { BufferState, OperatorStates, ValueState } from "../state/states.ts";
import { PairEmitter } from "./pair-emitter.ts";
import { firstAfter, insertByTime, type Timed } from "./timed.ts";

/** The range of a matching right record's event time, relative to the left record's. */
export interface Interval {
  /** Inclusive lower bound, in ms. Negative values match earlier right records. */
  readonly fromMs: number;
  /** Inclusive upper bound, in ms. At least `fromMs`. */
  readonly toMs: number;
}

export interface IntervalJoinOptions extends Interval {
  /** The sides whose records are also emitted if they have no partner. @default neither */
  readonly outer?: "left" | "right" | "full" | undefined;
}

const RULES: OptionRules<IntervalJoinOptions> = {
  fromMs: required(is.number()),
  toMs: required(is.number()),
  outer: is.oneOf("left", "right", "full"),
};

interface Retained extends Timed<unknown> {
  /**
   * True while a record of an outer side has had no partner. An inner side never sets it, so if a
   * later program version makes that side outer, its restored records count as matched.
   */
  isUnmatched?: boolean;
}

interface Side<Out> {
  readonly records: BufferState<Retained>;
  /** The range of a partner's time, relative to that of a record of this side. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly isOuter: boolean;
  /** How long an expired record may stay. */
  readonly slackMs: number;
  readonly join: (own: unknown, partner: unknown) => Out;
}

/**
 * Emits each pair of records with the same key whose times are within the interval. A pair is
 * emitted once, when its second record arrives, with the later of the two timestamps. A record is
 * retained until the watermark rules out further matches. On an outer side, it is then emitted alone
 * if it had none. Late records are dropped and counted.
 *
 * Modeled on Flink's `IntervalJoinOperator`.
 */
export function intervalJoin<K extends Key, Left, Right, Out>(
  options: IntervalJoinOptions,
  join: (left: Left, right: Right) => Out,
): CoProcessFactory<K, Left, Right, Out> {
  const { fromMs, toMs, outer } = validate.options("intervalJoin", options, RULES);
  validate.argument("toMs", toMs, is.number({ min: fromMs }));
  checkFunction("the function of intervalJoin", join);
  const joinLeft = rejectingPromises("the function of intervalJoin", join) as Side<Out>["join"];
  return (context) => {
    const sideOf = (name: "left" | "right") => {
      const isOuter = outer === name || outer === "full";
      // Prune in groups, because each removal moves the list. An outer side gets no slack, because
      // it emits unmatched records when they are pruned, and the watermark must not pass them
      // first.
      const slackMs = isOuter ? 0 : Math.ceil((toMs - fromMs) / 8);
      const records = (context.state as OperatorStates).buffer<Retained>(name);
      return { records, isOuter, slackMs };
    };
    return new IntervalJoin(
      context as JoinContext<K, Out>,
      { ...sideOf("left"), fromMs, toMs, join: joinLeft },
      {
        ...sideOf("right"),
        fromMs: -toMs,
        toMs: -fromMs,
        join: (right, left) => joinLeft(left, right),
      },
    );
  };
}

class IntervalJoin<Out> implements CoProcessFunction<unknown, unknown> {
  readonly #context: JoinContext<Key, Out>;
  readonly #left: Side<Out>;
  readonly #right: Side<Out>;
  /** The time of the key's timer. There is one per key instead of one per record. */
  readonly #pruneAtMs: ValueState<number>;

  constructor(context: JoinContext<Key, Out>, left: Side<Out>, right: Side<Out>) {
    this.#context = context;
    this.#left = left;
    this.#right = right;
    this.#pruneAtMs = context.state.value("prune at");
  }

  onLeft(value: unknown, atMs: number): void {
    this.#add(this.#left, this.#right, value, atMs);
  }

  onRight(value: unknown, atMs: number): void {
    this.#add(this.#right, this.#left, value, atMs);
  }

  onTimer(): void {
    this.#pruneAtMs.clear();
    const nextMs = Math.min(this.#prune(this.#left), this.#prune(this.#right));
    if (nextMs < Infinity) this.#pruneAt(nextMs);
  }

  #add(side: Side<Out>, other: Side<Out>, value: unknown, atMs: number): void {
    const context = this.#context;
    if (atMs <= context.watermarkMs) return context.countLate();
    context.closed.check(atMs);
    const partners = other.records.get() ?? [];
    const pairs = new PairEmitter(context);
    let isUnmatched = side.isOuter;
    for (let at = firstAfter(partners, atMs + side.fromMs - 1); at < partners.length; at++) {
      const partner = partners[at] as Retained;
      if (partner.timestampMs < atMs + side.fromMs) continue;
      if (partner.timestampMs > atMs + side.toMs) break;
      other.records.expose(partner);
      if (partner.isUnmatched) partner.isUnmatched = false;
      isUnmatched = false;
      pairs.emit(side.join, value, partner.value, Math.max(atMs, partner.timestampMs));
    }
    // If `join` threw for every partner, throw before the record is retained. If the other side is
    // outer, retain it anyway, or its later partners would be emitted as unmatched.
    if (!pairs.hasEmitted && !other.isOuter) pairs.throwIfFailed();
    const record: Retained = isUnmatched
      ? { value, timestampMs: atMs, isUnmatched }
      : { value, timestampMs: atMs };
    if (this.#isExpired(side, record)) this.#expire(side, record);
    else this.#retain(side, record);
    pairs.throwIfFailed();
  }

  #retain(side: Side<Out>, record: Retained): void {
    const records = side.records.get();
    if (records) insertByTime(records, record);
    // A literal has the exact length, whereas V8 reserves 17 elements for an array that grows.
    side.records.set(records ?? [record]);
    const dueMs = record.timestampMs + side.toMs + side.slackMs;
    const timerMs = this.#pruneAtMs.get();
    if (timerMs === undefined) return this.#pruneAt(dueMs);
    if (!side.isOuter || timerMs <= dueMs) return;
    this.#context.deleteTimer("event", timerMs);
    this.#pruneAt(dueMs);
  }

  #pruneAt(timeMs: number): void {
    this.#pruneAtMs.set(timeMs);
    this.#context.setTimer("event", timeMs);
  }

  /** Removes expired records, and returns the time at which to do so again. */
  #prune(side: Side<Out>): number {
    const records = side.records.get();
    if (!records) return Infinity;
    const { watermarkMs, closed } = this.#context;
    if (watermarkMs === Infinity) closed.extend(records.at(-1)!.timestampMs + side.toMs);
    const expired = records.findIndex((record) => !this.#isExpired(side, record));
    const removed = expired < 0 ? records : records.splice(0, expired);
    if (expired < 0) side.records.clear();
    else side.records.set(records);
    for (const record of removed) this.#expire(side, record);
    return expired < 0 ? Infinity : (records[0] as Retained).timestampMs + side.toMs + side.slackMs;
  }

  #isExpired({ toMs }: Side<Out>, { timestampMs }: Retained): boolean {
    return timestampMs + toMs <= this.#context.watermarkMs;
  }

  /** The record's own time may be behind the watermark, so the result has that of its expiry. */
  #expire({ isOuter, toMs, join }: Side<Out>, { value, timestampMs, isUnmatched }: Retained): void {
    if (!isOuter || !isUnmatched) return;
    this.#context.emit(join(value, undefined), timestampMs + Math.max(0, toMs));
  }
}
