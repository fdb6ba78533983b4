import { ElectionTimer, invariant } from "@quorate/replication/driver";
import type { AppendRequest, Heartbeat, InstallSnapshot, Quiesce, Received } from "./message.ts";
import type { Role, Server } from "./server.ts";

/** §5.2, "Followers": answers leaders, and campaigns when it hears of none for too long. */
export class Follower implements Role {
  readonly name = "follower";
  readonly #server: Server;
  readonly #timer: ElectionTimer;

  constructor(server: Server) {
    this.#server = server;
    const { electionTimeoutMs } = server.options;
    this.#timer = new ElectionTimer(electionTimeoutMs, server.randomElectionTimeoutMs());
  }

  /** Whether a leader was heard of so lately that nobody has cause to campaign (§4.2.3). */
  get hasLiveLeader(): boolean {
    return this.#server.leader !== undefined && this.#timer.isFresh;
  }

  /** It granted its vote: the candidate gets time to win. */
  resetElectionTimer(): void {
    this.#timer.reset(this.#server.randomElectionTimeoutMs());
  }

  tick(elapsedMs: number): boolean {
    this.#timer.tick(elapsedMs, this.#server.isRestoring);
    if (!this.#timer.isOver) return false;
    if (this.#server.isLearner) this.#findLeader();
    else if (this.#mayCampaign) this.#server.become.preCampaign();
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
   * A node whose disk hangs could not vote for itself, and one that restores its state could not answer. One
   * that is voted out may be the only one with that entry, and needed "until the C_new entry is committed"
   * (dissertation, §4.2.2).
   */
  get #mayCampaign(): boolean {
    const { isVoter, diskHangs, isRestoring } = this.#server;
    return (isVoter || this.#isBeingRemoved) && !diskHangs && !isRestoring;
  }

  /** Whether an uncommitted entry removes this node from the voters. */
  get #isBeingRemoved(): boolean {
    const { log, commitIndex, id } = this.#server;
    const index = log.configured?.index ?? 0;
    return index > commitIndex && (log.membersAt(index - 1)?.outgoing?.includes(id) ?? false);
  }

  receive(from: string, message: Received): void {
    switch (message.type) {
      case "append-request":
        this.#heard(from);
        return this.#append(from, message);
      case "heartbeat":
        this.#heard(from);
        return this.#heartbeat(from, message);
      case "commit-notice":
        this.#heard(from);
        return this.#commitAcknowledged(from, message.commitIndex);
      case "quiesce":
        this.#heard(from);
        return this.#quiesce(from, message);
      case "install-snapshot":
        this.#heard(from);
        return this.#install(from, message);
      case "timeout-now":
        if (this.#mayCampaign) this.#server.become.campaign(true);
        return;
      default: // an answer that comes late, to a role it no longer has
    }
  }

  #heard(from: string): void {
    const { leader } = this.#server;
    invariant(leader === undefined || leader === from, `${from} and ${leader} lead in one term`);
    this.#server.leader = from;
    this.#server.lease();
    this.#timer.heard();
  }

  #append(from: string, { previous, entries, commitIndex }: AppendRequest): void {
    const { log, outbox, term } = this.#server;
    if (previous.index < log.base.index) {
      // What is compacted is committed, so it is the leader's too (Leader Completeness).
      this.#accept(from, this.#server.commitIndex);
      return;
    }
    if (!log.has(previous)) {
      const hint = log.lastPossibleMatch(previous);
      outbox.send(from, { type: "append-rejected", term, previousIndex: previous.index, hint });
      return;
    }
    const lastVerified = previous.index + entries.length;
    for (let at = 0; at < entries.length; at++) this.#put(previous.index + 1 + at, entries[at]!);
    // Beyond the entries of this message nothing is known to agree.
    this.#commitTo(Math.min(commitIndex, lastVerified));
    this.#accept(from, lastVerified);
  }

  /** Only a real conflict removes entries: a delayed, shorter append removes nothing. */
  #put(index: number, entry: AppendRequest["entries"][number]): void {
    const { log, commitIndex, persistence } = this.#server;
    const present = log.termAt(index);
    if (present === entry.term) return;
    if (present !== undefined) {
      invariant(index > commitIndex, `committed entry ${index} conflicts with the leader's`);
      log.truncateAfter(index - 1);
    }
    persistence.logChangedFrom(index);
    log.append(entry);
  }

  #heartbeat(from: string, { commitIndex, readRound, term }: Heartbeat): void {
    this.#commitAcknowledged(from, commitIndex);
    this.#server.outbox.send(from, { type: "heartbeat-reply", term, readRound });
  }

  /** One that lacks something, or whom nobody would wake, answers as ever, and the leader stays awake with it. */
  #quiesce(from: string, { index, term }: Quiesce): void {
    const server = this.#server;
    this.#commitAcknowledged(from, index);
    const hasAll = server.commitIndex >= index && server.persistence.isIdle;
    server.isQuiescent = hasAll && server.options.quiesces === true;
    server.outbox.send(
      from,
      server.isQuiescent
        ? { type: "quiesced", term, index }
        : { type: "heartbeat-reply", term, readRound: 0 },
    );
  }

  /** §7: "discard the entire log", unless it goes on from where the snapshot ends. */
  #install(from: string, { last, members }: InstallSnapshot): void {
    const server = this.#server;
    if (last.index > server.commitIndex && !server.log.has(last)) {
      server.log.resetTo(last, members);
      server.persistence.logReset(last);
      server.snapshot = last;
    }
    this.#commitTo(last.index);
    this.#accept(from, server.commitIndex);
  }

  /**
   * Commits up to an index that, according to the leader, this node has acknowledged. That may be
   * untrue of a non-voter, which can be wiped at any time.
   */
  #commitAcknowledged(leader: string, index: number): void {
    const { log, outbox, term, isVoter } = this.#server;
    if (index > log.lastIndex) {
      outbox.send(leader, { type: "append-rejected", term, previousIndex: index, hint: log.last });
    } else if (isVoter || log.last.term === term) {
      // A log that ends in the leader's term is a prefix of the leader's log.
      this.#commitTo(index);
    }
  }

  #commitTo(index: number): void {
    if (index > this.#server.commitIndex) this.#server.commitIndex = index;
  }

  #accept(from: string, matchIndex: number): void {
    this.#server.promise(from, { type: "append-accepted", term: this.#server.term, matchIndex });
  }
}
