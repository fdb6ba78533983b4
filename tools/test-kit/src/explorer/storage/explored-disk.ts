import {
  type Entry,
  LOG_START,
  type LogStorage,
  type Persisted,
} from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import type { FileSystem, Random } from "@quorate/runtime";
import type { ExploredCore, ExploredMessage, ExploredWrite } from "../explored-algorithm.ts";

/** The dependencies of a real storage. `openWal` resolves to a `RecordLog`, in place of a `Wal`. */
export interface StoragePlace {
  readonly directory: string;
  readonly fileSystem: FileSystem;
  readonly random: Random;
  readonly openWal: (options: { readonly directory: string }) => Promise<never>;
  /** Replace options of the storage, such as `nodeId` and `voters`. */
  readonly overrides: object;
}

export type RealStorage = LogStorage<unknown, ExploredWrite, Persisted>;

/**
 * The specification of one node's storage: the state that it must recover after each record.
 * Schedules run on it because it is synchronous, and `auditStorage` holds the real storage to it.
 */
export abstract class ExploredDisk<Write extends ExploredWrite = ExploredWrite> {
  /** The newest snapshot. It can reach the disk before the writes that it covers. */
  snapshot: LogPosition = LOG_START;
  members: Uint8Array | undefined;
  /** The writes that have not completed, oldest first. */
  pending: Write[] = [];
  /** The remaining records of the oldest write, if it is partly stored. */
  #rest: Write[] | undefined;

  /** Applies a write, or one of its records. */
  abstract complete(write: Write): void;
  /** Returns the stored entry at `index`, if there is one. */
  abstract entryAt(index: number): Entry | undefined;
  /** Whether the disk has another entry at this index, or is missing a configuration. */
  abstract contradicts(index: number, applied: Entry): boolean;
  /** Whether everything that a message promises or acknowledges is stored. */
  abstract backs(message: ExploredMessage, to: string): boolean;
  /** Whether the disk has all of the core's persistent variables. */
  abstract mirrors(core: ExploredCore): boolean;
  abstract createStorage(place: StoragePlace): RealStorage;
  /** Names a part of the real storage's recovered state that is wrong, if there is one. */
  abstract mismatchIn(recovered: unknown): string | undefined;
  /** Divides the next write into its atomic records, in the order in which they must be stored. */
  protected abstract split(write: Write): Write[];
  protected abstract createCore(random: Random): ExploredCore;

  /** Options that the storage must reject for this disk, besides another node or other voters. */
  get incompatibleOptions(): object[] {
    return [];
  }

  get isPartlyWritten(): boolean {
    return this.#rest !== undefined && this.#rest.length > 0;
  }

  /** Whether the snapshot or an entry covers `index`. */
  holds(index: number): boolean {
    return index <= this.snapshot.index || this.entryAt(index) !== undefined;
  }

  /** Creates a core from the stored state. Pending writes are lost. */
  start(random: Random): ExploredCore {
    this.pending = [];
    this.#rest = undefined;
    return this.createCore(random);
  }

  /** Stores and returns the next record of the oldest write, if it has one. */
  storeRecord(): Write | undefined {
    if (this.pending.length === 0) return undefined;
    const record = (this.#rest ??= this.split(this.pending[0]!)).shift();
    if (record) this.complete(record);
    return record;
  }

  /** Stores and returns the rest of the oldest write, which is then no longer pending. */
  storeWrite(): Write[] {
    const write = this.pending.shift()!;
    const rest = this.#rest ?? [write];
    this.#rest = undefined;
    for (const each of rest) this.complete(each);
    return rest;
  }

  storeSnapshot(last: LogPosition, members: Uint8Array | undefined): void {
    if (last.index < this.snapshot.index) return;
    this.snapshot = last;
    this.members = members;
  }

  /** Called when the entries up to `base` may be deleted. */
  compact(_base: LogPosition): void {}
}
