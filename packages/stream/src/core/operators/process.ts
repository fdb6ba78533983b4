import { checkMethods } from "../../base/check-function.ts";
import type { Channel } from "../channels/channel.ts";
import { FunctionOperator, type ProcessContext, type TimerFunction } from "./function-operator.ts";
import type { OperatorContext } from "./operator-context.ts";
import type { Key } from "../state/key-groups.ts";

/** The handlers of `KeyedStream.process`. They produce output with `context.emit`. */
export interface ProcessFunction<In> extends TimerFunction {
  onRecord(value: In, timestampMs: number): void;
}

/** Called once per subtask, before the first record. Declare all states here. */
export type ProcessFactory<K extends Key, In, Out> = (
  context: ProcessContext<K, Out>,
) => ProcessFunction<In>;

export class ProcessOperator<K extends Key, In, Out>
  extends FunctionOperator<K, Out>
  implements Channel<In>
{
  protected readonly timerFunction: ProcessFunction<In>;
  readonly #keyOf: (value: In) => K;

  constructor(
    context: OperatorContext,
    next: Channel<Out>,
    keyOf: (value: In) => K,
    factory: ProcessFactory<K, In, Out>,
  ) {
    super(context, next);
    this.#keyOf = keyOf;
    this.timerFunction = factory(this.processContext());
    checkMethods(context.id, this.timerFunction, ["onRecord"], ["onTimer"]);
    this.restore({ of: "a process function" });
  }

  record(value: In, timestampMs: number): void {
    this.timestampMs = timestampMs;
    this.rows.select(this.#keyOf(value));
    this.checkResult("onRecord", this.timerFunction.onRecord(value, timestampMs));
  }
}
