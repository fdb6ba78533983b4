import {
  baseBehind,
  type CatchUpBytes,
  type Change,
  type ChangeEnd,
  type ConfirmedRead,
  type ConsensusCore,
  type Entry,
  isOfLaterEra,
  learnersAfter,
  type LogPosition,
  namesAfter,
  outlived,
  type Outgoing as AnyOutgoing,
  type Persisted,
  type Ready as AnyReady,
} from "@quorate/replication/driver";
import type { Random } from "@quorate/runtime";
import { Candidate, PreCandidate } from "./candidate.ts";
import { decodeMembers, encodeMembers } from "./configuration.ts";
import type { CoreOptions } from "./core-options.ts";
import { Follower } from "./follower.ts";
import { Leader } from "./leader.ts";
import {
  type FreeMessage,
  isOfLeader,
  type Message,
  type PreVoteRequest,
  type PromisingMessage,
  type Received,
  type VoteRequest,
} from "./message.ts";
import { isSaidBy, type Write } from "./persistence.ts";
import { type RecoveredState, type Role, Server } from "./server.ts";
import { isAtLeastAsUpToDate } from "./up-to-date.ts";

/** A message on its way out; one that promises durability carries the proof of it. */
export type Outgoing = AnyOutgoing<FreeMessage, PromisingMessage>;

/** What a core wants done, since the last time it was asked. */
export interface Ready extends AnyReady<Message, Write> {
  readonly messages: readonly Outgoing[];
}

/**
 * Raft as a synchronous state machine without I/O: messages, proposals, completed writes and the
 * passing of time go in, and `ready` says what is to be done. Nothing it does depends on anything else,
 * so the same inputs give the same outputs.
 *
 * Source: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended
 * Version)", 2014; Ongaro, "Consensus: Bridging Theory and Practice", 2014 (pre-vote §9.6, check-quorum
 * §6.2, ReadIndex §6.4, leadership transfer §3.10, parallel disk write §10.2.1).
 *
 * @throws {ReplicationError} `invariant-broken` from any input, or `wrong-directory` from a message: the node
 *   must stop.
 */
export class RaftCore implements ConsensusCore<Message, Write, Persisted> {
  readonly #server: Server;
  #role: Role;
  #handedOut: number;
  readonly #confirmedReads: ConfirmedRead[] = [];
  #abandonedReads: number[] = [];
  readonly #changesEnded: ChangeEnd[] = [];

  constructor(options: CoreOptions, recovered: RecoveredState, random: Random) {
    this.#server = new Server(options, recovered, random, {
      follow: (term, leader) => this.#follow(term, leader),
      preCampaign: () => this.#preCampaign(),
      campaign: (byTransfer) => this.#campaign(byTransfer),
      lead: () => this.#lead(),
    });
    this.#role = new Follower(this.#server);
    this.#handedOut = recovered.snapshot.index;
  }

  get role(): Role["name"] {
    return this.#role.name;
  }

  /** What this node knows. To be read, not changed. */
  get server(): Readonly<Omit<Server, "become" | "outbox" | "persistence">> {
    return this.#server;
  }

  /** The leader's own view, while this node leads. */
  get leadership(): Pick<Leader, "followers" | "knowsCommitIndex"> | undefined {
    return this.#leading;
  }

  /** True while a leadership transfer makes `propose` return `overloaded`. */
  get isTransferring(): boolean {
    return this.#leading?.isTransferring ?? false;
  }

  /** For how long the oldest write has been under way, in milliseconds; 0 when none is. */
  get diskPendingMs(): number {
    return this.#server.persistence.pendingMs;
  }

  /**
   * With the option `quiesces`: those who wait together with this node for something to do; undefined while time
   * must pass. Any input but `tick` ends it. When one of them dies, `wake` must.
   */
  get quiescentWith(): readonly string[] | undefined {
    const { isQuiescent, leader } = this.#server;
    if (!isQuiescent) return undefined;
    return this.#leading?.quiescentWith ?? [leader!];
  }

  /** Time passes again, also that in which somebody was silent. Whoever leads is told. */
  wake(silentMs: number = 0): void {
    const { isQuiescent, leader, outbox, term } = this.#server;
    if (!isQuiescent) return;
    this.#server.isQuiescent = false;
    if (this.#leading) this.#leading.wake();
    else outbox.send(leader!, { type: "heartbeat-reply", term, readRound: 0 });
    this.tick(silentMs);
  }

  /**
   * Lets time pass, unless it stands still. To be called several times a heartbeat. Returns whether anything came
   * of it.
   */
  tick(elapsedMs: number): boolean {
    if (this.#server.isQuiescent) return false;
    this.#server.persistence.tick(elapsedMs);
    this.#server.leasedMs -= elapsedMs;
    return this.#role.tick(elapsedMs);
  }

  /**
   * Takes a message from another node, also from one that does not vote as far as this one knows: it may
   * lack the entry that says so (dissertation, §4.1).
   */
  receive(from: string, message: Received): void {
    const { term, id } = this.#server;
    if (term > 0 && isOfLaterEra(message.term, term)) throw outlived(id, from);
    if (message.type !== "quiesce" && message.type !== "quiesced") this.wake();
    if (message.type === "pre-vote-request") return this.#preVote(from, message);
    if (message.type === "vote-request" && this.#hasLiveLeader && !message.byTransfer) return;
    if (message.term > this.#server.term) {
      const isPreVote = message.type === "pre-vote-reply" && message.granted;
      if (!isPreVote) this.#follow(message.term, undefined);
    } else if (message.term < this.#server.term) {
      return this.#answerStale(from, message);
    }
    if (message.type === "vote-request") return this.#vote(from, message);
    if (isOfLeader(message) && this.#isCandidate) this.#follow(this.#server.term, from);
    this.#role.receive(from, message);
  }

  /**
   * Adds a command to the log and returns its index; undefined when this node does not lead, and
   * `overloaded` when too much is uncommitted already. Nothing was done then.
   */
  propose(payload: Uint8Array): number | "overloaded" | undefined {
    this.wake();
    const leader = this.#leading;
    if (!leader) return undefined;
    return leader.hasRoomFor(payload.length) ? leader.append("command", payload) : "overloaded";
  }

  /** Asks to confirm that this node leads; false when it does not. Ends in `reads` or `abandonedReads`. */
  read(id: number): boolean {
    this.wake();
    this.#leading?.read(id);
    return this.#leading !== undefined;
  }

  /**
   * Changes who votes; undefined when this node does not lead, and `overloaded` when another change is
   * under way. Ends in `takeChangesEnded`.
   */
  reconfigure(
    id: number,
    change: Change,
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

  /** Gives a change up, if nothing of it is in the log yet. */
  withdrawChange(id: number): void {
    this.#leading?.withdrawChange(id);
  }

  takeChangesEnded(): readonly ChangeEnd[] {
    return this.#changesEnded.splice(0);
  }

  /**
   * Has another voter lead: `to`, or the one that has most. Takes no proposals meanwhile. When it is
   * urgent, this node is about to end. False when it does not lead, or nobody could.
   */
  handOver(to?: string, isUrgent: boolean = false): boolean {
    this.wake();
    return this.#leading?.handOver(to, isUrgent) ?? false;
  }

  /** Entries that `ready` asked for, from `first` on; none when they could not be read. */
  entriesRead(to: string, first: number, entries: readonly Entry[]): void {
    this.#leading?.entriesRead(to, first, entries);
  }

  /** Whether the state machine is taking over a snapshot: meanwhile this node does not ask to lead. */
  restoring(isRestoring: boolean): void {
    this.#server.isRestoring = isRestoring;
  }

  /** A write, and all before it, are durable. */
  persisted(proof: Persisted): void {
    this.#server.persistence.persisted(proof);
    this.#release();
  }

  /** Whether a snapshot that a leader of `term` offers would be taken, as far as can be said now. */
  wantsSnapshot(term: number, last: LogPosition): boolean {
    const { commitIndex, log } = this.#server;
    return term >= this.#server.term && last.index > commitIndex && !log.has(last);
  }

  /** It is answered as the one was that brought this node so far: that answer may be lost. */
  snapshotDeclined(from: string, term: number, last: LogPosition): void {
    this.receive(from, { type: "install-snapshot", term, last });
  }

  /** A snapshot that a leader of `term` sent is on disk; the end of InstallSnapshot, §7. */
  snapshotReceived(from: string, term: number, last: LogPosition, members?: Uint8Array): void {
    const install = { type: "install-snapshot", term, last } as const;
    this.receive(from, members ? { ...install, members: decodeMembers(members) } : install);
  }

  /** What a snapshot that ends at `index` must say of who votes; undefined while nobody changed that. */
  membersAt(index: number): Uint8Array | undefined {
    const members = this.#server.log.membersAt(index);
    return members && encodeMembers(members);
  }

  snapshotBegun(to: string, index: number): void {
    this.#leading?.snapshotBegun(to, index);
  }

  snapshotSent(to: string, index: number, arrived: boolean): void {
    this.#leading?.snapshotSent(to, index, arrived);
  }

  /**
   * A snapshot of the state at `position`, which is applied, is on disk: what stands before the last
   * `keepEntries` places up to it may be forgotten, or more or less as `keepBytes` says. Returns the
   * place that the log now begins after.
   */
  compact(position: LogPosition, keepEntries: number, keepBytes?: CatchUpBytes): LogPosition {
    const { log } = this.#server;
    this.#server.snapshot = position;
    const needed = this.#leading?.neededAfter ?? Number.POSITIVE_INFINITY;
    const base = baseBehind(position.index, keepEntries, keepBytes, needed, (index) =>
      log.sizeAt(index),
    );
    if (base > log.base.index) log.compactTo(base);
    return log.base;
  }

  /** What is to be done, since the last call. */
  ready(): Ready {
    const server = this.#server;
    this.#leading?.flush();
    const leader = this.#leading; // it may have ended its lead
    const write = server.persistence.takeWrite(server);
    if (write && leader) server.promise(server.id, ownAcceptance(server));
    this.#release();
    const restore = this.#takeRestore();
    const firstCommittedIndex = this.#handedOut + 1;
    const committed =
      server.commitIndex >= firstCommittedIndex
        ? server.log.slice(firstCommittedIndex, server.commitIndex)
        : [];
    this.#handedOut = server.commitIndex;
    const { maxLogBytesInMemory = Number.POSITIVE_INFINITY } = server.options;
    const forgettable = Math.min(server.commitIndex, server.persistence.durableIndex);
    server.log.keepInMemory(maxLogBytesInMemory, forgettable);
    if (leader) this.#collect(leader);
    return {
      messages: server.outbox.take(),
      write,
      restore,
      committed,
      firstCommittedIndex,
      reads: this.#confirmedReads.splice(0),
      abandonedReads: this.#abandonedReads.splice(0),
      snapshotsToSend: leader?.takeSnapshotsToSend() ?? [],
      entriesToRead: leader?.takeEntriesToRead() ?? [],
    };
  }

  /** What has ended of what a leader was asked for. */
  #collect(leader: Leader): void {
    for (const read of leader.takeConfirmedReads()) this.#confirmedReads.push(read);
    for (const end of leader.takeChangesEnded()) this.#changesEnded.push(end);
  }

  get #leading(): Leader | undefined {
    return this.#role instanceof Leader ? this.#role : undefined;
  }

  get #isCandidate(): boolean {
    return this.#role instanceof PreCandidate || this.#role instanceof Candidate;
  }

  /** §4.2.3: whoever follows a leader that lives, or is one, does not help to depose it. */
  get #hasLiveLeader(): boolean {
    if (this.#server.leasedMs > 0) return true;
    if (this.#role instanceof Follower) return this.#role.hasLiveLeader;
    return this.#role instanceof Leader;
  }

  #takeRestore(): LogPosition | undefined {
    const { snapshot } = this.#server;
    if (snapshot.index <= this.#handedOut) return undefined;
    this.#handedOut = snapshot.index;
    return snapshot;
  }

  #release(): void {
    const { id, outbox, persistence, term } = this.#server;
    persistence.release((to, message, proof) => {
      if (message.term !== term) return; // it counts for nothing any more
      if (to === id) this.#role.receive(id, message);
      else outbox.sendPromise(to, message, proof);
    }, isSaidBy);
  }

  #preVote(from: string, { term, last }: PreVoteRequest): void {
    const { outbox } = this.#server;
    // A node in a later term would depose this leader by replying to it.
    if (term <= this.#server.term + 1) this.#leading?.notifyIfRemoved(from);
    const granted = term > this.#server.term && !this.#hasLiveLeader && this.#mayVoteFor(last);
    const answerTerm = granted ? term : this.#server.term;
    outbox.send(from, { type: "pre-vote-reply", term: answerTerm, granted });
  }

  /** §5.2 and §5.4.1: one vote a term, and only for a log that has all that may be committed. */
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
    const { log, options, id } = this.#server;
    const isJoining = log.lastIndex === 0 && !options.voters.includes(id);
    if (isJoining && options.voters.length > 1) return false;
    return isAtLeastAsUpToDate(candidateLast, log.last);
  }

  /** Tells a leader or candidate of an earlier term that a newer one has begun. */
  #answerStale(from: string, message: Received): void {
    const { outbox, term } = this.#server;
    if (isOfLeader(message)) outbox.send(from, { type: "heartbeat-reply", term, readRound: 0 });
    if (message.type === "vote-request") outbox.send(from, { type: "vote-denied", term });
  }

  #follow(term: number, leader: string | undefined): void {
    const leading = this.#leading;
    if (leading) {
      this.#collect(leading);
      this.#abandonedReads.push(...leading.abandonReads());
      this.#changesEnded.push(...leading.abandonChange());
    }
    // Within a term the vote stands, whatever role one falls back from.
    if (term > this.#server.term) this.#server.setHardState(term, undefined);
    this.#server.leader = leader;
    this.#server.isQuiescent = false;
    this.#role = new Follower(this.#server);
  }

  #preCampaign(): void {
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

  #lead(): void {
    this.#server.leader = this.#server.id;
    this.#role = new Leader(this.#server);
  }
}

function ownAcceptance({ term, log }: Server): {
  readonly type: "append-accepted";
  readonly term: number;
  readonly matchIndex: number;
} {
  return { type: "append-accepted", term, matchIndex: log.lastIndex };
}
