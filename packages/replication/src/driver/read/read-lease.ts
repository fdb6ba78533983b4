import type { Clock } from "@quorate/runtime";

/** Length of a lease as a fraction of what the followers granted. The rest allows for clock drift. */
const LEASE_FRACTION = 0.5;
/**
 * If the wall and monotonic clocks diverge by this fraction of a lease, the machine was suspended.
 */
const MAX_DIVERGENCE_FRACTION = 0.25;

interface Confirmed {
  readonly term: number;
  readonly nowMs: number;
  readonly wallMs: number;
}

/**
 * Lets a leader serve reads without a round of messages (Raft dissertation, §6.4.1). A follower
 * that confirms the leader states for how long it votes for no other node. The clock is checked at
 * each read, so a paused process finds its lease expired. A suspended machine is detected because
 * its wall clock has advanced further than its monotonic clock.
 */
export class ReadLease {
  readonly #clock: Clock;
  #lengthMs = 0;
  #confirmed: Confirmed | undefined;
  /** The last term with a leadership transfer. Followers vote in a transfer despite the lease. */
  #revokedTerm = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Records the start of a read round. Pass the result to `confirmed` when a quorum has responded.
   */
  ask(term: number): Confirmed {
    return { term, nowMs: this.#clock.now(), wallMs: this.#clock.wallTime() };
  }

  confirmed(asked: Confirmed, grantedMs: number): void {
    if (asked.term <= this.#revokedTerm) return;
    this.#confirmed = asked;
    this.#lengthMs = LEASE_FRACTION * grantedMs;
  }

  /** Whether the lease guarantees that this node, as leader of `term`, is still the only leader. */
  holds(term: number): boolean {
    if (this.#confirmed?.term !== term) return false;
    const passedMs = this.#clock.now() - this.#confirmed.nowMs;
    const divergenceMs = Math.abs(this.#clock.wallTime() - this.#confirmed.wallMs - passedMs);
    return passedMs < this.#lengthMs && divergenceMs < MAX_DIVERGENCE_FRACTION * this.#lengthMs;
  }

  giveUp(term: number): void {
    this.#revokedTerm = term;
    this.#confirmed = undefined;
  }
}
