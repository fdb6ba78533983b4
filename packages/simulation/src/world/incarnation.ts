/**
 * One run of a node's process, from start to crash or stop. Every callback into the program passes
 * through `enter`, so a dead process receives nothing and a paused one receives it later.
 */
export class Incarnation {
  readonly #queued: (() => void)[] = [];
  #alive = true;
  #paused = false;

  get isAlive(): boolean {
    return this.#alive;
  }

  get isPaused(): boolean {
    return this.#paused;
  }

  /**
   * Runs `callback` now, queues it if the process is paused, or drops it if the process is dead.
   */
  enter(callback: () => void): void {
    if (!this.#alive) return;
    if (this.#paused) this.#queued.push(callback);
    else callback();
  }

  end(): void {
    this.#alive = false;
    this.#queued.length = 0;
  }

  pause(): void {
    this.#paused = true;
  }

  /** Returns the queued callbacks in order. The caller must `enter` each as a separate event. */
  resume(): readonly (() => void)[] {
    this.#paused = false;
    return this.#queued.splice(0);
  }
}
