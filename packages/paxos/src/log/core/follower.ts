import { ElectionTimer, invariant } from "@quorate/replication/internal";
import type { Accept, Heartbeat, Message } from "./message.ts";
import type { Member, Role } from "./member.ts";

/** Accepts a leader's proposals, and starts a pre-vote after an election timeout without one. */
export class Follower implements Role {
  readonly name = "follower";
  readonly #member: Member;
  readonly #timer: ElectionTimer;

  constructor(member: Member) {
    this.#member = member;
    const { options, succession } = member;
    const timeoutMs = member.randomElectionTimeoutMs();
    this.#timer = new ElectionTimer(options.electionTimeoutMs, timeoutMs, succession);
  }

  /** Whether a leader has been in contact within the last election timeout. */
  get hasLiveLeader(): boolean {
    return this.#member.leader !== undefined && this.#timer.isFresh;
  }

  tick(elapsedMs: number): void {
    const { canLead, isVoter, isRestoring, become } = this.#member;
    this.#timer.tick(elapsedMs, isRestoring);
    if (!this.#timer.isOver) return;
    if (canLead) become.preVote();
    else if (!isVoter) this.#requestCatchUp();
  }

  /**
   * Called while a frame from `from` has been arriving for `forMs`. A leader's heartbeats are
   * queued behind its frame, so this node replies without one, to show that it is alive. Read round
   * 0 confirms no read.
   */
  arriving(from: string, forMs: number): void {
    if (from !== this.#member.leader || !this.#timer.arriving(forMs)) return;
    this.#member.sendHeartbeatReply(from, 0);
  }

  receive(from: string, message: Message): void {
    switch (message.type) {
      case "accept":
        this.#timer.recordContact();
        return this.#accept(from, message);
      case "heartbeat":
        this.#timer.recordContact();
        return this.#heartbeat(from, message);
      default: // A late response to a role that this node no longer has.
    }
  }

  /**
   * A non-voter never campaigns, but it may have missed its own promotion or removal. Its pre-vote
   * request for a round that is already taken only makes the others send what it is missing.
   */
  #requestCatchUp(): void {
    const { acceptor, outbox, id, configuration, become } = this.#member;
    const { promised, decided, configurations } = acceptor;
    if (promised.node === "") return; // No leader has contacted this node yet.
    const nodes = new Set([promised.node, ...configuration.nodes, ...configurations.latest.nodes]);
    nodes.delete(id);
    for (const node of nodes)
      outbox.send(node, { type: "canvass", round: promised.round, decided });
    become.follow(undefined);
  }

  #accept(from: string, { ballot, first, entries, decided }: Accept): void {
    const { acceptor, outbox, storageIdentity } = this.#member;
    invariant(
      acceptor.accept(ballot, first, entries),
      "the acceptor rejected the ballot of the leader that it follows",
    );
    // Only slots accepted in this ballot are known to hold the decided entry.
    acceptor.decide(decided);
    const { match } = acceptor;
    if (match >= first + entries.length - 1) return this.#member.sendAccepted(from);
    outbox.send(from, { type: "missing", ballot, storageIdentity, first, match });
  }

  #heartbeat(from: string, { decided, readRound }: Heartbeat): void {
    this.#member.acceptor.decide(decided);
    this.#member.sendHeartbeatReply(from, readRound);
  }
}
