import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import { StreamError, type StreamErrorCode, validate } from "../../base/stream-error.ts";
import type { Batch } from "../../core/sources/batch.ts";
import type { Source, SourceContext } from "../../graph/connector.ts";

/** The part of a node or a client of `replicate()` that the source uses. */
export interface ChangeFeed<Change> {
  changes(options: { readonly after?: string | undefined; readonly signal?: AbortSignal }): {
    batches(): AsyncIterable<Change[]>;
  };
}

/** Options for `replicateSource`. */
export interface ReplicateSourceOptions {
  /**
   * The position after which to start when there is no checkpoint, or `"now"`.
   *
   * @default the start of the stored history
   */
  readonly after?: string | undefined;
}

const RULES: OptionRules<ReplicateSourceOptions> = { after: is.nonEmptyString };
const FEED = is.object("a node or a client of replicate()", ["changes"]);
/** No restart can cure these errors of a feed. */
const PERMANENT: ReadonlyMap<unknown, StreamErrorCode> = new Map([
  ["history-missing", "position-lost"],
  ["invalid-option", "invalid-option"],
  ["stopped", "invalid-option"],
]);

/**
 * Reads each change of a replicated state once and in order, in one subtask. The records are those of
 * `changes()`, including its notices. Checkpoints store the position, from which any node continues.
 * The run fails with `position-lost` if the cluster no longer stores the changes after it.
 *
 * @throws {StreamError} `invalid-option`
 */
export function replicateSource<Change extends { readonly position: string }>(
  feed: ChangeFeed<Change>,
  options?: ReplicateSourceOptions,
): Source<Change> {
  validate.argument("the first argument of replicateSource", feed, FEED);
  const { after: start } = validate.options("replicateSource", options, RULES);
  /** The notice with which a start at "now" began. A restart before the first checkpoint repeats it. */
  let first: Change | undefined;

  async function* batches({
    subtask,
    positions,
    signal,
  }: SourceContext): AsyncGenerator<Batch<Change>> {
    if (subtask !== 0) return;
    let position = positions.get("") as string | null | undefined;
    const batchOf = (records: readonly Change[]): Batch<Change> => {
      const before = position ?? null;
      position = records.at(-1)?.position ?? before;
      const positionBefore = (index: number): unknown => records[index - 1]?.position ?? before;
      return {
        records,
        position,
        positionBefore,
        needsCheckpoint: before === null && position !== null,
      };
    };
    yield batchOf(!position && first ? [first] : []);
    try {
      for await (const changes of feed.changes({ after: position ?? start, signal }).batches()) {
        if (!position && start === "now") [first] = changes;
        yield batchOf(changes);
      }
    } catch (cause) {
      if (signal.aborted) return;
      const code = PERMANENT.get((Object(cause) as { code?: unknown }).code) ?? "unavailable";
      throw new StreamError(code, `replicateSource: ${messageOf(cause)}`, { cause });
    }
  }

  return { isEndless: true, open: batches };
}
