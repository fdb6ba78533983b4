import { isPromiseLike } from "../../base/is-promise-like.ts";
import { programError, rejectPromise } from "../../base/check-results.ts";
import { formatValue } from "../../base/check-values.ts";
import { StreamError } from "../../base/stream-error.ts";
import type { Channel } from "../channels/channel.ts";
import { Operator } from "./operator.ts";

export class MapOperator<In, Out> extends Operator<In, Out> {
  readonly #id: string;
  readonly #transform: (value: In, timestampMs: number) => Out;
  #isFirst = true;

  constructor(id: string, next: Channel<Out>, transform: (value: In, timestampMs: number) => Out) {
    super(next);
    this.#id = id;
    this.#transform = transform;
  }

  record(value: In, timestampMs: number): void {
    const result = this.#transform(value, timestampMs);
    // Only the first result is checked, because a property lookup on every record is costly.
    if (this.#isFirst) this.#checkFirst(result);
    this.next.record(result, timestampMs);
  }

  #checkFirst(result: Out): void {
    this.#isFirst = false;
    rejectPromise(this.#id, result);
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
  if (isPromiseLike(returned)) throw returnedPromise("filter");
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
  #hasEmitted = false;

  constructor(id: string, next: Channel<Out>, transform: FlatMapFunction<In, Out>) {
    super(next);
    this.#id = id;
    this.#transform = transform;
    this.#takesEmit = transform.length > 1;
    this.#emit = (value) => {
      this.#hasEmitted = true;
      this.next.record(value, this.#timestampMs);
    };
  }

  record(value: In, timestampMs: number): void {
    if (!this.#takesEmit) return this.#emitReturned(value, timestampMs);
    this.#timestampMs = timestampMs;
    const returned = this.#transform(value, this.#emit);
    if (returned !== undefined) this.#checkIgnored(returned);
  }

  #emitReturned(value: In, timestampMs: number): void {
    const returned = (this.#transform as (value: In) => Iterable<Out>)(value);
    if (!returned?.[Symbol.iterator]) throw notIterable(returned);
    for (const result of returned) this.next.record(result, timestampMs);
  }

  /** Catches `(value, index) => [...]`, written as for an array, and calls that emit too late. */
  #checkIgnored(returned: Iterable<Out>): void {
    if (isPromiseLike(returned)) throw returnedPromise("flatMap");
    if (this.#hasEmitted || !returned || typeof returned !== "object") return;
    if (Array.isArray(returned) ? returned.length === 0 : !(Symbol.iterator in returned)) return;
    throw programError(
      this.#id,
      "it returned records, but its function has the second parameter emit; call emit, or remove that parameter",
    );
  }
}

function returnedPromise(name: string): StreamError {
  const message = `the function of ${name} returned a promise; use asyncMap to await calls`;
  return new StreamError("record-failed", message);
}

function notIterable(returned: unknown): StreamError {
  if (isPromiseLike(returned)) return returnedPromise("flatMap");
  return new StreamError(
    "record-failed",
    `the function of flatMap must return an array or iterable, not ${formatValue(returned)}`,
  );
}
