import type { Channel } from "../channels/channel.ts";
import { deepCopy } from "./deep-copy.ts";
import { KeyedOperator } from "./keyed-operator.ts";
import type { OperatorContext } from "./operator-context.ts";
import type { Key } from "../state/key-groups.ts";

/** The functions of a running aggregate. `before` is `undefined` for a key's first record. */
export interface Fold<K, In, Acc, Out> {
  readonly add: (before: Acc | undefined, value: In) => Acc;
  readonly result: (accumulator: Acc, key: K) => Out;
  /** The accumulator's type, if known. A restore compares it with that in the checkpoint. */
  readonly keeps?: string | undefined;
}

/**
 * Implements `reduce` and `aggregate` without a window: emits the key's new result for each record.
 */
export class RollingOperator<K extends Key, In, Acc, Out> extends KeyedOperator<K, In, Out> {
  readonly #fold: Fold<K, In, Acc, Out>;
  readonly #slot: number;

  constructor(
    context: OperatorContext,
    next: Channel<Out>,
    keyOf: (value: In) => K,
    fold: Fold<K, In, Acc, Out>,
  ) {
    super(context, next, keyOf);
    this.#fold = fold;
    this.#slot = this.rows.declare("accumulator");
    const { keeps } = fold;
    this.restore({ of: "a rolling result", ...(keeps && { keeps }) });
  }

  record(value: In, timestampMs: number): void {
    const row = this.rows.select(this.keyOf(value));
    const before = row.slots[this.#slot] as Acc | undefined;
    const accumulator = this.#fold.add(before, value);
    this.rows.put(this.#slot, accumulator);
    const result = this.#fold.result(accumulator, row.key);
    // The next `add` may modify any object of the accumulator in place.
    this.next.record(typeof accumulator === "object" ? deepCopy(result) : result, timestampMs);
  }

  protected onTimer(): void {
    throw new Error("a rolling aggregate has no timers");
  }
}
