import { type Clock, integerBetween, type Random, seededRandom } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";

interface Sources {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: Random;
}

/** The number of generators created so far with each clock. */
const created = new WeakMap<Clock, number>();

/**
 * Generates one client's lease IDs and session nonces.
 *
 * The injected `Random` is not enough: two clients may be given the same seed or the same fork, and
 * equal nonces would make them share a session. The seed therefore also contains the node name, the
 * time and a counter. All of these are deterministic in a simulation.
 */
export class UniqueIds {
  readonly #sources: Sources;
  #random: Random | undefined;

  constructor(sources: Sources) {
    this.#sources = sources;
  }

  /** Returns a random integer from 1 to 2^53 - 1. */
  next(): number {
    const { transport, clock, random } = this.#sources;
    if (!this.#random) {
      const count = (created.get(clock) ?? 0) + 1;
      created.set(clock, count);
      this.#random = seededRandom([random.next(), transport.nodeId, clock.now(), count].join("/"));
    }
    return integerBetween(this.#random, 1, Number.MAX_SAFE_INTEGER);
  }
}
