import type { Channel } from "../channels/channel.ts";
import { KeyedCore } from "./keyed-core.ts";
import type { OperatorContext } from "./operator-context.ts";
import type { Key } from "../state/key-groups.ts";

/**
 * A keyed operator with one input. It computes each record's key itself, so `keyBy` adds no step
 * when there is only one subtask.
 */
export abstract class KeyedOperator<K extends Key, In, Out>
  extends KeyedCore<K, Out>
  implements Channel<In>
{
  protected readonly keyOf: (value: In) => K;

  constructor(context: OperatorContext, next: Channel<Out>, keyOf: (value: In) => K) {
    super(context, next);
    this.keyOf = keyOf;
  }

  abstract record(value: In, timestampMs: number): void;
}
