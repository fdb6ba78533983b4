const SLAB_BYTES = 8 * 1_024;
/** Larger requests get a buffer of their own. */
const MAX_POOLED_BYTES = SLAB_BYTES / 8;

/**
 * Allocates small byte arrays from shared slabs, because a separate `ArrayBuffer` costs more than
 * encoding a message. Memory is never reused, and a slab is freed with its last array, so use one
 * pool for data with similar lifetimes.
 */
export class BufferPool {
  #slab = new ArrayBuffer(SLAB_BYTES);
  #used = 0;

  /** Returns `length` zeroed bytes. */
  allocate(length: number): Uint8Array {
    if (length > MAX_POOLED_BYTES) return new Uint8Array(length);
    if (this.#used + length > SLAB_BYTES) {
      this.#slab = new ArrayBuffer(SLAB_BYTES);
      this.#used = 0;
    }
    this.#used += length;
    return new Uint8Array(this.#slab, this.#used - length, length);
  }
}
