import { programError, rejectPromise } from "../../base/check-results.ts";
import { formatValue } from "../../base/check-values.ts";
import { StreamError } from "../../base/stream-error.ts";
import type { Channel } from "../channels/channel.ts";
import { Operator } from "./operator.ts";

export class MapOperator<In, Out> extends Operator<In, Out> {
  readonly #id: string;
  readonly #transform: (value: In, timestampMs: number) => Out;

  constructor(id: string, next: Channel<Out>, transform: (value: In, timestampMs: number) => Out) {
    super(next);
    this.#id = id;
    this.#transform = transform;
  }

  record(value: In, timestampMs: number): void {
    const result = this.#transform(value, timestampMs);
    rejectPromise(this.#id, result);
    this.next.record(result, timestampMs);
  }
}

export class FilterOperator<T> extends Operator<T, T> {
  readonly #accepts: (value: T, timestampMs: number) => boolean;

  constructor(next: Channel<T>, accepts: (value: T, timestampMs: number) => boolean) {
    super(next);
    this.#accepts = accepts;
  }

  record(value: T, timestampMs: number): void {
    const accepted: unknown = this.#accepts(value, timestampMs);
    if (accepted === true || (accepted !== false && isAccepted(accepted))) {
      this.next.record(value, timestampMs);
    }
  }
}

/** Interprets a filter's result that is not a boolean. A promise would let every record pass. */
function isAccepted(returned: unknown): boolean {
  rejectPromise("filter", returned);
  return Boolean(returned);
}

type FlatMapFunction<In, Out> = (value: In, emit: (value: Out) => void) => Iterable<Out> | void;

export class FlatMapOperator<In, Out> extends Operator<In, Out> {
  readonly #id: string;
  readonly #transform: FlatMapFunction<In, Out>;
  readonly #takesEmit: boolean;
  /** One closure serves all records, so it reads the timestamp from a field. */
  readonly #emit: (value: Out) => void;
  #timestampMs = 0;

  constructor(id: string, next: Channel<Out>, transform: FlatMapFunction<In, Out>) {
    super(next);
    this.#id = id;
    this.#transform = transform;
    this.#takesEmit = transform.length > 1;
    const emit = (value: Out): void => this.next.record(value, this.#timestampMs);
    this.#emit = Object.assign(emit, { [Symbol.toPrimitive]: () => this.#rejectEmitAsValue() });
  }

  record(value: In, timestampMs: number): void {
    if (!this.#takesEmit) return this.#emitReturned(value, timestampMs);
    this.#timestampMs = timestampMs;
    const returned = this.#transform(value, this.#emit);
    if (returned === undefined) return;
    rejectPromise(this.#id, returned);
    const first: unknown = Array.isArray(returned) && returned[0];
    if (first && [first, ...Object.values(first)].includes(this.#emit)) this.#rejectEmitAsValue();
  }

  /** Catches `(value, index) => [...]` once it computes with `emit` or puts it into a record. */
  #rejectEmitAsValue(): never {
    throw programError(
      this.#id,
      "its second parameter is the function emit, and no index or timestamp; call emit, or remove that parameter and return the records",
    );
  }

  #emitReturned(value: In, timestampMs: number): void {
    const returned = (this.#transform as (value: In) => Iterable<Out>)(value);
    if (!returned?.[Symbol.iterator]) {
      rejectPromise(this.#id, returned);
      throw notIterable(returned);
    }
    for (const result of returned) this.next.record(result, timestampMs);
  }
}

function notIterable(returned: unknown): StreamError {
  return new StreamError(
    "record-failed",
    `the function of flatMap must return an array or iterable, not ${formatValue(returned)}`,
  );
}
