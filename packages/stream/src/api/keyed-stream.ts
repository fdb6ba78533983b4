import { is, type Rule } from "@quorate/runtime/options/internal";
import {
  accumulate,
  type Aggregate,
  applyReduce,
  checkAggregate,
} from "../core/state/aggregate.ts";
import {
  type CoKeys,
  type CoProcessFactory,
  CoProcessOperator,
} from "../core/operators/co-process.ts";
import { deepCopy } from "../core/operators/deep-copy.ts";
import { deduplicate, type DeduplicateOptions } from "../core/operators/deduplicate.ts";
import { rowJoinOptions, type TableJoinChange, type TableRows } from "../core/joins/row-join.ts";
import { tableJoin, type TableJoinOptions } from "../core/joins/table-join.ts";
import {
  type Interval,
  intervalJoin,
  type IntervalJoinOptions,
} from "../core/joins/interval-join.ts";
import { temporalJoin, type TemporalJoinOptions } from "../core/joins/temporal-join.ts";
import { type ProcessFactory, ProcessOperator } from "../core/operators/process.ts";
import { RollingOperator } from "../core/operators/rolling.ts";
import type { Key } from "../core/state/key-groups.ts";
import { kindOf } from "../core/state/migrations.ts";
import { type Ranked, topN, type TopNOptions } from "../core/operators/top-n.ts";
import { ASSIGNER, global, type WindowAssigner } from "../core/windows/assigners.ts";
import { countEvictor } from "../core/windows/evictors.ts";
import { countOrEndTrigger, countTrigger, everyCountTrigger } from "../core/windows/triggers.ts";
import { BroadcastConnectedStreams, BroadcastStream } from "./broadcast-stream.ts";
import { checkFunction } from "../base/check-function.ts";
import { KeyType, rejectingPromises } from "../base/check-results.ts";
import { ConnectedKeyedStreams } from "./connected-streams.ts";
import type { DataStream } from "./data-stream.ts";
import type { GraphInput } from "../graph/graph.ts";
import { JoinedStreams } from "./joined-streams.ts";
import type { Pipeline } from "./pipeline.ts";
import { addRowJoin } from "./row-join-stages.ts";
import { validate } from "../base/stream-error.ts";
import { WindowedStream } from "./windowed-stream.ts";

const KEYED_STREAM: Rule = {
  expected: "a stream after keyBy",
  accepts: (value) => value instanceof KeyedStream,
};

/** A stream that is partitioned by key. Its operators have separate state for each key. */
export class KeyedStream<K extends Key, T> {
  readonly #pipeline: Pipeline;
  readonly #input: GraphInput;
  readonly #keyOf: (value: T) => K;

  /** @internal */
  constructor(pipeline: Pipeline, input: GraphInput, keyOf: (value: T) => K) {
    this.#pipeline = pipeline;
    this.#input = input;
    this.#keyOf = keyOf;
  }

  /**
   * For each record, emits the running result of `reduce` for its key. The first record of a key
   * is emitted unchanged.
   */
  reduce(reduce: (before: T, value: T) => T): DataStream<T> {
    checkFunction("reduce", reduce);
    const stream = this.#pipeline.operator<T>("reduce", [this.#input], (context, next) => [
      new RollingOperator(context, next, this.#keyOf, {
        add: (before: T | undefined, value: T) =>
          before === undefined ? deepCopy(value) : applyReduce(reduce, before, value),
        result: (accumulator: T) => accumulator,
      }),
    ]);
    return this.#pipeline.identify(stream, reduce);
  }

  /** For each record, emits the running aggregate of its key, mapped by `result` if it is given. */
  aggregate<Acc, Agg>(aggregate: Aggregate<T, Acc, Agg>): DataStream<Agg>;
  aggregate<Acc, Agg, Out>(
    aggregate: Aggregate<T, Acc, Agg>,
    result: (value: Agg, key: K) => Out,
  ): DataStream<Out>;
  aggregate<Acc, Agg>(
    aggregate: Aggregate<T, Acc, Agg>,
    withKey: (value: Agg, key: K) => unknown = (value) => value,
  ): DataStream<unknown> {
    checkAggregate(aggregate);
    checkFunction("the result function of aggregate", withKey);
    const toOutput = rejectingPromises("the result function of aggregate", withKey);
    const stream = this.#pipeline.operator<unknown>("aggregate", [this.#input], (context, next) => [
      new RollingOperator(context, next, this.#keyOf, {
        add: (before: Acc | undefined, value: T) => accumulate(aggregate, before, value),
        result: (accumulator: Acc, key: K) => toOutput(aggregate.result(accumulator), key),
        keeps: kindOf(aggregate.create()),
      }),
    ]);
    return this.#pipeline.identify(stream, aggregate.create, aggregate.add);
  }

  /** Runs a custom function that has state and timers for each key. */
  process<Out>(factory: ProcessFactory<K, T, Out>): DataStream<Out> {
    return this.#process("process", factory);
  }

  /** Removes records that have the same key as another, keeping the first or the newest. */
  deduplicate(options: DeduplicateOptions): DataStream<T> {
    return this.#process("deduplicate", deduplicate(options));
  }

  /**
   * Emits each record that ranks among the `n` best of its key when it arrives. Earlier results
   * are never retracted.
   */
  topN(options: TopNOptions<T>): DataStream<Ranked<K, T>> {
    const stream = this.#process("topN", topN(options));
    return this.#pipeline.identify(stream, ...Object.values(options));
  }

  /** Groups the records of each key into windows, such as `tumbling(60_000)`. */
  window(assigner: WindowAssigner, ...extra: never[]): WindowedStream<K, T> {
    validate.noOptions("window", extra[0], "call a method of its result, such as allowedLateness");
    validate.argument("the argument of window", assigner, ASSIGNER);
    return new WindowedStream({
      pipeline: this.#pipeline,
      input: this.#input,
      keyOf: this.#keyOf,
      assigner,
    });
  }

  /** Same as without options. `emitsRest` decides whether the end of the input emits incomplete windows. */
  countWindow(size: number, options: { readonly emitsRest?: boolean }): WindowedStream<K, T>;
  /**
   * Groups every `size` records of a key into a window. With `slide`, emits the last `size` records
   * after every `slide` records.
   *
   * Without `slide`, an incomplete window is emitted if the end of the input closes windows (see
   * `RunOptions.closeWindowsAtEnd`). `emitsRest: true` emits it at every end, and `false` never.
   */
  countWindow(size: number, slide?: number): WindowedStream<K, T>;
  countWindow(
    size: number,
    slide: number | { readonly emitsRest?: boolean } = {},
  ): WindowedStream<K, T> {
    validate.argument("size", size, is.number({ min: 1, max: Infinity }));
    const windows = this.window(global());
    if (typeof slide === "object") {
      const { emitsRest } = validate.options("countWindow", slide, { emitsRest: is.boolean });
      return windows.trigger(
        emitsRest === false ? countTrigger(size) : countOrEndTrigger(size, emitsRest),
      );
    }
    validate.argument("slide", slide, is.integer({ min: 1 }));
    return windows
      .trigger(everyCountTrigger(slide))
      .evictor(countEvictor(size, { when: "before" }));
  }

  /**
   * Connects a second keyed stream, which shares the state of each key, or a broadcast stream,
   * which every subtask receives.
   */
  connect<Right>(right: KeyedStream<K, Right>): ConnectedKeyedStreams<K, T, Right>;
  connect<Rule>(rules: BroadcastStream<Rule>): BroadcastConnectedStreams<K, T, Rule>;
  connect<Right>(
    right: KeyedStream<K, Right> | BroadcastStream<Right>,
  ): ConnectedKeyedStreams<K, T, Right> | BroadcastConnectedStreams<K, T, Right> {
    if (right instanceof BroadcastStream) {
      return right.connectedTo(this.#pipeline, this.#input, this.#keyOf);
    }
    this.#checkOther("connect", right);
    const keys = { left: this.#keyOf, right: right.#keyOf };
    return new ConnectedKeyedStreams((factory) =>
      this.#coProcess(right, "coProcess", keys, factory),
    );
  }

  /** Joins the records of two streams that have the same key and fall into the same window. */
  join<Right>(right: KeyedStream<K, Right>): JoinedStreams<K, T, Right> {
    const keys = this.#joinKeys("join", right);
    return new JoinedStreams(
      this.#pipeline,
      { input: { ...this.#input, keyType: keys.type }, keyOf: keys.left },
      { input: right.#input, keyOf: keys.right },
    );
  }

  /**
   * A left outer interval join. A left record without a partner is joined with `undefined`, once the
   * watermark shows that none can come. That result's time is the end of the record's interval, or
   * its own time if that is later.
   */
  intervalJoin<Right, Out>(
    right: KeyedStream<K, Right>,
    interval: Interval & { readonly outer: "left" },
    join: (left: T, right: Right | undefined) => Out,
  ): DataStream<Out>;
  /** A right outer interval join, which also emits the right records that have no partner. */
  intervalJoin<Right, Out>(
    right: KeyedStream<K, Right>,
    interval: Interval & { readonly outer: "right" },
    join: (left: T | undefined, right: Right) => Out,
  ): DataStream<Out>;
  /** With `"full"`, an interval join that emits the records of both sides that have no partner. */
  intervalJoin<Right, Out>(
    right: KeyedStream<K, Right>,
    interval: Interval & { readonly outer: "left" | "right" | "full" },
    join: (left: T | undefined, right: Right | undefined) => Out,
  ): DataStream<Out>;
  /**
   * Joins each record with every right record of its key whose event time is from `fromMs` to
   * `toMs` later. Late records are dropped and counted.
   */
  intervalJoin<Right, Out>(
    right: KeyedStream<K, Right>,
    interval: Interval & { readonly outer?: undefined },
    join: (left: T, right: Right) => Out,
  ): DataStream<Out>;
  intervalJoin<Right, Out>(
    right: KeyedStream<K, Right>,
    interval: IntervalJoinOptions,
    join: (left: T, right: Right) => Out,
  ): DataStream<Out> {
    const keys = this.#joinKeys("intervalJoin", right);
    const joined = this.#coProcess(right, "intervalJoin", keys, intervalJoin(interval, join));
    return this.#pipeline.requireEventTime(this.#pipeline.identify(joined, join));
  }

  /**
   * Joins each record with the version of its key that was valid at its event time, or with
   * `undefined` if there was none. Late records are dropped and counted.
   */
  temporalJoin<Version, Out>(
    versions: KeyedStream<K, Version>,
    join: (value: T, version: Version | undefined) => Out,
    options: TemporalJoinOptions = {},
  ): DataStream<Out> {
    const keys = this.#joinKeys("temporalJoin", versions);
    const joined = this.#coProcess(versions, "temporalJoin", keys, temporalJoin(join, options));
    return this.#pipeline.requireEventTime(this.#pipeline.identify(joined, join));
  }

  /**
   * Maintains the SQL inner join of two tables, whose rows can be updated, deleted and moved to
   * another join key, and emits each change of the result. The records of a row apply in arrival
   * order. `join` returns plain data, or `undefined` to leave the pair out.
   *
   * The changes of one left row are emitted in order. When it moves, its old results are deleted
   * before the new ones are inserted.
   */
  tableJoin<Right, Out, LeftId extends Key, RightId extends Key>(
    right: KeyedStream<K, Right>,
    join: (left: T, right: Right) => Out,
    options: {
      readonly left: TableRows<T, LeftId>;
      readonly right: TableRows<Right, RightId>;
      /**
       * Emits nothing for a row or result that is deeply equal to the one that it replaces.
       *
       * @default false
       */
      readonly skipUnchanged?: boolean;
    },
  ): DataStream<TableJoinChange<Out, LeftId, RightId>>;
  /**
   * Joins each record with all records of its key on the other side, however long ago they arrived.
   * This inner join needs no event time, emits immediately, and never retracts a result. A result
   * has the later timestamp of its pair. Both sides are stored forever, unless `options` limit them.
   */
  tableJoin<Right, Out>(
    right: KeyedStream<K, Right>,
    join: (left: T, right: Right) => Out,
    options?: TableJoinOptions,
  ): DataStream<Out>;
  tableJoin<Right, Out>(
    right: KeyedStream<K, Right>,
    join: (left: T, right: Right) => Out,
    options: object = {},
  ): DataStream<Out> | DataStream<TableJoinChange<Out>> {
    const keys = this.#joinKeys("tableJoin", right);
    const rows = rowJoinOptions<T, Right>(options);
    if (rows) {
      return addRowJoin(
        this.#pipeline,
        { input: { ...this.#input, keyType: keys.type }, keyOf: keys.left, rows: rows.left },
        { input: right.#input, keyOf: keys.right, rows: rows.right },
        join,
        rows.skipUnchanged,
      );
    }
    const stream = this.#coProcess(right, "tableJoin", keys, tableJoin(join, options));
    return this.#pipeline.identify(stream, join);
  }

  #process<Out>(kind: string, factory: ProcessFactory<K, T, Out>): DataStream<Out> {
    checkFunction(kind, factory);
    const stream = this.#pipeline.operator<Out>(kind, [this.#input], (context, next) => [
      new ProcessOperator(context, next, this.#keyOf, factory),
    ]);
    return this.#pipeline.identify(stream, factory);
  }

  #coProcess<Right, Out>(
    right: KeyedStream<K, Right>,
    kind: string,
    keys: CoKeys<K, T, Right> & { readonly type?: KeyType },
    factory: CoProcessFactory<K, T, Right, Out>,
  ): DataStream<Out> {
    const inputs = [{ ...this.#input, keyType: keys.type }, right.#input];
    const stream = this.#pipeline.operator<Out>(
      kind,
      inputs,
      (context, next) => new CoProcessOperator(context, next, keys, factory).inputs.channels,
    );
    return this.#pipeline.identify(stream, factory);
  }

  #joinKeys<Right>(
    kind: string,
    right: KeyedStream<K, Right>,
  ): CoKeys<K, T, Right> & { readonly type: KeyType } {
    this.#checkOther(kind, right);
    const type = new KeyType(kind, "keys");
    return { left: type.checking(this.#keyOf), right: type.checking(right.#keyOf), type };
  }

  #checkOther<Right>(method: string, other: KeyedStream<K, Right>): void {
    validate.argument(`the other stream of ${method}`, other, KEYED_STREAM);
    this.#pipeline.checkSame(other.#pipeline);
  }
}
