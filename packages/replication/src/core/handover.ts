/** A voter that could become the next leader. */
export interface Heir {
  readonly id: string;
  /** Whether the voter has responded recently. */
  readonly active: boolean;
  /** The voter's match index. */
  readonly reached: number;
}

export interface Successor {
  readonly id: string;
  /** Whether the successor should campaign without waiting until it has the whole log. */
  readonly isUrgent: boolean;
}

/**
 * Tracks a leadership transfer (Raft dissertation, §3.10). If the successor does not take over in
 * time, the leader resumes.
 */
export class Handover {
  #successor: Successor | undefined;
  #remainingMs = 0;

  /** Set during a transfer, when the leader accepts no proposals. */
  get successor(): Successor | undefined {
    return this.#successor;
  }

  /**
   * Starts a transfer to `to`, by default the most up-to-date active voter. Returns false if there
   * is no such voter.
   */
  begin(
    heirs: readonly Heir[],
    to: string | undefined,
    isUrgent: boolean,
    timeoutMs: number,
  ): boolean {
    const eligible = heirs.filter(({ id, active }) => (to === undefined ? active : id === to));
    const [best] = eligible.sort((a, b) => b.reached - a.reached);
    if (!best) return false;
    this.#successor = { id: best.id, isUrgent };
    this.#remainingMs = timeoutMs;
    return true;
  }

  /** Replaces an inactive successor with an active one, if there is any. The deadline stays. */
  replaceInactive(heirs: readonly Heir[]): void {
    const successor = this.#successor;
    if (!successor || heirs.some(({ id, active }) => active && id === successor.id)) return;
    this.begin(heirs, undefined, successor.isUrgent, this.#remainingMs);
  }

  tick(elapsedMs: number): void {
    this.#remainingMs -= elapsedMs;
    if (this.#remainingMs <= 0) this.#successor = undefined;
  }
}
