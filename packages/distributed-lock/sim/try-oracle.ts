import type { Contender } from "../src/index.ts";
import { mayHold } from "./lock-oracle.ts";
import type { Queues } from "./store-observer.ts";

/** A call that does not wait. No other call has its `metadata`. */
export interface Try extends Pick<Contender, "role" | "metadata"> {
  readonly names: readonly string[];
}

/** A try and each state that one of its queues had during the call. */
interface Observation extends Try {
  readonly states: (readonly Contender[])[];
}

/** Checks that a try fails only because of a holder or a waiter, and never because of a failed try. */
export class TryOracle {
  readonly #queues: Queues;
  readonly #wasWithdrawn: (contender: Contender) => boolean;
  readonly #running = new Set<Observation>();
  readonly #failed = new Map<string, Observation>();

  /** @param wasWithdrawn Whether the owner removed the contender, instead of losing it. */
  constructor(queues: Queues, wasWithdrawn: (contender: Contender) => boolean) {
    this.#queues = queues;
    this.#wasWithdrawn = wasWithdrawn;
  }

  /** Returns the function to call when the try has ended. */
  started(call: Try): (isBusy: boolean) => void {
    const observation: Observation = { ...call, states: [] };
    this.#running.add(observation);
    this.changed();
    return (isBusy) => {
      this.#running.delete(observation);
      if (isBusy) this.#ended(observation);
    };
  }

  changed(): void {
    for (const { names, states } of this.#running) {
      for (const name of names) states.push(this.#queues.contenders(name));
    }
  }

  #ended(ended: Observation): void {
    const own = ended.states.flat().filter((each) => callOf(each) === ended.metadata);
    // A try that lost a place may have been admitted before it started again.
    if (!own.every(this.#wasWithdrawn)) return;
    this.#failed.set(ended.metadata, ended);
    // An earlier failure may have been explained only by this try.
    for (const each of own.length > 0 ? this.#failed.values() : [ended]) this.#checkBlocked(each);
  }

  #checkBlocked({ names, role, metadata, states }: Observation): void {
    for (const state of states) {
      const real = state.filter((each) => !this.#failed.has(callOf(each)));
      if (real[0] && !mayHold({ ...real[0], role, metadata }, real)) return;
    }
    throw new Error(`"${metadata}" failed, but nobody held or awaited ${names.join(" or ")}`);
  }
}

/** Returns the caller's metadata, without the prefix of a semaphore. */
function callOf({ metadata }: Contender): string {
  return metadata.slice(metadata.indexOf(";") + 1);
}
