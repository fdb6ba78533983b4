import { type AckEpoch, isAtLeastAsRecent } from "./message.ts";
import type { Peer } from "./peer.ts";

/**
 * Phase 1: a prospective leader collects promises for a new epoch. In the paper, it then adopts the
 * most recent history of its quorum. Here a promise counts only if the sender's history is not more
 * recent than the leader's, so the leader already has that history.
 */
export class Discovery {
  /** The latest ACK-E of each other node. */
  readonly reports: Map<string, AckEpoch> = new Map();
  readonly #peer: Peer;
  readonly #byTransfer: boolean;
  readonly #promised = new Set<string>();
  #remainingMs: number;
  #sinceProposalMs = 0;

  constructor(peer: Peer, epoch: number, byTransfer: boolean) {
    this.#peer = peer;
    this.#byTransfer = byTransfer;
    // The randomness separates two nodes that have split the promises between them.
    this.#remainingMs = peer.options.electionTimeoutMs * (1 + peer.random.next());
    peer.accept(epoch, peer.id);
    peer.reportHistory(peer.id);
    this.#propose();
  }

  get isComplete(): boolean {
    return this.#peer.voters.isQuorum(this.#promised);
  }

  get hasFailed(): boolean {
    return this.#remainingMs <= 0;
  }

  receive(from: string, report: AckEpoch): void {
    const { id, history } = this.#peer;
    if (from !== id) this.reports.set(from, report);
    const isCovered = isAtLeastAsRecent(history, report);
    if (isCovered && report.isPromise) this.#promised.add(from);
    // A leadership transfer skips the election, which compares histories. Fail now, so that an
    // election can choose a node with a more recent one.
    if (!isCovered && this.#byTransfer) this.#remainingMs = 0;
  }

  tick(elapsedMs: number): boolean {
    this.#remainingMs -= elapsedMs;
    if (this.hasFailed) return true;
    if ((this.#sinceProposalMs += elapsedMs) < this.#peer.options.heartbeatMs) return false;
    // NEWEPOCH is withheld until pending writes are durable. Repetitions during a slow write would
    // pile up and then be sent together.
    if (this.#peer.history.isIdle) this.#propose();
    return true;
  }

  #propose(): void {
    const { id, voters, history, term: epoch } = this.#peer;
    this.#sinceProposalMs = 0;
    for (const to of voters.ids) {
      if (to !== id)
        history.promise(to, { type: "new-epoch", epoch, byTransfer: this.#byTransfer });
    }
  }
}
