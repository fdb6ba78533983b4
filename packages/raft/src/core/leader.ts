import {
  type Configuration,
  encodeMembers,
  Entries,
  type EntryKind,
  invariant,
  type Members,
  Progress,
  ReadRounds,
  Reconfiguration,
  recordBytesOf,
} from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import { type Delivery, FollowerSet, Transfer } from "@quorate/replication/internal";
import type { AppendRejected, Received } from "./message.ts";
import { Quiescence } from "./quiescence.ts";
import type { Role, Server } from "./server.ts";

/** Maximum followers before the leader stops adding removed nodes just to notify them. */
const MAX_FOLLOWERS = 100;
/** A leader is busy while it has more recent entries than this. */
const BUSY_ENTRIES = 3;

/** §5.3, §5.4, §6 and §8: replicates and commits entries, changes members and confirms reads. */
export class Leader implements Role {
  readonly name = "leader";
  /** The other voters, learners, joining nodes, and removed nodes that have yet to be notified. */
  readonly followerSet: FollowerSet;
  readonly changes: Reconfiguration;
  readonly reads: ReadRounds = new ReadRounds();
  readonly #server: Server;
  readonly #quiescence: Quiescence;
  /** Index of this term's first entry. The commit index is unknown until it is committed (§8). */
  readonly #firstOwnIndex: number;
  /**
   * The last index known to be on this node's disk. The leader acknowledges its writes to itself.
   */
  #ownMatchIndex = 0;
  /** Size of the uncommitted entries of this term. Entries of earlier terms do not count. */
  #uncommittedBytes = 0;
  /** Counts the new entries, and is halved at each heartbeat. */
  #recentEntries = 0;
  /** The index of the latest round of reads, which may be waiting on any follower. */
  #readIndex = 0;
  #sinceHeartbeatMs = 0;
  #sinceQuorumCheckMs = 0;
  readonly #delivery: Delivery<unknown>;
  /**
   * A new voter has caught up when it has this entry: the last one at the latest quorum check or at
   * the start of the change.
   */
  #catchUpIndex: number;
  readonly #transfer: Transfer;

  constructor(server: Server, delivery: Delivery<unknown>, electedBy: Iterable<string>) {
    this.#server = server;
    this.#delivery = delivery;
    this.followerSet = new FollowerSet(server, {
      probesWithEntries: true,
      commitIndex: () => server.commitIndex,
      sendEntries: (to, index, entries) =>
        this.#sendAppend(to, { index, term: server.log.termAt(index)! }, entries),
      // An inquiry checks whether a follower has lost entries. No log has an entry of the next
      // term, so the follower rejects this append with its last position, and echoes `id` as the
      // index.
      sendInquiry: (to, id) =>
        this.#sendAppend(to, { index: id, term: server.term + 1 }, Entries.NONE),
    });
    this.#transfer = new Transfer(this.followerSet.all, (node, { progress }) =>
      server.voters.has(node) ? progress.matchIndex : undefined,
    );
    this.changes = new Reconfiguration(server, {
      append: (members) => this.#configure(members),
      hasCaughtUp: (node) =>
        (this.followerSet.progressOf(node)?.matchIndex ?? 0) >= this.#catchUpIndex,
      startRound: () => (this.knowsCommitIndex ? this.#startRound() : undefined),
      isConfirmed: (round, configuration) => this.#confirmedRound(configuration) >= round,
    });
    this.#quiescence = new Quiescence(server, this.followerSet.all);
    this.#firstOwnIndex = server.log.lastIndex + 1;
    this.#catchUpIndex = this.#firstOwnIndex;
    this.append("noop");
    this.#trackNewReplicas();
    for (const voter of electedBy) this.followerSet.progressOf(voter)?.responded();
  }

  /** §8: a leader knows the commit index only once an entry of its own term is committed. */
  get knowsCommitIndex(): boolean {
    return this.#server.commitIndex >= this.#firstOwnIndex;
  }

  /** The progress of each follower, for monitoring. */
  get followers(): ReadonlyMap<string, Progress> {
    return new Map(Array.from(this.followerSet.all, ([node, { progress }]) => [node, progress]));
  }

  get isTransferring(): boolean {
    return this.#transfer.successor !== undefined;
  }

  /** Whether a proposal of this size fits within `maxUncommittedBytes`. False during a transfer. */
  hasCapacityFor(bytes: number): boolean {
    if (this.isTransferring) return false;
    const { maxUncommittedBytes } = this.#server.options;
    return this.#uncommittedBytes === 0 || this.#uncommittedBytes + bytes <= maxUncommittedBytes;
  }

  /** The followers that have stopped their timers together with this node, because it is idle. */
  get quiescentWith(): readonly string[] {
    return this.#quiescence.peers;
  }

  /** Ends quiescence and notifies the followers. */
  wake(): void {
    this.#quiescence.end();
    this.#sinceQuorumCheckMs = 0;
    this.#heartbeat();
  }

  /** Appends an entry and returns its index. The next flush sends and writes it. */
  append(kind: EntryKind, payload?: Uint8Array, head?: Uint8Array): number {
    this.#quiescence.end();
    const { log, term } = this.#server;
    log.appendNew(term, kind, payload, head);
    this.#recentEntries++;
    this.#uncommittedBytes += recordBytesOf(payload, head);
    return log.lastIndex;
  }

  read(id: number): void {
    this.#quiescence.end();
    this.reads.add(id);
  }

  /** Returns false if another change is in progress. */
  reconfigure(id: number, target: Members, force: boolean): boolean {
    if (!this.changes.start(id, target, force)) return false;
    // A new voter may have been wiped since its last acknowledgement, which may even still be in
    // flight. Only the acknowledgement of a new entry shows that it has the log now.
    const hasNewVoters = target.voters.some((node) => !this.#server.voters.has(node));
    if (hasNewVoters) this.#catchUpIndex = this.append("noop");
    this.#trackNewReplicas();
    return true;
  }

  /**
   * Called when `node` is looking for a leader. If it is not a member, it has missed its removal,
   * so it is sent the log until it has learned of that.
   */
  notifyIfRemoved(node: string): void {
    const { log, options } = this.#server;
    if (!log.configured || this.followerSet.all.has(node)) return;
    if (this.followerSet.all.size >= MAX_FOLLOWERS) return;
    this.followerSet.all.set(node, { progress: new Progress(log.lastIndex, options) });
  }

  /**
   * Transfers leadership, by default to the most up-to-date voter (dissertation, §3.10). The
   * successor is told to campaign once it has the whole log, or immediately if `isUrgent`. This
   * leader resumes after an election timeout. Returns false if there is no successor.
   */
  handOver(to: string | undefined, isUrgent: boolean): boolean {
    return this.#transfer.begin(to, isUrgent, this.#server.options.electionTimeoutMs);
  }

  tick(elapsedMs: number): boolean {
    const { log, options } = this.#server;
    const { electionTimeoutMs, heartbeatMs } = options;
    this.#quiescence.tick(elapsedMs);
    this.#sinceQuorumCheckMs += elapsedMs;
    this.#transfer.tick(elapsedMs);
    this.changes.tick(elapsedMs);
    const isCheckDue = this.#sinceQuorumCheckMs >= electionTimeoutMs;
    if (isCheckDue) {
      this.#sinceQuorumCheckMs = 0;
      if (!this.#checkQuorum()) {
        this.#server.become.follow(this.#server.term, undefined);
        return true;
      }
    }
    this.#sinceHeartbeatMs += elapsedMs;
    if (this.#sinceHeartbeatMs < heartbeatMs) return isCheckDue;
    this.#sinceHeartbeatMs = 0;
    this.#recentEntries >>= 1;
    this.followerSet.startInterval();
    const hasWork = this.#transfer.successor || !this.reads.isEmpty || this.changes.isInProgress;
    const isIdle = !hasWork && this.#quiescence.isDue;
    for (const [to, { progress }] of this.followerSet.all) {
      // An acknowledged append replaces a heartbeat. Among many groups, the heartbeats of the busy
      // ones would otherwise outnumber their appends.
      const isInContact = progress.takeExchanged() && options.quiesces && !hasWork;
      // With no entries left to send, only an empty append can reveal the follower's position.
      const isUnknown = progress.state === "probe" && progress.nextIndex > log.lastIndex;
      if (progress.seemsLost() || isUnknown) this.followerSet.sendEmpty(to, progress);
      if (isInContact || (isIdle && this.#quiescence.isSupportedBy(to))) continue;
      this.#sendHeartbeat(to, progress);
    }
    if (isIdle) {
      this.#quiescence.begin();
      // A group that only wakes briefly never reaches its next check of the quorum.
      this.#dropRemoved();
    }
    return true;
  }

  receive(from: string, message: Received): void {
    if (from === this.#server.id) {
      if (message.type === "append-accepted") this.#ownAccepted(message.matchIndex);
      return;
    }
    const progress = this.followerSet.progressOf(from);
    if (!progress) return; // The sender is not a member.
    progress.responded();
    switch (message.type) {
      case "append-accepted":
        if (progress.accepted(message.matchIndex)) this.#commit();
        return;
      case "append-rejected":
        return this.#rejected(from, progress, message);
      case "heartbeat-reply":
        if (message.readRound >= progress.readRound) progress.leaseMs = message.leaseMs ?? 0;
        progress.readRound = Math.max(progress.readRound, message.readRound);
        return;
      case "quiesced":
        return this.#quiescence.quiesced(from, message.index);
      case "append-request":
      case "heartbeat":
      case "commit-notice":
      case "quiesce":
      case "install-snapshot":
        return invariant(false, `${from} and ${this.#server.id} are leaders of the same term`);
      default: // A late reply to the campaign that this node has won.
    }
  }

  /**
   * Sends missing entries as far as the followers' windows allow, and starts a round for new reads.
   */
  flush(): void {
    const { log } = this.#server;
    this.#advanceChange();
    this.#confirmReads(); // This may free capacity for another round.
    if (this.reads.isDue && this.knowsCommitIndex) {
      this.#startRound();
      this.#confirmReads(); // A sole voter needs no replies.
    }
    for (const [to, { progress }] of this.followerSet.all) {
      this.followerSet.sendUpTo(to, progress, log.lastIndex);
      this.#announceCommit(to, progress);
    }
    this.#notifySuccessor();
  }

  /**
   * Announces a commit that no append will carry, so the follower need not wait for a heartbeat.
   */
  #announceCommit(to: string, progress: Progress): void {
    const { commitIndex, log, options, outbox, term } = this.#server;
    const isIdle = commitIndex === log.lastIndex && progress.matchIndex === commitIndex;
    if (!isIdle || progress.commitTold >= commitIndex) return;
    // The flush that follows a heartbeat announces it at the latest.
    const isBusy = this.#recentEntries > BUSY_ENTRIES && this.#sinceHeartbeatMs > 0;
    const isAwaited = progress.commitTold < this.#readIndex || this.changes.isInProgress;
    if (isBusy && options.defersCommitNotices && !isAwaited) return;
    progress.commitTold = commitIndex;
    outbox.send(to, { type: "commit-notice", term, commitIndex });
  }

  #notifySuccessor(): void {
    const { commitIndex, log, outbox, term } = this.#server;
    const successor = this.#transfer.takeDue(commitIndex, log.lastIndex);
    if (successor !== undefined) outbox.send(successor, { type: "timeout-now", term });
  }

  #advanceChange(): void {
    this.changes.advance();
    const { voters, isVoter, log, commitIndex, term, become } = this.#server;
    if (isVoter || voters.isJoint || log.configured!.index > commitIndex) return;
    // §6: "the leader steps down ... once it has committed the C_new log entry".
    if (this.handOver(undefined, true)) this.#notifySuccessor();
    become.follow(term, undefined);
  }

  #configure(members: Members): void {
    this.append("configuration", encodeMembers(members));
    this.#trackNewReplicas();
  }

  /** Starts tracking each new replica. It is probed with the last entry first. */
  #trackNewReplicas(): void {
    const { log, options, id } = this.#server;
    for (const node of this.#replicas) {
      if (node === id || this.followerSet.all.has(node)) continue;
      this.followerSet.all.set(node, { progress: new Progress(log.lastIndex, options) });
    }
  }

  /** The nodes that need the log: voters, learners and the voters of a pending change. */
  get #replicas(): readonly string[] {
    const { ids, learners } = this.#server.voters;
    return [...ids, ...learners, ...this.changes.targetVoters];
  }

  /** Sends heartbeats with a new round number, which also covers all waiting reads. */
  #startRound(): number {
    this.#readIndex = this.#server.commitIndex;
    this.reads.begin(this.#server.commitIndex);
    this.#heartbeat();
    return this.reads.number;
  }

  /** Returns the last heartbeat round to which a quorum of `configuration` has replied. */
  #confirmedRound(configuration: Configuration): number {
    return configuration.reachedByQuorum((voter) =>
      voter === this.#server.id ? this.reads.number : this.followerSet.progressOf(voter)!.readRound,
    );
  }

  #confirmReads(): void {
    const confirmed = this.reads.takeConfirmed(() => this.#confirmedRound(this.#server.voters));
    const hasLease = confirmed.length > 0 && this.#server.options.readLeases;
    const leaseMs = hasLease ? this.#grantedLeaseMs() : 0;
    this.#delivery.confirmReads(
      leaseMs ? confirmed.map((read) => ({ ...read, leaseMs })) : confirmed,
    );
  }

  /** Returns the lease that a quorum has granted in the last confirmed round or a later one. */
  #grantedLeaseMs(): number {
    const { id, voters, options } = this.#server;
    const round = this.#confirmedRound(voters);
    return voters.reachedByQuorum((voter) => {
      if (voter === id) return options.electionTimeoutMs;
      const { readRound, leaseMs } = this.followerSet.progressOf(voter)!;
      return readRound >= round ? Math.min(leaseMs, options.electionTimeoutMs) : 0;
    });
  }

  #sendAppend(to: string, previous: LogPosition, entries: Entries): void {
    const { outbox, term, commitIndex } = this.#server;
    outbox.send(to, { type: "append-request", term, previous, commitIndex, entries });
  }

  #rejected(from: string, progress: Progress, { previousIndex, hint }: AppendRejected): void {
    const { log } = this.#server;
    const answersInquiry = previousIndex === progress.inquiry?.id;
    this.followerSet.rejected(from, progress, previousIndex, log.lastPossibleMatch(hint).index);
    // A log that ends in a conflict may differ anywhere before it. Only probing can show where.
    if (answersInquiry && !log.has(hint)) progress.forgetMatch();
  }

  #ownAccepted(index: number): void {
    this.#ownMatchIndex = Math.max(this.#ownMatchIndex, index);
    this.#commit();
  }

  /** §5.4.2: counts replicas only for entries of this term. Earlier entries commit with them. */
  #commit(): void {
    const { log, voters, id, term } = this.#server;
    const index = voters.reachedByQuorum((voter) =>
      voter === id ? this.#ownMatchIndex : this.followerSet.progressOf(voter)!.matchIndex,
    );
    if (index <= this.#server.commitIndex || log.termAt(index) !== term) return;
    const firstCounted = Math.max(this.#server.commitIndex + 1, this.#firstOwnIndex);
    this.#uncommittedBytes -= log.sizeOf(firstCounted, index);
    this.#server.commitTo(index);
  }

  #heartbeat(): void {
    for (const [to, { progress }] of this.followerSet.all) this.#sendHeartbeat(to, progress);
  }

  #sendHeartbeat(to: string, progress: Progress): void {
    const { outbox, term } = this.#server;
    // A follower's log is known to match only up to its match index.
    const commitIndex = Math.min(this.#server.commitIndex, progress.matchIndex);
    progress.commitTold = commitIndex;
    const asked = this.#server.options.readLeases && { asksLease: true as const };
    outbox.send(to, {
      type: "heartbeat",
      term,
      commitIndex,
      readRound: this.reads.number,
      ...asked,
    });
  }

  /**
   * Check-quorum (dissertation, §6.2): a quorum has responded recently, and the local disk works.
   */
  #checkQuorum(): boolean {
    const { id, voters, diskHangs, log } = this.#server;
    this.#catchUpIndex = log.lastIndex;
    this.#dropRemoved();
    const active = this.followerSet.takeActive().add(id);
    return voters.isQuorum(active) && !diskHangs;
  }

  #dropRemoved(): void {
    this.followerSet.dropRemoved(this.#replicas, this.#server.log.configured?.index ?? 0);
  }
}
