import type { Channel } from "../channels/channel.ts";
import type { Flow } from "../channels/flow.ts";
import { Inputs, type InputsState, type Port } from "../operators/inputs.ts";
import type { OperatorContext } from "../operators/operator-context.ts";
import { keyGroup, subtaskOfGroup } from "../state/key-groups.ts";
import { encodeState, NO_GROUPS } from "../state/layer.ts";
import { BatchCursor, type ExchangeBatch } from "./exchange-batch.ts";
import { type Exchange, goesToAll, validKey } from "./exchange-output.ts";
import { OvertakenEvents, type StoredEvent } from "./overtaken-events.ts";

export type GateContext = Pick<
  OperatorContext,
  "id" | "subtask" | "subtasks" | "keyGroups" | "restored" | "horizonMs" | "codec" | "keep"
>;

interface GateState extends InputsState {
  readonly overtaken?: readonly StoredEvent[];
}

/**
 * The receiving end of an edge between subtasks. It merges one queue per writer into a single
 * input. After a barrier, a queue is not read until all writers have sent that barrier. Credits
 * bound the length of each queue.
 *
 * An overdue barrier overtakes the events before it, and the checkpoint stores them. Their credits
 * are returned only when they have been processed.
 */
export class ExchangeGate {
  readonly #context: GateContext;
  readonly #exchange: Exchange;
  readonly #flow: Flow;
  readonly #inputs: Inputs;
  readonly #ports: readonly Port[];
  readonly #queues: ExchangeBatch[][];
  readonly #overtaken: OvertakenEvents;
  readonly #onForwarded: (writer: number) => void;
  /** The writer of each batch whose credit has not been returned yet. */
  readonly #owed: number[] = [];
  #current: { readonly writer: number; readonly cursor: BatchCursor } | undefined;
  #next = 0;
  #lastBarrier = -Infinity;
  #isEnded = false;
  readonly #mustPause = (): boolean => this.#flow.mustPause();

  /** `flow` is this gate's backpressure state. */
  constructor(
    context: GateContext,
    { exchange, gate: flow }: { readonly exchange: Exchange; readonly gate: Flow },
    next: Channel<never>,
    onForwarded: (writer: number) => void,
  ) {
    this.#context = context;
    this.#exchange = exchange;
    this.#flow = flow;
    this.#onForwarded = onForwarded;
    const states = gateStates(context);
    const events = new OvertakenEvents(next, this.#ownEvents(states));
    this.#overtaken = events;
    const handler = (value: never, timestampMs: number): void => events.record(value, timestampMs);
    this.#inputs = new Inputs(
      {
        watermark: (ms) => events.watermark(ms),
        idle: () => events.idle(),
        barrier: (checkpointId) => this.#barrier(checkpointId, next),
        end: () => {
          this.#isEnded = true;
          events.end();
        },
      },
      Array.from({ length: context.subtasks }, () => handler),
    );
    this.#ports = this.#inputs.channels as readonly Port[];
    this.#queues = this.#ports.map(() => []);
    if (states.length > 0) this.#inputs.restore(states, context);
  }

  /** True when all writers have ended and all their events have been forwarded. */
  get isEnded(): boolean {
    return this.#isEnded && this.#overtaken.isEmpty;
  }

  receive(writer: number, batch: ExchangeBatch): void {
    this.#queues[writer]?.push(batch);
  }

  /**
   * Forwards one batch, or a part of it, and returns whether there was anything to do.
   *
   * @param overdue The ID of a barrier that must not wait for the operator any longer.
   */
  forward(overdue: number = -Infinity): boolean {
    const overtaken = this.#overtaken;
    let isAny = this.#flow.blocked === 0;
    if (isAny && overtaken.isEmpty) isAny = this.#forwardBatch(this.#mustPause) !== undefined;
    else if (isAny) overtaken.flush(this.#flow);
    // Read ahead to an overdue barrier, queueing the events before it. It cannot overtake a record
    // that goes to all subtasks (a broadcast or truncation), because all of them must have
    // processed the same such records at a barrier.
    const mustWait = (): boolean =>
      this.#current?.cursor.isAtRecord === true &&
      goesToAll(this.#exchange, this.#current.cursor.record);
    overtaken.isQueueing = true;
    while (this.#lastBarrier < overdue && this.#forwardBatch(mustWait)) isAny = true;
    overtaken.isQueueing = false;
    if (overtaken.isEmpty) for (const writer of this.#owed.splice(0)) this.#onForwarded(writer);
    return isAny;
  }

  /** Returns whether it finished a batch, or `undefined` if no batch is ready. */
  #forwardBatch(mustPause: () => boolean): boolean | undefined {
    this.#current ??= this.#nextBatch();
    if (!this.#current) return undefined;
    const { writer, cursor } = this.#current;
    if (!cursor.forward(this.#ports[writer] as Port, mustPause)) return false;
    this.#current = undefined;
    if (cursor.usesCredit) this.#owed.push(writer);
    return true;
  }

  /** Serves the writers round-robin. */
  #nextBatch(): { readonly writer: number; readonly cursor: BatchCursor } | undefined {
    for (let turn = 0; turn < this.#queues.length; turn++) {
      const writer = (this.#next + turn) % this.#queues.length;
      const batch = this.#ports[writer]?.isBlocked ? undefined : this.#queues[writer]?.shift();
      if (!batch) continue;
      this.#next = writer + 1;
      return { writer, cursor: new BatchCursor(batch, this.#context.codec) };
    }
    return undefined;
  }

  #barrier(checkpointId: number, next: Channel<never>): void {
    const { codec, id } = this.#context;
    const overtaken = this.#overtaken.stored;
    const state: GateState = { ...this.#inputs.state, ...(overtaken[0] && { overtaken }) };
    const own = encodeState(codec, state, () => `${id}: a record between two threads`);
    this.#lastBarrier = checkpointId;
    this.#context.keep(checkpointId, { groups: NO_GROUPS, own: [own] });
    next.barrier(checkpointId);
  }

  /**
   * Returns the overtaken events that this subtask must replay. After rescaling, records are routed
   * by key again, and watermarks are discarded, because those of several subtasks have no common
   * order.
   */
  #ownEvents(states: readonly GateState[]): readonly StoredEvent[] {
    const { subtask, subtasks, keyGroups, horizonMs } = this.#context;
    const exchange = this.#exchange;
    if (states.length === subtasks) {
      const events = states[subtask]?.overtaken ?? [];
      return events.filter((event) => "value" in event || event.watermarkMs < horizonMs);
    }
    return states
      .flatMap(({ overtaken = [] }) => overtaken)
      .filter((event) => {
        if (exchange.by !== "key" || "watermarkMs" in event) return false;
        const group = keyGroup(validKey(event.value as never, exchange.keyOf) ?? 0, keyGroups);
        return subtaskOfGroup(group, keyGroups, subtasks) === subtask;
      });
  }
}

/** Returns the checkpointed state of a gate in each subtask. */
export function gateStates({
  restored,
  codec,
}: Pick<GateContext, "restored" | "codec">): readonly GateState[] {
  return (restored.at(-1)?.own ?? []).map((own) => codec.decode(own) as GateState);
}
