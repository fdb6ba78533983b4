import { ElectionTimer, type Entries, invariant } from "@quorate/replication/internal";
import type { AppendRequest, Heartbeat, InstallSnapshot, Quiesce, Received } from "./message.ts";
import type { Role, Server } from "./server.ts";

/**
 * §5.2, "Followers": responds to the leader, and campaigns after an election timeout without one.
 */
export class Follower implements Role {
  readonly name = "follower";
  readonly #server: Server;
  readonly #timer: ElectionTimer;

  constructor(server: Server) {
    this.#server = server;
    const { options, succession } = server;
    const timeoutMs = server.randomElectionTimeoutMs();
    this.#timer = new ElectionTimer(options.electionTimeoutMs, timeoutMs, succession);
  }

  /** Whether the last contact with a leader is so recent that no election is justified (§4.2.3). */
  get hasLiveLeader(): boolean {
    return this.#server.leader !== undefined && this.#timer.isFresh;
  }

  /** Called after granting a vote, to give the candidate time to win. */
  resetElectionTimer(): void {
    this.#timer.reset(this.#server.randomElectionTimeoutMs());
  }

  tick(elapsedMs: number): boolean {
    this.#timer.tick(elapsedMs, this.#server.isRestoring);
    if (!this.#timer.isOver) return false;
    if (this.#server.isLearner) this.#findLeader();
    else if (this.#server.mayCampaign) this.#server.become.preCampaign();
    else return false;
    return true;
  }

  /**
   * A learner that has lost contact polls the voters. A pre-vote request serves for this because it
   * changes no state, and a follower ignores the votes. It wakes a quiescent leader, and makes the
   * leader notify a learner that was removed.
   */
  #findLeader(): void {
    const { others, outbox, log, term } = this.#server;
    this.#server.leader = undefined;
    this.resetElectionTimer();
    for (const voter of others) {
      outbox.send(voter, { type: "pre-vote-request", term: term + 1, last: log.last });
    }
  }

  /**
   * Called while a frame from `from` has been arriving for `forMs`. A leader's heartbeats are
   * queued behind its frame, so this node replies without one, to show that it is alive. Read round
   * 0 confirms no read.
   */
  arriving(from: string, forMs: number): void {
    const { leader, outbox, term } = this.#server;
    if (from !== leader || !this.#timer.arriving(forMs)) return;
    outbox.send(from, { type: "heartbeat-reply", term, readRound: 0 });
  }

  receive(from: string, message: Received): void {
    switch (message.type) {
      case "append-request":
        this.#recordContact(from);
        return this.#append(from, message);
      case "heartbeat":
        this.#recordContact(from);
        return this.#heartbeat(from, message);
      case "commit-notice":
        this.#recordContact(from);
        return this.#commitAcknowledged(from, message.commitIndex);
      case "quiesce":
        this.#recordContact(from);
        return this.#quiesce(from, message);
      case "install-snapshot":
        this.#recordContact(from);
        return this.#install(from, message);
      case "timeout-now":
        if (this.#server.mayCampaign) this.#server.become.campaign(true);
        return;
      default: // A late reply to a role that this node no longer has.
    }
  }

  #recordContact(from: string): void {
    const { leader } = this.#server;
    invariant(
      leader === undefined || leader === from,
      `${from} and ${leader} are leaders of the same term`,
    );
    this.#server.leader = from;
    this.#server.lease();
    this.#timer.recordContact();
  }

  #append(from: string, { previous, entries, commitIndex }: AppendRequest): void {
    const { log, outbox, term } = this.#server;
    if (previous.index < log.base.index) {
      // Compacted entries are committed, so they match the leader's (Leader Completeness).
      this.#accept(from, this.#server.commitIndex);
      return;
    }
    if (!log.has(previous)) {
      const hint = log.lastPossibleMatch(previous);
      outbox.send(from, { type: "append-rejected", term, previousIndex: previous.index, hint });
      return;
    }
    const lastVerified = previous.index + entries.length;
    this.#put(previous.index + 1, entries);
    // Entries after those in this message are not known to match the leader's.
    this.#server.commitTo(Math.min(commitIndex, lastVerified));
    this.#accept(from, lastVerified);
  }

  /** Only a conflict removes entries. A delayed, shorter append removes nothing. */
  #put(first: number, entries: Entries): void {
    const { log, commitIndex, persistence } = this.#server;
    const cursor = entries.cursor();
    for (let index = first; cursor.next(); index++) {
      const present = log.termAt(index);
      if (present === cursor.term) continue;
      if (present !== undefined) {
        invariant(index > commitIndex, `committed entry ${index} conflicts with the leader's`);
        log.truncateAfter(index - 1);
        persistence.guard(index);
      }
      persistence.logChangedFrom(index);
      return log.appendAll(entries.slice(index - first));
    }
  }

  #heartbeat(from: string, { commitIndex, readRound, asksLease, term }: Heartbeat): void {
    this.#commitAcknowledged(from, commitIndex);
    // A reply to a read round also grants a lease, unless the round is 0.
    if (this.#server.wouldForgetLease) readRound = 0;
    const { outbox, leasedMs } = this.#server;
    const lease = asksLease && leasedMs > 0 && { leaseMs: Math.floor(leasedMs) };
    outbox.send(from, { type: "heartbeat-reply", term, readRound, ...lease });
  }

  /**
   * A follower that is behind, or whose driver cannot wake it, sends a normal heartbeat reply. That
   * keeps the leader awake.
   */
  #quiesce(from: string, { index, term }: Quiesce): void {
    const server = this.#server;
    this.#commitAcknowledged(from, index);
    const isCaughtUp = server.commitIndex >= index && server.persistence.isIdle;
    server.isQuiescent = isCaughtUp && server.options.quiesces === true;
    server.outbox.send(
      from,
      server.isQuiescent
        ? { type: "quiesced", term, index }
        : { type: "heartbeat-reply", term, readRound: 0 },
    );
  }

  /** §7: "discard the entire log", unless it contains the snapshot's last entry. */
  #install(from: string, { last, members }: InstallSnapshot): void {
    const server = this.#server;
    if (last.index > server.commitIndex && !server.log.has(last)) {
      server.log.resetTo(last, members);
      server.persistence.logReset(last);
      server.snapshot = last;
    }
    this.#server.commitTo(last.index);
    this.#accept(from, server.commitIndex);
  }

  /**
   * Commits up to an index that, according to the leader, this node has acknowledged. The node may
   * have lost those entries since, and may even have older ones in their place again.
   */
  #commitAcknowledged(leader: string, index: number): void {
    const { log, outbox, term, commitIndex } = this.#server;
    if (index <= commitIndex) return;
    // A log that ends in the leader's term is a prefix of the leader's log.
    if (index <= log.lastIndex && log.last.term === term) return this.#server.commitTo(index);
    outbox.send(leader, { type: "append-rejected", term, previousIndex: index, hint: log.last });
  }

  #accept(from: string, matchIndex: number): void {
    this.#server.promise(from, { type: "append-accepted", term: this.#server.term, matchIndex });
  }
}
