/**
 * A voter that may lead next.
 *
 * @internal
 */
export interface Heir {
  readonly id: string;
  /** Whether it answers. */
  readonly active: boolean;
  /** How far it is. */
  readonly reached: number;
}

/** @internal */
export interface Successor {
  readonly id: string;
  /** Whether it is to begin before it has everything. */
  readonly isUrgent: boolean;
}

/**
 * Another voter is to lead (Raft's dissertation, §3.10). If it does not in time, the leader goes on.
 *
 * @internal
 */
export class Handover {
  #successor: Successor | undefined;
  #remainingMs = 0;

  /** While there is one, the leader takes no proposals. */
  get successor(): Successor | undefined {
    return this.#successor;
  }

  /** In favour of `to`, by default of the one that answers and is furthest. False when there is none. */
  begin(heirs: readonly Heir[], to: string | undefined, isUrgent: boolean, inMs: number): boolean {
    const able = heirs.filter(({ id, active }) => (to === undefined ? active : id === to));
    const [best] = able.sort((a, b) => b.reached - a.reached);
    if (!best) return false;
    this.#successor = { id: best.id, isUrgent };
    this.#remainingMs = inMs;
    return true;
  }

  tick(elapsedMs: number): void {
    this.#remainingMs -= elapsedMs;
    if (this.#remainingMs <= 0) this.#successor = undefined;
  }
}
