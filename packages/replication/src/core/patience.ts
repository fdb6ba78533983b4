/** The range of the allowance, which is the largest tolerated debt, in election timeouts. */
const MIN_ALLOWANCE_TIMEOUTS = 30;
const MAX_ALLOWANCE_TIMEOUTS = 7_680;
const BACK_OFF_FACTOR = 16;
/** The back-off ends after this many election timeouts without a long frame. */
const BACK_OFF_TIMEOUTS = 1_000;
/**
 * Debt that is forgiven per millisecond between long frames. It is well below 1, because a
 * forwarded call leaves each direction of a link idle for half the time, which would otherwise
 * cancel the debt.
 */
const DRAIN_RATE = 0.1;

/**
 * Limits the total time for which a frame that is still arriving counts as contact with its sender,
 * so that a majority with better links replaces a slow leader. A frame is long if it takes at least
 * an election timeout. A peer's debt is the time that its long frames have taken, and drains slowly
 * in between. While it exceeds the allowance, the peer's arriving frames do not count.
 *
 * If all links are slow, a new leader is no better. Each term in which a debt exceeded the
 * allowance therefore multiplies the allowance of the next.
 */
export class Patience {
  readonly #timeoutMs: number;
  /** Each peer's debt in this term, as of the last report of a long frame. */
  readonly #debts = new Map<string, { readonly ms: number; readonly atMs: number }>();
  #term = 0;
  #allowanceTimeouts = MIN_ALLOWANCE_TIMEOUTS;
  /** Whether any debt has exceeded the allowance in this term. */
  #hasRunOut = false;
  #longFrameAtMs = 0;

  constructor(electionTimeoutMs: number) {
    this.#timeoutMs = electionTimeoutMs;
  }

  /** Records that a frame has been arriving for `forMs`. Returns whether it may count as contact. */
  admit(from: string, forMs: number, term: number, nowMs: number): boolean {
    if (nowMs - this.#longFrameAtMs > BACK_OFF_TIMEOUTS * this.#timeoutMs) {
      this.#start(term, MIN_ALLOWANCE_TIMEOUTS);
    } else if (term !== this.#term) {
      this.#start(term, this.#allowanceTimeouts * (this.#hasRunOut ? BACK_OFF_FACTOR : 1));
    }
    const last = this.#debts.get(from) ?? { ms: 0, atMs: nowMs - forMs };
    // A frame is reported repeatedly, so only its time since the last report is new.
    const busyMs = Math.min(forMs, nowMs - last.atMs);
    let debtMs = Math.max(0, last.ms - DRAIN_RATE * (nowMs - last.atMs - busyMs));
    if (forMs >= this.#timeoutMs) {
      debtMs += busyMs;
      this.#debts.set(from, { ms: debtMs, atMs: nowMs });
      this.#longFrameAtMs = nowMs;
    }
    const isAdmitted = debtMs <= this.#allowanceTimeouts * this.#timeoutMs;
    this.#hasRunOut ||= !isAdmitted;
    return isAdmitted;
  }

  #start(term: number, allowanceTimeouts: number): void {
    this.#term = term;
    this.#allowanceTimeouts = Math.min(allowanceTimeouts, MAX_ALLOWANCE_TIMEOUTS);
    this.#hasRunOut = false;
    this.#debts.clear();
  }
}
