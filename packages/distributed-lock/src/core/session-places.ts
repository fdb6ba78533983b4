import type { ContenderKey, Role } from "../store/coordination-store.ts";

/** The differences between a session's places and the contenders that the store has for it. */
export interface Differences {
  /** IDs of the contenders that joined but are not in the store. */
  readonly missing: ReadonlySet<string>;
  /** Contenders that left but are in the store. They are in use again until `left` is called. */
  readonly orphans: readonly ContenderKey[];
}

/**
 * The places that one session has in all queues. A place is the key of a contender, chosen before
 * it joins. No ID is used twice, so a contender that a failover brings back cannot be mistaken for
 * a later one.
 */
export class SessionPlaces {
  readonly #sessionId: string;
  readonly #inUse = new Set<string>();
  readonly #joined = new Set<string>();
  #taken = 0;
  #retired = 0;

  constructor(sessionId: string) {
    this.#sessionId = sessionId;
  }

  /** Number of places whose removal the store has not confirmed. */
  get inUse(): number {
    return this.#inUse.size;
  }

  /**
   * Number of places that were left without a token. The store retains a marker for each until the
   * session ends, to reject a join that arrives late.
   */
  get retired(): number {
    return this.#retired;
  }

  take(queue: string, role: Role): ContenderKey {
    const sessionId = this.#sessionId;
    const number = this.#taken++;
    const id = number === 0 ? sessionId : `${sessionId}.${number}`;
    this.#inUse.add(id);
    return { queue, sessionId, id, role };
  }

  has(id: string): boolean {
    return this.#inUse.has(id);
  }

  joined({ id }: ContenderKey): void {
    if (this.#inUse.has(id)) this.#joined.add(id);
  }

  left({ id }: ContenderKey, isRetired: boolean): void {
    this.#inUse.delete(id);
    this.#joined.delete(id);
    if (isRetired) this.#retired++;
  }

  /** Returns the IDs of the places in use whose join the store has acknowledged. */
  joinedIds(): readonly string[] {
    return [...this.#joined];
  }

  /**
   * Compares the places with the contenders that a renewal returned, if it returned any list.
   *
   * @param expected The result of `joinedIds` before the renewal was sent. A later join may have
   * reached the store after the renewal, so it must not count as missing. A contender that has left
   * since then may be reported as an orphan, which only causes a redundant leave.
   */
  reconcile(
    expected: readonly string[],
    stored: readonly Pick<ContenderKey, "queue" | "id">[] | undefined,
  ): Differences {
    const missing = new Set(stored ? expected : []);
    const orphans: ContenderKey[] = [];
    for (const { queue, id } of stored ?? []) {
      missing.delete(id);
      if (this.#inUse.has(id)) continue;
      this.#inUse.add(id);
      // The role is unknown. A store that returns this list must ignore it in `leave`.
      orphans.push({ queue, sessionId: this.#sessionId, id, role: "exclusive" });
    }
    return { missing, orphans };
  }
}
