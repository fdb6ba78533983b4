import { is } from "@quorate/runtime/options/internal";
import { accumulate, type Aggregate, checkAggregate } from "../core/state/aggregate.ts";
import { OUTPUT_TAG, type OutputTag } from "../core/channels/output-tag.ts";
import type { Key } from "../core/state/key-groups.ts";
import { isEndless, type WindowAssigner } from "../core/windows/assigners.ts";
import { elementsOf, isReducing, reducing, valuesOf } from "../core/windows/contents.ts";
import type { Evictor, WindowElement } from "../core/windows/evictors.ts";
import { eventTimeTrigger, processingTimeTrigger, type Trigger } from "../core/windows/triggers.ts";
import {
  type KeyedWindow,
  WindowOperator,
  type WindowSpec,
} from "../core/windows/window-operator.ts";
import type { DataStream } from "./data-stream.ts";
import type { GraphInput } from "../graph/graph.ts";
import type { Pipeline } from "./pipeline.ts";
import { checkEmits, checkFunction, checkMethods } from "../base/check-function.ts";
import { StreamError, validate } from "../base/stream-error.ts";
import { rejectingPromises } from "../base/check-results.ts";

/** The input and the settings of a window operator. */
export interface Windowing<K, T> {
  readonly pipeline: Pipeline;
  readonly input: GraphInput;
  readonly keyOf: (value: T) => K;
  readonly assigner: WindowAssigner;
  readonly trigger?: Trigger<T>;
  readonly allowedLatenessMs?: number;
  readonly lateTag?: OutputTag<T>;
  readonly evictor?: Evictor<T>;
  readonly maxElements?: number;
}

/** Emits any number of results for a window. `elements` are in arrival order. */
export type WindowFunction<K, T, Out> = (
  elements: readonly T[],
  window: KeyedWindow<K>,
  emit: (result: Out) => void,
) => void;

const MAX_ELEMENTS = 1_000_000;

/**
 * The windows of a keyed stream. Each setting returns a new object and leaves this one unchanged.
 */
export class WindowedStream<K extends Key, T> {
  readonly #windowing: Windowing<K, T>;

  /** @internal */
  constructor(windowing: Windowing<K, T>) {
    this.#windowing = windowing;
  }

  /** Sets when a window emits. By default it emits at its end. A global window needs a trigger. */
  trigger(trigger: Trigger<T>): WindowedStream<K, T> {
    checkMethods("the trigger", trigger, ["onRecord"], ["onTimer"]);
    return this.#with({ trigger });
  }

  /**
   * Retains each complete window for this much event time. A late record that arrives in that
   * period makes the window emit again.
   *
   * @default 0
   */
  allowedLateness(allowedLatenessMs: number): WindowedStream<K, T> {
    validate.argument("allowedLatenessMs", allowedLatenessMs, is.number({ min: 0, max: Infinity }));
    return this.#with({ allowedLatenessMs });
  }

  /** Sends records that are too late for all their windows to a side output of the result. */
  lateTo(lateTag: OutputTag<T>): WindowedStream<K, T> {
    validate.argument("the tag of lateTo", lateTag, OUTPUT_TAG);
    return this.#with({ lateTag });
  }

  /**
   * Removes elements when a window emits. With an evictor, windows store all their elements, even
   * for `aggregate` and `reduce`.
   */
  evictor(evictor: Evictor<T>): WindowedStream<K, T> {
    checkMethods("the evictor", evictor, ["keep"]);
    validate.argument("when of the evictor", evictor.when, is.oneOf("before", "after"));
    return this.#with({ evictor });
  }

  /**
   * Limits the elements that one window of one key stores. The next record fails with
   * `window-too-large`. Windows store elements only for `process` and for evictors.
   *
   * @default 1,000,000
   */
  maxElements(maxElements: number): WindowedStream<K, T> {
    validate.argument("maxElements", maxElements, is.number({ min: 1, max: Infinity }));
    return this.#with({ maxElements });
  }

  /**
   * Aggregates each window incrementally, storing only the accumulator. `result` can combine the
   * aggregate with the window's key and times.
   */
  aggregate<Acc, Agg>(aggregate: Aggregate<T, Acc, Agg>): DataStream<Agg>;
  aggregate<Acc, Agg, Out>(
    aggregate: Aggregate<T, Acc, Agg>,
    result: (value: Agg, window: KeyedWindow<K>) => Out,
  ): DataStream<Out>;
  aggregate<Acc, Agg>(
    aggregate: Aggregate<T, Acc, Agg>,
    result: (value: Agg, window: KeyedWindow<K>) => unknown = (value) => value,
  ): DataStream<unknown> {
    checkAggregate(aggregate);
    checkFunction("the result function of a window", result);
    result = rejectingPromises("the result function of a window", result);
    const { assigner, evictor } = this.#windowing;
    if (evictor) {
      return this.process((elements, window, emit) => {
        let accumulator = aggregate.create();
        for (const value of elements) accumulator = accumulate(aggregate, accumulator, value);
        emit(result(aggregate.result(accumulator), window));
      });
    }
    if (assigner.isMerging && !aggregate.merge) {
      throw new StreamError("invalid-option", "session windows need an aggregate with merge(a, b)");
    }
    return this.#operator<Acc, Agg, unknown>(
      {
        aggregate,
        hasOwnMerge: aggregate.merge !== undefined && !isReducing(aggregate),
        result: (value, window, emit) => emit(result(value, window)),
        elements: undefined,
      },
      [aggregate.create, aggregate.add],
    );
  }

  /** Same as `aggregate`, with the first record of each window as the initial value. */
  reduce(reduce: (before: T, value: T) => T): DataStream<T>;
  reduce<Out>(
    reduce: (before: T, value: T) => T,
    result: (value: T, window: KeyedWindow<K>) => Out,
  ): DataStream<Out>;
  reduce(
    reduce: (before: T, value: T) => T,
    result: (value: T, window: KeyedWindow<K>) => T = (value) => value,
  ): DataStream<T> {
    checkFunction("reduce", reduce);
    const stream = this.aggregate(reducing(reduce), result);
    return this.#windowing.pipeline.identify(stream, reduce);
  }

  /** Calls `process` with all elements of a window. `aggregate` needs less memory. */
  process<Out>(process: WindowFunction<K, T, Out>): DataStream<Out> {
    checkEmits("process", process, "elements, window, emit");
    const result = rejectingPromises("process", process);
    const { evictor, maxElements = MAX_ELEMENTS } = this.#windowing;
    const elements = { maxElements, evictor };
    if (!evictor) {
      return this.#operator<T[], readonly T[], Out>(
        {
          aggregate: valuesOf<T>(),
          result,
          elements,
        },
        [process],
      );
    }
    const aggregate = elementsOf<T>() as unknown as Aggregate<T, WindowElement<T>[], readonly T[]>;
    return this.#operator<WindowElement<T>[], readonly T[], Out>(
      {
        aggregate,
        result,
        elements,
      },
      [process],
    );
  }

  #operator<Acc, Agg, Out>(
    spec: Pick<
      WindowSpec<K, T, Acc, Agg, Out>,
      "aggregate" | "hasOwnMerge" | "result" | "elements"
    >,
    functions: readonly unknown[],
  ): DataStream<Out> {
    const { pipeline, input, keyOf, assigner, trigger, lateTag } = this.#windowing;
    const { allowedLatenessMs = 0 } = this.#windowing;
    const isGlobal = isEndless(assigner);
    if (isGlobal && !trigger) {
      const message =
        "global() windows never emit without a trigger; add .trigger(...) or use countWindow";
      throw new StreamError("invalid-graph", message);
    }
    const fullSpec: WindowSpec<K, T, Acc, Agg, Out> = {
      ...spec,
      assigner,
      trigger: trigger ?? defaultTrigger(assigner),
      allowedLatenessMs,
      lateTag,
    };
    const results = pipeline.operator<Out>("window", [input], (context, next) => [
      new WindowOperator(context, next, keyOf, fullSpec),
    ]);
    pipeline.identify(results, ...functions);
    return assigner.domain === "event" && !isGlobal ? pipeline.requireEventTime(results) : results;
  }

  #with(change: Partial<Windowing<K, T>>): WindowedStream<K, T> {
    return new WindowedStream({ ...this.#windowing, ...change });
  }
}

function defaultTrigger(assigner: WindowAssigner): Trigger<unknown> {
  return assigner.domain === "event" ? eventTimeTrigger : processingTimeTrigger;
}
