import { messageOf } from "@quorate/runtime/options/internal";
import { rejectPromise } from "../base/check-results.ts";
import type { Batch } from "../core/sources/batch.ts";
import type { SourceReader } from "../graph/connector.ts";
import type { SourceInput } from "../core/sources/source-input.ts";
import { StreamError } from "../base/stream-error.ts";

type Next = IteratorResult<Batch<unknown>>;

/** An open source of a subtask. It reads at most one batch ahead. */
export class Reading {
  readonly id: string;
  readonly input: SourceInput<unknown>;
  isDone = false;
  /** Set once the reader has agreed to `drain`. */
  isDraining = false;
  readonly #reader: SourceReader<unknown>;
  readonly #batches: Iterator<Batch<unknown>> | AsyncIterator<Batch<unknown>>;
  readonly #onReady: () => void;
  #isAsync = false;
  #ready: Next | undefined;
  #error: unknown;

  /** `onReady` is called when an awaited batch has arrived. */
  constructor(
    id: string,
    input: SourceInput<unknown>,
    reader: SourceReader<unknown>,
    onReady: () => void,
  ) {
    this.id = id;
    this.input = input;
    this.#reader = reader;
    this.#onReady = onReady;
    this.#batches =
      Symbol.iterator in reader ? reader[Symbol.iterator]() : reader[Symbol.asyncIterator]();
  }

  get retainedBytes(): number | undefined {
    return this.#reader.retainedBytes;
  }

  /**
   * Returns the next batch or the end of the input, or `undefined` while a read is pending.
   *
   * @throws {StreamError} `source-failed`, or `invalid-option` if the source yields no batch.
   */
  take(): Next | undefined {
    if (this.#error) throw this.#error;
    const ready = this.#ready ?? this.#read();
    this.#ready = undefined;
    if (ready && !ready.done) this.#check(ready.value);
    if (ready?.done) this.isDone = true;
    // An asynchronous source reads its next batch while this one is processed.
    else if (ready && this.#isAsync) this.#read();
    return ready;
  }

  /** Whether the reader may have input that cannot be read again. */
  get canDrain(): boolean {
    return this.#reader.drain !== undefined;
  }

  /** See `SourceReader.drain`. */
  drain(): void {
    this.isDraining = this.#reader.drain?.(this.input.positions) ?? false;
  }

  /** @throws {StreamError} `source-failed` */
  async checkpointed(positions: ReadonlyMap<string, unknown>): Promise<void> {
    try {
      await this.#reader.checkpointed?.(positions);
    } catch (error) {
      throw sourceFailed(this.id, error);
    }
  }

  /** Closes the reader. Errors are ignored, because the checkpoint has all that matters. */
  async close(): Promise<void> {
    if (this.isDone) return;
    this.isDone = true;
    try {
      const closed = this.#batches.return?.();
      // A pending read may ignore its signal and never return, so do not wait for it.
      if (!this.input.isReadPending) await closed;
      else void Promise.resolve(closed).catch(() => {});
    } catch {}
  }

  #check(batch: Batch<unknown> | undefined): void {
    if (typeof batch?.records?.length !== "number" || typeof batch.records === "string") {
      const message = `source ${this.id} must yield batches such as { records: [...], position }`;
      throw new StreamError("invalid-option", message);
    }
    // This covers the functions that no source awaits, such as the `decode` of a record format.
    for (const record of batch.records) {
      if (record instanceof Promise) rejectPromise(`source ${this.id}`, record);
    }
  }

  #read(): Next | undefined {
    if (this.input.isReadPending) return undefined;
    try {
      const next = this.#batches.next();
      if (!(next instanceof Promise)) return next as Next;
      this.input.isReadPending = true;
      this.#isAsync = true;
      next.then(
        (ready) => this.#settle(() => (this.#ready = ready)),
        (error) => this.#settle(() => (this.#error = sourceFailed(this.id, error))),
      );
      return undefined;
    } catch (error) {
      throw sourceFailed(this.id, error);
    }
  }

  #settle(saveResult: () => void): void {
    this.input.isReadPending = false;
    saveResult();
    this.#onReady();
  }
}

export function sourceFailed(id: string, cause: unknown): StreamError {
  const place = cause instanceof StreamError ? cause.place : undefined;
  return new StreamError("source-failed", `source ${id} failed: ${messageOf(cause)}`, {
    cause,
    place,
  });
}
