/** A batch has at most this many times the frames of an earlier one. */
const GROWTH = 4;
/** A size expires if no batch has needed it for this long. The time within batches does not count. */
const EXPIRY_MS = 300;
/** If every batch takes this long, the size is kept, because learning it again would be slow. */
const COSTLY_MS = 5;

/**
 * Decides how many received frames are handled in one batch. The microtasks of their listeners run
 * after the batch, so only then is its duration known. A small batch limits how long unexpectedly
 * slow listeners block the event loop. A large one suits consumers that combine the work of all
 * frames before a microtask, and so pay a fixed cost per batch.
 */
export class BatchSize {
  /** The current size: the most frames that the next batch may have. */
  #frames = 1;
  /** When a batch last filled 1/`GROWTH` of the size, plus the time spent in batches since. */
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
    // One frame may already exceed the target. If that cost is per batch, smaller ones save
    // nothing.
    const limitMs = Math.max(targetMs, 2 * this.#singleMs);
    const fitting = Math.max(1, Math.floor((frames * limitMs) / elapsedMs));
    // These frames were slow, and each took over twice as long as the single frame. `#singleMs` is
    // therefore outdated, and a batch of size 1 measures it again.
    if (2 * elapsedMs > limitMs && elapsedMs > 2 * frames * this.#singleMs) this.#frames = 1;
    else if (elapsedMs > limitMs) this.#frames = fitting;
    else this.#frames = Math.max(this.#frames, Math.min(fitting, GROWTH * frames));
  }
}
