import {
  aheadOfRecovery,
  baseBehind,
  type CatchUpBytes,
  type ChangeEnd,
  decodeMembers,
  encodeMembers,
  type Entry,
  invariant,
  isOfLaterEra,
  learnersAfter,
  namesAfter,
  type Outgoing,
  outlived,
  type Persisted,
  type Ready,
  type ReconfigurableCore,
} from "@quorate/replication/internal";
import type { MembershipChange } from "@quorate/replication/driver";
import { Delivery } from "@quorate/replication/internal";
import type { Random } from "@quorate/runtime";
import { Discovery } from "./discovery.ts";
import { Election } from "./election.ts";
import { Follower } from "./follower.ts";
import type { StoredHistory, Write } from "./history.ts";
import { Leader } from "./leader.ts";
import type {
  FreeMessage,
  Message,
  NewEpoch,
  Notification,
  PromisingMessage,
  Zxid,
} from "./message.ts";
import { type CoreOptions, Peer } from "./peer.ts";

/** A node that learns of a later epoch listens this long for its leader, before it looks for one. */
const LISTEN_HEARTBEATS = 2;

type Phase = Election | Discovery | Leader | Follower;

/**
 * Zab as a deterministic, synchronous state machine without I/O. This class moves a node between
 * the phases, and `ConsensusCore` documents its methods.
 *
 * Source: Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup
 * systems", 2011.
 */
export class ZabCore implements ReconfigurableCore<Message, Write, Persisted> {
  readonly server: Peer;
  #phase: Phase;
  readonly #delivery: Delivery<Outgoing<FreeMessage, PromisingMessage>>;
  #hasDurableMachine = false;
  /** The last epoch in which a frame took an election timeout to reach this node as its leader. */
  #slowEpoch: number | undefined;

  constructor(options: CoreOptions, stored: StoredHistory, random: Random) {
    this.server = new Peer(options, stored, random);
    this.#phase = new Follower(this.server);
    this.#delivery = new Delivery(this.server, this.server.history);
  }

  /** A node is the leader from phase 2 on, although its proposals wait for phase 3. */
  get role(): "leader" | "candidate" | "follower" {
    if (this.#phase instanceof Leader) return "leader";
    return this.#phase instanceof Follower || !this.server.isElectable ? "follower" : "candidate";
  }

  get leadership(): Leader | undefined {
    return this.#phase instanceof Leader ? this.#phase : undefined;
  }

  get isTransferring(): boolean {
    return this.leadership?.isTransferring ?? false;
  }

  tick(elapsedMs: number): boolean {
    this.server.history.tick(elapsedMs);
    const hasWork = this.#phase.tick(elapsedMs);
    return this.#advance() || hasWork;
  }

  suspect(node: string): void {
    this.leadership?.followerSet.suspect(node);
    if (node !== this.server.leader || !(this.#phase instanceof Follower)) return;
    this.server.leader = undefined;
    this.#phase.timeOutIn(0);
  }

  arriving(from: string, forMs: number): void {
    const { term, options } = this.server;
    if (this.leadership && forMs >= options.electionTimeoutMs) this.#slowEpoch = term;
    this.leadership?.followerSet.arriving(from, forMs);
    if (this.#phase instanceof Follower) this.#phase.arriving(from, forMs);
  }

  /**
   * Only shortens the timer. Zab need not stagger campaigns, as all nodes choose the same
   * candidate.
   */
  campaignInTurn(notBeforeMs: number): void {
    if (this.#phase instanceof Follower) this.#phase.timeOutIn(notBeforeMs);
  }

  receive(from: string, message: Message): void {
    const { id, term, outbox } = this.server;
    if (term > 0 && isOfLaterEra(message.epoch, term)) throw outlived(id, from);
    if (message.type === "notification" && !isOfLaterEra(term, message.epoch)) {
      this.#notified(from, message);
    } else if (message.epoch < term) {
      // In discovery, the reply would overtake this node's NEWEPOCH, which waits for the disk. The
      // receiver would accept the epoch from the reply, and could then no longer promise it.
      const mayReply = message.type !== "outdated" && !(this.#phase instanceof Discovery);
      if (mayReply) outbox.send(from, { type: "outdated", epoch: term });
    } else if (message.type !== "notification") {
      this.#dispatch(from, message);
    }
    this.#advance();
  }

  propose(payload: Uint8Array, head?: Uint8Array): number | "overloaded" | undefined {
    return this.leadership?.propose(payload, head);
  }

  read(id: number): boolean {
    this.leadership?.reads.add(id);
    return this.leadership !== undefined;
  }

  reconfigure(
    id: number,
    change: MembershipChange,
    force: boolean = false,
  ): "begun" | "overloaded" | undefined {
    if (!this.leadership) return undefined;
    const { voters, learners = [] } = this.server.voters.members;
    const target = {
      voters: namesAfter(change, voters),
      learners: learnersAfter(change, voters, learners),
    };
    return this.leadership.reconfigure(id, target, force) ? "begun" : "overloaded";
  }

  withdrawChange(id: number): void {
    this.leadership?.changes.withdraw(id);
  }

  takeChangesEnded(): readonly ChangeEnd[] {
    return this.#delivery.takeChangesEnded();
  }

  handOver(to?: string, isUrgent: boolean = false): boolean {
    return this.leadership?.handOver(to, isUrgent) ?? false;
  }

  appliedBefore(index: number, epoch: number = Number.POSITIVE_INFINITY): void {
    const { id, log } = this.server;
    if (isOfLaterEra(log.termAt(index) ?? log.last.term, epoch)) throw aheadOfRecovery(id, index);
    this.#hasDurableMachine = true;
  }

  restoring(isRestoring: boolean): void {
    this.server.isRestoring = isRestoring;
  }

  persisted(proof: Persisted): void {
    this.server.history.persisted(proof);
    this.#releasePromises();
  }

  entriesRead(to: string, first: number, entries: readonly Entry[]): void {
    this.leadership?.followerSet.entriesRead(to, first, entries);
  }

  wantsSnapshot(epoch: number, last: Zxid): boolean {
    return epoch === this.server.term && this.#lacks(last);
  }

  snapshotDeclined(from: string, epoch: number): void {
    if (epoch === this.server.term) this.server.reportHistory(from);
  }

  /** Phase 2, SNAP. Its content is committed, so it is valid even if the epoch has ended since. */
  snapshotReceived(from: string, _epoch: number, last: Zxid, members?: Uint8Array): void {
    const peer = this.server;
    if (this.#lacks(last)) {
      invariant(!this.leadership, `the leader is missing the committed transaction ${last.index}`);
      this.#follow();
      peer.history.replaceWith(last, members && decodeMembers(members));
      peer.snapshot = last;
    }
    peer.commitTo(last.index);
    peer.reportHistory(from);
  }

  membersAt(index: number): Uint8Array | undefined {
    const members = this.server.log.membersAt(index);
    return members && encodeMembers(members);
  }

  snapshotBegun(to: string, index: number): void {
    this.leadership?.followerSet.snapshotBegun(to, index);
  }

  snapshotSent(to: string, index: number, arrived: boolean): void {
    this.leadership?.followerSet.snapshotSent(to, index, arrived);
  }

  compact(position: Zxid, keepEntries: number, keepBytes?: CatchUpBytes): Zxid {
    const peer = this.server;
    const { log } = peer;
    // After a restart, a durable machine can be ahead of the commit index, and even of the log.
    if (!log.has(position)) return log.base;
    peer.commitTo(position.index);
    this.#delivery.skipTo(position.index);
    peer.snapshot = position;
    const needed = this.leadership?.followerSet.neededAfter ?? Number.POSITIVE_INFINITY;
    const base = baseBehind(position.index, keepEntries, keepBytes, needed, (at) => log.sizeAt(at));
    if (base > log.base.index) log.compactTo(base);
    return log.base;
  }

  ready(): Ready<Message, Write> {
    const peer = this.server;
    const { history, log } = peer;
    this.#releasePromises();
    if (this.leadership) this.#delivery.confirmReads(this.leadership.flush());
    this.#advance();
    const write = history.takeWrite();
    if (write && this.leadership) peer.acknowledge(peer.id, log.lastIndex);
    return this.#delivery.take(write, this.#deliverableIndex, this.leadership);
  }

  /** A durable machine must not pass a configuration before the log on disk has it. */
  get #deliverableIndex(): number {
    const { commitIndex, history, log } = this.server;
    if (!this.#hasDurableMachine) return commitIndex;
    history.guard(log.configured?.index ?? 0);
    return Math.min(commitIndex, history.applicableIndex);
  }

  #lacks(zxid: Zxid): boolean {
    return zxid.index > this.server.commitIndex && !this.server.log.has(zxid);
  }

  get #hasLiveLeader(): boolean {
    const phase = this.#phase;
    return phase instanceof Leader || (phase instanceof Follower && phase.hasLiveLeader);
  }

  /** Handles a message of the accepted epoch or a later one. */
  #dispatch(from: string, message: Exclude<Message, Notification>): void {
    const peer = this.server;
    if (message.type === "new-epoch") return this.#newEpoch(from, message);
    const isLater = message.epoch > peer.term;
    if (isLater) {
      peer.accept(message.epoch);
      this.#follow(); // No phase outlasts its epoch.
    }
    const phase = this.#phase;
    switch (message.type) {
      case "ack-epoch":
      case "ack":
      case "pong":
      case "outdated":
        if (isLater) this.campaignInTurn(LISTEN_HEARTBEATS * peer.options.heartbeatMs);
        else if (phase instanceof Leader && message.type !== "outdated")
          phase.receive(from, message);
        else if (phase instanceof Discovery && message.type === "ack-epoch")
          phase.receive(from, message);
        return;
      case "take-over":
        if (peer.mayLead) this.#enter(new Discovery(peer, message.epoch + 1, true));
        return;
      default:
        invariant(!this.leadership, `${from} and ${peer.id} lead the same epoch`);
        return this.#follow().receive(from, message);
    }
  }

  /** A node that returns from a partition must not depose a leader that the others still hear. */
  #notified(from: string, notification: Notification): void {
    const peer = this.server;
    const phase = this.#phase;
    if (phase instanceof Election) return phase.receive(from, notification);
    if (phase instanceof Leader && notification.epoch <= peer.term) phase.noticeLooking(from);
    if (!(phase instanceof Follower)) return;
    // A notification of an earlier epoch was sent before its sender learned of the current leader.
    const isCurrent = notification.epoch >= peer.term;
    const hasResigned = isCurrent && from === peer.leader;
    const awaitsLeader = !isCurrent && peer.leader === undefined && peer.promisedTo !== undefined;
    if (!hasResigned && (phase.hasLiveLeader || awaitsLeader)) return;
    this.#enter(new Election(peer, false, { from, notification }));
  }

  /** Phase 1. Each epoch is promised to the first node that proposes it, and to no other. */
  #newEpoch(from: string, { epoch, byTransfer }: NewEpoch): void {
    const peer = this.server;
    if (epoch > peer.term) {
      if (this.#hasLiveLeader && !byTransfer && from !== peer.leader) return;
      peer.accept(epoch, from);
    }
    if (peer.promisedTo === from && peer.leader === undefined) this.#enter(new Follower(peer));
    peer.reportHistory(from);
  }

  /** Moves to the next phase if the current one has ended. Returns whether it has. */
  #advance(): boolean {
    const peer = this.server;
    const phase = this.#phase;
    const wonEpoch = phase instanceof Election ? phase.wonEpoch : undefined;
    if (wonEpoch !== undefined) {
      this.#enter(new Discovery(peer, wonEpoch, false));
    } else if (phase instanceof Discovery && phase.isComplete) {
      this.#phase = new Leader(peer, phase.reports);
    } else if (hasFailed(phase)) {
      // A leader with slow links gives way. It would otherwise win again, because it starts this
      // election and has the most recent history.
      this.#enter(new Election(peer, phase instanceof Leader && peer.term === this.#slowEpoch));
      this.#advance(); // A sole voter wins at once.
    }
    return this.#phase !== phase;
  }

  #follow(): Follower {
    return this.#phase instanceof Follower ? this.#phase : this.#enter(new Follower(this.server));
  }

  /** Enters a phase in which no leader is known yet. */
  #enter<P extends Exclude<Phase, Leader>>(phase: P): P {
    if (this.leadership) this.#delivery.steppedDown(this.leadership);
    this.server.leader = undefined;
    this.#phase = phase;
    return phase;
  }

  /** Sends the messages that waited for a disk write, unless their epoch has ended since. */
  #releasePromises(): void {
    const { id, history, outbox } = this.server;
    history.release((to, message, proof) => {
      if (message.epoch !== history.acceptedEpoch) return;
      if (to === id) this.receive(id, message);
      else outbox.sendPromise(to, message, proof);
    }, isSupersededBy);
  }
}

function hasFailed(phase: Phase): boolean {
  if (phase instanceof Leader) return phase.mustStepDown;
  if (phase instanceof Follower) return phase.hasTimedOut;
  return phase instanceof Discovery && phase.hasFailed;
}

function isSupersededBy(message: PromisingMessage, next: PromisingMessage): boolean {
  if (message.type !== next.type || message.epoch !== next.epoch) return false;
  return message.type !== "ack" || (next.type === "ack" && message.index <= next.index);
}
