import {
  aheadOfRecovery,
  baseBehind,
  type CatchUpBytes,
  type ChangeEnd,
  type ConsensusCore,
  decodeMembers,
  EarlyElection,
  encodeMembers,
  type Entry,
  invariant,
  isAtLeastAsUpToDate,
  isOfLaterEra,
  learnersAfter,
  namesAfter,
  type Outgoing as AnyOutgoing,
  outlived,
  type Persisted,
  type Ready as AnyReady,
} from "@quorate/replication/internal";
import type { LogPosition, MembershipChange } from "@quorate/replication/driver";
import { Delivery } from "@quorate/replication/internal";
import type { Random } from "@quorate/runtime";
import { Candidate, PreCandidate } from "./candidate.ts";
import type { CoreOptions } from "./core-options.ts";
import { Follower } from "./follower.ts";
import { Leader } from "./leader.ts";
import {
  type FreeMessage,
  isFromLeader,
  type Message,
  type PreVoteRequest,
  type PromisingMessage,
  type Received,
  type VoteRequest,
} from "./message.ts";
import { isSupersededBy, type Write } from "./persistence.ts";
import { type RecoveredState, type Role, Server } from "./server.ts";

/** An outgoing message. If it guarantees durability, it carries the proof. */
export type Outgoing = AnyOutgoing<FreeMessage, PromisingMessage>;

/** The work that a core has produced since the last call of `ready`. */
export interface Ready extends AnyReady<Message, Write> {
  readonly messages: readonly Outgoing[];
}

/**
 * Raft as a deterministic, synchronous state machine without I/O. Its inputs are messages,
 * proposals, completed writes and elapsed time, and `ready` returns the resulting work.
 *
 * Sources: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended
 * Version)", 2014; Ongaro, "Consensus: Bridging Theory and Practice", 2014 (pre-vote §9.6,
 * check-quorum §6.2, ReadIndex §6.4, leadership transfer §3.10, parallel disk write §10.2.1).
 *
 * @throws {ReplicationError} `invariant-broken` from any input, or `wrong-directory` from a
 * message. The node must then stop.
 */
export class RaftCore implements ConsensusCore<Message, Write, Persisted> {
  readonly #server: Server;
  readonly #earlyElection: EarlyElection;
  #role: Role;
  readonly #delivery: Delivery<Outgoing>;
  #hasDurableMachine = false;

  constructor(options: CoreOptions, recovered: RecoveredState, random: Random) {
    this.#server = new Server(options, recovered, random, {
      follow: (term, leader) => this.#follow(term, leader),
      preCampaign: () => this.#preCampaign(),
      campaign: (byTransfer) => this.#campaign(byTransfer),
      lead: (electedBy) => this.#lead(electedBy),
    });
    this.#earlyElection = new EarlyElection(this.#server);
    this.#role = new Follower(this.#server);
    this.#delivery = new Delivery(this.#server, this.#server.persistence);
  }

  get role(): Role["name"] {
    return this.#role.name;
  }

  /** This node's state. Do not modify it. */
  get server(): Readonly<Omit<Server, "become" | "outbox" | "persistence">> {
    return this.#server;
  }

  /** The leader's state, or undefined if this node is not the leader. */
  get leadership(): Pick<Leader, "followers" | "followerSet" | "knowsCommitIndex"> | undefined {
    return this.#leading;
  }

  /** True while a leadership transfer makes `propose` return `overloaded`. */
  get isTransferring(): boolean {
    return this.#leading?.isTransferring ?? false;
  }

  /** Age of the oldest pending write in ms, or 0 if there is none. */
  get diskPendingMs(): number {
    return this.#server.persistence.pendingMs;
  }

  /**
   * While the group is quiescent, the peers that this node relies on; otherwise undefined. Any
   * input except `tick` ends quiescence. Call `wake` when one of these peers fails.
   */
  get quiescentWith(): readonly string[] | undefined {
    const { isQuiescent, leader } = this.#server;
    if (!isQuiescent) return undefined;
    return this.#leading?.quiescentWith ?? [leader!];
  }

  /**
   * Ends quiescence, and counts `silentMs` as elapsed time. A follower wakes its leader with a
   * heartbeat reply for read round 0, which confirms no read.
   */
  wake(silentMs: number = 0): void {
    const { isQuiescent, leader, outbox, term } = this.#server;
    if (!isQuiescent) return;
    this.#server.isQuiescent = false;
    if (this.#leading) this.#leading.wake();
    else outbox.send(leader!, { type: "heartbeat-reply", term, readRound: 0 });
    this.tick(silentMs);
  }

  /**
   * Advances time, unless the group is quiescent. Call it several times per heartbeat. Returns
   * whether anything happened.
   */
  tick(elapsedMs: number): boolean {
    if (this.#server.isQuiescent) return false;
    this.#server.persistence.tick(elapsedMs);
    this.#server.leasedMs -= elapsedMs;
    const isDue = this.#earlyElection.tick(elapsedMs);
    if (!isDue || !this.#server.mayCampaign) return this.#role.tick(elapsedMs);
    this.#preCampaign();
    return true;
  }

  /** If `peer` is the leader, stops following it and campaigns as soon as its lease has expired. */
  suspect(peer: string): void {
    this.#leading?.followerSet.suspect(peer);
    if (peer !== this.#server.leader || this.#leading) return;
    this.wake();
    this.#server.leader = undefined;
    this.#earlyElection.start(Math.max(0, this.#server.leasedMs));
  }

  /** Reports that a frame from `from` has been arriving for `forMs`. It only postpones timeouts. */
  arriving(from: string, forMs: number): void {
    this.#leading?.followerSet.arriving(from, forMs);
    if (this.#role instanceof Follower) this.#role.arriving(from, forMs);
  }

  /**
   * Schedules a campaign after `notBeforeMs` and after this node's lease. Voters campaign in turns,
   * up to `stepMs` apart, so that they do not split the vote.
   */
  campaignInTurn(notBeforeMs: number, stepMs: number): void {
    const { succession, leasedMs } = this.#server;
    const turnMs = succession.turnMs(stepMs);
    if (turnMs !== undefined) this.#earlyElection.start(Math.max(notBeforeMs, leasedMs) + turnMs);
  }

  /**
   * Handles a message, even from a node outside this node's configuration, because this node may
   * not have the entry that added the sender (dissertation, §4.1).
   */
  receive(from: string, message: Received): void {
    const { term, id } = this.#server;
    // A later era means that the cluster was recovered from a lost majority without this node.
    if (term > 0 && isOfLaterEra(message.term, term)) throw outlived(id, from);
    if (message.type !== "quiesce" && message.type !== "quiesced") this.wake();
    if (message.type === "pre-vote-request") return this.#preVote(from, message);
    if (message.type === "vote-request" && this.#hasLiveLeader && !message.byTransfer) return;
    if (message.term > this.#server.term) {
      // A granted pre-vote repeats the term that this node proposed, which may never start.
      const isPreVote = message.type === "pre-vote-reply" && message.granted;
      if (!isPreVote) this.#follow(message.term, undefined);
    } else if (message.term < this.#server.term) {
      return this.#replyToStale(from, message);
    }
    if (message.type === "vote-request") return this.#vote(from, message);
    if (isFromLeader(message) && this.#isCandidate) this.#follow(this.#server.term, from);
    this.#role.receive(from, message);
  }

  /**
   * Appends a command and returns its index. Appends nothing and returns undefined if this node is
   * not the leader, or `overloaded` if too much is uncommitted or a transfer is in progress.
   */
  propose(payload: Uint8Array, head?: Uint8Array): number | "overloaded" | undefined {
    this.wake();
    const leader = this.#leading;
    if (!leader) return undefined;
    if (!leader.hasCapacityFor(payload.length + (head?.length ?? 0))) return "overloaded";
    return leader.append("command", payload, head);
  }

  /**
   * Starts confirming this node's leadership for a read. The result appears in `reads` or
   * `abandonedReads`. Returns false if this node is not the leader.
   */
  read(id: number): boolean {
    this.wake();
    this.#leading?.read(id);
    return this.#leading !== undefined;
  }

  /**
   * Starts a membership change, whose result appears in `takeChangesEnded`. Returns undefined if
   * this node is not the leader, and `overloaded` if another change is in progress.
   *
   * @param force Skips the check that the new quorum is reachable.
   */
  reconfigure(
    id: number,
    change: MembershipChange,
    force: boolean = false,
  ): "begun" | "overloaded" | undefined {
    this.wake();
    const leader = this.#leading;
    if (!leader) return undefined;
    const { members, learners } = this.#server.voters;
    const target = {
      voters: namesAfter(change, members.voters),
      learners: learnersAfter(change, members.voters, learners),
    };
    return leader.reconfigure(id, target, force) ? "begun" : "overloaded";
  }

  /** Drops a change, unless part of it is already in the log. */
  withdrawChange(id: number): void {
    this.#leading?.changes.withdraw(id);
  }

  takeChangesEnded(): readonly ChangeEnd[] {
    return this.#delivery.takeChangesEnded();
  }

  /**
   * Transfers leadership to `to`, by default the most up-to-date voter, and rejects proposals until
   * then. `isUrgent` means that this node is about to stop. Returns false if this node is not the
   * leader or has no successor.
   */
  handOver(to?: string, isUrgent: boolean = false): boolean {
    this.wake();
    return this.#leading?.handOver(to, isUrgent) ?? false;
  }

  /** Delivers entries that `ready` requested, starting at `first`. Empty if the read failed. */
  entriesRead(to: string, first: number, entries: readonly Entry[]): void {
    this.#leading?.followerSet.entriesRead(to, first, entries);
  }

  /**
   * Reports that a durable state machine had applied up to the entry at `index` before this start.
   *
   * @throws {ReplicationError} `wrong-directory` if the log was recovered from a lost majority
   * without that entry.
   */
  appliedBefore(index: number, term: number = Number.POSITIVE_INFINITY): void {
    const { id, log } = this.#server;
    if (isOfLaterEra(log.termAt(index) ?? log.last.term, term)) throw aheadOfRecovery(id, index);
    this.#hasDurableMachine = true;
  }

  /** Reports whether a snapshot is being restored. The node does not campaign during a restore. */
  restoring(isRestoring: boolean): void {
    this.#server.isRestoring = isRestoring;
  }

  /** Reports that a write and all earlier writes are durable. */
  persisted(proof: Persisted): void {
    this.#server.persistence.persisted(proof);
    this.#release();
  }

  /** Whether this node would currently accept the snapshot that a leader of `term` offers. */
  wantsSnapshot(term: number, last: LogPosition): boolean {
    const { commitIndex, log } = this.#server;
    return term >= this.#server.term && last.index > commitIndex && !log.has(last);
  }

  /** Acknowledges a snapshot that is not needed, because an earlier acknowledgement may be lost. */
  snapshotDeclined(from: string, term: number, last: LogPosition): void {
    this.receive(from, { type: "install-snapshot", term, last });
  }

  /** Reports that a received snapshot is on disk, which completes InstallSnapshot (§7). */
  snapshotReceived(from: string, term: number, last: LogPosition, members?: Uint8Array): void {
    const install = { type: "install-snapshot", term, last } as const;
    this.receive(from, members ? { ...install, members: decodeMembers(members) } : install);
  }

  /** The membership to store in a snapshot that ends at `index`. Undefined if it never changed. */
  membersAt(index: number): Uint8Array | undefined {
    const members = this.#server.log.membersAt(index);
    return members && encodeMembers(members);
  }

  snapshotBegun(to: string, index: number): void {
    this.#leading?.followerSet.snapshotBegun(to, index);
  }

  snapshotSent(to: string, index: number, arrived: boolean): void {
    this.#leading?.followerSet.snapshotSent(to, index, arrived);
  }

  /**
   * Reports that a snapshot of the applied state at `position` is on disk, and compacts the log.
   * The last `keepEntries` entries up to `position` are retained, or more or fewer according to
   * `keepBytes`.
   *
   * @returns The position after which the log now starts.
   */
  compact(position: LogPosition, keepEntries: number, keepBytes?: CatchUpBytes): LogPosition {
    const { log } = this.#server;
    // After a restart, a durable state machine can be ahead of the commit index.
    if (position.index > this.#server.commitIndex) {
      if (!log.has(position)) return log.base;
      // Only committed entries are ever applied.
      this.#server.commitTo(position.index);
      this.#delivery.skipTo(position.index);
    }
    this.#server.snapshot = position;
    const needed = this.#leading?.followerSet.neededAfter ?? Number.POSITIVE_INFINITY;
    const base = baseBehind(position.index, keepEntries, keepBytes, needed, (index) =>
      log.sizeAt(index),
    );
    if (base > log.base.index) log.compactTo(base);
    return log.base;
  }

  /** Returns the work produced since the last call. */
  ready(): Ready {
    const server = this.#server;
    this.#leading?.flush();
    const leader = this.#leading; // The flush may have made it step down.
    const write = server.persistence.takeWrite(server);
    // The leader acknowledges its own entries like a follower: once the write is durable.
    if (write && leader) server.promise(server.id, ownAcceptance(server));
    this.#release();
    return this.#delivery.take(write, this.#mayApplyUpTo(), leader);
  }

  #mayApplyUpTo(): number {
    const { commitIndex, log, persistence } = this.#server;
    if (!this.#hasDurableMachine) return commitIndex;
    // A snapshot of the machine takes its members from the log, so a crash must not leave the
    // machine past a configuration that the log has lost.
    persistence.guard(log.configured?.index ?? 0);
    return Math.min(commitIndex, persistence.applicableIndex);
  }

  get #leading(): Leader | undefined {
    return this.#role instanceof Leader ? this.#role : undefined;
  }

  get #isCandidate(): boolean {
    return this.#role instanceof PreCandidate || this.#role instanceof Candidate;
  }

  /** §4.2.3: a leader, or a follower of a live leader, does not help to depose that leader. */
  get #hasLiveLeader(): boolean {
    if (this.#server.leasedMs > 0) return true;
    if (this.#role instanceof Follower) return this.#role.hasLiveLeader;
    return this.#role instanceof Leader;
  }

  #release(): void {
    const { id, outbox, persistence, term } = this.#server;
    persistence.release((to, message, proof) => {
      if (message.term !== term) return; // A message of an earlier term is obsolete.
      if (to === id) this.#role.receive(id, message);
      else outbox.sendPromise(to, message, proof);
    }, isSupersededBy);
  }

  #preVote(from: string, { term, last }: PreVoteRequest): void {
    const { outbox } = this.#server;
    // The sender may have missed its removal, so a leader sends it the log. It does not if the
    // sender's own term, `term - 1`, is later, because the reply would depose the leader.
    if (term <= this.#server.term + 1) this.#leading?.notifyIfRemoved(from);
    const granted = term > this.#server.term && !this.#hasLiveLeader && this.#mayVoteFor(last);
    const replyTerm = granted ? term : this.#server.term;
    outbox.send(from, { type: "pre-vote-reply", term: replyTerm, granted });
    if (!granted || !this.#server.voters.has(from)) return;
    // This node gives way, because its own campaign would split the vote. Of two pre-candidates,
    // the lower ID continues. A follower whose leader has gone silent is about to campaign too.
    const { id, leader } = this.#server;
    const yields = this.#role instanceof PreCandidate ? from < id : leader !== undefined;
    if (!yields) return;
    this.#follow(this.#server.term, undefined);
    this.#earlyElection.postpone();
  }

  /** §5.2 and §5.4.1: one vote per term, and only for a log with all possibly committed entries. */
  #vote(from: string, { term, last }: VoteRequest): void {
    const { votedFor, outbox } = this.#server;
    const isFree =
      votedFor === from || (votedFor === undefined && this.#server.leader === undefined);
    if (!isFree || !this.#mayVoteFor(last)) {
      outbox.send(from, { type: "vote-denied", term });
      return;
    }
    if (votedFor === undefined) this.#server.setHardState(term, from);
    if (this.#role instanceof Follower) this.#role.resetElectionTimer();
    this.#server.promise(from, { type: "vote-granted", term });
  }

  /**
   * §5.4.1: the candidate's log must be at least as up-to-date as this node's.
   *
   * A joining node with an empty log never votes. It cannot have been added yet, so the candidate
   * must have an old configuration with a removed node of the same name. The exception is a sole
   * other voter, which needs this vote to readmit a node that lost its data.
   */
  #mayVoteFor(candidateLast: LogPosition): boolean {
    const { log, options, id, isBeforeJoin } = this.#server;
    if (isBeforeJoin) return false;
    const isJoining = log.lastIndex === 0 && !options.voters.includes(id);
    if (isJoining && options.voters.length > 1) return false;
    return isAtLeastAsUpToDate(candidateLast, log.last);
  }

  /** Notifies a leader or candidate of an earlier term about the current term. */
  #replyToStale(from: string, message: Received): void {
    const { outbox, term } = this.#server;
    if (isFromLeader(message)) outbox.send(from, { type: "heartbeat-reply", term, readRound: 0 });
    if (message.type === "vote-request") outbox.send(from, { type: "vote-denied", term });
  }

  #follow(term: number, leader: string | undefined): void {
    if (this.#leading) this.#delivery.steppedDown(this.#leading);
    // A node keeps its vote when it steps down within a term.
    if (term > this.#server.term) this.#server.setHardState(term, undefined);
    this.#server.leader = leader;
    this.#server.isQuiescent = false;
    this.#role = new Follower(this.#server);
  }

  #preCampaign(): void {
    // Followers with a slightly later contact with the leader deny the first attempt, so retry.
    if (this.#server.leader !== undefined) this.#earlyElection.start();
    this.#server.leader = undefined;
    const role = new PreCandidate(this.#server);
    this.#role = role;
    role.start();
  }

  #campaign(byTransfer: boolean = false): void {
    this.#server.leader = undefined;
    this.#server.setHardState(this.#server.term + 1, this.#server.id);
    const role = new Candidate(this.#server);
    this.#role = role;
    role.start(byTransfer);
  }

  #lead(electedBy: Iterable<string>): void {
    const { id, term, votedFor } = this.#server;
    invariant(votedFor === id, `${id} would lead term ${term} without having campaigned in it`);
    this.#server.leader = this.#server.id;
    this.#role = new Leader(this.#server, this.#delivery, electedBy);
  }
}

function ownAcceptance({ term, log }: Server): {
  readonly type: "append-accepted";
  readonly term: number;
  readonly matchIndex: number;
} {
  return { type: "append-accepted", term, matchIndex: log.lastIndex };
}
