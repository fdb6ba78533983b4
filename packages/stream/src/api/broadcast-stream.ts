import { checkFunction } from "../base/check-function.ts";
import {
  type BroadcastProcessFactory,
  BroadcastProcessOperator,
} from "../core/operators/broadcast-process.ts";
import type { Key } from "../core/state/key-groups.ts";
import type { DataStream } from "./data-stream.ts";
import type { GraphInput } from "../graph/graph.ts";
import type { Pipeline } from "./pipeline.ts";

/** A stream whose records go to every subtask of its reader, such as rules or settings. */
export class BroadcastStream<Rule> {
  readonly #pipeline: Pipeline;
  readonly #input: GraphInput;
  declare protected readonly rule?: Rule;

  /** @internal */
  constructor(pipeline: Pipeline, output: GraphInput) {
    this.#pipeline = pipeline;
    this.#input = { ...output, exchange: { by: "broadcast" } };
  }

  /** @internal */
  connectedTo<K extends Key, T>(
    pipeline: Pipeline,
    input: GraphInput,
    keyOf: (value: T) => K,
  ): BroadcastConnectedStreams<K, T, Rule> {
    pipeline.checkSame(this.#pipeline);
    return new BroadcastConnectedStreams(pipeline, [input, this.#input], keyOf);
  }
}

/** A keyed stream that is connected to a broadcast stream. */
export class BroadcastConnectedStreams<K extends Key, T, Rule> {
  readonly #pipeline: Pipeline;
  readonly #inputs: readonly GraphInput[];
  readonly #keyOf: (value: T) => K;

  /** @internal */
  constructor(pipeline: Pipeline, inputs: readonly GraphInput[], keyOf: (value: T) => K) {
    this.#pipeline = pipeline;
    this.#inputs = inputs;
    this.#keyOf = keyOf;
  }

  /** Runs a custom function. Broadcast records update a state that keyed records read. */
  process<StateKey, StateValue, Out>(
    factory: BroadcastProcessFactory<K, T, Rule, StateKey, StateValue, Out>,
  ): DataStream<Out> {
    checkFunction("process", factory);
    const stream = this.#pipeline.operator<Out>(
      "broadcastProcess",
      this.#inputs,
      (context, next) =>
        new BroadcastProcessOperator(context, next, this.#keyOf, factory).inputs.channels,
    );
    return this.#pipeline.identify(stream, factory);
  }
}
