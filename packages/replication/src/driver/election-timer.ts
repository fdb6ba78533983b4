/**
 * How long a follower has heard of no leader, and when that is too long.
 *
 * @internal
 */
export class ElectionTimer {
  readonly #electionTimeoutMs: number;
  #timeoutMs: number;
  #elapsedMs = 0;

  /** `timeoutMs`: the election timeout, and a random part. */
  constructor(electionTimeoutMs: number, timeoutMs: number) {
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#timeoutMs = timeoutMs;
  }

  /** Less than an election timeout has passed: nobody has cause to take the leader's place. */
  get isFresh(): boolean {
    return this.#elapsedMs < this.#electionTimeoutMs;
  }

  get isOver(): boolean {
    return this.#elapsedMs >= this.#timeoutMs;
  }

  /** The leader was heard of. */
  heard(): void {
    this.#elapsedMs = 0;
  }

  /** Begins anew, with another random part. */
  reset(timeoutMs: number): void {
    this.#elapsedMs = 0;
    this.#timeoutMs = timeoutMs;
  }

  /** While a node restores its state, some of the random part stays: those ready at once must not ask at once. */
  tick(elapsedMs: number, isRestoring: boolean): void {
    this.#elapsedMs += elapsedMs;
    if (!isRestoring) return;
    const readyMs = 0.75 * this.#timeoutMs + 0.25 * this.#electionTimeoutMs;
    this.#elapsedMs = Math.min(this.#elapsedMs, readyMs);
  }
}
