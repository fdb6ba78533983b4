import type { Clock, FileSystem, Random } from "@quorate/runtime";
import { timeOrderedId } from "@quorate/runtime/internal";
import { openWal, type Wal } from "@quorate/wal";
import { encode } from "./codec.ts";
import { fillPage, PAGE_BYTES } from "./core/page.ts";
import type { RecentWrite } from "./core/recent-writes.ts";
import { Replica } from "./core/replica.ts";
import type { Change } from "./core/versions.ts";
import { packChanges } from "./encoded-changes.ts";
import { replay, type Replayed } from "./replay.ts";

const MIB = 2 ** 20;
/** Estimated size of a value in the log, in addition to its own bytes. */
const VALUE_OVERHEAD_BYTES = 120;
/** Writers wait while this many bytes are queued for the disk. */
const MAX_QUEUED_BYTES = 32 * MIB;

/** Sizes in bytes. Only tests and the simulator change them. */
export interface Sizes {
  readonly pageBytes: number;
  /** A smaller log is never compacted. */
  readonly minCompactionBytes: number;
  /** A larger record is split into fragments. */
  readonly fragmentBytes: number;
  /** Size of one log file. */
  readonly segmentBytes: number;
}

export const DEFAULT_SIZES: Sizes = {
  pageBytes: PAGE_BYTES,
  minCompactionBytes: 16 * MIB,
  fragmentBytes: 32 * MIB,
  segmentBytes: 64 * MIB,
};

interface Dependencies {
  readonly clock: Clock;
  readonly fileSystem: FileSystem;
  readonly random: Random;
  readonly sizes: Sizes;
}

/**
 * A replica and its log; `replay.ts` describes the records. Every change is appended in the same
 * turn in which it is applied, so any prefix of the log is a state that the replica had.
 */
export class StoredReplica {
  readonly replica: Replica;
  /** Called once, when a disk write fails. */
  onFailure: (error: Error) => void = () => {};
  readonly #wal: Wal;
  readonly #sizes: Sizes;
  #isRecovering: boolean;
  #clusterId: number | undefined;
  #logBytes: number;
  #queuedBytes = 0;
  #lastAppend: Promise<unknown> = Promise.resolve();
  /** Bytes written by the running compaction, or by the last one. */
  #snapshotBytes = 0;
  /** While a compaction writes pages: the size of the log when it started. */
  #compactionStart: number | undefined;
  #compacting: Promise<void> | undefined;
  #isClosed = false;

  private constructor(
    replica: Replica,
    wal: Wal,
    sizes: Sizes,
    { logBytes, isRecovering, clusterId }: Replayed,
  ) {
    this.replica = replica;
    this.#wal = wal;
    this.#sizes = sizes;
    this.#logBytes = logBytes;
    this.#isRecovering = isRecovering;
    this.#clusterId = clusterId;
  }

  /** Each start gets a random actor, so a lost or restored disk never causes a dot to be reused. */
  static async open(
    directory: string,
    { clock, fileSystem, random, sizes }: Dependencies,
  ): Promise<StoredReplica> {
    const { segmentBytes } = sizes;
    // The replica changes before the append, so the log must not reject one. See `whenWritable`.
    const options = { directory, segmentBytes, maxQueuedBytes: Number.MAX_SAFE_INTEGER };
    const wal = await openWal(options, { fileSystem, random });
    try {
      const replica = new Replica(timeOrderedId().slice(-12));
      const replayed = await replay(wal, replica, directory, clock);
      const stored = new StoredReplica(replica, wal, sizes, replayed);
      if (replayed.logBytes === 0) await stored.saveClock();
      return stored;
    } catch (error) {
      await wal.close().catch(() => {});
      throw error;
    }
  }

  /** Whether the node started with an empty disk and has not caught up yet. */
  get isRecovering(): boolean {
    return this.#isRecovering;
  }

  get clusterId(): number | undefined {
    return this.#clusterId;
  }

  /** Resolves when the running compaction, if any, has finished. */
  get compaction(): Promise<void> {
    return this.#compacting ?? Promise.resolve();
  }

  /** Calls `write` when the disk has capacity. Writers may not outrun a compaction either. */
  async whenWritable<T>(write: () => Promise<T>): Promise<T> {
    while (this.#queuedBytes > MAX_QUEUED_BYTES || this.#isOutrunningCompaction) {
      await this.#lastAppend;
    }
    return write();
  }

  /** Merges changes, each for a different key. Resolves when the result is on disk. */
  apply(changes: readonly Change[]): Promise<void> {
    this.replica.apply(changes);
    return this.save(changes.map(({ key, dots }) => this.replica.toLogged(key, dots)));
  }

  /** Persists results of `Replica.toLogged`. */
  async save(entries: readonly Change[]): Promise<void> {
    if (entries.length === 0) return;
    const written = this.#append(encode({ entries: packChanges(entries) }));
    this.#compactIfDue();
    await written;
  }

  async saveClock(): Promise<void> {
    await this.#append(this.#clockRecord());
  }

  saveClusterId(id: number): Promise<void> {
    this.#clusterId = id;
    return this.saveClock();
  }

  finishRecovery(): Promise<void> {
    this.#isRecovering = false;
    return this.saveClock();
  }

  /** Resolves when everything that the replica holds now is on disk. */
  async flush(): Promise<void> {
    await this.#lastAppend;
  }

  /** Finishes pending writes. A running compaction is abandoned, which loses nothing. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#compacting;
    await this.#wal.close();
  }

  /** Whether writes grow the log more than twice as fast as the snapshot, beyond an allowance. */
  get #isOutrunningCompaction(): boolean {
    if (this.#compactionStart === undefined) return false;
    const growth = this.#logBytes - this.#compactionStart;
    return growth > this.#sizes.minCompactionBytes + 2 * this.#snapshotBytes;
  }

  #compactIfDue(): void {
    const { bytes, valueCount } = this.replica;
    const liveBytes = Math.max(bytes + VALUE_OVERHEAD_BYTES * valueCount, this.#snapshotBytes);
    if (this.#logBytes < Math.max(this.#sizes.minCompactionBytes, 2 * liveBytes)) return;
    this.#compacting ??= this.#compact()
      .catch((error: Error) => this.#fail(error))
      .finally(() => (this.#compacting = undefined));
  }

  /** Appends the whole state again, one page at a time while writes continue. */
  async #compact(): Promise<void> {
    const firstIndex = this.#wal.lastIndex + 1;
    const obsoleteBytes = this.#logBytes;
    let lastIndex = Infinity;
    this.#compactionStart = obsoleteBytes;
    this.#snapshotBytes = 0;
    try {
      for (const record of this.#snapshot()) {
        if (this.#isClosed) return;
        this.#snapshotBytes += record.length;
        lastIndex = await this.#append(record);
      }
    } finally {
      this.#compactionStart = undefined;
    }
    // Evidence for dropping the old records: the whole snapshot, to its last record, is durable.
    if (this.#wal.durableIndex < lastIndex) {
      throw new Error("invariant violated: the snapshot is not durable");
    }
    await this.#wal.dropBefore(firstIndex);
    this.#logBytes -= obsoleteBytes;
  }

  /** Each record holds the state at the moment it is generated, so append it in the same turn. */
  *#snapshot(): Generator<Uint8Array> {
    const maxBytes = this.#sizes.pageBytes;
    yield this.#clockRecord();
    let recent: RecentWrite[] = [];
    let bytes = 0;
    for (const write of this.replica.recentWrites()) {
      recent.push(write);
      bytes += write[0].length + 2 * VALUE_OVERHEAD_BYTES;
      if (bytes < maxBytes) continue;
      yield encode({ recent });
      recent = [];
      bytes = 0;
    }
    yield encode({ recent });
    for (let after: string | undefined; ;) {
      const { changes, isLast } = fillPage(this.replica.scanLogged(after), { maxBytes });
      yield encode({ entries: packChanges(changes) });
      if (isLast) break;
      after = changes.at(-1)?.key;
    }
    // Writes may have left the index of recent writes before their page was written. The current
    // clock state marks them as `forgotten`, so a peer that misses them gets a full copy.
    yield this.#clockRecord();
  }

  #clockRecord(): Uint8Array {
    const { clockState: clock } = this.replica;
    return encode({ clock, recovering: this.#isRecovering, clusterId: this.#clusterId });
  }

  #append(record: Uint8Array): Promise<number> {
    const { length } = record;
    this.#logBytes += length;
    this.#queuedBytes += length;
    const written = this.#wal.append(toFragments(record, this.#sizes.fragmentBytes));
    written.then(
      () => (this.#queuedBytes -= length),
      (error: Error) => this.#fail(error),
    );
    this.#lastAppend = written;
    return written;
  }

  #fail(error: Error): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.onFailure(error);
  }
}

function toFragments(record: Uint8Array, maxBytes: number): readonly Uint8Array[] {
  const count = Math.ceil(record.length / maxBytes);
  if (count === 1) return [record];
  return Array.from({ length: count }, (_, index) => {
    const fragment = record.subarray(index * maxBytes, (index + 1) * maxBytes);
    return encode({ fragment, index, count });
  });
}
