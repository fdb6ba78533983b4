import {
  type ExtendedKvWatch,
  type KvClient,
  KvError,
  type KvWatch,
  scan,
  utf8,
  withPrefix,
} from "@quorate/kv";
import type { Clock } from "@quorate/runtime";
import type { Entry } from "../core/entries.ts";
import { DfsError } from "../dfs-error.ts";
import { parseEntry } from "./part-format.ts";

/** An entry, and the revision that last changed it. */
export interface EntryVersion {
  readonly key: string;
  readonly entry: Entry;
  readonly revision: number;
}

/** The net effect of a range of revisions on one key. */
export interface EntryChange {
  readonly key: string;
  readonly before: Entry | undefined;
  readonly after: Entry | undefined;
  readonly revision: number;
}

/** Changes are collected in memory up to this size. Beyond it, the caller lists all entries. */
const MAX_CHANGED_BYTES = 64 * 2 ** 20;
/** Approximate memory for one change, not counting its key and values. */
const CHANGE_OVERHEAD_BYTES = 200;
const PROGRESS_INTERVAL_MS = 50;
/** Longest wait for the next change. */
const CHANGES_TIMEOUT_MS = 60_000;

/** Reads past states of the namespace from the metadata store. */
export class NamespaceHistory {
  readonly #kv: KvClient;
  readonly #clock: Clock;
  readonly #prefix: string;

  /** @param prefix The prefix of all of the file system's keys. */
  constructor(kv: KvClient, clock: Clock, prefix: string) {
    this.#kv = kv;
    this.#clock = clock;
    this.#prefix = `${prefix}entries/`;
  }

  /**
   * Lists all entries at a revision, including those below removed directories that have not been
   * garbage-collected yet.
   */
  async *entriesAt(revision: number): AsyncGenerator<EntryVersion> {
    try {
      for await (const found of scan(this.#kv, withPrefix(this.#prefix), { revision })) {
        const key = utf8(found.key).slice(this.#prefix.length);
        yield { key, entry: parseEntry(key, found.value), revision: found.modRevision };
      }
    } catch (cause) {
      if (!isCompacted(cause)) throw cause;
      throw new DfsError(
        "unavailable",
        `the metadata store compacted revision ${revision} before the backup had listed the files; retry, or raise the store's keepRevisions`,
        { cause },
      );
    }
  }

  /**
   * Returns the changes after revision `since`, up to and including `until`. Returns undefined if
   * they have been compacted or exceed `MAX_CHANGED_BYTES`.
   */
  async changesBetween(since: number, until: number): Promise<EntryChange[] | undefined> {
    if (since === until) return [];
    const deadline = new AbortController();
    const watch: KvWatch & Partial<ExtendedKvWatch> = this.#kv.watch(withPrefix(this.#prefix), {
      startRevision: since + 1,
      prevKv: true,
      progress: true,
      signal: deadline.signal,
    });
    let lastChangeAtMs = this.#clock.now();
    // Usually no entry changed at `until`, so only a progress mark shows that nothing is missing.
    const poll = (): void => {
      if (this.#clock.now() > lastChangeAtMs + CHANGES_TIMEOUT_MS) {
        const message = `the metadata store did not report its changes up to revision ${until}, and has sent none for ${CHANGES_TIMEOUT_MS} ms`;
        return deadline.abort(new DfsError("unavailable", message));
      }
      watch.requestProgress?.();
      timer = this.#clock.setTimer(PROGRESS_INTERVAL_MS, poll);
    };
    let timer = this.#clock.setTimer(0, poll);
    try {
      return await this.#collect(watch, until, () => (lastChangeAtMs = this.#clock.now()));
    } catch (error) {
      if (isCompacted(error)) return undefined;
      throw error;
    } finally {
      timer.cancel();
    }
  }

  async #collect(
    watch: KvWatch,
    until: number,
    onChanges: () => void,
  ): Promise<EntryChange[] | undefined> {
    const changes = new Map<string, EntryChange>();
    let bytes = 0;
    for await (const { events, revision, isFragment } of watch) {
      if (events.length > 0) onChanges();
      for (const { kind, kv, prevKv } of events) {
        if (kv.modRevision > until) break;
        const key = utf8(kv.key).slice(this.#prefix.length);
        const earlier = changes.get(key);
        changes.set(key, {
          key,
          before: earlier ? earlier.before : prevKv && parseEntry(key, prevKv.value),
          after: kind === "put" ? parseEntry(key, kv.value) : undefined,
          revision: kv.modRevision,
        });
        bytes += CHANGE_OVERHEAD_BYTES + key.length + kv.value.length + (prevKv?.value.length ?? 0);
      }
      if (bytes > MAX_CHANGED_BYTES) return undefined;
      if (revision > until || (revision === until && !isFragment)) return [...changes.values()];
    }
    throw new DfsError("unavailable", `the watch of the metadata ended before revision ${until}`);
  }
}

function isCompacted(error: unknown): boolean {
  return error instanceof KvError && error.code === "compacted";
}
