import { once } from "node:events";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import type { Batch } from "../../core/sources/batch.ts";
import type { Source, SourceContext } from "../../graph/connector.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import { drainingReader } from "../shared/draining.ts";
import { foreignPosition } from "../shared/failures.ts";
import { ChunkQueue } from "./chunk-queue.ts";
import { type Chunks, closedBy } from "./closable.ts";
import { Intake } from "./intake.ts";

/** Options for `iterableSource` and `linesSource`. */
export interface StreamSourceOptions {
  /** Maximum number of chunks to read ahead. At the limit, reading pauses. @default 1024 @internal */
  readonly maxChunks?: number;
  /**
   * A stream cannot be read twice, so a restart loses the records that were read after the last
   * checkpoint. `"fail"` then fails with `position-lost`, and `"go-on"` continues without them.
   *
   * @default "fail"
   */
  readonly afterLoss?: "fail" | "go-on";
}

export const STREAM_SOURCE_RULES: OptionRules<StreamSourceOptions> = {
  maxChunks: is.number({ min: 1, max: Infinity }),
  afterLoss: is.oneOf("fail", "go-on"),
};

/** A batch without its position. */
export type Decoded<T> = Pick<Batch<T>, "records" | "dropped">;

/**
 * Creates a source that subtask 0 reads from a stream. The stream is read once per process, across
 * restarts of the pipeline, and the position is the number of records read. If the process dies,
 * the records read after the last checkpoint are lost.
 *
 * @param open Returns the chunks, without reading any. Its signal aborts when a run ends before
 * the stream does.
 * @param merge Combines the chunks that have arrived into one batch.
 */
export function streamSource<C, T>(
  open: (signal: AbortSignal, intake: Intake) => Chunks<C>,
  merge: (chunks: readonly C[]) => Decoded<T>,
  { maxChunks = 1_024, afterLoss = "fail" }: StreamSourceOptions,
): Source<T> {
  const queue = new ChunkQueue<C>(maxChunks);
  const state = { isStarted: false, isEnded: false, count: 0, saved: 0 };
  const intake = new Intake();
  const released = new AbortController();

  async function* batches(context: SourceContext, draining: AbortSignal): AsyncGenerator<Batch<T>> {
    const { id, subtask, positions, signal } = context;
    if (subtask !== 0) return;
    if (released.signal.aborted) {
      const message = `the stream of source ${id} was closed when an earlier run ended`;
      throw new StreamError("position-lost", `${message}. Create a source with a new stream`);
    }
    // Without a checkpoint, a restart has lost everything that was read.
    const checkpointed = positions.get("") ?? 0;
    if (typeof checkpointed !== "number") throw foreignPosition("a stream source", id);
    const lost = state.count - checkpointed;
    const reason = `a restart lost ${lost} records of a stream that cannot be read again`;
    if (lost > 0 && afterLoss === "fail") {
      const advice = 'To continue without them, set afterLoss: "go-on"';
      throw new StreamError("position-lost", `${reason}. ${advice}`);
    }
    // A new process continues the count of the checkpoint.
    state.count = Math.max(state.count, checkpointed);
    state.saved = state.count;
    intake.source = id;
    const dropped = lost > 0 ? { skipped: lost, reason } : undefined;
    yield { records: [], position: state.count, isLast: state.isEnded, dropped };
    if (!state.isStarted && draining.aborted) return;
    if (!state.isStarted) void queue.fill(open(released.signal, intake));
    state.isStarted = true;
    if (draining.aborted) intake.stop();
    else draining.addEventListener("abort", () => intake.stop());
    while (!state.isEnded && !signal.aborted) {
      const taken = await queue.take(signal);
      if (!taken && signal.aborted) return;
      if (!taken && intake.isCut) {
        // After a restart, returning before the run stops again would end the input.
        if (!draining.aborted) await once(AbortSignal.any([draining, signal]), "abort");
        return;
      }
      state.isEnded = taken === undefined;
      const decoded = merge(taken ?? []);
      state.count += decoded.records.length;
      yield { ...decoded, position: state.count, isLast: state.isEnded };
    }
  }
  return {
    open: (context) =>
      Object.assign(
        drainingReader((draining) => batches(context, draining)),
        {
          checkpointed(positions: ReadonlyMap<string, unknown>) {
            state.saved = (positions.get("") as number | undefined) ?? state.saved;
          },
        },
      ),
    unsavedRecords: () => state.count - state.saved + merge(queue.queued).records.length,
    release() {
      if (state.isStarted && !state.isEnded) released.abort();
    },
  };
}

const ITERABLE: Rule = {
  expected: "an iterable or a stream (call a generator function to get one)",
  accepts: (value) => Symbol.asyncIterator in Object(value) || Symbol.iterator in Object(value),
};

/**
 * Reads the values of an iterable, a Node.js `Readable` or a web `ReadableStream` as records. One
 * subtask reads them, as fast as the pipeline processes them. They cannot be replayed; see
 * `afterLoss`. The end of the run closes the iterable, as leaving a `for await` loop does.
 *
 * @throws {StreamError} `invalid-option`
 */
export function iterableSource<T>(
  iterable: AsyncIterable<T> | Iterable<T>,
  options?: StreamSourceOptions,
): Source<T> {
  validate.argument("iterable", iterable, ITERABLE);
  const checked = validate.options("iterableSource", options, STREAM_SOURCE_RULES);
  return streamSource(
    (signal, intake) => closedBy(signal, intake, iterable),
    (records) => ({ records }),
    checked,
  );
}
