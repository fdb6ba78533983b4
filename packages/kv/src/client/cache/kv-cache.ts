import type { BytesLike } from "../../byte-string.ts";
import type { KeyValue } from "../../operation-result.ts";
import type { WatchEvent } from "../../watch/watch-event.ts";
import type { CallOptions } from "../client-options.ts";

/**
 * Options for `cache`. `signal` and `timeoutMs` apply to the requests of the first load. Reloads use
 * that timeout or the client's, whichever is longer.
 */
export interface CacheOptions extends CallOptions {
  /**
   * Maximum size of the cached keys and values, counting 64 extra bytes per key. A first load above
   * it fails with `result-too-large`. If the data outgrows it later, the cache keeps its last view
   * and reports `too-large`.
   *
   * A reload holds both the old and the new view in memory.
   *
   * @default 67_108_864
   */
  readonly maxBytes?: number;
  /**
   * The cache is stale unless it is known to contain every write acknowledged more than this many
   * ms ago. To verify that, it makes three small reads per period.
   *
   * @default 5_000
   */
  readonly staleAfterMs?: number;
  /**
   * Called with anything that a listener throws, and with an unexpected error that stops the cache.
   *
   * @default emits a process warning
   */
  readonly onError?: (error: unknown) => void;
}

/**
 * The state of a cache. Reads return the last consistent view in every state.
 *
 * - `fresh`: the view contains every write acknowledged more than `staleAfterMs` ago.
 * - `lagging`: the store is reachable, but its changes have not arrived in time.
 * - `disconnected`: the store has not replied for `staleAfterMs`.
 * - `reloading`: the history was compacted or the store was replaced, so the keys are being
 *   reloaded.
 * - `too-large`: the keys exceed `maxBytes`. The cache tries to reload them every 30 s.
 * - `stopped`: the cache or its client was stopped, or an unexpected error occurred.
 */
export type CacheState =
  | "fresh"
  | "lagging"
  | "disconnected"
  | "reloading"
  | "too-large"
  | "stopped";

/** A change to a cache's view. */
export interface CacheChange {
  /** The cache's revision after the change. */
  readonly revision: number;
  /** The puts and deletes, in order. `prevKv` is the entry that the cache held before. */
  readonly events: readonly WatchEvent[];
  /**
   * Whether the keys were reloaded. The events are then the difference between the two views, and
   * intermediate changes are missing. If the store was replaced, `revision` may have decreased.
   */
  readonly isReload: boolean;
}

/**
 * An in-memory copy of the keys under a prefix, kept current by a watch. Reads are synchronous.
 * They see exactly the store's keys at `revision`, so a transaction is never partly visible. The
 * view changes only between turns of the event loop.
 *
 * Keys include the prefix. Reading a key outside the prefix throws `invalid-option`.
 */
export interface KvCache extends AsyncDisposable {
  /** The store revision that the view reflects. */
  readonly revision: number;
  /** The number of keys. */
  readonly size: number;
  /** The size of the view, as `maxBytes` counts it. */
  readonly bytes: number;
  readonly state: CacheState;
  /** True unless `state` is `fresh`. */
  readonly isStale: boolean;
  /** The most recent failure, while the cache is stale. Undefined if there was none. */
  readonly error: unknown;
  metrics(): Pick<KvCache, "revision" | "size" | "bytes" | "isStale">;
  /** Returns a copy of a key's entry, or undefined if the key does not exist. */
  get(key: BytesLike): KeyValue | undefined;
  /** Returns a key's value decoded as UTF-8, or undefined if the key does not exist. */
  getString(key: BytesLike): string | undefined;
  /** Returns a copy of all entries, in key order. */
  entries(): KeyValue[];
  /**
   * Returns the keys that start with `prefix`, by default all, and their values, decoded as UTF-8.
   */
  getStrings(prefix?: BytesLike): Map<string, string>;
  /** Subscribes to changes, and returns a function that unsubscribes. The view is updated first. */
  onChange(listener: (change: CacheChange) => void): () => void;
  /** Subscribes to changes of `state`, and returns a function that unsubscribes. */
  onState(listener: (state: CacheState) => void): () => void;
  /**
   * Resolves when the view has reached `revision`. To read your own write, pass the revision of its
   * result.
   *
   * @throws {KvError} `unavailable` after `timeoutMs`, `stopped`, `invalid-option`.
   * @throws The signal's reason, if it aborts.
   */
  waitFor(revision: number, options?: CallOptions): Promise<void>;
  /**
   * Resolves when the view contains every write that any client had acknowledged before this call.
   *
   * @throws Same as `waitFor`, and `overloaded`.
   */
  sync(options?: CallOptions): Promise<void>;
  /** Stops updating the view, which remains readable. Pending waits fail with `stopped`. */
  stop(): Promise<void>;
}
