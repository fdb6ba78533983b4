import { is, type Rule } from "@quorate/runtime/options/internal";
import {
  type AsyncCall,
  type AsyncMapOptions,
  checkAsyncOptions,
} from "../async/async-map-options.ts";
import { AsyncMapOperator } from "../async/async-map.ts";
import { checkLookupJoin, type LookupJoin, lookupJoinOperator } from "../async/lookup-join.ts";
import { ERROR_POLICY, type ErrorPolicy } from "../core/channels/error-policy.ts";
import { BroadcastStream } from "./broadcast-stream.ts";
import { checkFunction } from "../base/check-function.ts";
import { ConnectedStreams } from "./connected-streams.ts";
import { OUTPUT_TAG, type OutputTag } from "../core/channels/output-tag.ts";
import { FilterOperator, FlatMapOperator, MapOperator } from "../core/operators/stateless.ts";
import type { StateMigration } from "../core/state/migrations.ts";
import type { Key } from "../core/state/key-groups.ts";
import { union } from "../core/operators/union.ts";
import type { Sink } from "../graph/connector.ts";
import type { GraphInput } from "../graph/graph.ts";
import { KeyedStream } from "./keyed-stream.ts";
import type { Pipeline } from "./pipeline.ts";
import { type PipelineResults, runForResults } from "./pipeline-results.ts";
import type { RunOptions } from "../run/run-options.ts";
import { stagesOf } from "../graph/stages.ts";
import { validate } from "../base/stream-error.ts";

const DATA_STREAM: Rule = {
  expected: "a stream without keyBy",
  accepts: (value) => value instanceof DataStream,
};

/**
 * The output of a source or operator. Each method adds a step to the pipeline.
 *
 * Functions passed to operators must be synchronous, except those of `asyncMap` and `lookupJoin`.
 * They should have no side effects, because records are replayed after a restart.
 */
export class DataStream<T> {
  readonly #pipeline: Pipeline;
  readonly #output: GraphInput;

  /** @internal */
  constructor(pipeline: Pipeline, output: GraphInput) {
    this.#pipeline = pipeline;
    this.#output = output;
  }

  /** @internal */
  get output(): GraphInput {
    return this.#output;
  }

  /** Replaces each record with the result of `transform`. The timestamp stays the same. */
  map<Out>(transform: (value: T, timestampMs: number) => Out): DataStream<Out> {
    checkFunction("map", transform);
    const stream = this.#pipeline.operator<Out>("map", [this.#output], ({ id }, next) => [
      new MapOperator(id, next, transform),
    ]);
    return this.#pipeline.identify(stream, transform);
  }

  /** Passes on the records for which `accepts` returns true. */
  filter<Only extends T>(
    accepts: (value: T, timestampMs: number) => value is Only,
  ): DataStream<Only>;
  filter(accepts: (value: T, timestampMs: number) => boolean): DataStream<T>;
  filter(accepts: (value: T, timestampMs: number) => boolean): DataStream<T> {
    checkFunction("filter", accepts);
    const stream = this.#pipeline.operator<T>("filter", [this.#output], (_, next) => [
      new FilterOperator(next, accepts),
    ]);
    return this.#pipeline.identify(stream, accepts);
  }

  /**
   * Replaces each record with any number of records. A function with one parameter returns them as
   * an array or another iterable. A function with two parameters passes each of them to `emit`
   * before it returns, and its return value is ignored.
   */
  flatMap<Out>(
    transform: (value: T, emit: (value: Out) => void) => Iterable<Out> | void,
  ): DataStream<Out> {
    checkFunction("flatMap", transform);
    const stream = this.#pipeline.operator<Out>("flatMap", [this.#output], ({ id }, next) => [
      new FlatMapOperator(id, next, transform),
    ]);
    return this.#pipeline.identify(stream, transform);
  }

  /** Merges this stream with `others`. The records of each stream stay in order. */
  union(...others: readonly DataStream<T>[]): DataStream<T> {
    for (const other of others) {
      validate.argument("the argument of union", other, DATA_STREAM);
      this.#pipeline.checkSame(other.#pipeline);
    }
    const inputs = [this.#output, ...others.map((other) => other.#output)];
    return this.#pipeline.operator<T>("union", inputs, (context, next) =>
      union(context, next, inputs.length),
    );
  }

  /** Pairs this stream with one of another record type, to map both to a common type. */
  connect<Right>(right: DataStream<Right>): ConnectedStreams<T, Right> {
    validate.argument("the argument of connect", right, DATA_STREAM);
    return new ConnectedStreams(this, right);
  }

  /** Sends every record to every subtask. Pass the result to `KeyedStream.connect`. */
  broadcast(): BroadcastStream<T> {
    return new BroadcastStream(this.#pipeline, this.#output);
  }

  /** Replaces each record with the result of an asynchronous call. Calls run concurrently. */
  asyncMap<Out>(call: AsyncCall<T, Out>, options: AsyncMapOptions<T, Out> = {}): DataStream<Out> {
    validate.argument("the call of asyncMap", call, is.function);
    const checked = checkAsyncOptions(options);
    const stream = this.#pipeline.operator<Out>("asyncMap", [this.#output], (context, next) => [
      new AsyncMapOperator(context, next, call, checked),
    ]);
    return this.#pipeline.identify(stream, call);
  }

  /** Joins each record with the current value for its key in an external table or service. */
  lookupJoin<K, Found, Out>(lookup: LookupJoin<T, K, Found, Out>): DataStream<Out> {
    const checked = checkLookupJoin(lookup);
    const stream = this.#pipeline.operator<Out>("lookupJoin", [this.#output], (context, next) => [
      lookupJoinOperator(context, next, checked),
    ]);
    return this.#pipeline.identify(stream, ...Object.values(lookup));
  }

  /**
   * Partitions the stream by key. One subtask processes all records of a key, in order.
   *
   * A record fails if its key is an object, `null`, `undefined`, `NaN` or an integer beyond
   * `Number.MAX_SAFE_INTEGER`. To group by several fields, combine them into a string.
   */
  keyBy<K extends Key>(keyOf: (value: T) => K): KeyedStream<K, T> {
    checkFunction("keyBy", keyOf);
    return new KeyedStream(
      this.#pipeline,
      { ...this.#output, exchange: { by: "key", keyOf } },
      keyOf,
    );
  }

  /** Returns the records that this stream's operator sends to the side output `tag`. */
  sideOutput<Side>(tag: OutputTag<Side>): DataStream<Side> {
    validate.argument("the tag of sideOutput", tag, OUTPUT_TAG);
    const outputOf = (from: number) =>
      new DataStream<Side>(this.#pipeline, { from, tag: tag.name });
    const own = outputOf(this.#output.from);
    const stages = stagesOf(this.#pipeline.graph, this.#output.from);
    return stages.length === 0 ? own : own.union(...stages.map(([, at]) => outputOf(at)));
  }

  /** Sets the ID of this stream's operator, which checkpoints, metrics and errors use. */
  named(id: string): this {
    validate.argument("the ID of an operator", id, is.string);
    this.#pipeline.rename(this.#output.from, id);
    return this;
  }

  /** Sets the error policy of this stream's operator, overriding that of the run. */
  onError(policy: ErrorPolicy): this {
    validate.argument("onError", policy, ERROR_POLICY);
    this.#pipeline.setErrorPolicy(this.#output.from, policy);
    return this;
  }

  /**
   * Declares that the values of one state of this stream's operator have a new shape. Values from
   * earlier versions are migrated when a checkpoint or savepoint is restored. If a keyed operator
   * has no state of that name, the run fails at its start with `invalid-option`.
   */
  migrateState(state: string, migration: StateMigration): this {
    this.#pipeline.addMigration(this.#output.from, state, migration);
    return this;
  }

  /**
   * Writes the stream to `sink`. Keep `id` the same between runs: after a crash, it identifies the
   * sink's pending transactions.
   */
  to(sink: Sink<T>, id: string): Pipeline {
    this.#pipeline.sink(this.#output, sink, id);
    return this.#pipeline;
  }

  /**
   * Starts the whole pipeline in this thread, and returns this stream's records for a `for await`
   * loop. The pipeline waits for the loop. If the run fails or `signal` aborts, the loop throws.
   * Leaving the loop early cancels the run without a last checkpoint.
   *
   * Delivery is at least once. A checkpoint covers a record only after the loop has requested the
   * next one, and the next run repeats the records after the last checkpoint. One loop sees no
   * record twice unless you set `restart`.
   *
   * @param options As for `runPipeline`, but `restart` defaults to `noRestart`, and `sinkRecords`,
   * which limits the records that wait for the loop, to 16.
   * @throws {StreamError} `invalid-option`
   */
  results(options: RunOptions = {}): PipelineResults<T> {
    const node = { role: "sink", kind: "sink", id: "for await", inputs: [this.#output] } as const;
    return runForResults<T>((sink) => this.#pipeline.checkedGraph({ ...node, sink }), options);
  }
}
