import type { Channel } from "../channels/channel.ts";
import type { Backpressure } from "../channels/flow.ts";
import { isKey, type Key, keyGroup, subtaskOfGroup } from "../state/key-groups.ts";
import type { StateCodec } from "../state/layer.ts";
import { BatchBuilder, type ExchangeBatch, usesCredit } from "./exchange-batch.ts";

/** Routes each record to the subtask that owns its key group, or to all subtasks. */
export type Exchange =
  | {
      readonly by: "key";
      readonly keyOf: (value: never) => Key;
      /** Selects records that concern every key, and so go to all subtasks. */
      readonly isForAllKeys?: ((value: never) => boolean) | undefined;
    }
  | { readonly by: "broadcast" };

export interface ExchangeOutputOptions {
  readonly exchange: Exchange;
  readonly subtask: number;
  readonly subtasks: number;
  readonly keyGroups: number;
  readonly codec: StateCodec;
  /** Number of records at which a batch is sent. */
  readonly batchRecords: number;
  /** Maximum batches that are in transit to one subtask or queued there. */
  readonly credits: number;
  /** Blocks the nodes that feed this output. */
  readonly backpressure: Backpressure;
  readonly onBarrier: () => void;
  readonly send: (target: number, batch: ExchangeBatch) => void;
}

/**
 * The sending end of an edge between subtasks. It builds one batch per target, and adds control
 * events to all of them.
 *
 * When any target has no credit left, it applies backpressure. Barriers are still sent, so the
 * credits can be exceeded by the output of one event plus one batch that ends in a barrier.
 */
export class ExchangeOutput implements Channel<never> {
  /** Records received since the subtask started. */
  recordsOut = 0;
  readonly #options: ExchangeOutputOptions;
  readonly #builders: readonly BatchBuilder[];
  readonly #credits: number[];
  readonly #targetOfGroup: readonly number[];

  constructor(options: ExchangeOutputOptions) {
    const { subtasks, keyGroups, credits } = options;
    this.#options = options;
    this.#builders = Array.from({ length: subtasks }, () => new BatchBuilder());
    this.#credits = this.#builders.map(() => credits);
    this.#targetOfGroup = Array.from({ length: keyGroups }, (_, group) =>
      subtaskOfGroup(group, keyGroups, subtasks),
    );
  }

  record(value: never, timestampMs: number): void {
    const { exchange } = this.#options;
    this.recordsOut++;
    if (exchange.by === "broadcast" || goesToAll(exchange, value)) {
      this.#builders.forEach((_, target) => this.#add(target, value, timestampMs));
    } else {
      this.#add(this.#ownerOf(value, exchange.keyOf), value, timestampMs);
    }
  }

  watermark(ms: number): void {
    for (const builder of this.#builders) builder.watermark(ms);
  }

  idle(): void {
    for (const builder of this.#builders) builder.idle();
    this.flush();
  }

  barrier(checkpointId: number): void {
    for (const builder of this.#builders) builder.barrier(checkpointId);
    this.flush();
    this.#options.onBarrier();
  }

  end(): void {
    for (const builder of this.#builders) builder.end();
    this.flush();
  }

  /** Sends all batches that are not empty. */
  flush(): void {
    this.#builders.forEach((builder, target) => {
      if (!builder.isEmpty) this.#send(target);
    });
  }

  /** Returns credit for batches that `target` has forwarded. */
  credit(target: number, batches: number): void {
    this.#credits[target] = (this.#credits[target] as number) + batches;
    this.#applyBackpressure();
  }

  #ownerOf(value: never, keyOf: (value: never) => Key): number {
    const { keyGroups, subtask } = this.#options;
    const key = validKey(value, keyOf);
    // The local reader hits the same error, and applies its error policy to the record.
    return key === undefined ? subtask : (this.#targetOfGroup[keyGroup(key, keyGroups)] as number);
  }

  #add(target: number, value: unknown, timestampMs: number): void {
    const builder = this.#builders[target] as BatchBuilder;
    if (builder.record(value, timestampMs) >= this.#options.batchRecords) this.#send(target);
  }

  #send(target: number): void {
    const { subtask, codec, send } = this.#options;
    // Records that stay in this subtask need no encoding.
    const batch = (this.#builders[target] as BatchBuilder).take(
      target === subtask ? undefined : codec,
    );
    if (usesCredit(batch)) this.#credits[target] = (this.#credits[target] as number) - 1;
    this.#applyBackpressure();
    send(target, batch);
  }

  #applyBackpressure(): void {
    this.#options.backpressure.set(this.#credits.some((left) => left <= 0));
  }
}

/**
 * Whether every subtask receives the record. If `isForAllKeys` throws, the record goes to a single
 * subtask, whose operator hits the same error and applies its error policy.
 */
export function goesToAll(exchange: Exchange, value: never): boolean {
  try {
    return exchange.by === "broadcast" || Boolean(exchange.isForAllKeys?.(value));
  } catch {
    return false;
  }
}

/** Returns the key of a record, or `undefined` if it has no valid one. */
export function validKey(value: never, keyOf: (value: never) => Key): Key | undefined {
  try {
    const key = keyOf(value);
    return isKey(key) ? key : undefined;
  } catch {
    return undefined;
  }
}
