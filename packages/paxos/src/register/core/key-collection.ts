import { AcceptCount } from "../../core/accept-count.ts";
import { type Ballot, compareBallots, isSameBallot } from "../../core/ballot.ts";
import type { BallotSource } from "../../core/ballot-source.ts";
import { PromiseCount } from "../../core/promise-count.ts";
import type { QuorumSystem } from "../../core/quorum/quorum-system.ts";
import { type Cell, emptied } from "./cell.ts";
import type { Accepted, Forgotten, Nack, Promised, Reply, Request } from "./item.ts";

interface CollectionParts {
  readonly ballots: BallotSource;
  readonly unanimous: () => QuorumSystem;
  readonly send: (to: string, request: Request) => void;
  readonly broadcast: (request: Request) => void;
}

interface CollectionEvents {
  /** Called when a step sends its request for the first time. */
  readonly sent: () => void;
  /** Called once. `isDone` is false if another ballot preempted the collection. */
  readonly finished: (isDone: boolean) => void;
}

/**
 * One attempt to garbage-collect a deleted key (CASPaxos, §3.1). It runs a ballot in which every
 * acceptor, not only a quorum, accepts a tombstone. It then asks them all to remove the key, which
 * each does unless it has seen a later ballot.
 */
export class KeyCollection {
  readonly #key: string;
  readonly #id: number;
  readonly #parts: CollectionParts;
  readonly #events: CollectionEvents;
  readonly #ballot: Ballot;
  readonly #promises: PromiseCount<Cell>;
  readonly #accepts: AcceptCount;
  readonly #removals: AcceptCount;
  /** The request of the current step: prepare, accept, then forget. */
  #request: Request;
  #responded: { has(node: string): boolean };
  /** The highest round that any acceptor has garbage-collected. */
  #forgotten = 0;

  constructor(key: string, id: number, parts: CollectionParts, events: CollectionEvents) {
    this.#key = key;
    this.#id = id;
    this.#parts = parts;
    this.#events = events;
    const ballot = parts.ballots.next();
    const quorums = parts.unanimous();
    this.#ballot = ballot;
    this.#promises = new PromiseCount(quorums, ballot);
    this.#accepts = new AcceptCount(quorums, ballot);
    this.#removals = new AcceptCount(quorums, ballot);
    this.#request = { type: "prepare", id, key, ballot };
    this.#responded = this.#promises;
  }

  start(): void {
    this.#startStep(this.#request, this.#promises);
  }

  receive(from: string, reply: Reply): void {
    const step = this.#request.type;
    if (reply.type === "nack") this.#rejected(reply);
    else if (reply.type === "promise" && step === "prepare") this.#promised(from, reply);
    else if (reply.type === "accepted" && step === "accept") this.#accepted(from, reply);
    else if (reply.type === "forgotten" && step === "forget") this.#removed(from, reply);
  }

  /** Resends the current request to the acceptors that have not responded. */
  retransmit(): void {
    for (const node of this.#parts.unanimous().nodes) {
      if (!this.#responded.has(node)) this.#parts.send(node, this.#request);
    }
  }

  #promised(from: string, { ballot, accepted, forgotten }: Promised): void {
    if (!this.#promises.add(from, ballot, accepted)) return;
    this.#forgotten = Math.max(this.#forgotten, forgotten);
    if (!this.#promises.isQuorum) return;
    const cell = this.#promises.highest?.value ?? emptied(this.#forgotten);
    // The key was written again, so there is nothing to collect.
    if (cell.value !== undefined) return this.#events.finished(true);
    const proposal = { ballot, value: cell };
    this.#startStep(
      { type: "accept", id: this.#id, key: this.#key, proposal, next: undefined },
      this.#accepts,
    );
  }

  #accepted(from: string, { ballot }: Accepted): void {
    if (!this.#accepts.add(from, ballot) || !this.#accepts.isQuorum) return;
    this.#startStep({ type: "forget", id: this.#id, key: this.#key, ballot }, this.#removals);
  }

  #removed(from: string, { ballot }: Forgotten): void {
    if (this.#removals.add(from, ballot) && this.#removals.isQuorum) this.#events.finished(true);
  }

  /** The ballot needs every acceptor, so a single rejection ends it. */
  #rejected({ ballot, promised }: Nack): void {
    this.#parts.ballots.observe(promised);
    if (this.#request.type === "forget" || !isSameBallot(ballot, this.#ballot)) return;
    if (compareBallots(promised, ballot) > 0) this.#events.finished(false);
  }

  #startStep(request: Request, responded: { has(node: string): boolean }): void {
    this.#request = request;
    this.#responded = responded;
    this.#events.sent();
    this.#parts.broadcast(request);
  }
}
