import type { MembershipChange } from "@quorate/replication/driver";
import {
  createEntry,
  Entries,
  type Entry,
  type EntryKind,
  invariant,
  ReadRounds,
  recordBytesOf,
} from "@quorate/replication/internal";
import { type Delivery, type FollowerSet, Transfer } from "@quorate/replication/internal";
import { compareBallots, isSameBallot } from "../../core/ballot.ts";
import type { Configuration } from "./configuration.ts";
import type { Member, Role } from "./member.ts";
import type { HeartbeatReply, Message, Promised } from "./message.ts";
import type { Peer } from "./peer.ts";
import { Peers } from "./peers.ts";
import type { Phase1 } from "./phase1.ts";
import { ProposalQueue } from "./proposal-queue.ts";
import { reachedByQuorum } from "./reached-by-quorum.ts";
import { Reconfiguration } from "./reconfiguration.ts";

/**
 * A leader passes through these phases in order, and may skip the first two.
 *
 * - `establishing`: it does not yet know the voters of all future slots, or is missing their
 *   promises. It proposes only recovered entries, because new voters may have accepted entries from
 *   an earlier leader.
 * - `recovering`: it also accepts new commands. Some recovered slots are undecided, so an earlier
 *   leader may have decided more than this node knows.
 * - `current`: it knows every decided slot, so it also confirms reads and changes the membership.
 */
type Phase = "establishing" | "recovering" | "current";

/**
 * The distinguished proposer for all slots ("Paxos Made Simple", §3).
 *
 * A new leader first recovers the slots in which an earlier ballot may have chosen an entry: it
 * proposes those entries again, and fills the gaps with no-ops. A new command gets the next slot,
 * and waits in a queue until that slot is in the window: within α of the last decided one. A slot is
 * decided when a quorum of its voters has accepted it. Reads are confirmed by a round of heartbeats.
 *
 * Five positions divide the slots. Each is the last slot of the part to its left:
 *
 * ```text
 *    decided   |   proposed    |  to recover  |    queued    |
 * -------------+------+--------+--------------+--------------+---> slots
 *           decided   |   proposedUpTo   recoveredUpTo   lastIndex
 *                ownSyncedUpTo
 * ```
 *
 * The part to recover is empty once `#proposedUpTo` has passed `#recoveredUpTo`. `#ownSyncedUpTo`
 * can be behind `decided`, because the other voters may form a quorum without this node.
 */
export class Leader implements Role {
  readonly name = "leader";
  readonly followerSet: FollowerSet<Peer>;
  readonly changes: Reconfiguration;
  readonly reads: ReadRounds = new ReadRounds();
  readonly #member: Member;
  readonly #phase1: Phase1;
  readonly #peers: Peers;
  readonly #delivery: Delivery<unknown>;
  readonly #transfer: Transfer<Peer>;
  /** Whether the phase `establishing` has ended. */
  #isEstablished = false;

  /** The last slot up to which this node's own acceptances are on disk, and so count. */
  #ownSyncedUpTo = 0;
  /** The last slot that this leader has proposed and accepted itself. */
  #proposedUpTo: number;
  /** The last slot in which an earlier ballot may have chosen an entry. */
  #recoveredUpTo: number;
  /** Entries for the slots after both `#proposedUpTo` and `#recoveredUpTo`. */
  readonly #queue = new ProposalQueue();
  /** Size of the entries from `append` that are not decided yet. Excludes recovered entries. */
  #undecidedBytes = 0;
  /** Caches the last configuration that was found to have a quorum of promises. */
  #promisedBy: Configuration | undefined;

  #sinceHeartbeatMs = 0;
  #sinceQuorumCheckMs = 0;
  /** The heartbeat round that the successor must reply to, to show that it is still alive. */
  #handoverRound = 0;
  /** Whether a heartbeat round must start even if no read is waiting. */
  #isRoundRequested = false;

  constructor(member: Member, phase1: Phase1, delivery: Delivery<unknown>) {
    this.#member = member;
    this.#phase1 = phase1;
    this.#peers = new Peers(member);
    this.#delivery = delivery;
    this.followerSet = this.#peers.followerSet;
    this.#transfer = new Transfer(this.peers, (node, { storageIdentity, decided }) => {
      const isVoter = storageIdentity && member.configuration.admits(node, storageIdentity);
      return isVoter && member.acceptor.configurations.latest.has(node) ? decided : undefined;
    });
    this.changes = new Reconfiguration(member, this.#peers, {
      appendConfiguration: (payload) => this.append("configuration", payload),
      requestRound: () => this.#requestRound(),
    });
    this.#proposedUpTo = member.acceptor.decided;
    this.#recoveredUpTo = Math.max(phase1.lastSlot, this.#proposedUpTo);
    this.#updatePeers();
    for (const [node, peer] of this.peers) {
      const identity = phase1.identityOf(node);
      if (identity) peer.responded(identity);
    }
    this.#heartbeat();
    this.#tryToEstablish();
  }

  /** The last slot that has an entry, including queued entries. */
  get lastIndex(): number {
    return Math.max(this.#proposedUpTo, this.#recoveredUpTo) + this.#queue.length;
  }

  get phase(): Phase {
    if (!this.#isEstablished) return "establishing";
    return this.#member.acceptor.decided >= this.#recoveredUpTo ? "current" : "recovering";
  }

  /** Whether the leader accepts new commands. */
  get isEstablished(): boolean {
    return this.#isEstablished;
  }

  /** The progress of each other node, for status reports. */
  get peers(): ReadonlyMap<string, Peer> {
    return this.#peers.all;
  }

  /** Whether another node is about to lead: a transfer is in progress, or this node was removed. */
  get isTransferring(): boolean {
    const { acceptor, id } = this.#member;
    return this.#transfer.successor !== undefined || !acceptor.configurations.latest.has(id);
  }

  /**
   * Whether a proposal of this size fits. Also false if the oldest queued entry has already waited
   * longer than `timeoutMs`: the proposal would time out too, and the retries of such proposals
   * would keep the queue full.
   */
  hasCapacityFor(bytes: number, timeoutMs: number): boolean {
    if (this.#queue.delayMs > timeoutMs) return false;
    const { maxUncommittedBytes } = this.#member.options;
    return this.#undecidedBytes === 0 || this.#undecidedBytes + bytes <= maxUncommittedBytes;
  }

  /** Starts a leadership transfer; see `LogCore`. It is abandoned after an election timeout. */
  handOver(to: string | undefined, isUrgent: boolean): boolean {
    if (!this.#isEstablished) return false;
    if (!this.#transfer.begin(to, isUrgent, this.#member.options.electionTimeoutMs)) return false;
    if (!isUrgent) this.#handoverRound = this.#requestRound();
    return true;
  }

  /**
   * Assigns the next slot to an entry and returns it. The next `flush` proposes it if the window
   * allows.
   */
  append(
    kind: EntryKind,
    payload?: Uint8Array,
    head?: Uint8Array,
    dropAfterMs: number = Infinity,
  ): number {
    this.#queue.push(this.#member.term, kind, payload, head, dropAfterMs);
    this.#undecidedBytes += recordBytesOf(payload, head);
    return this.lastIndex;
  }

  /** Returns false if another change is in progress. */
  reconfigure(id: number, change: MembershipChange, force: boolean): boolean {
    if (!this.changes.start(id, change, force)) return false;
    this.#peers.forgetRemoved(this.changes.pendingMembers);
    this.#updatePeers();
    return true;
  }

  tick(elapsedMs: number): void {
    const { electionTimeoutMs, heartbeatMs } = this.#member.options;
    this.#transfer.tick(elapsedMs);
    this.#queue.tick(elapsedMs);
    this.changes.tick(elapsedMs);
    this.#sinceQuorumCheckMs += elapsedMs;
    if (this.#sinceQuorumCheckMs >= electionTimeoutMs) {
      this.#sinceQuorumCheckMs = 0;
      if (!this.#checkQuorum()) return this.#member.become.follow(undefined);
    }
    this.#sinceHeartbeatMs += elapsedMs;
    if (this.#sinceHeartbeatMs < heartbeatMs) return;
    this.#sinceHeartbeatMs = 0;
    this.followerSet.startInterval();
    this.#peers.retransmit();
    if (this.phase === "current") this.changes.recordStorageIds();
    this.#prepareNewVoters();
    this.#heartbeat();
  }

  receive(from: string, message: Message): void {
    const { acceptor } = this.#member;
    const ballot = acceptor.promised;
    if (message.type === "nack") {
      // A removed node must not depose the leader.
      if (!this.#isMember(from)) return;
      this.#member.observe(message.promised);
      if (compareBallots(message.promised, ballot) > 0) this.#member.become.follow(undefined);
      return;
    }
    if (!("ballot" in message) || !isSameBallot(message.ballot, ballot)) return;
    if (message.type === "promise") return this.#receivePromise(from, message);
    if (from === this.#member.id) {
      if (message.type === "accepted")
        this.#ownSyncedUpTo = Math.max(this.#ownSyncedUpTo, message.match);
      return this.#decide();
    }
    const peer = this.#peers.get(from);
    if (!peer || !("storageIdentity" in message)) return;
    peer.responded(message.storageIdentity);
    switch (message.type) {
      case "accepted":
        if (peer.progress.accepted(message.match)) this.#decide();
        return;
      case "missing":
        this.followerSet.rejected(from, peer.progress, message.first - 1, message.match);
        peer.decided = Math.min(peer.decided, message.match);
        return;
      case "heartbeat-reply":
        return this.#receiveHeartbeatReply(from, peer, message);
    }
  }

  /** Called after the slots from `first` on were learned as decided from another node. */
  learned(first: number): void {
    const { acceptor, become } = this.#member;
    // Another leader decided these slots, so this one has been deposed.
    if (this.#isEstablished) return become.follow(undefined);
    // This ballot may have proposed other entries in those slots. If it reported the slots as
    // decided, its followers would decide those entries.
    if (first <= this.#proposedUpTo) return become.follow(undefined);
    this.#phase1.decidedUpTo(acceptor.decided);
    this.#proposedUpTo = Math.max(this.#proposedUpTo, acceptor.decided);
    this.#recoveredUpTo = Math.max(this.#recoveredUpTo, acceptor.decided);
  }

  /** Proposes what the window allows, replicates it, and starts a heartbeat round for new reads. */
  flush(): void {
    if (!this.#isEstablished) this.#tryToEstablish();
    if (this.phase === "current") this.changes.advance();
    if (this.#isReplacedByNewVoters) {
      this.handOver(undefined, true);
      return this.#stepDown();
    }
    this.#fillWindow();
    this.#propose();
    this.#confirmReads(); // This may free capacity for another round.
    this.#startRoundIfDue();
    this.#peers.sendUpTo(this.#proposedUpTo);
    if (this.#member.acceptor.decided === this.lastIndex)
      this.#peers.announceDecided(this.reads.number);
    if (this.#isSuccessorReady) this.#stepDown();
  }

  #startRoundIfDue(): void {
    const isDue = this.reads.isDue || this.#isRoundRequested;
    if (!isDue || this.phase !== "current") return;
    this.#isRoundRequested = false;
    this.reads.begin(this.#member.acceptor.decided);
    this.#heartbeat();
    this.#confirmReads(); // A sole voter is its own quorum.
  }

  /** Returns the number of the next heartbeat round. A reply to it was sent after this call. */
  #requestRound(): number {
    this.#isRoundRequested = true;
    return this.reads.number + 1;
  }

  #isMember(node: string): boolean {
    const { configurations, decided } = this.#member.acceptor;
    const { pendingMembers } = this.changes;
    return configurations.hasMemberSince(decided + 1, node) || pendingMembers.includes(node);
  }

  /**
   * Whether this node was removed, and a quorum of the new voters has learned the earlier slots. It
   * then steps down even if a later configuration includes it again, because only a voter can lead.
   */
  get #isReplacedByNewVoters(): boolean {
    return !this.#member.isVoter && this.changes.isInUse(this.#member.acceptor.decided + 1);
  }

  /** A dead or lagging successor would lose the election to another node, so the leader waits. */
  get #isSuccessorReady(): boolean {
    const { successor } = this.#transfer;
    if (!successor) return false;
    if (successor.isUrgent) return true;
    const peer = this.#peers.get(successor.id);
    if (!peer?.hasResponded(this.#handoverRound)) return false;
    return this.#member.acceptor.decided >= this.lastIndex && peer.isUpTo(this.lastIndex);
  }

  #stepDown(): void {
    const { acceptor, outbox, become } = this.#member;
    const { successor } = this.#transfer;
    const message = { type: "take-over", ballot: acceptor.promised } as const;
    for (const node of this.#peers.all.keys()) {
      outbox.send(node, { ...message, isSuccessor: node === successor?.id });
    }
    become.follow(undefined);
  }

  #tryToEstablish(): void {
    this.#recoveredUpTo = Math.max(this.#recoveredUpTo, this.#phase1.lastSlot);
    const isDecided = this.#member.acceptor.decided >= this.#recoveredUpTo;
    // A recovered configuration entry may add voters, whose promises are needed too. They are known
    // only once the recovered slots are decided.
    if (this.#needsPromises || (this.#phase1.findsConfiguration && !isDecided)) return;
    this.#isEstablished = true;
    this.#member.leader = this.#member.id;
  }

  /** Whether a known configuration of the undecided slots is missing a quorum of promises. */
  get #needsPromises(): boolean {
    const { configurations, decided } = this.#member.acceptor;
    return !configurations.since(decided + 1).every((each) => this.#phase1.hasQuorum(each));
  }

  /**
   * Phase 2a at this node, for the slots within the window whose voters have promised this ballot.
   */
  #propose(): void {
    const { acceptor, options } = this.#member;
    const end = Math.min(this.lastIndex, acceptor.decided + options.window);
    const first = this.#proposedUpTo + 1;
    const recovered: Entry[] = [];
    let queued = 0;
    for (let slot = first; slot <= end && this.#mayPropose(slot); slot++) {
      // An earlier ballot may have chosen this entry, so no other may be proposed in its slot.
      const maybeChosen = this.#phase1.entryFor(slot);
      if (slot <= this.#recoveredUpTo) {
        recovered.push(maybeChosen ?? createEntry(this.#member.term, "noop"));
      } else if (maybeChosen) {
        // A new voter accepted another leader's entry in a slot that is assigned to a queued one.
        return this.#member.become.follow(undefined);
      } else {
        queued++;
      }
    }
    if (recovered.length + queued === 0) return;
    const entries = Entries.of(recovered).concat(
      this.#queue.take(queued, (bytes) => (this.#undecidedBytes -= bytes)),
    );
    this.#proposedUpTo += entries.length;
    acceptor.accept(acceptor.promised, first, entries);
    this.#member.sendAccepted(this.#member.id);
  }

  #mayPropose(slot: number): boolean {
    const { acceptor, id, storageIdentity } = this.#member;
    const configuration = acceptor.configurations.at(slot);
    if (configuration === this.#promisedBy) return true;
    if (!configuration.admits(id, storageIdentity)) return false;
    if (!this.#phase1.hasQuorum(configuration)) return false;
    this.#promisedBy = configuration;
    return true;
  }

  /** Phase 1a for future voters that have not promised. Repeated with each heartbeat. */
  #prepareNewVoters(): void {
    const { configurations, decided } = this.#member.acceptor;
    for (const configuration of configurations.since(decided + 1)) {
      if (this.#phase1.hasQuorum(configuration)) continue;
      for (const node of configuration.nodes) this.#prepare(node, configuration);
    }
  }

  #prepare(node: string, configuration?: Configuration): void {
    const from = this.#phase1.cursorOf(node, configuration);
    if (from === undefined) return;
    const { id, outbox } = this.#member;
    const { ballot } = this.#phase1;
    if (node === id) this.#member.promiseItself(ballot, from);
    else outbox.send(node, { type: "prepare", ballot, from });
  }

  #receivePromise(from: string, message: Promised): void {
    // A promise after the quorum is ignored, so that its entries cannot depose this leader.
    if (!this.#needsPromises || !this.#phase1.add(from, message)) return;
    if (message.next > 0) this.#prepare(from);
  }

  #receiveHeartbeatReply(from: string, peer: Peer, { decided, readRound }: HeartbeatReply): void {
    const { matchIndex, commitTold } = peer.progress;
    // A node that does not learn the decision of slots that it has accepted may have lost them.
    const isStuck = decided <= peer.decided && decided < Math.min(matchIndex, commitTold);
    if (isStuck) this.followerSet.inquire(from, peer.progress);
    peer.updateDecided(decided);
    peer.progress.readRound = Math.max(peer.progress.readRound, readRound);
    // The peer's `decided` counts as one acceptance, never as the decision. A later ballot may have
    // chosen other entries, which this peer can learn without promising that ballot.
    if (decided > this.#member.acceptor.decided) this.#decide();
  }

  /** Handles phase 2b: decides, in order, each slot that a quorum of its voters has accepted. */
  #decide(): void {
    const { acceptor } = this.#member;
    const { configurations, promised } = acceptor;
    const reached = this.#peers.reached(this.#ownSyncedUpTo, (peer) =>
      Math.max(peer.progress.matchIndex, peer.decided),
    );
    for (;;) {
      const next = acceptor.decided + 1;
      const accepted = reachedByQuorum(configurations.at(next), promised, reached);
      const upTo = Math.min(accepted, configurations.lastSlotOf(next), this.#proposedUpTo);
      if (upTo < next) break;
      this.#markDecided(next, upTo);
    }
  }

  #markDecided(first: number, last: number): void {
    const { acceptor } = this.#member;
    const { configurations } = acceptor;
    this.#undecidedBytes -= acceptor.log.sizeOf(Math.max(first, this.#recoveredUpTo + 1), last);
    const before = configurations.latest;
    acceptor.decide(last);
    invariant(acceptor.decided === last, "the leader decided a slot that it has not accepted");
    this.#phase1.decidedUpTo(last);
    if (configurations.latest !== before) {
      this.#updatePeers();
      this.#prepareNewVoters();
    }
    // A removed leader stays until the new voters have learned these slots.
    if (!this.#member.isVoter) this.#heartbeat();
  }

  #confirmReads(): void {
    const { acceptor, configuration } = this.#member;
    const confirmed = this.reads.takeConfirmed(() =>
      reachedByQuorum(
        configuration,
        acceptor.promised,
        this.#peers.reached(this.reads.number, ({ progress }) => progress.readRound),
      ),
    );
    if (confirmed.length === 0) return;
    // These voters vouch only for their own slots. If they took effect during a round, a later
    // leader may have decided the earlier slots before its reads began, so the reads include those.
    const earlier = acceptor.configurations.firstSlotOf(acceptor.decided + 1) - 1;
    this.#delivery.confirmReads(
      confirmed.map((read) => (read.index < earlier ? { ...read, index: earlier } : read)),
    );
  }

  #heartbeat(): void {
    this.#peers.heartbeat(this.reads.number);
  }

  /** Whether a quorum has responded since the last check and this node's disk works. */
  #checkQuorum(): boolean {
    const { configuration, acceptor, diskHangs } = this.#member;
    const active = this.#peers.reached(1, ({ progress }) => (progress.active ? 1 : 0));
    this.#updatePeers();
    for (const { progress } of this.#peers.all.values()) progress.checked();
    return reachedByQuorum(configuration, acceptor.promised, active) === 1 && !diskHangs;
  }

  /**
   * Appends no-ops up to the first slot of the latest configuration, so that it takes effect
   * promptly.
   */
  #fillWindow(): void {
    if (!this.#isEstablished) return;
    const { latestFrom } = this.#member.acceptor.configurations;
    while (this.lastIndex < latestFrom - 1) this.append("noop");
  }

  #updatePeers(): void {
    this.#peers.update(this.changes.pendingMembers);
  }
}
