/** An encoded record, as it is sent to clients. */
export interface Frame {
  readonly bytes: Uint8Array;
  readonly isText: boolean;
}

/**
 * Retains the most recent frames by sequence number, and evicts the oldest beyond `maxBytes`.
 *
 * A large addition raises the limit to twice its size, so it always fits. Each later addition
 * lowers the limit by half of `maxBytes`, so a client that reads that much each time loses nothing.
 */
export class ReplayRing {
  readonly #maxBytes: number;
  /** The current limit, at least `maxBytes`. */
  #limitBytes: number;
  readonly #frames = new Map<number, Frame>();
  #bytes = 0;
  /** Sequence number of the oldest frame. */
  #first = 0;
  /** Sequence number of the next frame. */
  #next = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
    this.#limitBytes = maxBytes;
  }

  get first(): number {
    return this.#first;
  }

  get next(): number {
    return this.#next;
  }

  /** Evicts all frames, and sets the sequence number of the next one. */
  reset(next: number): void {
    this.#frames.clear();
    this.#bytes = 0;
    this.#first = next;
    this.#next = next;
  }

  /** Adds the frames of one checkpoint. */
  add(frames: readonly Frame[]): void {
    let added = 0;
    for (const frame of frames) {
      this.#frames.set(this.#next++, frame);
      added += frame.bytes.byteLength;
    }
    this.#bytes += added;
    this.#limitBytes = Math.max(this.#maxBytes, 2 * added, this.#limitBytes - this.#maxBytes / 2);
    while (this.#bytes > this.#limitBytes) {
      this.#bytes -= this.#frames.get(this.#first)?.bytes.byteLength ?? 0;
      this.#frames.delete(this.#first++);
    }
  }

  /** Returns `undefined` if the frame was evicted or has not been added yet. */
  get(number: number): Frame | undefined {
    return this.#frames.get(number);
  }
}
