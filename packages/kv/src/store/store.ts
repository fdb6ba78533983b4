import type { ByteString } from "../byte-string.ts";
import type { StoreEngine, StoreReads } from "../engine/store-engine.ts";
import { type Entry, tombstone } from "../history/entry.ts";
import { type Lease, LeaseTable } from "../lease/lease-table.ts";
import type { StoreSettings } from "../machine-options.ts";
import { hasLocks, isLock } from "./key-locks.ts";
import { type HashSum, StateHash } from "./state-hash.ts";

/** The overhead that each version counts toward the quota, in addition to its key and value. */
const ENTRY_BYTES = 64;

/** Number of changes that each commit sweeps after a compaction. This takes a few milliseconds. */
const SWEEP_CHANGES = 4_096;

/** The store's state other than its versions and leases. */
export interface Standing {
  readonly revision: number;
  /** Reads before this revision are rejected. Initially 0. */
  readonly compactRevision: number;
  /** History before this revision has been physically removed. At most `compactRevision`. */
  readonly sweptRevision: number;
  /** Whether writes are rejected because the quota was exceeded. */
  readonly isFull: boolean;
  /** Undefined until the log has recorded them. */
  readonly settings?: StoreSettings | undefined;
  /** The ID of the backup that the store was restored from. Any other store has its log's. */
  readonly storeId?: string | undefined;
  /** The log's era at the last recovery after which the revision was advanced. */
  readonly era?: number | undefined;
}

const STORE_RECORD = "store";

interface Saved {
  readonly standing: Standing;
  readonly bytes: number;
  readonly hash: HashSum;
}

const INITIAL_STANDING: Standing = {
  revision: 1,
  compactRevision: 0,
  sweptRevision: 0,
  isFull: false,
};

/**
 * The versions of keys, the leases and the revision. Every change belongs to a transaction, which
 * finishes with `commit` or `rollback`. Its writes share one revision, and a transaction without
 * writes does not use one.
 *
 * Source: etcd's data model, https://etcd.io/docs/v3.5/learning/data_model/.
 */
export class Store {
  readonly #engine: StoreEngine;
  readonly #hash = new StateHash();
  readonly #leases: LeaseTable;
  /** The revision of the last commit. */
  #revision: number;
  #compactRevision: number;
  #sweptRevision: number;
  #isFull: boolean;
  #settings: StoreSettings | undefined;
  #storeId: string | undefined;
  #era: number;
  /** The compaction revision that takes effect at the next commit. */
  #compactTo: number;
  /** False once a lookup has found no lock, until a lock is written or restored. */
  #mayHaveLocks = true;
  #bytes = 0;
  /** The writes of the open transaction, in order. */
  #written: Entry[] = [];
  #hashBefore: HashSum = this.#hash.sum;
  /** Functions that undo the open transaction's lease changes, when called in reverse order. */
  readonly #undo: (() => void)[] = [];

  /** Creates an empty store. `load` and `replay` can fill it. */
  constructor(engine: StoreEngine, standing: Standing = INITIAL_STANDING) {
    this.#engine = engine;
    this.#leases = new LeaseTable(engine.records);
    this.#revision = standing.revision;
    this.#compactRevision = standing.compactRevision;
    this.#compactTo = standing.compactRevision;
    this.#sweptRevision = standing.sweptRevision;
    this.#isFull = standing.isFull;
    this.#settings = standing.settings;
    this.#storeId = standing.storeId;
    this.#era = standing.era ?? 0;
  }

  /** Opens the store that was last saved in the engine, or an empty one. */
  static of(engine: StoreEngine): Store {
    const saved = engine.records?.get(STORE_RECORD);
    if (!saved) return new Store(engine);
    const { standing, bytes, hash } = JSON.parse(Buffer.from(saved).toString()) as Saved;
    const store = new Store(engine, standing);
    store.#bytes = bytes;
    store.#hash.reset(hash);
    store.#hashBefore = hash;
    return store;
  }

  /** Stores the revisions, size and hash in the engine, if the engine is persistent. */
  save(): void {
    const { standing } = this;
    const saved: Saved = { standing, bytes: this.#bytes, hash: this.#hash.sum };
    this.#engine.records?.set(STORE_RECORD, Buffer.from(JSON.stringify(saved)));
  }

  /**
   * The current revision. Once the open transaction has written, this is the revision it will
   * commit.
   */
  get revision(): number {
    return this.#revision + (this.#written.length > 0 ? 1 : 0);
  }

  /** The compacted revision as of the last commit. */
  get compactRevision(): number {
    return this.#compactRevision;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  get settings(): StoreSettings | undefined {
    return this.#settings;
  }

  /** Same as `Standing.storeId`. */
  get storeId(): string | undefined {
    return this.#storeId;
  }

  /** Same as `Standing.era`, or 0. */
  get era(): number {
    return this.#era;
  }

  /** Whether a transaction has locked any key. Without locks, this needs no lookup. */
  get hasLocks(): boolean {
    return (this.#mayHaveLocks &&= hasLocks(this.#engine));
  }

  /** Whether the store has never had a key, and has no lease. */
  get isUnused(): boolean {
    return this.revision === 1 && this.#compactRevision === 0 && this.#leases.size === 0;
  }

  /** The revisions as of the last commit, the full flag, the settings and the identity. */
  get standing(): Standing {
    return {
      revision: this.#revision,
      compactRevision: this.#compactRevision,
      sweptRevision: this.#sweptRevision,
      isFull: this.#isFull,
      settings: this.#settings,
      storeId: this.#storeId,
      era: this.#era,
    };
  }

  get reads(): StoreReads {
    return this.#engine;
  }

  get engine(): StoreEngine {
    return this.#engine;
  }

  get leases(): Pick<LeaseTable, "get" | "all" | "keysOf" | "size"> {
    return this.#leases;
  }

  /** The size of the keys and values of all retained versions, plus 64 bytes per version. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Returns the hash of the state. See `StateHash`. */
  digest(): string {
    const isFull = this.#isFull ? 1 : 0;
    return this.#hash.digest([this.revision, this.#compactRevision, this.#sweptRevision, isFull]);
  }

  /** The writes of the open transaction so far, in order. */
  get written(): readonly Entry[] {
    return this.#written;
  }

  /** Writes a new version and returns the previous one. */
  put(key: ByteString, value: ByteString, lease: number): Entry | undefined {
    const before = this.#engine.get(key);
    const modRevision = this.#revision + 1;
    const createRevision = before ? before.createRevision : modRevision;
    const version = before ? before.version + 1 : 1;
    // Reuse the stored key string. Otherwise every put would turn an old-generation string into
    // garbage.
    const held = before ? before.key : key;
    this.#write({ key: held, value, createRevision, modRevision, version, lease });
    this.#moveLease(held, before ? before.lease : 0, lease);
    return before;
  }

  /** Deletes a range and returns the deleted versions. */
  delete(key: ByteString, rangeEnd: ByteString): Entry[] {
    const deleted = this.#engine.range(key, rangeEnd);
    for (const before of deleted) {
      this.#write(tombstone(before.key, this.#revision + 1));
      this.#moveLease(before.key, before.lease, 0);
    }
    return deleted;
  }

  compact(revision: number): void {
    this.#compactTo = revision;
  }

  grant(lease: Lease): void {
    this.#leases.grant(lease);
    this.#hash.addLease(lease.id, lease.ttlSeconds);
    this.#undo.push(() => this.#leases.remove(lease.id));
  }

  /** Removes a lease and its keys, and returns the number of keys. */
  revoke(lease: Lease): number {
    const keys = this.#leases.keysOf(lease.id);
    for (const key of keys) this.delete(key, "");
    this.#leases.remove(lease.id);
    this.#hash.removeLease(lease.id, lease.ttlSeconds);
    this.#undo.push(() => this.#leases.grant(lease));
    return keys.length;
  }

  /** Takes effect immediately, and is not undone by `rollback`. */
  setFull(isFull: boolean): void {
    this.#isFull = isFull;
  }

  /** Takes effect immediately, and is not undone by `rollback`. */
  setSettings(settings: StoreSettings): void {
    this.#settings = settings;
  }

  /** Takes effect immediately, and is not undone by `rollback`. */
  identify(storeId: string | undefined, era: number): void {
    this.#storeId = storeId;
    this.#era = era;
  }

  commit(): void {
    if (this.#written.length > 0) {
      this.#revision++;
      this.#written = [];
    }
    this.#undo.length = 0;
    this.#compactRevision = this.#compactTo;
    if (this.#sweptRevision < this.#compactRevision) this.#sweep();
    this.#engine.commit();
    this.#hashBefore = this.#hash.sum;
  }

  /** Reverts the state to the last `commit`. */
  rollback(): void {
    for (const undo of this.#undo.toReversed()) undo();
    this.#undo.length = 0;
    for (const entry of this.#written) this.#bytes -= sizeOf(entry);
    this.#written = [];
    this.#engine.rollback();
    this.#mayHaveLocks = true;
    this.#hash.reset(this.#hashBefore);
    this.#compactTo = this.#compactRevision;
  }

  /** Skips to a later revision and compacts up to it. Not undone by `rollback`. */
  advanceTo(revision: number): void {
    this.#revision = revision;
    this.compact(revision);
  }

  /** Moves an empty store to `revision`. Versions added by `load` then count as already swept. */
  beginAt(revision: number): void {
    this.#revision = revision;
    this.#compactRevision = revision;
    this.#compactTo = revision;
    this.#sweptRevision = revision;
  }

  /** Adds an already swept version, while restoring a snapshot or a backup. */
  load(entry: Entry): void {
    this.#engine.load(entry);
    this.#count(entry);
    this.#leases.attach(entry.lease, entry.key);
  }

  /** Adds the next change, while restoring a snapshot. */
  replay(entry: Entry): void {
    if (this.#leases.size > 0) {
      this.#leases.detach(this.#engine.get(entry.key)?.lease ?? 0, entry.key);
      this.#leases.attach(entry.lease, entry.key);
    }
    this.#engine.write(entry);
    this.#engine.commit();
    this.#count(entry);
  }

  /** Compacts and sweeps to completion, while restoring. */
  forgetBefore(revision: number): void {
    if (revision <= this.#compactRevision) return;
    this.compact(revision);
    do this.commit();
    while (this.#sweptRevision < revision);
  }

  /** Finishes a restore. */
  loaded(): void {
    this.#undo.length = 0;
    this.#hashBefore = this.#hash.sum;
  }

  #count(entry: Entry): void {
    this.#hash.add(entry);
    this.#bytes += sizeOf(entry);
    this.#mayHaveLocks ||= isLock(entry);
  }

  #write(entry: Entry): void {
    this.#engine.write(entry);
    this.#written.push(entry);
    this.#count(entry);
  }

  #moveLease(key: ByteString, from: number, to: number): void {
    if (from === to) return;
    this.#leases.detach(from, key);
    this.#leases.attach(to, key);
    this.#undo.push(() => {
      this.#leases.detach(to, key);
      this.#leases.attach(from, key);
    });
  }

  // Compacting millions of versions must not block the log, so each commit sweeps a bounded number.
  // Every replica sweeps the same ones, which keeps their states equal.
  #sweep(): void {
    const { removed, upTo } = this.#engine.sweep(this.#compactRevision, SWEEP_CHANGES);
    for (const entry of removed) {
      this.#hash.remove(entry);
      this.#bytes -= sizeOf(entry);
    }
    this.#sweptRevision = upTo;
  }
}

/** Returns the size that a version counts toward the quota. */
export function sizeOf(entry: Pick<Entry, "key" | "value">): number {
  return ENTRY_BYTES + entry.key.length + entry.value.length;
}
