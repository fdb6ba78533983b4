import { checkEmits, checkFunction } from "../base/check-function.ts";
import { MapOperator } from "../core/operators/stateless.ts";
import type { Key } from "../core/state/key-groups.ts";
import { union } from "../core/operators/union.ts";
import { ASSIGNER, type WindowAssigner } from "../core/windows/assigners.ts";
import type { KeyedWindow } from "../core/windows/window-operator.ts";
import type { DataStream } from "./data-stream.ts";
import type { GraphInput } from "../graph/graph.ts";
import type { Pipeline } from "./pipeline.ts";
import { validate } from "../base/stream-error.ts";
import { WindowedStream } from "./windowed-stream.ts";
import { rejectingPromises } from "../base/check-results.ts";

interface KeyedInput<K, T> {
  readonly input: GraphInput;
  readonly keyOf: (value: T) => K;
}

/** A record, marked with the side of the join that it came from. */
interface Side {
  readonly isLeft: boolean;
  readonly value: unknown;
}

/** Two keyed streams to be joined by window. */
export class JoinedStreams<K extends Key, Left, Right> {
  readonly #pipeline: Pipeline;
  readonly #left: KeyedInput<K, Left>;
  readonly #right: KeyedInput<K, Right>;

  /** @internal */
  constructor(pipeline: Pipeline, left: KeyedInput<K, Left>, right: KeyedInput<K, Right>) {
    this.#pipeline = pipeline;
    this.#left = left;
    this.#right = right;
  }

  /** Sets the windows of the join. Records of both sides extend a session window. */
  window(assigner: WindowAssigner, ...extra: never[]): JoinedWindows<K, Left, Right> {
    validate.noOptions("window", extra[0], "call a method of its result, such as allowedLateness");
    validate.argument("the argument of window", assigner, ASSIGNER);
    const { keyOf: leftKey } = this.#left;
    const { keyOf: rightKey } = this.#right;
    const keyOf = ({ isLeft, value }: Side): K =>
      isLeft ? leftKey(value as Left) : rightKey(value as Right);
    const sides = [
      this.#sideOf(this.#left.input, "left", true),
      this.#sideOf(this.#right.input, "right", false),
    ];
    const both = this.#pipeline.operator<Side>("union", sides, (context, next) =>
      union(context, next, 2),
    );
    const { keyType } = this.#left.input;
    const input = { ...both.output, keyType, exchange: { by: "key" as const, keyOf } };
    return new JoinedWindows(
      new WindowedStream({ pipeline: this.#pipeline, input, keyOf, assigner }),
    );
  }

  #sideOf({ from, tag }: GraphInput, kind: string, isLeft: boolean): GraphInput {
    // Records are exchanged by key only after the union.
    const input: GraphInput = { from, ...(tag !== undefined && { tag }) };
    return this.#pipeline.operator<Side>(kind, [input], ({ id }, next) => [
      new MapOperator<unknown, Side>(id, next, (value) => ({ isLeft, value })),
    ]).output;
  }
}

/** The windows of a join. Each setting returns a new object and leaves this one unchanged. */
export class JoinedWindows<K extends Key, Left, Right> {
  readonly #windows: WindowedStream<K, Side>;

  /** @internal */
  constructor(windows: WindowedStream<K, Side>) {
    this.#windows = windows;
  }

  /**
   * Same as `WindowedStream.allowedLateness`. A late record makes its window emit all of
   * its results again.
   */
  allowedLateness(allowedLatenessMs: number): JoinedWindows<K, Left, Right> {
    return new JoinedWindows(this.#windows.allowedLateness(allowedLatenessMs));
  }

  /**
   * Limits the records of both sides together in one window of one key. The next record
   * fails with `window-too-large`.
   *
   * @default 1,000,000
   */
  maxElements(maxElements: number): JoinedWindows<K, Left, Right> {
    return new JoinedWindows(this.#windows.maxElements(maxElements));
  }

  /**
   * Inner join: calls `join` for each pair of records when their window is complete. Pairs are in
   * arrival order of the left record, then of the right one.
   */
  apply<Out>(join: (left: Left, right: Right, window: KeyedWindow<K>) => Out): DataStream<Out> {
    checkFunction("apply", join);
    join = rejectingPromises("apply", join);
    return this.coGroup<Out>((lefts, rights, window, emit) => {
      for (const left of lefts) for (const right of rights) emit(join(left, right, window));
    });
  }

  /**
   * Calls `group` with the records of both sides when their window is complete. One side may be
   * empty, which allows outer joins.
   */
  coGroup<Out>(
    group: (
      lefts: readonly Left[],
      rights: readonly Right[],
      window: KeyedWindow<K>,
      emit: (result: Out) => void,
    ) => void,
  ): DataStream<Out> {
    checkEmits("coGroup", group, "lefts, rights, window, emit");
    group = rejectingPromises("coGroup", group);
    return this.#windows.process<Out>((elements, window, emit) => {
      const lefts: Left[] = [];
      const rights: Right[] = [];
      for (const { isLeft, value } of elements) {
        if (isLeft) lefts.push(value as Left);
        else rights.push(value as Right);
      }
      group(lefts, rights, window, emit);
    });
  }
}
