import { Outbox, type Outgoing, type Persisted } from "@quorate/replication/internal";
import { Backoff, type BackoffOptions, type Random } from "@quorate/runtime";
import { type AcceptorState, UNTOUCHED } from "../acceptor-state.ts";
import { isPending, MAX_HELD_REQUESTS, mayVote } from "../admission-rules.ts";
import { BallotSource } from "../ballot-source.ts";
import type { Identity } from "../identity.ts";
import { Persistence, type Write } from "../persistence.ts";
import type { QuorumSystem } from "../quorum/quorum-system.ts";
import { Acceptor } from "./acceptor.ts";
import { Learner } from "./learner.ts";
import type {
  Accept,
  Accepted,
  FreeMessage,
  Learn,
  Message,
  Prepare,
  PromisingMessage,
} from "./message.ts";
import { Proposer } from "./proposer.ts";

/** Options for `SynodCore`. The caller validates them. */
export interface SynodCoreOptions extends BackoffOptions {
  readonly quorums: QuorumSystem;
  /** Delay before an unanswered message is resent, in ms. */
  readonly retransmitMs: number;
}

/** The effects that a core has produced since the last call of `ready`. */
export interface SynodReady<V> {
  /** Send these now, in order, without waiting for `write`. Messages to this node are excluded. */
  readonly messages: readonly Outgoing<FreeMessage<V>, PromisingMessage<V>>[];
  /** Persist this, then pass the proof to `persisted`. Only its last record matters. */
  readonly write: Write<AcceptorState<V>> | undefined;
}

/**
 * The proposer, acceptor and learner of one node, as a deterministic, synchronous state machine
 * without I/O. Its inputs are messages, a proposal, completed writes and elapsed time. `ready`
 * returns the resulting effects.
 *
 * Source: Lamport, "The Part-Time Parliament", ACM TOCS 16(2), 1998, §2; "Paxos Made Simple", 2001,
 * §2.
 *
 * @throws {PaxosError} `invariant-broken` from any input. The node must then stop.
 */
export class SynodCore<V> {
  readonly #id: string;
  readonly #quorums: QuorumSystem;
  readonly #outbox = new Outbox<FreeMessage<V>, PromisingMessage<V>>();
  readonly #persistence = new Persistence<AcceptorState<V>, PromisingMessage<V>>();
  readonly #proposer: Proposer<V>;
  readonly #learner: Learner<V>;
  readonly #acceptor: Acceptor<V>;
  /** Requests that arrived before this node's admission. Holding them saves a retransmission. */
  readonly #held: (readonly [from: string, message: Prepare])[] = [];
  #identity: Identity;
  #mustLearn = false;

  /** @param recovered The acceptor's persisted state, or undefined if the node has no data yet. */
  constructor(
    options: SynodCoreOptions,
    identity: Identity,
    recovered: AcceptorState<V> | undefined,
    random: Random,
  ) {
    const { quorums, retransmitMs } = options;
    this.#id = identity.node;
    this.#quorums = quorums;
    const outbox = this.#outbox;
    const persistence = this.#persistence;
    const ballots = new BallotSource(identity);
    const { minBackoffMs, maxBackoffMs } = options;
    const backoff = new Backoff({ minBackoffMs, maxBackoffMs }, random);
    this.#proposer = new Proposer({ quorums, ballots, backoff, outbox, retransmitMs });
    this.#learner = new Learner({ quorums, outbox, retransmitMs });
    this.#identity = identity;
    this.#acceptor = new Acceptor(recovered ?? UNTOUCHED, { outbox, persistence });
  }

  /** The chosen value, once this node has learned it. */
  get chosen(): { readonly value: V } | undefined {
    return this.#learner.chosen;
  }

  /** A read-only view of the proposer. */
  get proposer(): Pick<Proposer<V>, "phase" | "ballot"> {
    return this.#proposer;
  }

  /** A read-only view of the acceptor. Undefined if the node does not vote. */
  get acceptor(): Pick<Acceptor<V>, "state"> | undefined {
    const votes = mayVote(this.#identity) && this.#quorums.nodes.includes(this.#id);
    return votes ? this.#acceptor : undefined;
  }

  /** Applies a change to this node's admission. */
  setIdentity(identity: Identity): void {
    this.#identity = identity;
    for (const [from, message] of this.#held.splice(0)) this.#respond(from, message);
  }

  /**
   * Lets this node propose a value that an acceptor reports, if polling cannot show whether it was
   * chosen (Paxos Made Simple, §2.3).
   */
  learnActively(): void {
    this.#mustLearn = true;
  }

  /** Proposes a value. Only the first call has an effect. */
  propose(value: V): void {
    if (!this.chosen) this.#proposer.propose(value);
  }

  /** Handles a message. Any node may send one, but only acceptors count toward a quorum. */
  receive(from: string, message: Message<V>): void {
    switch (message.type) {
      case "prepare":
      case "accept":
      case "learn":
        return this.#respond(from, message);
      case "promise":
        return this.#proposer.promised(from, message);
      case "accepted":
        return this.#accepted(from, message);
      case "nack":
        return this.#proposer.refused(message);
      case "chosen":
        this.#learner.choose(message.value);
        return this.#proposer.stop();
    }
  }

  /** Advances time. */
  tick(elapsedMs: number): void {
    if (this.chosen) return;
    this.#proposer.tick(elapsedMs);
    this.#learner.tick(elapsedMs);
    const { unconfirmed } = this.#learner;
    if (this.#mustLearn && unconfirmed) this.#proposer.propose(unconfirmed.value);
  }

  /** Reports that a write and all earlier writes are durable. */
  persisted(proof: Persisted): void {
    this.#persistence.persisted(proof);
  }

  /** Takes the effects produced since the last call. */
  ready(): SynodReady<V> {
    const messages: Outgoing<FreeMessage<V>, PromisingMessage<V>>[] = [];
    // Messages to this node skip the network, but wait for the disk like any other.
    for (let batch = this.#released(); batch.length > 0; batch = this.#released()) {
      for (const outgoing of batch) {
        if (outgoing.to === this.#id) this.receive(this.#id, outgoing.message);
        else messages.push(outgoing);
      }
    }
    return { messages, write: this.#persistence.takeWrite() };
  }

  #released(): readonly Outgoing<FreeMessage<V>, PromisingMessage<V>>[] {
    this.#persistence.release((to, message, persisted) =>
      this.#outbox.sendPromise(to, message, persisted),
    );
    return this.#outbox.take();
  }

  /** A node that knows the chosen value responds with it instead of voting. */
  #respond(from: string, message: Prepare | Accept<V> | Learn): void {
    if (this.chosen) {
      this.#outbox.send(from, { type: "chosen", value: this.chosen.value });
    } else if (!this.acceptor) {
      const mayHold = isPending(this.#identity) && this.#held.length < MAX_HELD_REQUESTS;
      if (mayHold && message.type === "prepare") this.#held.push([from, message]);
    } else if (message.type === "prepare") {
      this.#acceptor.prepare(from, message);
    } else if (message.type === "accept") {
      this.#acceptor.accept(from, message);
    } else {
      this.#acceptor.tell(from);
    }
  }

  /**
   * A proposer is its own distinguished learner (Paxos Made Simple, §2.3), and informs the others.
   */
  #accepted(from: string, message: Accepted<V>): void {
    if (this.chosen) return;
    this.#proposer.accepted(from, message);
    this.#learner.accepted(from, message.proposal);
    const { chosen } = this.#learner;
    if (!chosen || this.#proposer.phase === "idle") return;
    this.#proposer.stop();
    for (const node of this.#quorums.nodes) {
      if (node !== this.#id) this.#outbox.send(node, { type: "chosen", value: chosen.value });
    }
  }
}
