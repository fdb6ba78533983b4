import type { BatchHeader } from "./batch-header.ts";
import { LogLayout } from "./log-layout.ts";
import type { SegmentHeader } from "./segment-header.ts";

/** The state at the end of the log, which the next batch or segment must continue. */
export class Chain {
  readonly layout: LogLayout;
  readonly isPacked: boolean;
  #logId: number;
  #batchNumber: number;
  #previousCrc: number;
  #isSealed = true;

  constructor(header: Omit<SegmentHeader, "number" | "seed">) {
    this.isPacked = header.isPacked;
    this.#logId = header.logId;
    this.layout = new LogLayout(header.retainFrom, header.nextIndex);
    this.#batchNumber = header.batchNumber;
    this.#previousCrc = header.previousCrc;
  }

  get logId(): number {
    return this.#logId;
  }

  /** Number of the last batch, or 0 if there is none. */
  get batchNumber(): number {
    return this.#batchNumber;
  }

  /** Header CRC of the last batch, or 0 if there is none. */
  get previousCrc(): number {
    return this.#previousCrc;
  }

  /**
   * Whether the log ends with a segment header, or with an empty batch that changes nothing. Either
   * proves that all earlier batches were durable, and losing it would lose no change.
   */
  get isSealed(): boolean {
    return this.#isSealed;
  }

  /** Extends the chain with the batch at `offset` in `segment`. */
  add(segment: number, offset: number, header: Omit<BatchHeader, "previousCrc" | "bodyCrc">): void {
    const { firstIndex, lastIndex } = this.layout;
    this.#isSealed =
      header.recordCount === 0 &&
      header.firstIndex === lastIndex + 1 &&
      header.retainFrom === firstIndex;
    this.layout.add(segment, offset, header);
    this.#batchNumber = header.number;
    this.#previousCrc = header.crc;
  }

  /** Builds the header of the next segment. */
  segmentHeader(number: number, seed: number): SegmentHeader {
    return {
      isPacked: this.isPacked,
      seed,
      number,
      logId: this.#logId,
      previousCrc: this.#previousCrc,
      batchNumber: this.#batchNumber,
      retainFrom: this.layout.firstIndex,
      nextIndex: this.layout.lastIndex + 1,
    };
  }

  /**
   * Extends the chain with a segment, or returns false if its header does not match. A matching
   * header proves that every earlier batch was durable.
   */
  continueWith(header: SegmentHeader): boolean {
    const { previousCrc, batchNumber, retainFrom, nextIndex } = this.segmentHeader(0, 0);
    const continues =
      header.isPacked === this.isPacked &&
      header.previousCrc === previousCrc &&
      header.batchNumber === batchNumber &&
      header.retainFrom === retainFrom &&
      header.nextIndex === nextIndex;
    if (continues) {
      this.#isSealed = true;
      this.#logId = header.logId;
    }
    return continues;
  }
}
