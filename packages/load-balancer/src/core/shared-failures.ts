/** An endpoint's counts are halved at this number of successes, so that a new outage shows soon. */
const MAX_SUCCESSES = 32;
/** Successes that are assumed in advance, which draw a rate from few outcomes toward 0. */
const ASSUMED_SUCCESSES = 5;

interface Counts {
  successes: number;
  failures: number;
  /** The successes that directly followed a failure. */
  recoveries: number;
  hasFailed: boolean;
}

/**
 * Estimates the share of requests that fail on any endpoint, such as those of a broken route.
 *
 * If requests fail independently at rate p, a share p of the successes directly follows a failure.
 * Unlike the plain failure rate, that share is not raised by an endpoint that is down, and a burst
 * of any length counts once. It is too high if failures and successes alternate regularly, so the
 * estimate is the lower of the two.
 */
export class SharedFailures {
  readonly #counts: (Counts | undefined)[] = [];

  record(slot: number, hasFailed: boolean): void {
    const counts = (this.#counts[slot] ??= {
      successes: 0,
      failures: 0,
      recoveries: 0,
      hasFailed: false,
    });
    if (hasFailed) counts.failures++;
    else {
      if (counts.hasFailed) counts.recoveries++;
      if (++counts.successes >= MAX_SUCCESSES) {
        counts.successes /= 2;
        counts.failures /= 2;
        counts.recoveries /= 2;
      }
    }
    counts.hasFailed = hasFailed;
  }

  left(slot: number): void {
    this.#counts[slot] = undefined;
  }

  /** The estimate from all other endpoints, below 1. A single recovery does not count. */
  rateWithout(slot: number): number {
    const own = this.#counts[slot];
    let failures = 0;
    let recoveries = 0;
    let successes = ASSUMED_SUCCESSES;
    for (const other of this.#counts) {
      if (!other || other === own) continue;
      failures += other.failures;
      recoveries += other.recoveries;
      successes += other.successes;
    }
    return Math.min(Math.max(0, recoveries - 1) / successes, failures / (failures + successes));
  }
}
