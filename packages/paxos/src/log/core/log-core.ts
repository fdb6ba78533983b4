import {
  baseBehind,
  type CatchUpBytes,
  type ChangeEnd,
  type ConsensusCore,
  EarlyElection,
  type Entry,
  isOfLaterEra,
  type Outgoing,
  type Persisted,
  type Ready as AnyReady,
} from "@quorate/replication/internal";
import type { MembershipChange, LogPosition } from "@quorate/replication/driver";
import { Delivery } from "@quorate/replication/internal";
import type { Random } from "@quorate/runtime";
import { compareBallots, isSameBallot } from "../../core/ballot.ts";
import type { Identity } from "../../core/identity.ts";
import type { Write } from "../../core/persistence.ts";
import type { LogAcceptor, RecoveredLog } from "./acceptor.ts";
import { Candidate } from "./candidate.ts";
import { CatchUpSender } from "./catch-up-sender.ts";
import { Follower } from "./follower.ts";
import { Leader } from "./leader.ts";
import type { LogCoreOptions } from "./log-core-options.ts";
import type { LogRecord } from "./log-record.ts";
import { Member, type Role } from "./member.ts";
import {
  type Canvass,
  type FreeMessage,
  type KnownConfigurations,
  type Message,
  type LeaderMessage,
  type Prepare,
  type PromisingMessage,
  roundOf,
  type TakeOver,
  type Withheld,
} from "./message.ts";
import { Phase1 } from "./phase1.ts";
import { PreCandidate } from "./pre-candidate.ts";

/** The work that a core has produced since the last call to `ready`. */
export interface LogReady extends AnyReady<Message, Write<LogRecord>> {
  readonly messages: readonly Outgoing<FreeMessage, PromisingMessage>[];
}

/**
 * Multi-Paxos as a deterministic, synchronous state machine without I/O. Its inputs are messages,
 * proposals, completed writes and elapsed time. `ready` returns the resulting messages, writes and
 * committed entries.
 *
 * Sources: Lamport, "Paxos Made Simple", 2001, §3, and "The Part-Time Parliament", 1998, §3. The
 * pre-vote, the leader's quorum check and ReadIndex reads come from Ongaro's Raft dissertation.
 *
 * @throws {PaxosError} `invariant-broken` from any input, or a `ReplicationError` `wrong-directory`
 * from a message. The node must then stop.
 */
export class LogCore implements ConsensusCore<Message, Write<LogRecord>, Persisted> {
  readonly #member: Member;
  readonly #earlyElection: EarlyElection;
  #role: Role;
  readonly #delivery: Delivery<Outgoing<FreeMessage, PromisingMessage>>;
  readonly #catchUp: CatchUpSender;

  constructor(
    options: LogCoreOptions,
    identity: Identity,
    recovered: RecoveredLog,
    random: Random,
  ) {
    this.#member = new Member(options, identity, recovered, random, {
      follow: (leader) => this.#follow(leader),
      preVote: () => this.#preVote(),
      campaign: () => this.#campaign(),
      lead: (phase1) => this.#lead(phase1),
    });
    this.#role = new Follower(this.#member);
    this.#earlyElection = new EarlyElection(this.#member);
    this.#catchUp = new CatchUpSender(this.#member);
    // A candidate may be a window behind, and is refused if it needs entries that are only on disk.
    this.#delivery = new Delivery(this.#member, this.#member.persistence, options.window);
  }

  /** A leader reports `candidate` until no entry of an earlier leader can come between its own. */
  get role(): Role["name"] {
    const isCandidate = this.#leading?.isEstablished === false;
    return isCandidate ? "candidate" : this.#role.name;
  }

  /** This node's state. Do not modify it. */
  get server(): Readonly<
    Pick<Member, "id" | "leader" | "term" | "snapshot" | "acceptor" | "storageIdentity" | "isVoter">
  > {
    return this.#member;
  }

  /** The leader's state, or undefined if this node is not the leader. */
  get leadership(): Pick<Leader, "peers" | "lastIndex"> | undefined {
    return this.#leading;
  }

  /**
   * True while a leadership transfer, or the leader's removal, makes `propose` return `overloaded`.
   */
  get isTransferring(): boolean {
    return this.#leading?.isTransferring ?? false;
  }

  /** Age of the oldest pending write, or 0 if there is none. */
  get diskPendingMs(): number {
    return this.#member.persistence.pendingMs;
  }

  /**
   * Reports whether the state machine is restoring a snapshot. The node does not campaign while it
   * is.
   */
  restoring(isRestoring: boolean): void {
    this.#member.isRestoring = isRestoring;
  }

  /** Advances time. Call it several times per heartbeat interval. */
  tick(elapsedMs: number): void {
    this.#member.persistence.tick(elapsedMs);
    this.#member.largeReplies.tick(elapsedMs);
    if (this.#earlyElection.tick(elapsedMs) && this.#member.canLead) this.#preVote();
    else this.#role.tick(elapsedMs);
  }

  /** If `peer` is the leader, stops following it and campaigns without an election timeout. */
  suspect(peer: string): void {
    this.#leading?.followerSet.suspect(peer);
    if (peer !== this.#member.leader || this.#leading) return;
    this.#follow(undefined);
    this.#earlyElection.start();
  }

  /** Reports that a frame from `from` has been arriving for `forMs`. It only postpones timeouts. */
  arriving(from: string, forMs: number): void {
    this.#leading?.followerSet.arriving(from, forMs);
    this.#role.arriving?.(from, forMs);
  }

  /** Schedules a campaign in this node's turn, after `notBeforeMs`. */
  campaignInTurn(notBeforeMs: number, stepMs: number): void {
    const turnMs = this.#member.succession.turnMs(stepMs);
    if (turnMs !== undefined) this.#earlyElection.start(notBeforeMs + turnMs);
  }

  /**
   * Handles a message from any node. Each slot's configuration determines whose responses count.
   */
  receive(from: string, message: Message): void {
    const { round: own } = this.#member.acceptor.promised;
    const round = roundOf(message) ?? own;
    // Each recovery from a lost majority starts a new era, which is a higher range of rounds.
    if (isOfLaterEra(own, round)) return this.#member.rejectEarlierEra(from, message);
    if (isOfLaterEra(round, own)) {
      this.#member.enterEra(from, round);
      this.#follow(undefined);
    }
    switch (message.type) {
      case "canvass":
        return this.#handlePreVote(from, message);
      case "canvass-reply":
        this.#member.observe(message.promised);
        return this.#role.receive(from, message);
      case "prepare":
        return this.#handlePrepare(from, message);
      case "accept":
      case "heartbeat":
        return this.#handleLeaderMessage(from, message);
      case "take-over":
        return this.#takeOver(from, message);
      case "configurations":
        return this.#learnConfigurations(from, message);
      case "chosen":
        return this.#learn((acceptor) => acceptor.learn(message.decided));
      default:
        return this.#role.receive(from, message);
    }
  }

  /**
   * Assigns a slot to a command and returns it. Returns undefined if this node is not the leader.
   * Returns `overloaded` during a transfer, at `maxUncommittedBytes`, or if commands already wait
   * longer than `timeoutMs` for the window. With `mayDrop`, a command that is still queued after
   * `timeoutMs` is replaced by a no-op.
   */
  propose(
    payload: Uint8Array,
    head?: Uint8Array,
    timeoutMs: number = Infinity,
    mayDrop: boolean = false,
  ): number | "overloaded" | undefined {
    const leader = this.#leading;
    if (!leader?.isEstablished) return undefined;
    const bytes = payload.length + (head?.length ?? 0);
    if (leader.isTransferring || !leader.hasCapacityFor(bytes, timeoutMs)) return "overloaded";
    return leader.append("command", payload, head, mayDrop ? timeoutMs : Infinity);
  }

  read(id: number): boolean {
    const leader = this.#leading;
    if (!leader?.isEstablished) return false;
    leader.reads.add(id);
    return true;
  }

  /**
   * Starts a membership change, whose result appears in `takeChangesEnded`. Returns undefined if
   * this node is not the leader, and `overloaded` if another change is in progress. `force` skips
   * the check that a quorum of the new voters is reachable.
   */
  reconfigure(
    id: number,
    change: MembershipChange,
    force: boolean = false,
  ): "begun" | "overloaded" | undefined {
    const leader = this.#leading;
    if (!leader?.isEstablished) return undefined;
    return leader.reconfigure(id, change, force) ? "begun" : "overloaded";
  }

  /**
   * Transfers leadership to `to`, by default the most up-to-date voter. The leader rejects
   * proposals and steps down once all its entries are decided and the successor has them. If
   * `isUrgent`, it steps down immediately. Returns false if this node is not the leader or there is
   * no such voter.
   */
  handOver(to?: string, isUrgent: boolean = false): boolean {
    return this.#leading?.handOver(to, isUrgent) ?? false;
  }

  /**
   * Reports that a durable state machine had applied everything up to `index` before this start.
   * Its snapshots cover those slots, so the core must know the configurations decided in them.
   *
   * @throws {ReplicationError} `wrong-directory` if the log was recovered without that entry.
   */
  appliedBefore(index: number, term: number = Number.POSITIVE_INFINITY): void {
    this.#member.acceptor.appliedBefore(index, term);
  }

  /** Drops a change, unless its entry was already appended. */
  withdrawChange(id: number): void {
    this.#leading?.changes.withdraw(id);
  }

  /**
   * Reports that this node lost its data and has promised nothing since. It keeps receiving the
   * log, and votes again once it is added again.
   */
  votesNoMore(): void {
    this.#member.storageIdentity = { ...this.#member.storageIdentity, votes: false };
  }

  takeChangesEnded(): readonly ChangeEnd[] {
    return this.#delivery.takeChangesEnded();
  }

  persisted(proof: Persisted): void {
    this.#member.persistence.persisted(proof);
    this.#release();
  }

  /**
   * A snapshot holds only decided state, so any sender will do. The voters after it must be known,
   * and this node must have entered the sender's era, which it can do only while it is empty. If
   * the snapshot skips a configuration entry, this node must also have stored a promise of the
   * sender's round, `term`. Otherwise it could campaign among the new voters in a round that the
   * earlier ones have used.
   */
  wantsSnapshot(term: number, last: LogPosition): boolean {
    const { acceptor, isUnused } = this.#member;
    if (isOfLaterEra(term, acceptor.promised.round)) return false;
    const skipsConfiguration = acceptor.hasConfigurationIn(acceptor.decided, last.index);
    // An unused node requests no pre-vote, so it takes the round from the snapshot.
    if (skipsConfiguration && !isUnused && !acceptor.hasStoredRound(term)) return false;
    return last.index > acceptor.decided && acceptor.knowsConfigurationsUpTo(last.index);
  }

  snapshotDeclined(from: string): void {
    if (from === this.#member.leader) this.#member.sendAccepted(from);
  }

  snapshotReceived(from: string, term: number, last: LogPosition): void {
    const { acceptor, leader, isUnused } = this.#member;
    if (isUnused) this.#member.skipToRound(term);
    if (last.index > acceptor.decided) this.#learn(() => acceptor.restore(last));
    if (from === leader) this.#member.sendAccepted(from);
  }

  snapshotBegun(to: string, index: number): void {
    this.#leading?.followerSet.snapshotBegun(to, index);
  }

  snapshotSent(to: string, index: number, arrived: boolean): void {
    this.#catchUp.snapshotSent(to);
    this.#leading?.followerSet.snapshotSent(to, index, arrived);
  }

  /** Passes the entries that `ready` requested, starting at `first`. Empty if the read failed. */
  entriesRead(to: string, first: number, entries: readonly Entry[]): void {
    this.#member.diskReads.ended(to);
    (this.#leaderOf(to)?.followerSet ?? this.#catchUp).entriesRead(to, first, entries);
  }

  compact(position: LogPosition, keepEntries: number, keepBytes?: CatchUpBytes): LogPosition {
    const { acceptor } = this.#member;
    // After a restart, a durable state machine can be ahead of the decided slots.
    if (position.index > acceptor.decided) this.#learn(() => acceptor.restore(position));
    acceptor.snapshot = position;
    const needed = this.#leading?.followerSet.neededAfter ?? Number.POSITIVE_INFINITY;
    const index = baseBehind(position.index, keepEntries, keepBytes, needed, (slot) =>
      acceptor.log.sizeAt(slot),
    );
    if (index > acceptor.log.base.index) {
      acceptor.log.trimTo({ index, term: acceptor.log.termAt(index)! });
    }
    return acceptor.log.base;
  }

  ready(): LogReady {
    this.#leading?.flush();
    const { acceptor, persistence, diskReads } = this.#member;
    const write = persistence.takeWrite();
    this.#release();
    const ready = this.#delivery.take(write, acceptor.mayApplyUpTo, this.#leading);
    // A node in any role may be helping another one to catch up.
    const snapshotsToSend = this.#catchUp.takeSnapshotsToSend().concat(ready.snapshotsToSend);
    const entriesToRead = diskReads.take().concat(ready.entriesToRead ?? []);
    return { ...ready, snapshotsToSend, entriesToRead };
  }

  get #leading(): Leader | undefined {
    return this.#role instanceof Leader ? this.#role : undefined;
  }

  /** Returns this node's leader role if it replicates to `node`. */
  #leaderOf(node: string): Leader | undefined {
    const leader = this.#leading;
    return leader?.peers.has(node) ? leader : undefined;
  }

  /** A leader, or a follower in contact with one, does not help to elect another. */
  get #hasLiveLeader(): boolean {
    if (this.#role instanceof Follower) return this.#role.hasLiveLeader;
    return this.#role instanceof Leader;
  }

  /** Sends the messages whose writes have completed. */
  #release(): void {
    const { id, outbox, persistence, acceptor } = this.#member;
    persistence.release((to, message, proof) => {
      if (message.type === "recorded") acceptor.recorded(message.upTo);
      else if (message.type === "decided-recorded") this.#decidedRecorded(message.decided);
      else if (message.type === "round-recorded") acceptor.roundRecorded(message.round);
      else if (to === id) this.#role.receive(id, message);
      else outbox.sendPromise(to, message, proof);
    }, isSupersededBy);
  }

  /** A membership change waits for this, so the leader is notified before its next heartbeat. */
  #decidedRecorded(decided: number): void {
    const { acceptor, leader, id } = this.#member;
    acceptor.decidedRecorded(decided);
    if (leader !== undefined && leader !== id) this.#member.sendHeartbeatReply(leader, 0);
  }

  #handlePreVote(from: string, { round, decided }: Canvass): void {
    const { acceptor, outbox, storageIdentity, options } = this.#member;
    const { promised, log, configurations } = acceptor;
    // A node that is far behind would need more entries than a promise should carry.
    const isBehind = decided + 1 < log.firstInMemory || decided + options.window < acceptor.decided;
    // A node that is ahead may have been added by a configuration that this node does not know.
    const isRemoved =
      decided <= acceptor.decided && !configurations.hasMemberSince(acceptor.decided + 1, from);
    const granted = round > promised.round && !this.#hasLiveLeader && !isBehind && !isRemoved;
    outbox.send(from, { type: "canvass-reply", round, granted, promised, storageIdentity });
    // This node's own campaign would compete with the one that it has granted. Of two
    // pre-candidates, the one with the higher ID yields. A follower of a silent leader yields too,
    // because it is about to campaign.
    const { id, leader } = this.#member;
    const yields = this.#role instanceof PreCandidate ? from < id : leader !== undefined;
    if (granted && yields) {
      this.#follow(undefined);
      this.#earlyElection.postpone();
    }
    const knowsItIsRemoved = !configurations.hasMemberSince(decided + 1, from);
    if (decided < acceptor.decided && !knowsItIsRemoved) this.#sendDecided(from, decided);
  }

  /**
   * Handles the configurations that precede a snapshot. If the snapshot may skip one,
   * `wantsSnapshot` requires a promise of the sender's round. A follower of the sender has made it.
   * Any other node promises the highest ballot that it has seen, which covers the sender's pre-vote
   * reply.
   */
  #learnConfigurations(from: string, { upTo, configurations }: KnownConfigurations): void {
    const { acceptor, leader, highestBallot } = this.#member;
    acceptor.learnConfigurations(upTo, configurations);
    if (from === leader || !acceptor.hasConfigurationIn(acceptor.decided, upTo)) return;
    if (highestBallot.round <= acceptor.promised.round) return;
    acceptor.follow(highestBallot);
    this.#follow(undefined);
  }

  #learn(update: (acceptor: LogAcceptor) => void): void {
    const { acceptor } = this.#member;
    const { decided: before, promised } = acceptor;
    update(acceptor);
    const role = this.#role;
    if (acceptor.decided === before) return;
    if (acceptor.promised !== promised) {
      this.#member.observe(acceptor.promised);
      return this.#follow(undefined);
    }
    if (!(role instanceof Leader || role instanceof Candidate)) return;
    // The earlier voters may have elected another node in this round.
    if (acceptor.hasConfigurationIn(before, acceptor.decided)) return this.#follow(undefined);
    role.learned(before + 1);
  }

  #sendDecided(to: string, decided: number): void {
    if (this.#catchUp.sendFromMemory(to, decided)) return;
    // A leader already sends its own followers what they are missing.
    if (!this.#leaderOf(to)) this.#catchUp.sendFromDisk(to, decided);
  }

  /** Phase 1b. */
  #handlePrepare(from: string, { ballot, from: first }: Prepare): void {
    const { acceptor, outbox, leader, options, persistence } = this.#member;
    if (this.#hasLiveLeader && leader !== from) return;
    const { firstInMemory } = acceptor.log;
    if (first < firstInMemory) {
      outbox.send(from, { type: "trimmed", ballot, base: firstInMemory - 1 });
      return this.#sendDecided(from, first - 1);
    }
    if (!acceptor.prepare(ballot)) {
      // A prepare of the promised ballot fails only if this node had promised a rival in the same
      // round. A nack that names the next round makes the sender give up this one.
      const isContested = isSameBallot(ballot, acceptor.promised);
      const promised = isContested ? { ...ballot, round: ballot.round + 1 } : acceptor.promised;
      outbox.send(from, { type: "nack", ballot, promised });
      return;
    }
    this.#member.observe(ballot);
    if (leader !== from) this.#follow(undefined);
    const promise = this.#member.promiseFrom(ballot, first, options.maxAppendBytes);
    if (!this.#member.largeReplies.admit(from, `promise ${ballot.round}`, promise.accepted)) return;
    persistence.promise(from, promise);
  }

  /**
   * Follows the sender of an accept or heartbeat, or sends a nack if a higher ballot was promised.
   */
  #handleLeaderMessage(from: string, message: LeaderMessage): void {
    const { acceptor, outbox } = this.#member;
    const { ballot } = message;
    if (compareBallots(ballot, acceptor.promised) < 0) {
      outbox.send(from, { type: "nack", ballot, promised: acceptor.promised });
      return;
    }
    if (message.type === "heartbeat") acceptor.follow(ballot); // An accept raises the promise itself.
    this.#member.observe(ballot);
    if (!(this.#role instanceof Follower) || this.#member.leader !== from) this.#follow(from);
    this.#role.receive(from, message);
  }

  /**
   * The successor's prepare may reach the others before this message does. It is then
   * retransmitted.
   */
  #takeOver(from: string, { ballot, isSuccessor }: TakeOver): void {
    const { leader, acceptor, canLead } = this.#member;
    if (from !== leader || !isSameBallot(ballot, acceptor.promised)) return;
    this.#follow(undefined);
    if (isSuccessor && canLead) this.#campaign();
  }

  #follow(leader: string | undefined): void {
    if (this.#leading) this.#delivery.steppedDown(this.#leading);
    this.#member.leader = leader;
    this.#role = new Follower(this.#member);
  }

  #preVote(): void {
    if (!this.#member.isVoter) return this.#follow(undefined);
    // Followers with a slightly later contact with the leader deny the first attempt, so retry.
    if (this.#member.leader !== undefined) this.#earlyElection.start();
    this.#member.leader = undefined;
    const role = new PreCandidate(this.#member);
    this.#role = role;
    role.start();
  }

  #campaign(): void {
    const { acceptor, ballots } = this.#member;
    const ballot = ballots.next();
    this.#member.observe(ballot);
    acceptor.prepare(ballot);
    const role = new Candidate(this.#member, new Phase1(ballot, acceptor.decided + 1));
    this.#role = role;
    role.start();
  }

  #lead(phase1: Phase1): void {
    this.#role = new Leader(this.#member, phase1, this.#delivery);
  }
}

/** An acknowledgement makes earlier ones to the same leader redundant. */
function isSupersededBy(message: Withheld, next: Withheld): boolean {
  return message.type === "accepted" && next.type === "accepted";
}
