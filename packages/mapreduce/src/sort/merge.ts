import type { Disk } from "../disk/disk.ts";
import { MERGE_CODE } from "./merge-code.ts";
import { BLOCK_HEADER_BYTES, type Segment } from "./run-format.ts";
import { RunReader } from "./run-reader.ts";
import { instantiate, type PagedMemory } from "./web-assembly.ts";

/** The exports of `../../assembly/program/merge.ts`. */
interface MergeProgram {
  begin(runs: number): void;
  setBlock(run: number, start: number, end: number): void;
  merge(positions: number, limit: number): number;
  readonly exhaustedRun: { readonly value: number };
  readonly corruptRun: { readonly value: number };
}

/** Size of one run's cursor. Must match `assembly/program/merge.ts`. */
const CURSOR_BYTES = 32;
/** The program describes each merged pair as key start, key end, value end and `repeatsKey`. */
const POSITION_WORDS = 4;
/** The maximum number of pairs that one call of the program merges. */
const BATCH_PAIRS = 512;
const POSITIONS_BYTES = 4 * POSITION_WORDS * BATCH_PAIRS;
/** The program may read this far past the last block. */
const OVERRUN_BYTES = 16;

/**
 * A cursor over the merged pairs of sorted segments. Pairs with equal keys come in the order of
 * their segments. The public fields describe the current pair until the next `advance`.
 */
export class Merge {
  readonly bytes: Uint8Array;
  keyStart = 0;
  keyEnd = 0;
  valueEnd = 0;
  /** Whether the pair is the first of a batch. The previous pair may have been overwritten. */
  startsBatch = false;
  /** Whether the key equals that of the previous pair. Always false if `startsBatch`. */
  repeatsKey = false;
  readonly #program: MergeProgram;
  readonly #runs: { readonly reader: RunReader; readonly address: number }[] = [];
  readonly #positions: Uint32Array;
  /** The pairs of the current batch that `advance` has yet to visit, as a range of `#positions`. */
  #at = 0;
  #end = 0;

  /** The memory that a merge of these segments needs. */
  static memoryBytes(segments: readonly Segment[]): number {
    const overhead = CURSOR_BYTES + BLOCK_HEADER_BYTES;
    const blocks = segments.reduce((total, { blockBytes }) => total + blockBytes + overhead, 0);
    return POSITIONS_BYTES + blocks + OVERRUN_BYTES;
  }

  /** @param memory At least `Merge.memoryBytes(segments)`. Its contents are overwritten. */
  constructor(segments: readonly Segment[], disk: Disk, memory: PagedMemory) {
    const cursorsEnd = CURSOR_BYTES * segments.length;
    this.bytes = new Uint8Array(memory.buffer);
    this.#positions = new Uint32Array(memory.buffer, cursorsEnd, POSITIONS_BYTES / 4);
    this.#program = instantiate(MERGE_CODE, memory, {}) as MergeProgram;
    this.#program.begin(segments.length);
    let address = cursorsEnd + POSITIONS_BYTES;
    try {
      for (const [run, segment] of segments.entries()) {
        const length = segment.blockBytes + BLOCK_HEADER_BYTES;
        const reader = new RunReader(disk, segment, new Uint8Array(memory.buffer, address, length));
        this.#runs.push({ reader, address });
        this.#readBlock(run);
        address += length;
      }
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Moves to the next pair. Returns false after the last one. */
  advance(): boolean {
    this.startsBatch = this.#at === this.#end;
    if (this.startsBatch && !this.#nextBatch()) return false;
    const positions = this.#positions;
    const at = this.#at;
    this.keyStart = positions[at]!;
    this.keyEnd = positions[at + 1]!;
    this.valueEnd = positions[at + 2]!;
    this.repeatsKey = positions[at + 3] === 1;
    this.#at = at + POSITION_WORDS;
    return true;
  }

  close(): void {
    for (const { reader } of this.#runs) reader.close();
  }

  #nextBatch(): boolean {
    if (this.#runs.length === 0) return false;
    const program = this.#program;
    if (program.exhaustedRun.value >= 0) this.#readBlock(program.exhaustedRun.value);
    const count = program.merge(this.#positions.byteOffset, BATCH_PAIRS);
    if (program.corruptRun.value >= 0) throw this.#runs[program.corruptRun.value]!.reader.corrupt();
    this.#at = 0;
    this.#end = POSITION_WORDS * count;
    return count > 0;
  }

  #readBlock(run: number): void {
    const { reader, address } = this.#runs[run]!;
    this.#program.setBlock(run, address, address + reader.nextBlock());
  }
}
