import { systemClock } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Batch, Source } from "@quorate/stream";
import { utf8 } from "../byte-string.ts";
import type { ExtendedKvClient, KvClient } from "../client/kv-client.ts";
import { scan } from "../client/scan.ts";
import { isSameHistory } from "../client/store-tracker.ts";
import type { ExtendedKvWatch } from "../client/watch/kv-watch.ts";
import { KvError, validate } from "../kv-error.ts";
import type { KeyValue } from "../operation-result.ts";
import { type KeyRange, withPrefix } from "../prefix.ts";
import type { WatchEvent } from "../watch/watch-event.ts";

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
  /**
   * Accepts that keys are deleted, as when old events are cleaned up, instead of failing the run. A
   * run that starts later, or resumes after a compaction, then does not see them.
   *
   * @default the value of `allowOverwrites`
   */
  readonly allowDeletes?: boolean;
  /** Same as the `bulk` of a watch: records arrive up to 100 ms later, and cost less. @default false */
  readonly bulk?: boolean;
  /** Converts a key and its value into a record. Return undefined to skip a key, which may then change. */
  readonly decode: (kv: KeyValue) => T | undefined;
}

const RULES: OptionRules<KvSourceOptions<unknown>> = {
  stores: required(is.object("an object of clients by name")),
  prefix: required(is.string),
  allowOverwrites: is.boolean,
  allowDeletes: is.boolean,
  bulk: is.boolean,
  decode: required(is.function),
};

/** The checkpointed progress in one store. */
interface Position {
  readonly revision: number;
  /** The store's ID and history, separated by a space. Earlier versions stored none. */
  readonly identity: string | undefined;
}

/**
 * Reads the existing keys under a prefix, and then follows new ones. A store's position is the
 * revision up to which it was read. Because keys are written once, any position can be replayed
 * even after compaction; see `changesAfter`. The run fails with `position-lost` if the store was
 * replaced, restored or recovered since.
 *
 * @throws {KvError} `invalid-option`.
 */
export function kvSource<T>(options: KvSourceOptions<T>): Source<T> {
  const checked = validate.options("kvSource", options, RULES);
  const { stores, prefix, decode, allowOverwrites, allowDeletes = allowOverwrites } = checked;
  for (const [name, kv] of Object.entries(stores)) {
    validate.argument(`stores.${name}`, kv, is.object("a KvClient", ["range", "watch"]));
  }
  const filter = {
    noDeletes: allowDeletes ?? false,
    prevKv: !(allowOverwrites && allowDeletes),
    bulk: checked.bulk ?? false,
  };

  function recordsOf(name: string, kvs: readonly KeyValue[], events: readonly WatchEvent[]): T[] {
    for (const { kind, prevKv } of events) {
      const isAllowed = kind === "put" ? allowOverwrites : allowDeletes;
      if (isAllowed || !prevKv || decode(prevKv) === undefined) continue;
      throw kind === "put" ? wasOverwritten(name, prevKv) : wasDeleted(name, prevKv);
    }
    const records: T[] = [];
    for (const kv of kvs) {
      const record = decode(kv);
      if (record === undefined) continue;
      if (kv.version > 1 && !allowOverwrites) throw wasOverwritten(name, kv);
      records.push(record);
    }
    return records;
  }

  async function* split(name: string, start: Position, reading: Reading): AsyncGenerator<Batch<T>> {
    let position = start;
    for await (const { kvs, events = [], revision, ...progress } of changesAfter(
      reading,
      start.revision,
    )) {
      const identity = requireSameHistory(name, position, reading.kv);
      if (identity !== position.identity) {
        yield {
          split: name,
          records: [],
          position: position.revision,
          storeId: identity,
          hasMore: true,
        };
      }
      position = { revision, identity };
      yield {
        split: name,
        records: recordsOf(name, kvs, events),
        position: revision,
        ...progress,
      };
    }
  }
  return {
    isEndless: true,
    open: async function* (context): AsyncGenerator<Batch<T>> {
      const { subtask, subtasks, positions, storeIds, signal, followsClock = false } = context;
      const reading = { prefix, signal, followsClock, filter };
      const splits = Object.entries(stores)
        .filter((_, at) => at % subtasks === subtask)
        .map(([name, kv]) => {
          const revision = (positions.get(name) as number | undefined) ?? 0;
          return { name, kv, start: { revision, identity: storeIds?.get(name) } };
        });
      for (const { name, start } of splits)
        yield { split: name, records: [], position: start.revision };
      yield* merged(splits.map(({ name, kv, start }) => split(name, start, { ...reading, kv })));
    },
  };
}

/** Returns the store's identity, which a position without one adopts. */
function requireSameHistory(
  name: string,
  position: Position,
  { storeId = "", history }: WatchedKv,
): string | undefined {
  if (history === undefined) return position.identity;
  const [readId, readHistory = history] = position.identity?.split(" ") ?? [];
  // A new store is at revision 1, so nothing was read.
  if (position.revision <= 1 || isSameHistory(readHistory, history)) return `${storeId} ${history}`;
  const problem =
    storeId === readId
      ? `was restored or recovered: it has the history ${history}, but the run read ${readHistory}`
      : `was replaced: it has the ID ${storeId}, but the run read the store ${readId}`;
  const message =
    `the store "${name}" ${problem} up to revision ${position.revision}. Connect to the store that ` +
    "the run read, or delete the run's checkpoints, and it reads this one from the start";
  throw new KvError("position-lost", message, { isStoreReplaced: true });
}

function wasRolledBack(revision: number, position: number): KvError {
  const message =
    `the store is at revision ${revision}, but the run read it up to ${position}, so its ` +
    "directory is an older copy. Delete the run's checkpoints, and it reads the store from the start";
  return new KvError("position-lost", message, { isStoreReplaced: true });
}

function wasOverwritten(store: string, { key }: KeyValue): KvError {
  const message =
    `the key "${utf8(key)}" in store "${store}" was overwritten, so a replay would miss ` +
    "its earlier values; write each event to a new key, or set allowOverwrites: true";
  return new KvError("invalid-option", message);
}

function wasDeleted(store: string, { key }: KeyValue): KvError {
  const message =
    `the key "${utf8(key)}" in store "${store}" was deleted, so a replay would miss ` +
    "it; keep the keys, or set allowDeletes: true";
  return new KvError("invalid-option", message);
}

/** The client members that the source uses. */
type WatchedKv = Pick<KvClient, "range" | "watch"> &
  Partial<Pick<ExtendedKvClient, "storeId" | "history">>;

/** The keys to read from one store. */
interface Reading {
  readonly kv: WatchedKv;
  readonly prefix: string;
  readonly signal: AbortSignal;
  readonly followsClock: boolean;
  readonly filter: {
    readonly noDeletes: boolean;
    readonly prevKv: boolean;
    readonly bulk: boolean;
  };
}

/** Written keys, in revision order. */
interface Changes {
  readonly kvs: readonly KeyValue[];
  /** The events of these revisions, which show earlier values and deletions. A scan has none. */
  readonly events?: readonly WatchEvent[];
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
 * @throws {KvError} `unavailable`, or `position-lost` if the store is behind `after`.
 */
async function* changesAfter(reading: Reading, after: number): AsyncGenerator<Changes> {
  const { kv, prefix, signal } = reading;
  let position = after;
  let hasHistory = position > 0;
  while (!signal.aborted) {
    yield { kvs: [], revision: position, hasMore: true };
    try {
      // The reply tells the client the store's history, which the caller checks at each change.
      const probe = { countOnly: true, timeoutMs: TIMEOUT_MS, signal };
      const { revision } = await kv.range(probeOf(prefix), probe);
      if (revision < position) {
        // Another history is the likelier cause, so let the caller report that first.
        yield { kvs: [], revision: position, hasMore: true };
        throw wasRolledBack(revision, position);
      }
      const changes = hasHistory
        ? watched(reading, position)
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

async function* watched(reading: Reading, after: number): AsyncGenerator<Changes> {
  const { kv, prefix, signal, followsClock, filter } = reading;
  const options = { ...filter, startRevision: after + 1, timeoutMs: Infinity };
  const watch = kv.watch(withPrefix(prefix), { ...options, signal, progress: true });
  await watch.started;
  // The first progress mark follows the backlog. Without this request, it comes at the next interval.
  (watch as Partial<ExtendedKvWatch>).requestProgress?.();
  let hasMore = true;
  let head: Head | undefined;
  let events: WatchEvent[] = [];
  for await (const { events: received, revision, isFragment } of watch) {
    for (const event of received) events.push(event);
    if (isFragment) continue; // A position within a revision would skip its other keys.
    const isMark = events.length === 0;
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
    const kvs = events.filter(({ kind }) => kind === "put").map(({ kv: written }) => written);
    yield { kvs, events, revision, hasMore };
    events = [];
  }
}

/** Any single key gives the revision, without a count of the whole prefix. */
function probeOf(prefix: string): KeyRange {
  return { key: `${prefix}\0`, rangeEnd: `${prefix}\0\0` };
}

/** Returns `undefined` during an outage, which the watch outlasts. */
async function headOf(
  kv: WatchedKv,
  prefix: string,
  signal: AbortSignal,
): Promise<Head | undefined> {
  const atMs = systemClock.wallTime();
  try {
    const options = { consistency: "linearizable", countOnly: true, signal } as const;
    const { revision } = await kv.range(probeOf(prefix), options);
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
