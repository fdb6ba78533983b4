import { PromiseCount } from "../../core/promise-count.ts";
import { NO_BALLOT } from "../../core/ballot.ts";
import type { Configuration, StorageIdentity } from "./configuration.ts";
import type { CanvassReply, Message } from "./message.ts";
import type { Member, Role } from "./member.ts";

/**
 * Runs a pre-vote, as in Raft: checks that a quorum would promise a new ballot before starting one.
 * A node that returns from a partition therefore does not depose a working leader. On the wire, a
 * pre-vote is called `canvass`.
 */
export class PreCandidate implements Role {
  readonly name = "canvasser";
  readonly #member: Member;
  readonly #configuration: Configuration;
  readonly #round: number;
  readonly #granted: PromiseCount<never>;
  readonly #denied = new Set<string>();
  #remainingMs: number;

  constructor(member: Member) {
    this.#member = member;
    this.#configuration = member.configuration;
    this.#round = member.nextRound;
    this.#granted = new PromiseCount(this.#configuration.quorums, NO_BALLOT);
    this.#remainingMs = member.randomElectionTimeoutMs();
  }

  /** Sends the requests. A sole voter becomes a candidate immediately. */
  start(): void {
    const { outbox, id, storageIdentity, acceptor } = this.#member;
    const { decided } = acceptor;
    for (const node of this.#configuration.nodes) {
      if (node !== id) outbox.send(node, { type: "canvass", round: this.#round, decided });
    }
    this.#count(id, storageIdentity, true);
  }

  tick(elapsedMs: number): void {
    this.#remainingMs -= elapsedMs;
    if (this.#remainingMs <= 0) this.#member.become.preVote();
  }

  receive(from: string, message: Message): void {
    if (message.type === "canvass-reply") this.#handleReply(from, message);
  }

  #handleReply(from: string, { round, granted, storageIdentity }: CanvassReply): void {
    if (round === this.#round) this.#count(from, storageIdentity, granted);
  }

  #count(from: string, identity: StorageIdentity, granted: boolean): void {
    if (!this.#configuration.admits(from, identity)) return;
    if (granted) this.#granted.add(from, NO_BALLOT, undefined);
    else this.#denied.add(from);
    const { nodes } = this.#configuration;
    if (this.#granted.isQuorum) this.#member.become.campaign();
    else if (2 * this.#denied.size >= nodes.length) this.#member.become.follow(undefined);
  }
}
