import type { WatchEvent } from "../../watch/watch-event.ts";
import type { WatchRequest } from "../../watch/watch-request.ts";
import type { CallOptions } from "../client-options.ts";

/** Options for `KvClient.watch`. */
export interface WatchOptions extends CallOptions, Omit<WatchRequest, "key" | "rangeEnd"> {
  /**
   * Also deliver progress marks, about every `watchProgressMs`. A mark is a batch without events.
   * It means that every event up to its revision has been delivered.
   *
   * @default false
   */
  readonly progress?: boolean;
  /**
   * The watch fails as `unavailable` after this many ms without a node that serves it. With
   * `Infinity`, a watch that has started waits forever.
   *
   * @default the client's `timeoutMs`
   */
  readonly timeoutMs?: number;
}

/**
 * A stream of changes for one reader. Events arrive in revision order, each exactly once. The
 * events of a revision are in one batch, unless the batch is marked as a fragment. If its node
 * fails, the watch resumes on another without gaps or duplicates.
 *
 * A slow reader is served from the store's history, and the watch fails if that history has been
 * compacted. Leaving the `for await` loop cancels the watch.
 *
 * @throws {KvError} From the iteration: `unavailable`, `stopped`, `overloaded`, `empty-key`, or
 * `compacted`. After `compacted`, read the keys again and watch from that read's revision. A watch
 * also fails as `compacted`, with `isStoreReplaced`, if the store was wiped, restored or recovered.
 * @throws The signal's reason, if it aborts.
 */
export interface KvWatch extends AsyncIterableIterator<WatchBatch>, AsyncDisposable {
  /** Resolves with the first watched revision: `startRevision`, or the one after the current. */
  readonly started: Promise<number>;
}

/** The watch that `ExtendedKvClient.watch` returns. */
export interface ExtendedKvWatch extends KvWatch {
  /**
   * Requests a progress mark now instead of at the next interval. The mark is delivered only if the
   * watch has the `progress` option.
   */
  requestProgress(): void;
  /** Cancels the watch. The iteration ends without an error. */
  stop(): Promise<void>;
}

/** A batch of events from a watch. */
export interface WatchBatch {
  /** Every event up to this revision has been delivered, unless the batch is a fragment. */
  readonly revision: number;
  /** The events in revision order. Empty in a progress mark. */
  readonly events: readonly WatchEvent[];
  /** Whether the last event's revision was too large for one batch and continues in the next. */
  readonly isFragment: boolean;
}
