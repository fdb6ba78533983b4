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

interface Debt {
  readonly ms: number;
  /** When it was last 0. */
  readonly sinceMs: number;
  readonly atMs: number;
}

/**
 * Limits the total time for which a frame that is still arriving counts as contact with its sender,
 * so that a majority with better links replaces a slow leader. A frame is long if it takes at least
 * an election timeout. A peer's debt is the time that its long frames have taken, and drains slowly
 * in between. While it exceeds the allowance, the peer's arriving frames do not count.
 *
 * If all links are slow, a new leader is no better. A term that long frames may have ended
 * therefore multiplies the allowance of the next. That is so if a debt exceeded the allowance. It is
 * also so if a debt lasted longer than the allowance and long frames continued until shortly before
 * the first report of the next term, because another node's debt may have exceeded it. Each node
 * would otherwise cause its own failover.
 */
export class Patience {
  readonly #timeoutMs: number;
  /** Each peer's debt in this term, as of the last report of a long frame. */
  readonly #debts = new Map<string, Debt>();
  #term = 0;
  #allowanceTimeouts = MIN_ALLOWANCE_TIMEOUTS;
  /** Whether any debt has exceeded the allowance in this term. */
  #hasRunOut = false;
  /** Whether any debt has stayed above 0 for longer than the allowance in this term. */
  #hasLasted = false;
  #longFrameAtMs = 0;

  constructor(electionTimeoutMs: number) {
    this.#timeoutMs = electionTimeoutMs;
  }

  /** Records that a frame has been arriving for `forMs`. Returns whether it may count as contact. */
  admit(from: string, forMs: number, term: number, nowMs: number): boolean {
    const quietTimeouts = (nowMs - this.#longFrameAtMs) / this.#timeoutMs;
    if (quietTimeouts > BACK_OFF_TIMEOUTS) {
      this.#start(term, MIN_ALLOWANCE_TIMEOUTS);
    } else if (term !== this.#term) {
      const wasLoaded = this.#hasLasted && quietTimeouts <= MIN_ALLOWANCE_TIMEOUTS;
      const factor = this.#hasRunOut || wasLoaded ? BACK_OFF_FACTOR : 1;
      this.#start(term, this.#allowanceTimeouts * factor);
    }
    const last = this.#debts.get(from) ?? { ms: 0, sinceMs: 0, atMs: nowMs - forMs };
    // A frame is reported repeatedly, so only its time since the last report is new.
    const busyMs = Math.min(forMs, nowMs - last.atMs);
    let debtMs = Math.max(0, last.ms - DRAIN_RATE * (nowMs - last.atMs - busyMs));
    const allowanceMs = this.#allowanceTimeouts * this.#timeoutMs;
    if (forMs >= this.#timeoutMs) {
      const sinceMs = debtMs > 0 ? last.sinceMs : nowMs - busyMs;
      debtMs += busyMs;
      this.#debts.set(from, { ms: debtMs, sinceMs, atMs: nowMs });
      this.#longFrameAtMs = nowMs;
      this.#hasLasted ||= nowMs - sinceMs > allowanceMs;
    }
    this.#hasRunOut ||= debtMs > allowanceMs;
    return debtMs <= allowanceMs;
  }

  #start(term: number, allowanceTimeouts: number): void {
    this.#term = term;
    this.#allowanceTimeouts = Math.min(allowanceTimeouts, MAX_ALLOWANCE_TIMEOUTS);
    this.#hasRunOut = false;
    this.#hasLasted = false;
    this.#debts.clear();
  }
}
