/**
 * Measures the time since a peer's last message. A large frame delays the messages behind it, so
 * the time in which one is arriving is excused.
 */
export class Silence {
  /** The silence that is not excused. Its owner advances it. */
  ms = 0;
  /** The time since the last message that `excuse` has taken off `ms`. */
  #excusedMs = 0;
  readonly #timeoutMs: number;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Records a message from the peer. */
  end(): void {
    this.ms = 0;
    this.#excusedMs = 0;
  }

  /**
   * Excuses the silence so far, if the frame that has been arriving for `forMs` started within the
   * timeout of the last message. Returns whether it did.
   */
  excuse(forMs: number): boolean {
    const silentMs = this.#excusedMs + this.ms;
    if (silentMs - forMs >= this.#timeoutMs) return false;
    this.#excusedMs = silentMs;
    this.ms = 0;
    return true;
  }
}
