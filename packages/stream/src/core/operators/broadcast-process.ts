import { checkMethods } from "../../base/check-function.ts";
import type { Channel } from "../channels/channel.ts";
import { FunctionOperator, type ProcessContext, type TimerFunction } from "./function-operator.ts";
import { Inputs, type InputsState } from "./inputs.ts";
import type { OperatorContext } from "./operator-context.ts";
import type { Key } from "../state/key-groups.ts";

/** The handlers for a keyed stream that is connected to a broadcast stream. */
export interface BroadcastProcessFunction<In, Rule, StateKey, StateValue> extends TimerFunction {
  onRecord(value: In, timestampMs: number): void;
  /**
   * Updates the broadcast state. There is no current key, so keyed state and timers are not
   * available. Every subtask receives the same records and must make the same changes.
   */
  onBroadcast(value: Rule, timestampMs: number, state: Map<StateKey, StateValue>): void;
}

/**
 * Called once per subtask. `state` is the broadcast state, which must be data that the codec can
 * encode. Every checkpoint stores it in full.
 */
export type BroadcastProcessFactory<K extends Key, In, Rule, StateKey, StateValue, Out> = (
  context: ProcessContext<K, Out>,
  state: ReadonlyMap<StateKey, StateValue>,
) => BroadcastProcessFunction<In, Rule, StateKey, StateValue>;

interface OwnState {
  readonly inputs: InputsState;
  readonly broadcast: ReadonlyMap<unknown, unknown>;
}

/** Runs a process function on a keyed input and a broadcast input. */
export class BroadcastProcessOperator<
  K extends Key,
  In,
  Rule,
  StateKey,
  StateValue,
  Out,
> extends FunctionOperator<K, Out> {
  readonly inputs: Inputs;
  protected readonly timerFunction: BroadcastProcessFunction<In, Rule, StateKey, StateValue>;
  readonly #broadcast = new Map<StateKey, StateValue>();

  constructor(
    context: OperatorContext,
    next: Channel<Out>,
    keyOf: (value: In) => K,
    factory: BroadcastProcessFactory<K, In, Rule, StateKey, StateValue, Out>,
  ) {
    super(context, next);
    const process = factory(this.processContext(), this.#broadcast);
    checkMethods(context.id, process, ["onRecord", "onBroadcast"], ["onTimer"]);
    this.timerFunction = process;
    this.inputs = new Inputs(this, [
      (value: In, timestampMs) => {
        this.timestampMs = timestampMs;
        this.rows.select(keyOf(value));
        this.checkResult("onRecord", process.onRecord(value, timestampMs));
      },
      (value: Rule, timestampMs) => {
        this.timestampMs = timestampMs;
        this.rows.leave();
        this.checkResult("onBroadcast", process.onBroadcast(value, timestampMs, this.#broadcast));
      },
    ]);
    this.restore({ of: "a process function with broadcast state" });
  }

  protected override own(): OwnState {
    return { inputs: this.inputs.state, broadcast: this.#broadcast };
  }

  protected override restoreOwn(own: readonly unknown[]): void {
    const states = own as readonly OwnState[];
    this.inputs.restore(
      states.map(({ inputs }) => inputs),
      this.context,
    );
    // All subtasks saved the same state, because they saw the barrier at the same position.
    for (const [key, value] of (states[0] as OwnState).broadcast) {
      this.#broadcast.set(key as StateKey, value as StateValue);
    }
  }
}
