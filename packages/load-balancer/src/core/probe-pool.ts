/** With fewer responses than this, there is no real choice. */
const MIN_TO_CHOOSE = 2;

/** An offset above any latency in ms, so that hot endpoints rank after all cold ones. */
const HOT = 1e12;

/** A module constant, because V8 boxes a value that may be the global `Infinity`. */
const NEVER: number = Infinity;

/** A probe response. The pool reuses these objects. */
class Entry {
  slot = -1;
  atMs: number = Number.NaN;
  inFlight = 0;
  latencyMs: number = Number.NaN;
  uses = 0;
  /** The lowest cost is picked. Infinite if the endpoint is not a candidate. */
  cost: number = NEVER;
  /** The highest is evicted first: the busiest hot endpoint, or else the slowest cold one. */
  badness: number = NEVER;
  younger: Entry = this;
  older: Entry = this;
}

/**
 * Holds the latest `size` probe responses; a new one evicts the oldest. They form a linked ring in
 * order of age, so a removal moves nothing: `#count` responses from the oldest, then free entries.
 * Each stores its cost as one number, computed from the criteria passed to `setCriteria`.
 */
export class ProbePool {
  readonly #size: number;
  readonly #maxAgeMs: number;
  #oldest = new Entry();
  /** The entry for the next response. It is the oldest one when the pool is full. */
  #next: Entry = this.#oldest;
  #count = 0;
  #hotAbove = 0;
  #isCandidate: Uint8Array = new Uint8Array();

  constructor(size: number, maxAgeMs: number) {
    this.#size = size;
    this.#maxAgeMs = maxAgeMs;
    for (let more = 1; more < size; more++) insert(new Entry(), this.#oldest);
  }

  get size(): number {
    return this.#count;
  }

  /**
   * Recomputes the costs. Call it whenever an argument changes.
   *
   * @param hotAbove An endpoint with more requests in flight than this is hot.
   * @param isCandidate By slot, 1 for candidates.
   */
  setCriteria(hotAbove: number, isCandidate: Uint8Array): void {
    this.#hotAbove = hotAbove;
    this.#isCandidate = isCandidate;
    let entry = this.#oldest;
    for (let left = this.#count; left > 0; left--) {
      this.#updateCost(entry);
      entry = entry.younger;
    }
  }

  add(slot: number, nowMs: number, inFlight: number, latencyMs: number): void {
    const entry = this.#next;
    this.#next = entry.younger;
    if (this.#count === this.#size) this.#oldest = entry.younger;
    else this.#count++;
    entry.slot = slot;
    entry.atMs = nowMs;
    entry.inFlight = inFlight;
    entry.latencyMs = latencyMs;
    entry.uses = 0;
    this.#updateCost(entry);
  }

  expire(nowMs: number): void {
    while (this.#count > 0 && nowMs - this.#oldest.atMs > this.#maxAgeMs) this.removeOldest();
  }

  removeSlot(slot: number): void {
    let entry = this.#oldest;
    for (let left = this.#count; left > 0; left--) {
      const { younger } = entry;
      if (entry.slot === slot) this.#remove(entry);
      entry = younger;
    }
  }

  /**
   * Returns the slot of the cold response with the lowest latency, or else of the hot one with the
   * fewest requests. The oldest wins a tie. Returns -1 if there are too few responses. The new
   * request is added to the response, which is evicted after `maxUses`.
   */
  use(maxUses: number): number {
    if (this.#count < MIN_TO_CHOOSE) return -1;
    let best = this.#oldest;
    let least = best.cost;
    for (let entry = best.younger, end = this.#next; entry !== end; entry = entry.younger) {
      const { cost } = entry;
      if (cost < least) {
        least = cost;
        best = entry;
      }
    }
    if (least === NEVER) return -1;
    best.inFlight++;
    if (++best.uses >= maxUses) this.#remove(best);
    else this.#updateCost(best);
    return best.slot;
  }

  removeOldest(): void {
    if (this.#count === 0) return;
    this.#count--;
    this.#oldest = this.#oldest.younger;
  }

  removeWorst(): void {
    if (this.#count === 0) return;
    let worst = this.#oldest;
    let most = worst.badness;
    for (let entry = worst.younger, end = this.#next; entry !== end; entry = entry.younger) {
      const { badness } = entry;
      if (badness > most) {
        most = badness;
        worst = entry;
      }
    }
    this.#remove(worst);
  }

  #updateCost(entry: Entry): void {
    const { slot, inFlight, latencyMs } = entry;
    entry.badness = inFlight > this.#hotAbove ? HOT + inFlight : latencyMs;
    entry.cost = this.#isCandidate[slot] === 1 ? entry.badness : NEVER;
  }

  #remove(entry: Entry): void {
    if (entry === this.#oldest) {
      this.removeOldest();
      return;
    }
    this.#count--;
    entry.older.younger = entry.younger;
    entry.younger.older = entry.older;
    insert(entry, this.#oldest);
    if (this.#next === this.#oldest) this.#next = entry;
  }
}

/** Puts `entry` between `next` and the one before it. */
function insert(entry: Entry, next: Entry): void {
  const { older } = next;
  entry.older = older;
  entry.younger = next;
  older.younger = entry;
  next.older = entry;
}
