import { isAtLeastAsRecent, type Notification, type Recency } from "./message.ts";
import type { Peer } from "./peer.ts";

/** A notification is repeated with each heartbeat, and expires after this many. */
const VALID_HEARTBEATS = 4;

interface Candidacy extends Recency {
  readonly id: string;
  readonly isInitiator: boolean;
}

/**
 * Phase 0, fast leader election: each node votes for the candidate with the most recent history.
 * Votes are not stored and can change, because only phase 1 determines the leader.
 */
export class Election {
  readonly #peer: Peer;
  readonly #isInitiator: boolean;
  readonly #givesWay: boolean;
  readonly #received = new Map<string, { readonly notification: Notification; ageMs: number }>();
  #vote: string | undefined;
  #elapsedMs = 0;
  #sinceBroadcastMs = 0;

  /**
   * @param givesWay Whether this node leaves the first election timeout to the other candidates.
   * @param first The notification that started this node's election, unless its timer did.
   */
  constructor(
    peer: Peer,
    givesWay: boolean,
    first?: { readonly from: string; readonly notification: Notification },
  ) {
    this.#givesWay = givesWay;
    this.#peer = peer;
    this.#isInitiator = first === undefined;
    if (first) this.receive(first.from, first.notification);
    else this.#broadcast();
  }

  /**
   * The epoch to propose once a quorum votes for this node: later than any that it knows of.
   */
  get wonEpoch(): number | undefined {
    const { id, term } = this.#peer;
    if (this.#vote !== id || !this.#hasQuorum(({ votesForYou }) => votesForYou)) return undefined;
    const epochs = [...this.#received.values()].map(({ notification }) => notification.epoch);
    return Math.max(term, ...epochs) + 1;
  }

  receive(from: string, notification: Notification): void {
    this.#received.set(from, { notification, ageMs: 0 });
    const previous = this.#vote;
    this.#vote = this.#choose();
    // Notify a sender that has not received this node's vote, and the candidates that gain or lose its vote.
    const receivers = new Set(notification.receivesYou ? [] : [from]);
    if (this.#vote !== previous) {
      if (this.#vote === this.#peer.id) return this.#broadcast();
      for (const candidate of [previous, this.#vote]) if (candidate) receivers.add(candidate);
    }
    this.#notify(receivers);
  }

  tick(elapsedMs: number): boolean {
    const { heartbeatMs } = this.#peer.options;
    this.#elapsedMs += elapsedMs;
    for (const [from, received] of this.#received) {
      if ((received.ageMs += elapsedMs) > VALID_HEARTBEATS * heartbeatMs)
        this.#received.delete(from);
    }
    if ((this.#sinceBroadcastMs += elapsedMs) < heartbeatMs) return false;
    this.#broadcast();
    return true;
  }

  /**
   * A candidate that cannot win would hold the votes of the others forever. After an election
   * timeout, a node therefore runs only while a quorum hears it and could vote for it.
   */
  get #isCandidate(): boolean {
    const { mayLead, history, options } = this.#peer;
    if (!mayLead || this.#elapsedMs < options.electionTimeoutMs) return mayLead && !this.#givesWay;
    return this.#hasQuorum((other) => other.receivesYou && isAtLeastAsRecent(history, other));
  }

  #hasQuorum(counts: (notification: Notification) => boolean): boolean {
    const { id, voters } = this.#peer;
    const supporters = new Set([id]);
    for (const [from, { notification }] of this.#received)
      if (counts(notification)) supporters.add(from);
    return voters.isQuorum(supporters);
  }

  #choose(): string | undefined {
    const { id, history, mayVote } = this.#peer;
    if (!mayVote) return undefined;
    const { currentEpoch, last } = history;
    let best: Candidacy | undefined;
    if (this.#isCandidate) best = { id, currentEpoch, last, isInitiator: this.#isInitiator };
    for (const [from, { notification }] of this.#received) {
      if (!notification.isCandidate || !isAtLeastAsRecent(notification, history)) continue;
      const candidacy = { id: from, ...notification };
      if (!best || beats(candidacy, best)) best = candidacy;
    }
    return best?.id;
  }

  /** A learner participates so that a leader can report its removal. Other nodes only respond. */
  #broadcast(): void {
    const { id, voters, isElectable } = this.#peer;
    this.#sinceBroadcastMs = 0;
    this.#vote = this.#choose();
    if (isElectable || voters.learners.includes(id)) {
      this.#notify(new Set([...voters.ids, ...this.#received.keys()]));
    } else if (this.#vote !== undefined) {
      this.#notify([this.#vote]);
    }
  }

  #notify(receivers: Iterable<string>): void {
    const { id, history, outbox } = this.#peer;
    const { acceptedEpoch: epoch, currentEpoch, last } = history;
    const own = { isCandidate: this.#isCandidate, isInitiator: this.#isInitiator };
    for (const to of receivers) {
      if (to === id) continue;
      const regard = { receivesYou: this.#received.has(to), votesForYou: this.#vote === to };
      outbox.send(to, { type: "notification", epoch, currentEpoch, last, ...own, ...regard });
    }
  }
}

/** Among equal histories an initiator wins, so that the others need not announce themselves. */
function beats(one: Candidacy, other: Candidacy): boolean {
  if (!isAtLeastAsRecent(one, other)) return false;
  if (!isAtLeastAsRecent(other, one)) return true;
  return one.isInitiator === other.isInitiator ? one.id < other.id : one.isInitiator;
}
