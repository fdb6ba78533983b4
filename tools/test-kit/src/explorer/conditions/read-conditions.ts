import { type ExploredMessage, type InForce, type Meaning, TIMING } from "../explored-algorithm.ts";
import type { ExploredNode } from "../explored-node.ts";
import type { ClusterHistory } from "./cluster-history.ts";

/**
 * Checks one node's reads and leases. It follows which heartbeat preceded which reply, and ignores
 * the round numbers in them. Each half of a lease is measured on its own node's clock.
 */
export class ReadConditions {
  readonly #history: ClusterHistory;
  readonly #node: ExploredNode;
  /** The highest stamps of the heartbeats and the replies that have arrived, by "sender/term". */
  readonly #heartbeats = new Map<string, number>();
  readonly #replies = new Map<string, number>();
  /** The lease that a quorum has granted to this node, and the last one that it has granted. */
  #held = { term: 0, untilMs: 0 };
  #granted = { term: 0, untilMs: 0 };
  #votedTerm = 0;

  constructor(history: ClusterHistory, node: ExploredNode) {
    this.#history = history;
    this.#node = node;
  }

  restarted(): void {
    if (this.#isGranting) this.#history.cover("restarts during a granted lease");
  }

  /** Called before the core receives the message. */
  receiving(from: string, message: ExploredMessage): void {
    const { algorithm, stamps, cover } = this.#history;
    const term = algorithm.termOf(message);
    if (this.#isGranting && term > this.#granted.term)
      cover("later terms heard during a granted lease");
    const stamp = stamps.get(message);
    if (!stamp || term < this.#node.term) return;
    const latest = algorithm.meaningOf(message) === "heartbeat" ? this.#heartbeats : this.#replies;
    latest.set(`${from}/${term}`, Math.max(stamp, latest.get(`${from}/${term}`) ?? 0));
  }

  sent(to: string, message: ExploredMessage, meaning: Meaning): void {
    const { algorithm, stamps, readsBegun, setup } = this.#history;
    if (meaning === "heartbeat" && readsBegun > 0) stamps.set(message, readsBegun);
    if (meaning !== "confirmation") return;
    const term = algorithm.termOf(message);
    stamps.set(message, this.#heartbeats.get(`${to}/${term}`) ?? 0);
    if (setup.leases)
      this.#granted = { term, untilMs: this.#node.time.wallMs + TIMING.electionTimeoutMs };
  }

  /** A node that has granted a lease votes for no new leader, not even itself, except in a transfer. */
  checkVote(): void {
    const { algorithm, transferred } = this.#history;
    const { id, core, term } = this.#node;
    if (term === this.#votedTerm || !algorithm.hasVoted?.(core)) return;
    this.#votedTerm = term;
    if (term <= this.#granted.term) return;
    if (transferred.has(term - 1)) this.#granted.untilMs = 0;
    if (this.#isGranting) {
      throw new Error(
        `${id} votes in term ${term} during the lease that it granted in term ${this.#granted.term}`,
      );
    }
  }

  /** Records the start of a read, and returns the check of its result. */
  begin(inForce: () => InForce): (index: number, isByLease: boolean) => void {
    const history = this.#history;
    const { commitIndex, latestTerm, transferred, cover } = history;
    const { id, term, time, isLeader } = this.#node;
    const stamp = ++history.readsBegun;
    const untilMs = time.wallMs + TIMING.electionTimeoutMs;
    const isLeased = this.#held.term === term && time.wallMs < this.#held.untilMs;
    if (isLeader && term < latestTerm) cover("reads at a deposed leader");
    if (isLeader && isLeased && transferred.has(term))
      cover("reads after a transfer ended the lease");
    return (index, isByLease) => {
      if (isByLease) {
        if (!isLeased || !isLeader) throw new Error(`${id} serves a read without a running lease`);
        if (transferred.has(term))
          throw new Error(`${id} uses its lease after a transfer has begun`);
        cover("reads by lease");
        // Only clocks that drift further than leases permit can have let another leader be elected.
        if (term < latestTerm) return;
      } else {
        this.#requireQuorum(term, stamp, inForce());
        if (history.setup.leases) this.#held = { term, untilMs };
      }
      if (index >= commitIndex) return;
      throw new Error(
        `${id} serves a read at ${index}, but ${commitIndex} was committed before it`,
      );
    };
  }

  get #isGranting(): boolean {
    return this.#node.time.wallMs < this.#granted.untilMs;
  }

  #requireQuorum(term: number, stamp: number, { majorities, learners, isChanging }: InForce): void {
    const { cover } = this.#history;
    const { id } = this.#node;
    const confirms = (node: string): boolean =>
      node === id || (this.#replies.get(`${node}/${term}`) ?? 0) >= stamp;
    if (!majorities.every((voters) => 2 * voters.filter(confirms).length > voters.length)) {
      throw new Error(
        `${id} confirms a read without a quorum's replies to a later heartbeat of term ${term}`,
      );
    }
    cover("reads confirmed");
    if (isChanging) cover("reads during a change");
    if (learners.some(confirms)) cover("reads with a learner's reply");
  }
}
