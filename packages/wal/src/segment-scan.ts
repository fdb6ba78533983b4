import assert from "node:assert/strict";
import type { File } from "@quorate/runtime";
import { readBatch } from "./batch-reader.ts";
import { Chain } from "./chain.ts";
import { END_MARKER_BYTES, isEndMarker, type SegmentEnd } from "./end-marker.ts";
import { FileWindow } from "./file-window.ts";
import { decodeSegmentHeader, SEGMENT_HEADER_BYTES, type SegmentHeader } from "./segment-header.ts";
import { segmentName } from "./segment-name.ts";
import { inspectTail } from "./torn-tail.ts";
import { damaged } from "./wal-error.ts";

/** Follows the checksum chain through the segments of a log, oldest first. Never writes. */
export class SegmentScan {
  #firstHeader: SegmentHeader | undefined;
  #chain: Chain | undefined;
  #segment = 0;
  #seed = 0;
  #position = 0;
  #lastBatchAt = 0;
  /** Offset of the first header or record in `#segment` that is not part of the chain. */
  #invalidAt = 0;
  /** Whether `#segment` ends with the marker which proves that a later segment was created. */
  #hasEndMarker = false;
  #checkedBytes = 0;
  readonly #unmarked: SegmentEnd[] = [];

  get firstHeader(): SegmentHeader {
    assert(this.#firstHeader, "no segment has been read");
    return this.#firstHeader;
  }

  get chain(): Chain {
    assert(this.#chain, "no segment has been read");
    return this.#chain;
  }

  /** The end of the chain in the most recently read segment. */
  get end(): SegmentEnd {
    return { segment: this.#segment, seed: this.#seed, position: this.#position };
  }

  /** Offset of the last batch in that segment, or `end.position` if it has none. */
  get lastBatchAt(): number {
    return this.#lastBatchAt;
  }

  /** The earlier segments that have no end marker. */
  get unmarked(): readonly SegmentEnd[] {
    return this.#unmarked;
  }

  get checkedBytes(): number {
    return this.#checkedBytes;
  }

  /**
   * Reads segment `number` for as long as its batches continue the chain.
   *
   * @throws {WalError} `damaged` if it does not start where the previous segment ended.
   */
  async read(file: File, number: number): Promise<void> {
    const window = new FileWindow(file, await file.size(), { reuse: true });
    const header = decodeSegmentHeader(await window.read(0, SEGMENT_HEADER_BYTES), number);
    if (this.#chain && !this.#chain.continueWith(header)) {
      const at = { segment: segmentName(this.#segment), offset: this.#invalidAt };
      throw damaged(at, `data is corrupt or missing: ${segmentName(number)} does not continue it`);
    }
    if (this.#chain && !this.#hasEndMarker) this.#unmarked.push(this.end);
    this.#firstHeader ??= header;
    this.#chain ??= new Chain(header);
    this.#segment = number;
    this.#seed = header.seed;
    this.#position = SEGMENT_HEADER_BYTES;
    this.#lastBatchAt = SEGMENT_HEADER_BYTES;
    this.#invalidAt = await this.#followChain(window, this.#chain, header);
    // The attempt to read another batch header has buffered these bytes, if they exist.
    this.#hasEndMarker = isEndMarker(window.peek(this.#position, END_MARKER_BYTES), this.#seed);
    this.#checkedBytes += this.#position;
  }

  /**
   * Measures the torn write at the end of the last segment.
   *
   * @throws {WalError} `damaged` if an end marker or a later batch proves that the log continued.
   */
  async tornBytes(file: File): Promise<number> {
    if (this.#hasEndMarker) {
      const at = { segment: segmentName(this.#segment + 1), offset: 0 };
      throw damaged(at, "the segment is missing, but the previous one records that it existed");
    }
    const expectedBatch = this.chain.batchNumber + 1;
    const tail = await inspectTail(file, this.#position, expectedBatch, this.#seed);
    if (tail.laterBatchAt === undefined) return tail.usedBytes;
    throw damaged(
      { segment: segmentName(this.#segment), offset: this.#invalidAt },
      `data is corrupt; it is not a torn write, because a later batch follows at byte ${tail.laterBatchAt}`,
    );
  }

  /** Resolves to the offset of the first header or record that is not part of the chain. */
  async #followChain(window: FileWindow, chain: Chain, header: SegmentHeader): Promise<number> {
    for (;;) {
      const expected = { number: chain.batchNumber + 1, previousCrc: chain.previousCrc };
      const batch = await readBatch(window, this.#position, header, expected);
      if ("invalidAt" in batch) return batch.invalidAt;
      chain.add(this.#segment, this.#position, batch.header);
      this.#lastBatchAt = this.#position;
      this.#position = batch.end;
    }
  }
}
