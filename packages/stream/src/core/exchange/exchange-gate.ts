import type { Channel } from "../channel.ts";
import type { Flow } from "../flow.ts";
import { Inputs, type InputsState, type Port } from "../inputs.ts";
import type { OperatorContext } from "../operator-context.ts";
import { NO_GROUPS } from "../state/layer.ts";
import { BatchCursor, type ExchangeBatch } from "./exchange-batch.ts";

export type GateContext = Pick<
  OperatorContext,
  "subtask" | "subtasks" | "restored" | "codec" | "keep"
>;

/**
 * The receiving end of an edge between subtasks. It merges one queue per writer into a single
 * input. After a barrier, a queue is not read until all writers have sent that barrier. Credits
 * bound the length of each queue.
 */
export class ExchangeGate {
  /** Batches read since the subtask started. */
  batchesIn = 0;
  readonly #context: GateContext;
  readonly #flow: Flow;
  readonly #inputs: Inputs;
  readonly #ports: readonly Port[];
  readonly #queues: ExchangeBatch[][];
  readonly #onForwarded: (writer: number) => void;
  #current: { readonly writer: number; readonly cursor: BatchCursor } | undefined;
  #next = 0;
  #isEnded = false;

  /** `flow` is this gate's backpressure state. */
  constructor(
    context: GateContext,
    flow: Flow,
    next: Channel<never>,
    onForwarded: (writer: number) => void,
  ) {
    const { subtask, subtasks, restored, codec } = context;
    this.#context = context;
    this.#flow = flow;
    this.#onForwarded = onForwarded;
    const handler = (value: never, timestampMs: number): void => next.record(value, timestampMs);
    this.#inputs = new Inputs(
      {
        watermark: (ms) => next.watermark(ms),
        idle: () => next.idle(),
        barrier: (checkpointId) => this.#barrier(checkpointId, next),
        end: () => {
          this.#isEnded = true;
          next.end();
        },
      },
      Array.from({ length: subtasks }, () => handler),
    );
    this.#ports = this.#inputs.channels as readonly Port[];
    this.#queues = this.#ports.map(() => []);
    const states = (restored.at(-1)?.own ?? []).map((own) => codec.decode(own) as InputsState);
    if (states.length > 0) this.#inputs.restore(states, subtask, subtasks);
  }

  /** True when all writers have ended and all their events have been forwarded. */
  get isEnded(): boolean {
    return this.#isEnded;
  }

  receive(writer: number, batch: ExchangeBatch): void {
    this.#queues[writer]?.push(batch);
  }

  /** Returns the writers that have a batch, or the rest of one, that can be forwarded now. */
  ready(): readonly number[] {
    if (this.#flow.blocked > 0) return [];
    if (this.#current) return [this.#current.writer];
    return this.#queues.flatMap((queue, writer) => {
      return queue.length > 0 && this.#ports[writer]?.isBlocked === false ? [writer] : [];
    });
  }

  /** Forwards one batch, or pauses in it under backpressure. Writers are served round-robin. */
  forward(ready: readonly number[] = this.ready()): void {
    const writer = ready.find((candidate) => candidate >= this.#next) ?? ready[0];
    if (writer === undefined) return;
    this.#current ??= this.#startBatch(writer);
    const port = this.#ports[writer] as Port;
    const { cursor } = this.#current;
    if (!cursor.forward(port, this.#flow)) return;
    this.#current = undefined;
    if (cursor.usesCredit) this.#onForwarded(writer);
  }

  #startBatch(writer: number): { readonly writer: number; readonly cursor: BatchCursor } {
    this.#next = (writer + 1) % this.#queues.length;
    this.batchesIn++;
    const batch = this.#queues[writer]?.shift() as ExchangeBatch;
    return { writer, cursor: new BatchCursor(batch, this.#context.codec) };
  }

  #barrier(checkpointId: number, next: Channel<never>): void {
    const own = this.#context.codec.encode(this.#inputs.state);
    this.#context.keep(checkpointId, { groups: NO_GROUPS, own: [own] });
    next.barrier(checkpointId);
  }
}
