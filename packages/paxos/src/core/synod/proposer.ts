import type { Outbox } from "@quorate/replication/internal";
import type { Backoff } from "@quorate/runtime";
import { AcceptCount } from "../accept-count.ts";
import { type Ballot, compareBallots, isSameBallot } from "../ballot.ts";
import type { BallotSource } from "../ballot-source.ts";
import { PromiseCount } from "../promise-count.ts";
import type { Proposal } from "../proposal.ts";
import type { QuorumSystem } from "../quorum/quorum-system.ts";
import type { Accepted, FreeMessage, Nack, Promised, PromisingMessage } from "./message.ts";

/** The dependencies of a proposer. */
export interface ProposerParts<V> {
  readonly quorums: QuorumSystem;
  readonly ballots: BallotSource;
  readonly backoff: Backoff;
  readonly outbox: Outbox<FreeMessage<V>, PromisingMessage<V>>;
  /** Delay before a request is resent to acceptors that have not responded, in ms. */
  readonly retransmitMs: number;
}

/** The steps of the basic protocol in "The Part-Time Parliament", §2.3. */
type Phase<V> =
  | { readonly name: "idle" }
  | { readonly name: "prepare"; readonly promises: PromiseCount<V> }
  | { readonly name: "accept"; readonly proposal: Proposal<V>; readonly accepts: AcceptCount }
  | { readonly name: "backoff"; remainingMs: number };

const IDLE = { name: "idle" } as const;

/**
 * The proposer of a single value (the "president"). It starts ballots until one succeeds. Two
 * proposers can preempt each other forever (Paxos Made Simple, §2.4), so a preempted proposer waits
 * with randomized exponential backoff. One of them then soon completes both phases undisturbed.
 */
export class Proposer<V> {
  readonly #parts: ProposerParts<V>;
  #own: { readonly value: V } | undefined;
  #phase: Phase<V> = IDLE;
  #sinceSentMs = 0;

  constructor(parts: ProposerParts<V>) {
    this.#parts = parts;
  }

  get phase(): Phase<V>["name"] {
    return this.#phase.name;
  }

  /** The ballot in progress. */
  get ballot(): Ballot | undefined {
    if (this.#phase.name === "prepare") return this.#phase.promises.ballot;
    return this.#phase.name === "accept" ? this.#phase.proposal.ballot : undefined;
  }

  /**
   * Proposes `value`. If an earlier ballot may have chosen another value, that one is proposed
   * instead. Only the first call has an effect.
   */
  propose(value: V): void {
    if (this.#own) return;
    this.#own = { value };
    this.#prepare();
  }

  /** Stops proposing. Call it when a value is chosen. */
  stop(): void {
    this.#phase = IDLE;
  }

  /** Handles a promise (phase 1b). */
  promised(from: string, { ballot, accepted }: Promised<V>): void {
    if (this.#phase.name !== "prepare") return;
    const { promises } = this.#phase;
    promises.add(from, ballot, accepted);
    if (promises.isQuorum) this.#accept(promises);
  }

  /** Handles an acceptance (phase 2b). The learner decides whether the value is chosen. */
  accepted(from: string, { proposal }: Accepted<V>): void {
    if (this.#phase.name === "accept") this.#phase.accepts.add(from, proposal.ballot);
  }

  /** Handles a rejection: retries with a higher ballot after a backoff. */
  refused({ ballot, promised }: Nack): void {
    const { ballots, backoff } = this.#parts;
    ballots.observe(promised);
    const current = this.ballot;
    // Ignore a rejection of an earlier ballot, and one that names no higher promise.
    if (!current || !isSameBallot(ballot, current)) return;
    if (compareBallots(promised, current) <= 0) return;
    this.#phase = { name: "backoff", remainingMs: backoff.next() };
  }

  /** Advances time: ends a backoff, or retransmits to acceptors that have not responded. */
  tick(elapsedMs: number): void {
    if (this.#phase.name === "backoff") {
      this.#phase.remainingMs -= elapsedMs;
      if (this.#phase.remainingMs <= 0) this.#prepare();
      return;
    }
    this.#sinceSentMs += elapsedMs;
    if (this.#sinceSentMs >= this.#parts.retransmitMs) this.#send();
  }

  /** Phase 1a. */
  #prepare(): void {
    const { ballots, quorums } = this.#parts;
    this.#phase = { name: "prepare", promises: new PromiseCount(quorums, ballots.next()) };
    this.#send();
  }

  /** Phase 2a. By P2c, the proposer uses its own value only if no promise reports another. */
  #accept({ ballot, highest }: PromiseCount<V>): void {
    const { value } = highest ?? this.#own!;
    const accepts = new AcceptCount(this.#parts.quorums, ballot);
    this.#phase = { name: "accept", proposal: { ballot, value }, accepts };
    this.#send();
  }

  /** Sends the current phase's request to every acceptor that has not responded. */
  #send(): void {
    this.#sinceSentMs = 0;
    const phase = this.#phase;
    const { quorums, outbox } = this.#parts;
    for (const node of quorums.nodes) {
      if (phase.name === "prepare" && !phase.promises.has(node)) {
        outbox.send(node, { type: "prepare", ballot: phase.promises.ballot });
      }
      if (phase.name === "accept" && !phase.accepts.has(node)) {
        outbox.send(node, { type: "accept", proposal: phase.proposal });
      }
    }
  }
}
