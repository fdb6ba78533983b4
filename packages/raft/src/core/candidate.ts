import type { Received } from "./message.ts";
import type { Role, Server } from "./server.ts";

/** Counts the votes of an election, one per voter. */
class Ballot {
  readonly granted = new Set<string>();
  readonly #server: Server;
  readonly #denied = new Set<string>();

  constructor(server: Server) {
    this.#server = server;
  }

  get won(): boolean {
    return this.#server.voters.isQuorum(this.granted);
  }

  /** Whether so many voters denied their vote that a quorum is impossible. */
  get lost(): boolean {
    const { voters } = this.#server;
    return !voters.isQuorum(new Set(voters.ids.filter((id) => !this.#denied.has(id))));
  }

  count(from: string, granted: boolean): void {
    (granted ? this.granted : this.#denied).add(from);
  }
}

/**
 * Pre-vote (dissertation, §9.6): checks whether the node would win before it increments its term,
 * so that a node returning from a partition does not disrupt the cluster.
 */
export class PreCandidate implements Role {
  readonly name = "pre-candidate";
  readonly #server: Server;
  readonly #ballot: Ballot;
  #remainingMs: number;

  constructor(server: Server) {
    this.#server = server;
    this.#ballot = new Ballot(server);
    this.#remainingMs = server.randomElectionTimeoutMs();
  }

  /** Sends the requests. A sole voter wins immediately. */
  start(): void {
    const { others, outbox, id, log, term } = this.#server;
    for (const other of others) {
      outbox.send(other, { type: "pre-vote-request", term: term + 1, last: log.last });
    }
    this.#count(id, true);
  }

  tick(elapsedMs: number): boolean {
    this.#remainingMs -= elapsedMs;
    if (this.#remainingMs > 0) return false;
    this.#server.become.preCampaign();
    return true;
  }

  receive(from: string, message: Received): void {
    if (message.type !== "pre-vote-reply") return;
    // A pre-vote granted for an earlier campaign does not count.
    if (message.granted && message.term !== this.#server.term + 1) return;
    this.#count(from, message.granted);
  }

  #count(from: string, granted: boolean): void {
    this.#ballot.count(from, granted);
    if (this.#ballot.won) this.#server.become.campaign();
    else if (this.#ballot.lost) this.#server.become.follow(this.#server.term, undefined);
  }
}

/** §5.2: requests votes in a new term. Its own vote counts only once it is durable. */
export class Candidate implements Role {
  readonly name = "candidate";
  readonly #server: Server;
  readonly #ballot: Ballot;
  #remainingMs: number;

  constructor(server: Server) {
    this.#server = server;
    this.#ballot = new Ballot(server);
    this.#remainingMs = server.randomElectionTimeoutMs();
  }

  start(byTransfer: boolean): void {
    this.#server.campaignedByTransfer = byTransfer;
    const { others, id, log, term } = this.#server;
    this.#server.promise(id, { type: "vote-granted", term });
    const request = { type: "vote-request", term, last: log.last } as const;
    for (const other of others) {
      this.#server.promise(other, byTransfer ? { ...request, byTransfer } : request);
    }
  }

  tick(elapsedMs: number): boolean {
    this.#remainingMs -= elapsedMs;
    if (this.#remainingMs > 0) return false;
    this.#server.become.preCampaign();
    return true;
  }

  receive(from: string, message: Received): void {
    if (message.type === "vote-granted" || message.type === "vote-denied") {
      this.#ballot.count(from, message.type === "vote-granted");
      if (this.#ballot.won) this.#server.become.lead(this.#ballot.granted);
      else if (this.#ballot.lost) this.#server.become.follow(this.#server.term, undefined);
    }
  }
}
