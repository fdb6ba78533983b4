import { type ByteString, toByteString } from "../../byte-string.ts";
import { KvError } from "../../kv-error.ts";
import type { KeyValue } from "../../operation-result.ts";
import type { WatchEvent } from "../../watch/watch-event.ts";
import type { WatchBatch } from "../watch/kv-watch.ts";

/** Bytes counted for each key in addition to its name and value. */
const ENTRY_BYTES = 64;

/** Entries are copied into strings, because a small `Buffer` retains a whole pool buffer. */
type Cached = KeyValue<ByteString>;

/** The entries of a key range at one revision. It has no I/O and no clock. */
export class CacheView {
  readonly #entries = new Map<ByteString, Cached>();
  readonly #maxBytes: number;
  #bytes = 0;
  #revision: number;
  #changedAt: number;
  /**
   * Changes that are not visible yet because their revision is incomplete. Undefined is a delete.
   */
  readonly #staged = new Map<ByteString, Cached | undefined>();
  #stagedEvents: WatchEvent<ByteString>[] = [];
  #stagedBytes = 0;

  /** Creates an empty view, which `load` fills with the entries at `revision`. */
  constructor(revision: number, maxBytes: number) {
    this.#revision = revision;
    this.#changedAt = revision;
    this.#maxBytes = maxBytes;
  }

  get revision(): number {
    return this.#revision;
  }

  /** The entries have been the same from this revision to `revision`. */
  get changedAt(): number {
    return this.#changedAt;
  }

  get size(): number {
    return this.#entries.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get(key: ByteString): Cached | undefined {
    return this.#entries.get(key);
  }

  sorted(): Cached[] {
    return [...this.#entries.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  /** Rejects a load early. @throws {KvError} `result-too-large` if `keys` entries cannot fit. */
  checkCapacity(keys: number): void {
    this.#checkSize(keys * ENTRY_BYTES);
  }

  /** Adds an entry during the load. @throws {KvError} `result-too-large`. */
  load(kv: KeyValue): void {
    const entry = toCached(kv);
    this.#bytes += sizeOf(entry);
    this.#checkSize(this.#bytes);
    this.#entries.set(entry.key, entry);
  }

  /**
   * Applies a batch atomically and returns the events that became visible. A fragment is held back
   * until the rest of its revision arrives.
   *
   * @throws {KvError} `result-too-large`. The view stays readable but accepts no more batches.
   */
  apply({ revision, events, isFragment }: WatchBatch): WatchEvent<ByteString>[] {
    for (const event of events) this.#stage(event);
    if (isFragment) return [];
    this.#checkSize(this.#bytes + this.#stagedBytes);
    for (const [key, entry] of this.#staged) {
      if (entry) this.#entries.set(key, entry);
      else this.#entries.delete(key);
    }
    const applied = this.#stagedEvents;
    this.#bytes += this.#stagedBytes;
    this.#revision = revision;
    this.#changedAt = applied.at(-1)?.kv.modRevision ?? this.#changedAt;
    this.discardFragments();
    return applied;
  }

  /** Drops an incomplete revision. A new watch delivers it again from its first event. */
  discardFragments(): void {
    this.#staged.clear();
    this.#stagedEvents = [];
    this.#stagedBytes = 0;
  }

  /** Returns the events that turn `previous` into this view. */
  changesSince(previous: CacheView): WatchEvent<ByteString>[] {
    const events: WatchEvent<ByteString>[] = [];
    for (const [key, prevKv] of previous.#entries) {
      if (this.#entries.has(key)) continue;
      const modRevision = this.#revision;
      const kv = { key, value: "", createRevision: 0, modRevision, version: 0, lease: 0 };
      events.push({ kind: "delete", kv, prevKv });
    }
    for (const [key, kv] of this.#entries) {
      const prevKv = previous.#entries.get(key);
      if (!prevKv || !isSameEntry(kv, prevKv)) events.push({ kind: "put", kv, prevKv });
    }
    return events;
  }

  #stage(event: WatchEvent): void {
    const { kind } = event;
    const kv = toCached(event.kv);
    const prevKv = (this.#staged.has(kv.key) ? this.#staged : this.#entries).get(kv.key);
    const entry = kind === "put" ? kv : undefined;
    this.#staged.set(kv.key, entry);
    this.#stagedEvents.push({ kind, kv, prevKv });
    this.#stagedBytes += sizeOf(entry) - sizeOf(prevKv);
  }

  #checkSize(bytes: number): void {
    if (bytes <= this.#maxBytes) return;
    const message =
      `the cached keys need at least ${bytes} bytes, but maxBytes is ${this.#maxBytes}; ` +
      "raise it or use a longer prefix";
    throw new KvError("result-too-large", message);
  }
}

/** Copies a cached entry into new buffers. */
export function toKeyValue(entry: Cached): KeyValue {
  const key = Buffer.from(entry.key, "latin1");
  return { ...entry, key, value: Buffer.from(entry.value, "latin1") };
}

function toCached(kv: KeyValue): Cached {
  return { ...kv, key: toByteString(kv.key), value: toByteString(kv.value) };
}

function sizeOf(entry: Cached | undefined): number {
  return entry ? entry.key.length + entry.value.length + ENTRY_BYTES : 0;
}

/** Compares every field, because a replaced store can have other data at the same revision. */
function isSameEntry(a: Cached, b: Cached): boolean {
  return (
    a.value === b.value &&
    a.modRevision === b.modRevision &&
    a.createRevision === b.createRevision &&
    a.version === b.version &&
    a.lease === b.lease
  );
}
