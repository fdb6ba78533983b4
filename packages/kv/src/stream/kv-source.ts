import { systemClock } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Batch, Source } from "@quorate/stream";
import { utf8 } from "../byte-string.ts";
import type { KvClient } from "../client/kv-client.ts";
import { scan } from "../client/scan.ts";
import type { ExtendedKvWatch } from "../client/watch/kv-watch.ts";
import { KvError, validate } from "../kv-error.ts";
import type { KeyValue } from "../operation-result.ts";
import { withPrefix } from "../prefix.ts";

/** Selects the stores and the keys to read. */
export interface KvSourceOptions<T> {
  /** The clients by name. Each is a split with its own position, so the names must not change. */
  readonly stores: Readonly<Record<string, WatchedKv>>;
  /** The prefix of the keys to read. They must be written once, and never changed or deleted. */
  readonly prefix: string;
  /**
   * Accepts keys that were overwritten, instead of failing the run. A run that starts later, or
   * resumes after a compaction, then sees only their last values.
   *
   * @default false
   */
  readonly allowOverwrites?: boolean;
  /** Converts a key and its value into a record. Return undefined to skip the key. */
  readonly decode: (kv: KeyValue) => T | undefined;
}

const RULES: OptionRules<KvSourceOptions<unknown>> = {
  stores: required(is.object("an object of clients by name")),
  prefix: required(is.string),
  allowOverwrites: is.boolean,
  decode: required(is.function),
};

/**
 * Reads the existing keys under a prefix, and then follows new ones. A store's position is the
 * revision up to which it was read. Because keys are written once, any position can be replayed
 * even after compaction; see `changesAfter`.
 *
 * @throws {KvError} `invalid-option`.
 */
export function kvSource<T>(options: KvSourceOptions<T>): Source<T> {
  const { stores, prefix, decode, allowOverwrites } = validate.options("kvSource", options, RULES);
  for (const [name, kv] of Object.entries(stores)) {
    validate.argument(`stores.${name}`, kv, is.object("a KvClient", ["range", "watch"]));
  }

  async function* split(
    name: string,
    kv: WatchedKv,
    after: number,
    signal: AbortSignal,
    followsClock: boolean,
  ): AsyncGenerator<Batch<T>> {
    for await (const { kvs, revision, ...progress } of changesAfter(
      kv,
      prefix,
      after,
      signal,
      followsClock,
    )) {
      if (!allowOverwrites) requireWrittenOnce(name, kvs);
      const records = kvs.map(decode).filter((record) => record !== undefined);
      yield { split: name, records, position: revision, ...progress };
    }
  }
  return {
    isEndless: true,
    open: async function* (context): AsyncGenerator<Batch<T>> {
      const { subtask, subtasks, positions, signal, followsClock = false } = context;
      const splits = Object.entries(stores)
        .filter((_, at) => at % subtasks === subtask)
        .map(([name, kv]) => ({ name, kv, after: (positions.get(name) as number) ?? 0 }));
      for (const { name, after } of splits) yield { split: name, records: [], position: after };
      yield* merged(
        splits.map(({ name, kv, after }) => split(name, kv, after, signal, followsClock)),
      );
    },
  };
}

function requireWrittenOnce(store: string, kvs: readonly KeyValue[]): void {
  const changed = kvs.find(({ version }) => version > 1);
  if (!changed) return;
  const message =
    `the key "${utf8(changed.key)}" in store "${store}" was overwritten, so a replay would miss ` +
    "its earlier values; write each event to a new key, or set allowOverwrites: true";
  throw new KvError("invalid-option", message);
}

/** The client methods that the source uses. */
type WatchedKv = Pick<KvClient, "range" | "watch">;

/** Written keys, in revision order. */
interface Changes {
  readonly kvs: readonly KeyValue[];
  /** All keys up to and including this revision have been delivered. */
  readonly revision: number;
  /** False once the store has confirmed that the reader has caught up. */
  readonly hasMore: boolean;
  readonly caughtUpAtMs?: number;
}

/** A revision that includes every write that was acknowledged before a wall time. */
interface Head {
  readonly revision: number;
  readonly atMs: number;
}

/** Target size of a batch of existing keys. A batch is extended to the end of its last revision. */
const BATCH_KEYS = 1_024;
/** The read fails if the store has no leader for this long. The reader must then start again. */
const TIMEOUT_MS = 60_000;

/**
 * Yields the keys written under a prefix after revision `after` (0 for all), until the signal
 * aborts. Each key must be written once and never changed or deleted. Every call then yields the
 * same keys in the same order, even after compaction, because any later revision still contains all
 * of them with their original revisions.
 *
 * @throws {KvError} `unavailable`.
 */
async function* changesAfter(
  kv: WatchedKv,
  prefix: string,
  after: number,
  signal: AbortSignal,
  followsClock: boolean,
): AsyncGenerator<Changes> {
  let position = after;
  let hasHistory = position > 0;
  while (!signal.aborted) {
    yield { kvs: [], revision: position, hasMore: true };
    try {
      const changes = hasHistory
        ? watched(kv, prefix, position, signal, followsClock)
        : backlog(kv, prefix, position, signal);
      for await (const change of changes) {
        position = change.revision;
        yield change;
      }
      hasHistory = true;
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof KvError) || error.code !== "compacted") throw error;
      hasHistory = false;
    }
  }
}

async function* watched(
  kv: WatchedKv,
  prefix: string,
  after: number,
  signal: AbortSignal,
  followsClock: boolean,
): AsyncGenerator<Changes> {
  const options = { startRevision: after + 1, noDeletes: true, timeoutMs: Infinity, signal };
  const watch = kv.watch(withPrefix(prefix), { ...options, progress: true });
  await watch.started;
  // The first progress mark follows the backlog. Without this request, it comes at the next interval.
  (watch as Partial<ExtendedKvWatch>).requestProgress?.();
  let hasMore = true;
  let head: Head | undefined;
  let kvs: KeyValue[] = [];
  for await (const { events, revision, isFragment } of watch) {
    for (const event of events) kvs.push(event.kv);
    if (isFragment) continue; // A position within a revision would skip its other keys.
    const isMark = kvs.length === 0;
    if (isMark && followsClock) {
      // A progress mark may have waited in a buffer, so its arrival does not prove that the reader
      // is caught up now. Read the store's revision, and report the time of that read once a mark
      // reaches it. An unreached head is not replaced, or a busy store would always be ahead.
      const earlier = head;
      if (!head || head.revision <= revision) head = await headOf(kv, prefix, signal);
      const reached = [head, earlier].find((one) => one && one.revision <= revision);
      if (reached) yield { kvs: [], revision, hasMore: false, caughtUpAtMs: reached.atMs };
    }
    if (isMark && !hasMore) continue;
    if (isMark) hasMore = false;
    yield { kvs, revision, hasMore };
    kvs = [];
  }
}

/** Returns `undefined` during an outage, which the watch outlasts. */
async function headOf(
  kv: WatchedKv,
  prefix: string,
  signal: AbortSignal,
): Promise<Head | undefined> {
  const atMs = systemClock.wallTime();
  try {
    // Any single key gives the revision, without a count of the whole prefix.
    const options = { consistency: "linearizable", countOnly: true, signal } as const;
    const { revision } = await kv.range({ key: `${prefix}\0`, rangeEnd: `${prefix}\0\0` }, options);
    return { revision, atMs };
  } catch (error) {
    if (error instanceof KvError && ["unavailable", "overloaded"].includes(error.code))
      return undefined;
    throw error;
  }
}

/** Scans for the keys written after a revision. They are held in memory to be sorted. */
async function* backlog(
  kv: WatchedKv,
  prefix: string,
  after: number,
  signal: AbortSignal,
): AsyncGenerator<Changes> {
  const call = { countOnly: true, timeoutMs: TIMEOUT_MS, signal };
  const { revision } = await kv.range(withPrefix(prefix), call);
  const newer: KeyValue[] = [];
  for await (const found of scan(kv, withPrefix(prefix), { revision })) {
    if (found.modRevision > after) newer.push(found);
  }
  newer.sort((one, other) => one.modRevision - other.modRevision);
  let kvs: KeyValue[] = [];
  for (const [at, found] of newer.entries()) {
    kvs.push(found);
    const next = newer[at + 1];
    // A position within a revision would skip that revision's other keys after a restart.
    if (next && (kvs.length < BATCH_KEYS || next.modRevision === found.modRevision)) continue;
    yield { kvs, revision: found.modRevision, hasMore: true };
    kvs = [];
  }
  yield { kvs: [], revision, hasMore: true };
}

type Outcome<T> =
  | { readonly from: AsyncIterator<T>; readonly result: IteratorResult<T> }
  | { readonly error: unknown };

/**
 * Merges several sources in arrival order, reading each at most one item ahead. Ends when all have
 * ended, and throws if any of them throws.
 */
async function* merged<T>(sources: readonly AsyncIterable<T>[]): AsyncGenerator<T> {
  const ready: Outcome<T>[] = [];
  let wake = (): void => {};
  const arrived = (outcome: Outcome<T>): void => {
    ready.push(outcome);
    wake();
  };
  // `Promise.race` would leak a reaction on every idle source for each item.
  const requestNext = (from: AsyncIterator<T>): void => {
    from.next().then(
      (result) => arrived({ from, result }),
      (error: unknown) => arrived({ error }),
    );
  };
  const open = new Set(sources.map((source) => source[Symbol.asyncIterator]()));
  for (const iterator of open) requestNext(iterator);
  try {
    while (open.size > 0) {
      const outcome = ready.shift();
      if (!outcome) {
        await new Promise<void>((resolve) => (wake = resolve));
        continue;
      }
      if ("error" in outcome) throw outcome.error;
      const { from, result } = outcome;
      if (result.done) {
        open.delete(from);
        continue;
      }
      yield result.value;
      requestNext(from);
    }
  } finally {
    // A source that is waiting ends through its own signal, so this is not awaited.
    for (const iterator of open) void iterator.return?.().catch(() => {});
  }
}
