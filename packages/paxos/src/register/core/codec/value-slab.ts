const SLAB_BYTES = 8_192;
/** Values of at least this size get their own buffer. */
const LARGE_BYTES = 2_048;

/**
 * Copies small values into shared 8 KiB slabs, because allocating a buffer for each would cost more
 * than the rest of handling a message. A long-lived value keeps its whole slab alive.
 */
export class ValueSlab {
  #slab = new Uint8Array(SLAB_BYTES);
  #used = 0;

  copy(value: Uint8Array): Uint8Array {
    const { length } = value;
    if (length >= LARGE_BYTES) return new Uint8Array(value);
    if (this.#used + length > SLAB_BYTES) {
      this.#slab = new Uint8Array(SLAB_BYTES);
      this.#used = 0;
    }
    const copy = this.#slab.subarray(this.#used, this.#used + length);
    copy.set(value);
    this.#used += length;
    return copy;
  }
}
