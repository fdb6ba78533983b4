/*
 * The hash of the keys that exist at a revision, which shows whether a store continues an archive.
 * Unlike the store's own hash, it does not depend on compaction or on leases without keys.
 *
 * Writes do not maintain it. A node scans its keys for the first export and caches the result.
 * Later exports apply only the changes since then. The work is done in slices, between which the
 * store keeps accepting writes.
 */
import type { ByteString } from "../byte-string.ts";
import type { Entry } from "../history/entry.ts";
import { type HashSum, StateHash } from "../store/state-hash.ts";
import { sizeOf, type Store } from "../store/store.ts";

/** Hashes of all keys before and after a backup part, each as 16 hexadecimal digits. */
export interface StateHashes {
  /** The hash at `fromRevision - 1`. Undefined for a full part, or if that revision is compacted. */
  readonly start: string | undefined;
  /** The hash at `revision`. Undefined if the store was compacted or restored in the meantime. */
  readonly end: string | undefined;
}

/** The hash and the number of the keys at one revision. */
interface Checkpoint {
  readonly revision: number;
  readonly sum: HashSum;
  readonly keys: number;
}

/** The number of keys that are read with one call, and of revisions that are hashed together. */
const BATCH_ENTRIES = 256;
/** The work between two pauses, in bytes read. Each version counts at least 64. */
const SLICE_BYTES = 393_216;
/** Each round applies the writes made during the previous one, so that few are left. */
const CATCH_UP_ROUNDS = 3;
/** The maximum number of attempts, if compactions or a restore keep invalidating the hash. */
const MAX_ATTEMPTS = 3;

const checkpoints = new WeakMap<Store, Checkpoint>();

/** Returns the hash of a store's current keys, without pausing. */
export function hashOfKeys(store: Store): string {
  const hash = new StateHash();
  for (const entry of store.reads.range("\0", "\0")) hash.add(entry);
  return hash.digest([store.reads.size]);
}

/**
 * Computes the hashes for a part.
 *
 * @param part Its revisions, and the number of keys that the store had when it was captured.
 * @param pause Awaited between slices of work.
 */
export async function stateHashesOf(
  store: Store,
  part: { readonly fromRevision: number; readonly revision: number; readonly keys: number },
  pause: () => Promise<void>,
): Promise<StateHashes> {
  const hash = await currentHash(store, pause);
  // A restore adds keys without a new revision, so the part may be missing keys that exist now.
  if (!hash || !(await hash.moveTo(part.revision)) || hash.keys !== part.keys) {
    return { start: undefined, end: undefined };
  }
  const end = hash.digest();
  const hasStart = part.fromRevision > 0 && (await hash.moveTo(part.fromRevision - 1));
  return { start: hasStart ? hash.digest() : undefined, end };
}

async function currentHash(
  store: Store,
  pause: () => Promise<void>,
): Promise<LiveHash | undefined> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const hash = new LiveHash(store, checkpoints.get(store), pause);
    if (await hash.catchUp()) return hash;
    checkpoints.delete(store);
  }
  return undefined;
}

/**
 * The hash of the keys at a revision, which can be moved forward and backward. It is a sum over the
 * keys, so a move subtracts the old version of each changed key and adds the new one. Between
 * moves, `#hash` and `#keys` cover exactly the keys below `#cursor`, as of `#revision`.
 */
class LiveHash {
  readonly #store: Store;
  readonly #pause: () => Promise<void>;
  readonly #hash = new StateHash();
  #revision: number;
  #keys: number;
  /** The first key that the scan has not reached. Undefined once all keys are included. */
  #cursor: ByteString | undefined;
  #bytesSincePause = 0;

  constructor(store: Store, checkpoint: Checkpoint | undefined, pause: () => Promise<void>) {
    this.#store = store;
    this.#pause = pause;
    this.#revision = checkpoint?.revision ?? store.revision;
    this.#keys = checkpoint?.keys ?? 0;
    if (checkpoint) this.#hash.reset(checkpoint.sum);
    else this.#cursor = "\0";
  }

  get keys(): number {
    return this.#keys;
  }

  digest(): string {
    return this.#hash.digest([this.#keys]);
  }

  /** Includes all keys at the current revision, and caches the result. False if it is invalid. */
  async catchUp(): Promise<boolean> {
    const store = this.#store;
    for (let round = 0; round < CATCH_UP_ROUNDS; round++) {
      if (!(await this.moveTo(store.revision))) return false;
    }
    for (;;) {
      // Apply the writes made during the last pause without pausing again, so that a busy store
      // cannot outrun this loop.
      const slices = this.#slicesTo(store.revision);
      while (!slices.next().done) this.#bytesSincePause = 0;
      if (this.#revision !== store.revision) return false;
      if (this.#cursor === undefined) break;
      this.#scan(this.#cursor);
      if (this.#bytesSincePause >= SLICE_BYTES) await this.#rest();
    }
    if (this.#keys !== store.reads.size) return false;
    checkpoints.set(store, { revision: this.#revision, sum: this.#hash.sum, keys: this.#keys });
    return true;
  }

  /** Moves to a revision. If the history in between is compacted, returns false and is invalid. */
  async moveTo(revision: number): Promise<boolean> {
    for (const _ of this.#slicesTo(revision)) await this.#rest();
    return this.#revision === revision;
  }

  #scan(cursor: ByteString): void {
    const entries = this.#store.reads.range(cursor, "\0", BATCH_ENTRIES, SLICE_BYTES);
    for (const entry of entries) this.#count(entry, 1);
    const last = entries.at(-1);
    this.#cursor = last && `${last.key}\0`;
  }

  /**
   * Moves to `target`, and yields when a pause is due, also within a revision. Ends early if the
   * history is compacted.
   */
  *#slicesTo(target: number): Generator<void> {
    const { reads } = this.#store;
    while (this.#revision !== target) {
      const from = this.#revision;
      const isCompacted = (): boolean => Math.min(from, target) < this.#store.compactRevision;
      if (isCompacted()) return;
      const to = Math.max(from - BATCH_ENTRIES, Math.min(from + BATCH_ENTRIES, target));
      const hashed = new Set<ByteString>();
      for (const change of this.#changes(Math.min(from, to), Math.max(from, to))) {
        if (this.#bytesSincePause >= SLICE_BYTES) {
          yield;
          if (isCompacted()) return;
        }
        this.#bytesSincePause += sizeOf(change);
        const { key } = change;
        if (hashed.has(key) || (this.#cursor !== undefined && key >= this.#cursor)) continue;
        hashed.add(key);
        for (const entry of reads.rangeAt(from, key, "")) this.#count(entry, -1);
        for (const entry of reads.rangeAt(to, key, "")) this.#count(entry, 1);
      }
      this.#revision = to;
    }
  }

  /** Iterates over a view, which stays valid during pauses. */
  *#changes(after: number, upTo: number): Generator<Entry> {
    const view = this.#store.engine.view();
    try {
      for (const change of view.changes(after + 1)) {
        if (change.modRevision > upTo) return;
        yield change;
      }
    } finally {
      view.release();
    }
  }

  #count(entry: Entry, sign: 1 | -1): void {
    if (sign === 1) this.#hash.add(entry);
    else this.#hash.remove(entry);
    this.#keys += sign;
    this.#bytesSincePause += sizeOf(entry);
  }

  #rest(): Promise<void> {
    this.#bytesSincePause = 0;
    return this.#pause();
  }
}
