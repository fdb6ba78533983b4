import type { Channel } from "../channels/channel.ts";
import type { StateCodec } from "../state/layer.ts";

/** Records and control events, in order, that one subtask sends to another over one edge. */
export interface ExchangeBatch {
  /** The records. They are encoded unless the subtask sends them to itself. */
  readonly values: Uint8Array | readonly unknown[];
  readonly timestampsMs: Float64Array;
  /**
   * Three numbers per control event: the index of the next record, the kind, and the time or ID.
   */
  readonly marks: Float64Array;
}

const WATERMARK = 0;
const IDLE = 1;
const BARRIER = 2;
const END = 3;

/**
 * Whether a batch counts against its sender's credits. A barrier without records does not, or
 * back-to-back checkpoints could hold the last credit forever. Only one barrier is in flight at a
 * time, so the queues stay bounded.
 */
export function usesCredit({ timestampsMs, marks }: ExchangeBatch): boolean {
  return timestampsMs.length > 0 || marks.at(-2) !== BARRIER;
}

/** Collects the events of one batch. */
export class BatchBuilder {
  #values: unknown[] = [];
  #timestampsMs: number[] = [];
  #marks: number[] = [];

  get isEmpty(): boolean {
    return this.#values.length === 0 && this.#marks.length === 0;
  }

  /** Adds a record, and returns the number of records in the batch. */
  record(value: unknown, timestampMs: number): number {
    this.#timestampsMs.push(timestampMs);
    return this.#values.push(value);
  }

  watermark(ms: number): void {
    const last = this.#marks.length - 3;
    const isSamePlace = this.#marks[last] === this.#values.length;
    // A watermark replaces one that directly precedes it.
    if (isSamePlace && this.#marks[last + 1] === WATERMARK) this.#marks[last + 2] = ms;
    else this.#mark(WATERMARK, ms);
  }

  idle(): void {
    this.#mark(IDLE, 0);
  }

  barrier(checkpointId: number): void {
    this.#mark(BARRIER, checkpointId);
  }

  end(): void {
    this.#mark(END, 0);
  }

  /** Returns the batch and empties the builder. */
  take(codec: StateCodec | undefined): ExchangeBatch {
    const batch = {
      values: codec ? codec.encode(this.#values) : this.#values,
      timestampsMs: Float64Array.from(this.#timestampsMs),
      marks: Float64Array.from(this.#marks),
    };
    this.#values = [];
    this.#timestampsMs = [];
    this.#marks = [];
    return batch;
  }

  #mark(kind: number, time: number): void {
    this.#marks.push(this.#values.length, kind, time);
  }
}

/** Forwards the events of a batch in order, and can pause between them. */
export class BatchCursor {
  readonly usesCredit: boolean;
  readonly #values: readonly unknown[];
  readonly #timestampsMs: Float64Array;
  readonly #marks: Float64Array;
  #at = 0;
  #mark = 0;

  constructor(batch: ExchangeBatch, codec: StateCodec) {
    const { values, timestampsMs, marks } = batch;
    this.usesCredit = usesCredit(batch);
    this.#values =
      values instanceof Uint8Array ? (codec.decode(values) as readonly unknown[]) : values;
    this.#timestampsMs = timestampsMs;
    this.#marks = marks;
  }

  /** Whether the next event is a record. */
  get isAtRecord(): boolean {
    return this.#marks[this.#mark] !== this.#at;
  }

  /** The next record. Read it only if `isAtRecord`. */
  get record(): never {
    return this.#values[this.#at] as never;
  }

  /** Returns true when all events are forwarded, or false as soon as `mustPause` returns true. */
  forward(to: Channel<never>, mustPause: () => boolean): boolean {
    while (this.#at < this.#values.length || this.#mark < this.#marks.length) {
      if (mustPause()) return false;
      if (!this.isAtRecord) this.#control(to);
      else {
        const at = this.#at++;
        to.record(this.#values[at] as never, this.#timestampsMs[at] as number);
      }
    }
    return true;
  }

  #control(to: Channel<never>): void {
    const kind = this.#marks[this.#mark + 1];
    const time = this.#marks[this.#mark + 2] as number;
    this.#mark += 3;
    if (kind === WATERMARK) to.watermark(time);
    else if (kind === IDLE) to.idle();
    else if (kind === BARRIER) to.barrier(time);
    else to.end();
  }
}
