import { FIRST_MARK, formatMark, markIn, partsOf } from "../entries/position.ts";
import {
  bytesOfRecord,
  type HistoryRecord,
  type IsBeyond,
  type Replacement,
  type Segment,
  sliceOf,
} from "../history/record.ts";
import type { Effect, Replica } from "../replica/replica.ts";

/** Writes the records to a shelf. */
export interface RecordConsumer {
  /** The mark up to which it no longer needs them, or undefined if it needs none. */
  readonly written: string | undefined;
  /** Called after each record, while the replica has the state at its mark. */
  added(record: HistoryRecord): void;
  /** Called when the next record will not follow the last. */
  restarted(): void;
}

/** `min` stay for readers. Up to `max` stay until they are written. */
const KEPT_BYTES = { min: 4 * 1024 * 1024, max: 64 * 1024 * 1024 };
/** Small entries are copied into shared buffers of this size. */
const SLAB_BYTES = 64 * 1024;

/** The last records of a replica, in memory. None is missing between `start` and `head`. */
export class RecentRecords {
  /** The size of all records that were ever added. */
  addedBytes = 0;
  readonly consumers: Set<RecordConsumer> = new Set();
  readonly #replica: Replica;
  #start: string;
  #records: HistoryRecord[] = [];
  #bytes = 0;
  #trimAtBytes = 2 * KEPT_BYTES.min;
  #slab = new Uint8Array(0);
  #slabEnd = 0;

  constructor(replica: Replica) {
    this.#replica = replica;
    this.#start = replica.mark;
    replica.observe({
      // Until the node has started, only the log can keep the entries.
      postponesSnapshot: () => this.consumers.size === 0,
      recorded: (effect) => this.#record(effect),
      replaced: (transferId) => transferId === undefined && this.#restart(replica.mark),
    });
  }

  get start(): string {
    return this.#start;
  }

  get head(): string {
    return this.#records.at(-1)?.mark ?? this.#start;
  }

  /** Returns undefined if records beyond the cursor precede `start`. */
  beyond(isBeyond: IsBeyond, maxBytes: number): Segment | undefined {
    if (isBeyond(this.#start)) return undefined;
    return sliceOf({ from: this.#start, records: this.#records }, isBeyond, maxBytes);
  }

  has(mark: string): boolean {
    return this.beyond((each) => each > mark, 0)?.from === mark;
  }

  #record(effect: Effect | undefined): void {
    const { mark, version, isConverted } = this.#replica;
    // A log of calls has no writes, and a round that overflowed has restarted the records.
    if (version === 0 || !isConverted || mark <= this.head) return this.#restart(mark);
    if (!effect) return this.#add({ mark });
    if ("entry" in effect)
      return this.#add({ mark, entry: this.#copy(effect.entry), fired: effect.fired });
    const { install, previousVersion, wasConverted } = effect;
    const { isRestored, restoredTo: to } = install;
    if (isRestored || previousVersion === 0 || !wasConverted)
      this.#restart(to ? markIn(to) : formatMark({ ...partsOf(mark), index: 0 }));
    let kind: Replacement["kind"] | undefined;
    if (isRestored || to) kind = "restored";
    else if (version !== previousVersion) kind = previousVersion === 0 ? "created" : "migrated";
    this.#add({ mark, replacement: kind && { kind, version, to } });
  }

  #restart(mark: string): void {
    this.#start = mark;
    this.#records = [];
    this.#bytes = 0;
    for (const consumer of this.consumers) consumer.restarted();
  }

  #add(record: HistoryRecord): void {
    const bytes = bytesOfRecord(record);
    this.#records.push(record);
    this.#bytes += bytes;
    this.addedBytes += bytes;
    if (this.#bytes > this.#trimAtBytes) this.#trim();
    for (const consumer of this.consumers) consumer.added(record);
  }

  #trim(): void {
    const [needed = FIRST_MARK] = [...this.consumers]
      .flatMap(({ written }) => written ?? [])
      .sort();
    let dropped = 0;
    for (const record of this.#records) {
      const isNeeded = record.mark > needed;
      if (this.#bytes - bytesOfRecord(record) < KEPT_BYTES[isNeeded ? "max" : "min"]) break;
      this.#bytes -= bytesOfRecord(record);
      dropped++;
    }
    this.#start = this.#records.splice(0, dropped).at(-1)?.mark ?? this.#start;
    this.#trimAtBytes = this.#bytes + KEPT_BYTES.min;
  }

  /** The log reuses its buffers, and a buffer for each small entry would cost more than its call. */
  #copy(entry: Uint8Array): Uint8Array {
    if (entry.length > SLAB_BYTES / 4) return new Uint8Array(entry);
    if (this.#slabEnd + entry.length > this.#slab.length) {
      this.#slab = new Uint8Array(SLAB_BYTES);
      this.#slabEnd = 0;
    }
    this.#slab.set(entry, this.#slabEnd);
    return this.#slab.subarray(this.#slabEnd, (this.#slabEnd += entry.length));
  }
}
