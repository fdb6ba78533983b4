import { type PagedMemory, reserveMemory } from "./web-assembly.ts";

const PAGE_BYTES = 65_536;
/** One page less than 4 GiB, so that the end of the memory is also a 32-bit address. */
const MAX_PAGES = 65_535;

/**
 * A worker's one large block of memory, which its tasks use in sequence. It is not cleared
 * between tasks.
 */
export class TaskMemory {
  #memory: PagedMemory | undefined;

  /** Returns at least `bytes`, up to a limit of 4 GiB. Valid until the next call. */
  take(bytes: number): PagedMemory {
    const pages = Math.min(MAX_PAGES, Math.ceil(bytes / PAGE_BYTES));
    if (!this.#memory || this.#memory.buffer.byteLength < pages * PAGE_BYTES) {
      this.#memory = reserveMemory(pages);
    }
    return this.#memory;
  }
}

/** The division of a task's memory, in bytes. The remainder is for buffers and vectors. */
export interface MemoryShares {
  /** For the combine table, the sort buffer, or the blocks of the runs being merged. */
  readonly pairs: number;
  /** The unit in which runs are written and read, unless a single pair is larger. */
  readonly block: number;
  /** The maximum size of a pair. It guarantees that two runs can be merged. */
  readonly pair: number;
}

const MIN_TASK_BYTES = 16 * 1_024;

const MAX_BLOCK_BYTES = 256 * 1_024;
/** The most that the vectors of a thread, its scanner and their strings take. */
const VECTOR_BYTES = 6 * 2 ** 20;

export function memoryShares(memoryBytes: number): MemoryShares {
  const memory = Math.max(MIN_TASK_BYTES, memoryBytes);
  // A small task gives up less, so that two of its largest pairs still fit.
  const vectors = Math.min(VECTOR_BYTES, Math.max(0, (memory - VECTOR_BYTES) / 3));
  return {
    pairs: 8 * Math.floor((memory * 0.75 - vectors) / 8),
    block: Math.min(MAX_BLOCK_BYTES, Math.floor(memory / 64)),
    pair: Math.floor(memory / 8),
  };
}
