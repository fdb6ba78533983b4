import {
  ALL_KEYS,
  type Delete,
  type KeyValue,
  type KvWatch,
  type Put,
  put,
  remove,
} from "@quorate/kv";
import { type Clock, pause } from "@quorate/runtime";
import type { CopyResult } from "./core/effects.ts";
import { contains, type Extent, type Key, type Ownership, successor } from "./core/ownership.ts";
import {
  commitMetadata,
  type GroupKv,
  groupOf,
  type Groups,
  LAST_KEY,
  MAX_OPERATIONS,
  PAGE,
  STEP_TIMEOUT_MS,
  writeFailed,
} from "./groups.ts";
import { FIRST_USER_KEY, keyOf, userKeys } from "./keys.ts";
import { ADMISSION_KEY, recordExists } from "./records.ts";
import { ShardingError } from "./sharding-error.ts";

interface CopyOptions {
  readonly groups: Groups;
  readonly clock: Clock;
  readonly source: string;
  /** The source's revision at which the move claimed the range. */
  readonly claimRevision: number;
  readonly importing: Ownership;
}

type Change = Put | Delete;

/** Maximum size of the keys and values in one transaction, unless it has only one key. */
const MAX_BATCH_BYTES = 500_000;
const MAX_WRITES_IN_FLIGHT = 4;
/** Concurrent writes share a link, so all of them must arrive within the timeout of one. */
const MAX_BYTES_IN_FLIGHT = MAX_WRITES_IN_FLIGHT * MAX_BATCH_BYTES;
/** Pages are small because they block the store. They grow if the copy falls behind its rate. */
const MIN_PAGE_KEYS = MAX_OPERATIONS;
const MAX_PAGE_KEYS = 1_000;
/** Maximum changes written per key of a page, so that the pages advance under any write load. */
const MAX_CHANGES_PER_KEY = MAX_WRITES_IN_FLIGHT - 1;
/** The range is frozen once the copy lags by at most this much, or after `MAX_CATCH_UPS` rounds. */
const MAX_LAG_MS = 20;
const MAX_CATCH_UPS = 10;

/** Ends a phase of the copy early, with a result for the core. */
class Interruption extends Error {
  readonly result: CopyResult;

  constructor(result: CopyResult) {
    super(result.kind);
    this.result = result;
  }
}

/**
 * Copies a range and its concurrent changes to the target of a move. Every write requires the
 * target's `importing` record. At most one change per key is buffered.
 */
export class Copy {
  readonly #options: CopyOptions;
  readonly #source: GroupKv;
  readonly #watch: KvWatch;
  readonly #watching: Promise<void>;
  /** The changes that the watch has reported since the last call of `#queueChanges`. */
  #received = new Map<Key, Change>();
  /** The changes that must still be written. */
  readonly #queued = new Map<Key, Change>();
  /** The watch has reported every change up to this revision. */
  #watchedRevision = 0;
  #watchFailure: { readonly error: unknown } | undefined;
  #onWatchProgress: () => void = () => {};
  #copiedKeys = 0;

  constructor(options: CopyOptions) {
    this.#options = options;
    this.#source = groupOf(options.groups, options.source);
    // The watch covers all keys, because the move's own metadata writes mark its progress.
    this.#watch = this.#source.watch(ALL_KEYS, { startRevision: options.claimRevision + 1 });
    this.#watching = this.#receiveChanges();
  }

  /** Copies all keys, then follows the changes until the target is nearly current. */
  start(keysPerSecond: number): Promise<CopyResult> {
    const { clock } = this.#options;
    return this.#resultOf(async () => {
      await this.#copyPages(keysPerSecond);
      for (let round = 0; round < MAX_CATCH_UPS; round++) {
        const startMs = clock.now();
        await this.#catchUp(await this.#writeMarker());
        if (clock.now() - startMs <= MAX_LAG_MS) break;
      }
    });
  }

  /** Copies the remaining changes of a frozen range. */
  finish(frozenRevision: number): Promise<CopyResult> {
    return this.#resultOf(() => this.#catchUp(frozenRevision));
  }

  async stop(): Promise<void> {
    await this.#watch.return?.();
    await this.#watching;
  }

  async #resultOf(phase: () => Promise<void>): Promise<CopyResult> {
    try {
      await phase();
      return { kind: "copied", keys: this.#copiedKeys };
    } catch (error) {
      if (error instanceof Interruption) return error.result;
      throw error;
    }
  }

  /** Copies the range in pages. Changes to earlier pages go with each, so few remain at the end. */
  async #copyPages(keysPerSecond: number): Promise<void> {
    const { clock, importing } = this.#options;
    const startMs = clock.now();
    // The pages stop at the current last key, or they might never catch up with ascending inserts.
    // Later keys arrive as changes.
    const lastKeyOnly = { ...LAST_KEY, keysOnly: true };
    const [last] = (await this.#source.range(userKeys(importing), lastKeyOnly)).kvs;
    if (!last) return;
    const end = successor(keyOf(last.key));
    let writing = Promise.resolve();
    for (let { start } = importing; start !== end;) {
      const lateMs = clock.now() - startMs - (1_000 * this.#copiedKeys) / keysPerSecond;
      if (lateMs < 0) await pause(clock, -lateMs);
      const overdueKeys = lateMs > 0 ? Math.floor((lateMs * keysPerSecond) / 1_000) : 0;
      const limit = Math.min(Math.max(overdueKeys, MIN_PAGE_KEYS), MAX_PAGE_KEYS);
      const { kvs, more } = await this.#source.range(userKeys({ start, end }), { ...PAGE, limit });
      start = more ? successor(keyOf(kvs.at(-1)!.key)) : end;
      await writing;
      this.#queueChanges({ start, end });
      // A queued change replaces the page's entry, because one write must not have a key twice.
      // If the change is the older of the two, the watch will still report the newer value.
      const page = kvs.filter(({ key }) => !this.#queued.has(keyOf(key))).map(copyOf);
      writing = this.#write([...page, ...this.#dequeue(MAX_CHANGES_PER_KEY * kvs.length)]);
      writing.catch(() => {}); // It is awaited after the next page has been read.
      this.#copiedKeys += kvs.length;
    }
    await writing;
  }

  /**
   * Rewrites a metadata key of the source with its current value, and returns the revision. The
   * watch reports this write even in an idle store, and has then reported all earlier changes.
   */
  async #writeMarker(): Promise<number> {
    const { groups, source, clock } = this.#options;
    const success = [put(ADMISSION_KEY, "", { ignoreValue: true })];
    const transaction = { compares: [], success, failure: [] };
    return (await commitMetadata(groups, source, transaction, clock)).revision;
  }

  /** Writes the changes up to at least `revision`. Under load, the buffer may never be empty. */
  async #catchUp(revision: number): Promise<void> {
    for (;;) {
      const isComplete = this.#watchedRevision >= revision;
      this.#queueChanges();
      await this.#write(this.#dequeue(Infinity));
      if (isComplete) return;
      const isIdle = this.#received.size === 0 && !this.#watchFailure;
      if (isIdle && this.#watchedRevision < revision) await this.#waitForWatch();
    }
  }

  async #waitForWatch(): Promise<void> {
    const { clock, source } = this.#options;
    const hasProgress = await new Promise<boolean>((resolve) => {
      const timer = clock.setTimer(STEP_TIMEOUT_MS, () => resolve(false));
      this.#onWatchProgress = () => {
        timer.cancel();
        resolve(true);
      };
    });
    if (hasProgress) return;
    const message = `the watch of ${source} reported nothing for ${STEP_TIMEOUT_MS} ms`;
    throw new ShardingError("unavailable", message);
  }

  async #receiveChanges(): Promise<void> {
    const { importing, source } = this.#options;
    try {
      for await (const { revision, events, isFragment } of this.#watch) {
        for (const { kind, kv } of events) {
          const key = keyOf(kv.key);
          if (key < FIRST_USER_KEY || !contains(importing, key)) continue;
          this.#received.set(key, kind === "put" ? copyOf(kv) : remove(kv.key));
        }
        if (!isFragment) this.#watchedRevision = revision;
        this.#onWatchProgress();
      }
      throw new ShardingError("unavailable", `the watch of ${source} has ended`);
    } catch (error) {
      this.#watchFailure = { error };
      this.#onWatchProgress();
    }
  }

  /** @param unread The pages that have not been requested yet. They will include these changes. */
  #queueChanges(unread?: Extent): void {
    if (this.#watchFailure) throw this.#watchFailure.error;
    for (const [key, change] of this.#received) {
      if (!unread || !contains(unread, key)) this.#queued.set(key, change);
    }
    this.#received = new Map();
  }

  #dequeue(maxChanges: number): Change[] {
    const changes: Change[] = [];
    for (const [key, change] of this.#queued) {
      if (changes.length === maxChanges) break;
      changes.push(change);
      this.#queued.delete(key);
    }
    return changes;
  }

  /**
   * Writes changes to distinct keys, in any order. A write with an unknown outcome fails the copy,
   * because it could still be applied after a newer change to the same key.
   */
  async #write(changes: readonly Change[]): Promise<void> {
    const { groups, importing } = this.#options;
    const target = groupOf(groups, importing.group);
    const compares = [recordExists(importing)];
    const batches = batchesOf(changes);
    const writeBatches = async (): Promise<void> => {
      for (const success of batches) {
        const outcome = await target.transaction({ compares, success, failure: [] });
        if (outcome.kind === "committed") {
          if (!outcome.result.succeeded) throw new Interruption({ kind: "import-gone" });
        } else if (outcome.reason === "no-space") throw new Interruption({ kind: "target-full" });
        else {
          const largest = success.reduce((a, b) => (sizeOf(b) > sizeOf(a) ? b : a));
          throw writeFailed(importing.group, outcome, keyOf(largest.key));
        }
      }
    };
    const batchBytes = changes.reduce((max, each) => Math.max(max, sizeOf(each)), MAX_BATCH_BYTES);
    const writers = Math.max(1, Math.floor(MAX_BYTES_IN_FLIGHT / batchBytes));
    await Promise.all(Array.from({ length: writers }, writeBatches));
  }
}

/** A lease exists in one store only, so the copy of a leased key would never expire. */
function copyOf({ key, value, lease }: KeyValue): Put {
  if (lease !== 0) throw new Interruption({ kind: "leased", key: keyOf(key) });
  return put(key, value);
}

function sizeOf(change: Change): number {
  return change.key.length + (change.kind === "put" ? change.value.length : 0);
}

function* batchesOf(changes: readonly Change[]): Generator<readonly Change[]> {
  let batch: Change[] = [];
  let bytes = 0;
  for (const change of changes) {
    const size = sizeOf(change);
    if (batch.length === MAX_OPERATIONS || (batch.length > 0 && bytes + size > MAX_BATCH_BYTES)) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(change);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}
