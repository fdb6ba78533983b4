import type { Outbox } from "@quorate/replication/internal";
import { accept, type AcceptorState, promise } from "../acceptor-state.ts";
import type { Ballot } from "../ballot.ts";
import type { Persistence } from "../persistence.ts";
import type { Accept, FreeMessage, Prepare, PromisingMessage } from "./message.ts";

/** The outputs of an acceptor. Promises and acceptances wait in `persistence` until durable. */
export interface AcceptorEffects<V> {
  readonly outbox: Outbox<FreeMessage<V>, PromisingMessage<V>>;
  readonly persistence: Persistence<AcceptorState<V>, PromisingMessage<V>>;
}

/** The acceptor of a single value (a "priest" in "The Part-Time Parliament"). */
export class Acceptor<V> {
  readonly #effects: AcceptorEffects<V>;
  #state: AcceptorState<V>;

  /** @param recovered The state that the acceptor had persisted before it stopped. */
  constructor(recovered: AcceptorState<V>, effects: AcceptorEffects<V>) {
    this.#state = recovered;
    this.#effects = effects;
  }

  get state(): AcceptorState<V> {
    return this.#state;
  }

  prepare(from: string, { ballot }: Prepare): void {
    const next = promise(this.#state, ballot);
    if (!next) return this.#reject(from, ballot);
    this.#update(next);
    const { accepted } = next;
    this.#effects.persistence.promise(from, { type: "promise", ballot, accepted });
  }

  accept(from: string, { proposal }: Accept<V>): void {
    const next = accept(this.#state, proposal);
    if (!next) return this.#reject(from, proposal.ballot);
    this.#update(next);
    this.#effects.persistence.promise(from, { type: "accepted", proposal });
  }

  /** Sends the accepted proposal, if any, to a learner. */
  tell(learner: string): void {
    const { accepted } = this.#state;
    if (!accepted) return;
    this.#effects.persistence.promise(learner, { type: "accepted", proposal: accepted });
  }

  #update(next: AcceptorState<V>): void {
    if (next === this.#state) return;
    this.#state = next;
    this.#effects.persistence.record(next);
  }

  #reject(from: string, ballot: Ballot): void {
    this.#effects.outbox.send(from, { type: "nack", ballot, promised: this.#state.promised });
  }
}
