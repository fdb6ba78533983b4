import type { KeyHash } from "./key-hash.ts";
import type { KeyPage } from "./register-storage.ts";

/** The lowest cursor of a snapshot. A coordinator starts at 0, which must belong to none. */
const FIRST_SNAPSHOT_CURSOR: number = 2 ** 52;
/** Each incarnation has its own range of cursors, so that none is valid after a restart. */
const CURSORS_PER_INCARNATION = 2 ** 38;
/** Maximum number of snapshots. The least recently used one is evicted, and its scan restarts. */
const MAX_SNAPSHOTS = 8;
const MAX_CONCURRENT_READS = 32;

/** A key, and the size of its current record. */
export interface SizedKey {
  readonly key: string;
  readonly bytes: number;
}

/** The storage's services that a scan uses. */
export interface KeyScanParts {
  readonly incarnation: number;
  /** Same as `PlaceIndex.hashes`. */
  readonly hashes: () => Uint32Array;
  /** Reads the key that has this hash. Resolves to undefined if it was removed. */
  readonly keyOf: (hash: KeyHash) => Promise<SizedKey | undefined>;
}

interface Snapshot {
  /** The cursor of the first key. */
  readonly start: number;
  /** The cursor after the last key. */
  readonly end: number;
  readonly hashes: Uint32Array;
}

/**
 * Lists keys in pages. A scan walks a snapshot of the index's hashes, at 8 bytes per key. Writes
 * and cleaning move records but not hashes, so they can neither prolong a scan nor hide a key.
 */
export class KeyScans {
  readonly #parts: KeyScanParts;
  /** Most recently used first. A finished scan stays, because its last page may be retried. */
  #snapshots: readonly Snapshot[] = [];
  #nextStart: number;

  constructor(parts: KeyScanParts) {
    this.#parts = parts;
    const range = parts.incarnation % (FIRST_SNAPSHOT_CURSOR / CURSORS_PER_INCARNATION);
    this.#nextStart = FIRST_SNAPSHOT_CURSOR + range * CURSORS_PER_INCARNATION;
  }

  /** Returns the page at `cursor`. An unknown cursor starts a new scan. */
  page(cursor: number, maxBytes: number): Promise<KeyPage> {
    const known = this.#snapshots.find(({ start, end }) => start <= cursor && cursor < end);
    const snapshot = known ?? this.#takeSnapshot();
    const others = this.#snapshots.filter((each) => each !== snapshot);
    this.#snapshots = [snapshot, ...others].slice(0, MAX_SNAPSHOTS);
    return this.#read(snapshot, known ? cursor : snapshot.start, maxBytes);
  }

  /** Releases all snapshots. */
  clear(): void {
    this.#snapshots = [];
  }

  #takeSnapshot(): Snapshot {
    const hashes = this.#parts.hashes();
    const start = this.#nextStart;
    this.#nextStart += hashes.length / 2;
    return { start, end: this.#nextStart, hashes };
  }

  async #read({ start, end, hashes }: Snapshot, from: number, maxBytes: number): Promise<KeyPage> {
    const keys: string[] = [];
    let bytes = 0;
    for (let next = from; next < end;) {
      // Read as many records as are likely to fit, judging by their average size so far.
      const fitting = bytes > 0 ? Math.floor(((maxBytes - bytes) * keys.length) / bytes) : 1;
      if (fitting < 1) return { keys, next };
      const length = Math.min(fitting, MAX_CONCURRENT_READS, end - next);
      const rest = hashes.subarray(2 * (next - start));
      const reads = Array.from({ length }, (_, at) =>
        this.#parts.keyOf({ high: rest[2 * at]!, low: rest[2 * at + 1]! }),
      );
      for (const found of await Promise.all(reads)) {
        bytes += found?.bytes ?? 0;
        if (bytes > maxBytes && keys.length > 0) return { keys, next };
        if (found) keys.push(found.key);
        next++;
      }
    }
    return { keys, next: undefined };
  }
}
