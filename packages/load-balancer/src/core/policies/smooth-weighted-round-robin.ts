import type { Fleet } from "../fleet.ts";
import type { Candidates, Chooser, Policy } from "../policy.ts";

/** The longest sequence that is cached, which takes 256 KiB. */
const MAX_PERIOD = 65_536;

/**
 * Round robin in proportion to weight, interleaved as evenly as possible: weights {5, 1, 1} give a
 * a b a c a a. The period is the sum of the weights divided by their greatest common divisor. The
 * first period is cached, after which a pick is O(1). A pick is O(n) before that, and also with
 * unequal fractional weights or a period above 65,536.
 *
 * Source: nginx, ngx_http_upstream_get_peer (2012).
 */
export class SmoothWeightedRoundRobin implements Policy {
  readonly #fleet: Fleet;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  chooser(): Chooser {
    return new SmoothWeightedChooser(this.#fleet);
  }
}

class SmoothWeightedChooser implements Chooser {
  readonly #fleet: Fleet;
  #slots: Int32Array = new Int32Array();
  #weights: Float64Array = new Float64Array();
  #current: Float64Array = new Float64Array();
  #total = 0;
  /** The cached sequence, filled up to `#recorded`. Empty if it is not cached. */
  #sequence: Int32Array = new Int32Array();
  #recorded = 0;
  #at = 0;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  update({ slots, count }: Candidates): void {
    this.#slots = slots.slice(0, count);
    this.#weights = Float64Array.from(this.#slots, (slot) => this.#fleet.weight[slot] as number);
    if (this.#weights.every((weight) => weight === this.#weights[0])) {
      // A plain rotation, which continues where it was.
      this.#sequence = this.#slots;
      this.#recorded = count;
      return;
    }
    this.#current = new Float64Array(count);
    this.#total = this.#weights.reduce((sum, weight) => sum + weight, 0);
    this.#sequence = new Int32Array(period(this.#weights, this.#total));
    this.#recorded = 0;
    this.#at = 0;
  }

  pick(): number {
    if (this.#sequence.length === 0) return this.#next();
    if (this.#at >= this.#sequence.length) this.#at = 0;
    if (this.#at === this.#recorded) this.#sequence[this.#recorded++] = this.#next();
    return this.#sequence[this.#at++] as number;
  }

  #next(): number {
    const current = this.#current;
    const weights = this.#weights;
    let best = 0;
    for (let index = 0; index < current.length; index++) {
      const raised = (current[index] as number) + (weights[index] as number);
      current[index] = raised;
      if (raised > (current[best] as number)) best = index;
    }
    current[best] = (current[best] as number) - this.#total;
    return this.#slots[best] as number;
  }
}

/** Returns the length of the sequence, or 0 if it is unknown or too long to cache. */
function period(weights: Float64Array, total: number): number {
  let divisor = 0;
  for (const weight of weights) {
    if (!Number.isInteger(weight)) return 0;
    divisor = greatestCommonDivisor(divisor, weight);
  }
  const length = total / divisor;
  return length <= MAX_PERIOD ? length : 0;
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}
