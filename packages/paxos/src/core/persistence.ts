import { Durability, DurableWrite, type Persisted } from "@quorate/replication/internal";

/** A batch of records that a core needs persisted. */
export class Write<R> extends DurableWrite {
  /** In recording order. A later record may supersede an earlier one. */
  readonly records: readonly R[];

  constructor(sequence: number, records: readonly R[]) {
    super(sequence);
    this.records = records;
  }
}

/** Collects records `R` for the disk, and holds messages `P` until those records are durable. */
export class Persistence<R, P> extends Durability<P> {
  #unwritten: R[] = [];
  #changedFrom = Number.POSITIVE_INFINITY;
  #recordedBytes = 0;
  #durableBytes = 0;
  /** For each write in flight, the value of `#recordedBytes` when the write was taken. */
  #recordedByWrites: number[] = [];

  /** Size of the records that are not durable yet, as passed to `record`. */
  get pendingBytes(): number {
    return this.#recordedBytes - this.#durableBytes;
  }

  protected override get hasChanged(): boolean {
    return this.#unwritten.length > 0;
  }

  protected override get changedFrom(): number {
    return this.#changedFrom;
  }

  /**
   * Adds a record to the next write and returns that write's sequence number.
   *
   * @param from The first log position that the record changes, if it belongs to a log.
   */
  record(record: R, bytes: number = 0, from: number = Number.POSITIVE_INFINITY): number {
    this.#unwritten.push(record);
    this.#recordedBytes += bytes;
    this.#changedFrom = Math.min(this.#changedFrom, from);
    return this.nextSequence;
  }

  /** Takes the records added since the last write. Returns undefined if there are none. */
  takeWrite(): Write<R> | undefined {
    if (!this.hasChanged) return undefined;
    const write = new Write(this.issue(), this.#unwritten);
    this.#unwritten = [];
    this.#changedFrom = Number.POSITIVE_INFINITY;
    this.#recordedByWrites.push(this.#recordedBytes);
    return write;
  }

  override persisted(next: Persisted): void {
    const completed = next.sequence - this.proof.sequence;
    super.persisted(next);
    this.#durableBytes = this.#recordedByWrites.splice(0, completed).at(-1)!;
  }
}
