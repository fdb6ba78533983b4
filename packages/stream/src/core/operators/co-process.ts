import { checkMethods } from "../../base/check-function.ts";
import type { Channel } from "../channels/channel.ts";
import { FunctionOperator, type ProcessContext, type TimerFunction } from "./function-operator.ts";
import { Inputs, type InputsState } from "./inputs.ts";
import type { OperatorContext } from "./operator-context.ts";
import type { Key } from "../state/key-groups.ts";

/** The handlers for two connected streams. Both share the state and timers of each key. */
export interface CoProcessFunction<Left, Right> extends TimerFunction {
  onLeft(value: Left, timestampMs: number): void;
  onRight(value: Right, timestampMs: number): void;
  /** Called before the state is checkpointed. @internal */
  beforeBarrier?(): void;
}

/** Called once per subtask, before the first record. Declare all states here. */
export type CoProcessFactory<K extends Key, Left, Right, Out> = (
  context: ProcessContext<K, Out>,
) => CoProcessFunction<Left, Right>;

/** The key functions of the two inputs. */
export interface CoKeys<K, Left, Right> {
  readonly left: (value: Left) => K;
  readonly right: (value: Right) => K;
}

/** Runs a process function on two keyed inputs. */
export class CoProcessOperator<K extends Key, Left, Right, Out> extends FunctionOperator<K, Out> {
  readonly inputs: Inputs;
  protected readonly timerFunction: CoProcessFunction<Left, Right>;

  constructor(
    context: OperatorContext,
    next: Channel<Out>,
    keys: CoKeys<K, Left, Right>,
    factory: CoProcessFactory<K, Left, Right, Out>,
  ) {
    super(context, next);
    const process = factory(this.processContext());
    this.timerFunction = process;
    checkMethods(context.id, process, ["onLeft", "onRight"], ["onTimer"]);
    this.inputs = new Inputs(this, [
      (value: Left, timestampMs) => {
        this.timestampMs = timestampMs;
        this.rows.select(keys.left(value));
        this.checkResult("onLeft", process.onLeft(value, timestampMs));
      },
      (value: Right, timestampMs) => {
        this.timestampMs = timestampMs;
        this.rows.select(keys.right(value));
        this.checkResult("onRight", process.onRight(value, timestampMs));
      },
    ]);
    this.restore({ of: "a process function of two inputs" });
  }

  override barrier(checkpointId: number): void {
    this.timerFunction.beforeBarrier?.();
    super.barrier(checkpointId);
  }

  protected override own(): InputsState {
    return this.inputs.state;
  }

  protected override restoreOwn(own: readonly unknown[]): void {
    this.inputs.restore(own as readonly InputsState[], this.context);
  }
}
