/** Under so many answers a choice among them would be none. */
const LEAST_TO_CHOOSE = 2;

/** More than any latency in milliseconds: what is hot comes after all that is cold. */
const HOT = 1e12;

/** A constant, since V8 boxes what may be either a result or the global `Infinity`. */
const NEVER: number = Infinity;

/** What a probe found out. The pool writes the next answer over one that it has removed. */
class ProbeAnswer {
  slot = -1;
  atMs: number = Number.NaN;
  inFlight = 0;
  latencyMs: number = Number.NaN;
  uses = 0;
  /** The least is chosen; infinite where the endpoint is no candidate. */
  cost: number = NEVER;
  /** The greatest is the worst: the hot one of most requests, else the one of highest latency. */
  badness: number = NEVER;
  younger: ProbeAnswer = this;
  older: ProbeAnswer = this;
}

/**
 * The latest answers to probes; at most `size`, a new one drives the oldest out. They are a ring by age,
 * so that removing one moves none: first the `#count` answers from the oldest on, then free places. What
 * each costs is kept as one number, so that a choice compares numbers only; `judge` says what the costs
 * go by.
 */
export class ProbePool {
  readonly #size: number;
  readonly #maxAgeMs: number;
  #oldest = new ProbeAnswer();
  /** Where the next answer goes, after the youngest. It is the oldest when the pool is full. */
  #next: ProbeAnswer = this.#oldest;
  #count = 0;
  #hotAbove = 0;
  #aversion: Float64Array = new Float64Array();
  #isCandidate: Uint8Array = new Uint8Array();

  constructor(size: number, maxAgeMs: number) {
    this.#size = size;
    this.#maxAgeMs = maxAgeMs;
    for (let more = 1; more < size; more++) insert(new ProbeAnswer(), this.#oldest);
  }

  get size(): number {
    return this.#count;
  }

  /**
   * An endpoint is hot above so many requests in flight. By slot: `aversion` is a factor from 1, and
   * whoever has 2 is hot as well; `isCandidate` is 1 for candidates. To be called after any change.
   */
  judge(hotAbove: number, aversion: Float64Array, isCandidate: Uint8Array): void {
    this.#hotAbove = hotAbove;
    this.#aversion = aversion;
    this.#isCandidate = isCandidate;
    let answer = this.#oldest;
    for (let left = this.#count; left > 0; left--) {
      this.#price(answer);
      answer = answer.younger;
    }
  }

  add(slot: number, nowMs: number, inFlight: number, latencyMs: number): void {
    const answer = this.#next;
    this.#next = answer.younger;
    if (this.#count === this.#size) this.#oldest = answer.younger;
    else this.#count++;
    answer.slot = slot;
    answer.atMs = nowMs;
    answer.inFlight = inFlight;
    answer.latencyMs = latencyMs;
    answer.uses = 0;
    this.#price(answer);
  }

  expire(nowMs: number): void {
    while (this.#count > 0 && nowMs - this.#oldest.atMs > this.#maxAgeMs) this.removeOldest();
  }

  forget(slot: number): void {
    let answer = this.#oldest;
    for (let left = this.#count; left > 0; left--) {
      const { younger } = answer;
      if (answer.slot === slot) this.#remove(answer);
      answer = younger;
    }
  }

  /**
   * Takes the cold one of lowest latency × aversion, else the hot one of fewest requests × aversion, of
   * equals the oldest, and returns its slot; -1 when there are too few to choose among. One more request
   * is there then; after `mostUses` the answer is too old to go by.
   */
  use(mostUses: number): number {
    if (this.#count < LEAST_TO_CHOOSE) return -1;
    let best = this.#oldest;
    let least = best.cost;
    for (let answer = best.younger, end = this.#next; answer !== end; answer = answer.younger) {
      const { cost } = answer;
      if (cost < least) {
        least = cost;
        best = answer;
      }
    }
    if (least === NEVER) return -1;
    best.inFlight++;
    if (++best.uses >= mostUses) this.#remove(best);
    else this.#price(best);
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
    for (let answer = worst.younger, end = this.#next; answer !== end; answer = answer.younger) {
      const { badness } = answer;
      if (badness > most) {
        most = badness;
        worst = answer;
      }
    }
    this.#remove(worst);
  }

  #price(answer: ProbeAnswer): void {
    const { slot, inFlight, latencyMs } = answer;
    const factor = this.#aversion[slot] as number;
    const isHot = inFlight > this.#hotAbove;
    const cost = isHot || factor >= 2 ? HOT + (inFlight + 1) * factor : latencyMs * factor;
    answer.cost = this.#isCandidate[slot] === 1 ? cost : NEVER;
    answer.badness = isHot ? HOT + inFlight : latencyMs;
  }

  #remove(answer: ProbeAnswer): void {
    if (answer === this.#oldest) {
      this.removeOldest();
      return;
    }
    this.#count--;
    answer.older.younger = answer.younger;
    answer.younger.older = answer.older;
    insert(answer, this.#oldest);
    if (this.#next === this.#oldest) this.#next = answer;
  }
}

/** Puts `answer` between `next` and the one before it. */
function insert(answer: ProbeAnswer, next: ProbeAnswer): void {
  const { older } = next;
  answer.older = older;
  answer.younger = next;
  older.younger = answer;
  next.older = answer;
}
