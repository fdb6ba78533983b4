import type { Sink, SinkWriter } from "../graph/connector.ts";
import type { Graph } from "../graph/graph.ts";
import { StreamError, validate } from "../base/stream-error.ts";
import type { PipelineRun } from "../run/pipeline-run.ts";
import { noRestart } from "../run/restart-strategy.ts";
import { runGraph } from "../run/run-graph.ts";
import { checkRunOptions, RUN_RULES, type RunOptions } from "../run/run-options.ts";

/** The records of a stream in a running pipeline, for one `for await` loop. */
export interface PipelineResults<T> extends AsyncIterableIterator<T> {
  /**
   * The run, for its metrics and dropped records. After `run.stop()`, the loop receives the records
   * up to the last checkpoint and then ends. Do not await `stop()` or `savepoint()` inside the
   * loop, because they wait for it.
   */
  readonly run: PipelineRun;
}

/** Default of `sinkRecords`. It is small, because checkpoints and `stop()` wait for the buffer. */
const RESULT_BUFFER_RECORDS = 16;

/** Runs the graph that `graphWith` returns for a sink, and iterates over that sink's records. */
export function runForResults<T>(
  graphWith: (sink: Sink<T>) => Graph,
  options: RunOptions,
): PipelineResults<T> {
  const checked = checkRunOptions({
    restart: noRestart,
    sinkRecords: RESULT_BUFFER_RECORDS,
    ...validate.options("results", options, RUN_RULES),
  });
  const { signal } = checked;
  const sink = new LoopSink<T>();
  const run = runGraph(graphWith(sink), checked);
  const close = (): void => sink.close();
  signal?.addEventListener("abort", close);
  void run.done.then(close, close).then(() => signal?.removeEventListener("abort", close));

  async function* deliver(): AsyncGenerator<T, undefined> {
    yield* sink.records();
    if ((await run.done) === "cancelled") signal?.throwIfAborted();
  }
  const records = deliver();
  const results: PipelineResults<T> = {
    run,
    next: () => records.next(),
    // A generator's own `return` would wait for a pending `next`, which may never get a record.
    async return() {
      const cancelled = run.cancel();
      close();
      await cancelled;
      return records.return(undefined);
    },
    [Symbol.asyncIterator]: () => results,
  };
  return results;
}

interface PendingWrite<T> {
  readonly records: readonly T[];
  readonly resolve: () => void;
  readonly reject: (error: StreamError) => void;
}

/**
 * Hands records to a loop. A write completes only when the loop requests the record after its last
 * one. A checkpoint waits for earlier writes, so it never covers a record that is still in use.
 */
class LoopSink<T> implements Sink<T> {
  #pending: PendingWrite<T> | undefined;
  #wake: (() => void) | undefined;
  #isClosed = false;

  recover(): void {}

  open(): SinkWriter<T> {
    return {
      write: (records) =>
        new Promise((resolve, reject) => {
          this.#pending = { records, resolve, reject };
          if (this.#isClosed) this.#abandonWrite();
          this.#wake?.();
        }),
      prepare: () => undefined,
      commit: () => {},
      close: () => this.#abandonWrite(),
    };
  }

  async *records(): AsyncGenerator<T> {
    while (!this.#isClosed) {
      if (this.#pending) yield* this.#recordsOf(this.#pending);
      else await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  /** Ends `records`, and fails the current and all later writes. */
  close(): void {
    this.#isClosed = true;
    this.#abandonWrite();
    this.#wake?.();
  }

  *#recordsOf(write: PendingWrite<T>): Generator<T> {
    for (const record of write.records) {
      yield record;
      if (this.#pending !== write) return;
    }
    this.#pending = undefined;
    write.resolve();
  }

  #abandonWrite(): void {
    this.#pending?.reject(new StreamError("closed", "the loop did not finish these records"));
    this.#pending = undefined;
  }
}
