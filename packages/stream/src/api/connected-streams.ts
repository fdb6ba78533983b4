import { checkFunction } from "../base/check-function.ts";
import type { CoProcessFactory } from "../core/operators/co-process.ts";
import type { Key } from "../core/state/key-groups.ts";
import type { DataStream } from "./data-stream.ts";

/** Two streams with different record types. Each has its own stateless function. */
export class ConnectedStreams<Left, Right> {
  readonly #left: DataStream<Left>;
  readonly #right: DataStream<Right>;

  /** @internal */
  constructor(left: DataStream<Left>, right: DataStream<Right>) {
    this.#left = left;
    this.#right = right;
  }

  /** Maps each stream with its function, and merges the results. */
  map<Out>(
    left: (value: Left, timestampMs: number) => Out,
    right: (value: Right, timestampMs: number) => Out,
  ): DataStream<Out> {
    return this.#left.map(left).union(this.#right.map(right));
  }

  /** Applies `flatMap` to each stream with its function, and merges the results. */
  flatMap<Out>(
    left: (value: Left, emit: (value: Out) => void) => void,
    right: (value: Right, emit: (value: Out) => void) => void,
  ): DataStream<Out> {
    return this.#left.flatMap(left).union(this.#right.flatMap(right));
  }
}

type AddOperator<K extends Key, Left, Right> = <Out>(
  factory: CoProcessFactory<K, Left, Right, Out>,
) => DataStream<Out>;

/** Two keyed streams with different record types that share the state and timers of each key. */
export class ConnectedKeyedStreams<K extends Key, Left, Right> {
  readonly #addOperator: AddOperator<K, Left, Right>;

  /** @internal */
  constructor(addOperator: AddOperator<K, Left, Right>) {
    this.#addOperator = addOperator;
  }

  /** Runs a custom function with one handler for each stream. */
  process<Out>(factory: CoProcessFactory<K, Left, Right, Out>): DataStream<Out> {
    checkFunction("process", factory);
    return this.#addOperator(factory);
  }
}
