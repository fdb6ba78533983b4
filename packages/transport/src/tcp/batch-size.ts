/** A batch has at most this many times the frames of an earlier one. */
const GROWTH = 4;
/** A size expires if no batch has needed it for this long. The time within batches does not count. */
const EXPIRY_MS = 300;
/** If every batch takes this long, the size is kept, because learning it again would be slow. */
const COSTLY_MS = 5;

/**
 * Decides how many frames are handled before their microtasks run, and their time becomes known.
 * Small batches limit a surprise, and large ones suit consumers that batch their work by microtask.
 */
export class BatchSize {
  #frames = 1;
  #neededAtMs = -Infinity;
  /** The time of the last batch of size 1, which may be a cost that all frames of a batch share. */
  #singleMs = 0;
  #isCostlyToLearn = false;

  next(nowMs: number): number {
    if (nowMs - this.#neededAtMs >= EXPIRY_MS && !this.#isCostlyToLearn) this.#frames = 1;
    return this.#frames;
  }

  /** Adapts to a batch, so that the next one takes about `targetMs` at most. */
  measured(frames: number, elapsedMs: number, targetMs: number, nowMs: number): void {
    if (frames === 0) return;
    if (this.#frames === 1) this.#singleMs = elapsedMs;
    if (GROWTH * frames >= this.#frames) this.#neededAtMs = nowMs;
    else this.#neededAtMs += elapsedMs;
    this.#isCostlyToLearn = this.#singleMs >= COSTLY_MS && 2 * elapsedMs >= this.#singleMs;
    const limitMs = Math.max(targetMs, 2 * this.#singleMs);
    const fitting = Math.max(1, Math.floor((frames * limitMs) / elapsedMs));
    // The single frame was quicker than these, so it has not shown what they share.
    if (2 * elapsedMs > limitMs && elapsedMs > 2 * frames * this.#singleMs) this.#frames = 1;
    else if (elapsedMs > limitMs) this.#frames = fitting;
    else this.#frames = Math.max(this.#frames, Math.min(fitting, GROWTH * frames));
  }
}
