import type { Clock, Random } from "@quorate/runtime";
import type { Outcome, ReadResult, ReplicatedLog } from "@quorate/replication";
import { JournalMachine } from "../src/cluster/index.ts";

/**
 * A model of a replicated log, without replicas. A proposal commits after a delay or never, and the
 * proposer may not learn the outcome.
 */
export class ModelledLog {
  readonly machine: JournalMachine = new JournalMachine();
  readonly #world: Clock;
  readonly #random: Random;
  readonly #mayFail: () => boolean;
  #index = 0;

  constructor(world: Clock, random: Random, mayFail: () => boolean) {
    this.#world = world;
    this.#random = random;
    this.#mayFail = mayFail;
  }

  /** Returns a client that uses one machine's clock. */
  on(clock: Clock): Pick<ReplicatedLog<JournalMachine>, "propose" | "read"> {
    return {
      propose: (command) => this.#propose(clock, command),
      read: (query) => this.#read(clock, query),
    };
  }

  #propose(clock: Clock, command: Uint8Array): Promise<Outcome> {
    const roll = this.#mayFail() ? this.#random.next() : 1;
    const afterMs = 2 + (roll < 0.1 ? 1_000 : 20) * this.#random.next();
    if (roll < 0.03) return this.#respond(clock, 2, { kind: "rejected", reason: "overloaded" });
    let outcome: Outcome = { kind: "unknown", reason: "timeout" };
    if (roll < 0.05) return this.#respond(clock, 3 * afterMs, outcome);
    this.#world.setTimer(afterMs, () => {
      const index = ++this.#index;
      const [result] = this.machine.apply([{ index, command }]);
      if (roll >= 0.07) outcome = { kind: "committed", index, result: result! };
    });
    return new Promise((resolve) => {
      clock.setTimer(2 * afterMs + 2, () => resolve(outcome));
    });
  }

  #read<A>(clock: Clock, query: (machine: JournalMachine) => A): Promise<ReadResult<A>> {
    return new Promise((resolve) => {
      clock.setTimer(5, () => resolve({ index: this.#index, value: query(this.machine) }));
    });
  }

  #respond(clock: Clock, afterMs: number, outcome: Outcome): Promise<Outcome> {
    return new Promise((resolve) => {
      clock.setTimer(afterMs, () => resolve(outcome));
    });
  }
}
