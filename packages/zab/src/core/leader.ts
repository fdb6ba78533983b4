import {
  type Configuration,
  type ConfirmedRead,
  createEntry,
  encodeMembers,
  type Entry,
  type EntryKind,
  type Members,
  ReadRounds,
  Reconfiguration,
  recordBytesOf,
} from "@quorate/replication/internal";
import { FollowerSet, Transfer } from "@quorate/replication/internal";
import { FollowerLink, type Leadership } from "./follower-link.ts";
import type { Ack, AckEpoch, Pong, Zxid } from "./message.ts";
import type { Peer } from "./peer.ts";

/** Above this number of links, a node that has missed its removal is not told of it. */
const MAX_LINKS = 100;

/**
 * Phases 2 and 3. The leader proposes nothing until a quorum has its initial history and has made
 * its epoch the current one. That commits the initial history without a transaction of its own.
 */
export class Leader implements Leadership {
  readonly peer: Peer;
  readonly initial: Zxid;
  readonly followerSet: FollowerSet<FollowerLink>;
  readonly links: Map<string, FollowerLink>;
  readonly reads: ReadRounds = new ReadRounds();
  readonly changes: Reconfiguration;
  readonly #transfer: Transfer<FollowerLink>;
  /** Transactions that wait for phase 3. Undefined once it has started. */
  #waiting: Entry[] | undefined = [];
  #ownAcknowledged = -1;
  #uncommittedBytes = 0;
  /** A new voter has caught up when it has acknowledged this index. */
  #catchUpIndex = 0;
  #sincePingMs = 0;
  #sinceCheckMs = 0;
  #mustStepDown = false;

  constructor(peer: Peer, reports: ReadonlyMap<string, AckEpoch>) {
    this.peer = peer;
    this.initial = peer.log.last;
    this.followerSet = new FollowerSet(peer, {
      probesWithEntries: false,
      commitIndex: () => peer.commitIndex,
      sendEntries: (to, previousIndex, entries) => {
        const { term: epoch, commitIndex } = peer;
        const previous = peer.zxidAt(previousIndex);
        peer.outbox.send(to, { type: "proposal", epoch, previous, commitIndex, entries });
      },
      sendInquiry: (to) => this.links.get(to)!.ping(this.reads.number),
    });
    this.links = this.followerSet.all;
    this.#transfer = new Transfer(this.links, (node, { acknowledged }) =>
      peer.voters.has(node) ? acknowledged : undefined,
    );
    this.changes = new Reconfiguration(peer, {
      append: (members) => {
        this.#append("configuration", encodeMembers(members));
        this.#linkReplicas();
      },
      hasCaughtUp: (node) => (this.links.get(node)?.acknowledged ?? -1) >= this.#catchUpIndex,
      startRound: () => this.#startRound(),
      isConfirmed: (round, configuration) => this.#confirmedRound(configuration) >= round,
    });
    peer.leader = peer.id;
    peer.history.markSynchronized();
    this.#linkReplicas();
    for (const [from, report] of reports) {
      const link = this.links.get(from);
      link?.progress.responded();
      link?.reported(report);
    }
  }

  get isBroadcasting(): boolean {
    return this.#waiting === undefined;
  }

  get isTransferring(): boolean {
    return this.#transfer.successor !== undefined;
  }

  /** Whether this node has lost its quorum or its disk, or has committed its own removal. */
  get mustStepDown(): boolean {
    return this.#mustStepDown;
  }

  propose(payload: Uint8Array, head?: Uint8Array): number | "overloaded" {
    const bytes = this.#uncommittedBytes;
    const added = payload.length + (head?.length ?? 0);
    const isFull = bytes > 0 && bytes + added > this.peer.options.maxUncommittedBytes;
    return isFull || this.isTransferring ? "overloaded" : this.#append("command", payload, head);
  }

  /** Returns false if another change is in progress. */
  reconfigure(id: number, target: Members, force: boolean): boolean {
    if (!this.changes.start(id, target, force)) return false;
    // A new voter may have been wiped since it acknowledged the existing transactions. Requiring it
    // to acknowledge a new one ensures that no such outdated ack counts as catching up.
    const addsVoter = target.voters.some((node) => !this.peer.voters.has(node));
    if (addsVoter) this.#catchUpIndex = this.#append("noop");
    this.#linkReplicas();
    return true;
  }

  /** Returns false if there is no such successor. */
  handOver(to: string | undefined, isUrgent: boolean): boolean {
    return this.#transfer.begin(to, isUrgent, this.peer.options.electionTimeoutMs);
  }

  /** A node that looks for a leader and has no link has missed its removal. It is sent the log. */
  noticeLooking(node: string): void {
    const mayLink = this.peer.log.configured && this.links.size < MAX_LINKS;
    if (mayLink) this.#link(node);
  }

  receive(from: string, message: AckEpoch | Ack | Pong): void {
    const link = this.links.get(from);
    link?.progress.responded();
    if (message.type === "pong") {
      if (link) link.progress.readRound = Math.max(link.progress.readRound, message.round);
      return;
    }
    if (message.type === "ack-epoch") link?.reported(message);
    else if (from === this.peer.id) this.#ownAcknowledged = message.index;
    else link?.acked(message.index, message.isSynchronized);
    this.#commit();
  }

  tick(elapsedMs: number): boolean {
    const { electionTimeoutMs, heartbeatMs } = this.peer.options;
    this.#transfer.tick(elapsedMs);
    this.changes.tick(elapsedMs);
    if ((this.#sinceCheckMs += elapsedMs) >= electionTimeoutMs) this.#check();
    if (this.#mustStepDown) return true;
    if ((this.#sincePingMs += elapsedMs) < heartbeatMs) return false;
    this.#sincePingMs = 0;
    this.followerSet.startInterval();
    for (const link of this.links.values()) link.heartbeat(this.reads.number);
    return true;
  }

  /** Sends what is due, and returns the reads that a quorum has confirmed. */
  flush(): ConfirmedRead[] {
    const confirmed = this.isBroadcasting ? this.#advanceReadsAndChange() : [];
    for (const link of this.links.values()) link.flush();
    const { id, voters, log, commitIndex } = this.peer;
    if (!voters.has(id) && !log.isRemoving(id, commitIndex)) {
      this.handOver(undefined, true);
      this.#mustStepDown = true;
    }
    this.#tellSuccessor();
    return confirmed;
  }

  #advanceReadsAndChange(): ConfirmedRead[] {
    this.changes.advance();
    const reached = (): number => this.#confirmedRound(this.peer.voters);
    const confirmed = this.reads.takeConfirmed(reached);
    if (!this.reads.isDue) return confirmed;
    this.#startRound();
    return confirmed.concat(this.reads.takeConfirmed(reached)); // A sole voter needs no pong.
  }

  #append(kind: EntryKind, payload?: Uint8Array, head?: Uint8Array): number {
    const { log, term } = this.peer;
    this.#uncommittedBytes += recordBytesOf(payload, head);
    if (this.#waiting) {
      return log.lastIndex + this.#waiting.push(createEntry(term, kind, payload, head));
    }
    log.appendNew(term, kind, payload, head);
    return log.lastIndex;
  }

  #commit(): void {
    const { peer } = this;
    const index = peer.voters.reachedByQuorum((voter) =>
      voter === peer.id ? this.#ownAcknowledged : this.links.get(voter)!.acknowledged,
    );
    if (index < this.initial.index) return;
    const firstCounted = Math.max(peer.commitIndex, this.initial.index) + 1;
    this.#uncommittedBytes -= peer.log.sizeOf(firstCounted, index);
    peer.commitTo(index);
    if (!this.#waiting) return;
    for (const entry of this.#waiting) peer.log.append(entry);
    this.#waiting = undefined;
  }

  #startRound(): number {
    this.reads.begin(this.peer.commitIndex);
    for (const link of this.links.values()) link.ping(this.reads.number);
    return this.reads.number;
  }

  #confirmedRound(configuration: Configuration): number {
    return configuration.reachedByQuorum((voter) =>
      voter === this.peer.id ? this.reads.number : this.links.get(voter)!.progress.readRound,
    );
  }

  #tellSuccessor(): void {
    const { log, commitIndex, outbox, term } = this.peer;
    const successor = this.#transfer.takeDue(commitIndex, log.lastIndex);
    if (successor !== undefined) outbox.send(successor, { type: "take-over", epoch: term });
  }

  get #replicas(): readonly string[] {
    const { ids, learners } = this.peer.voters;
    return [...ids, ...learners, ...this.changes.targetVoters];
  }

  #linkReplicas(): void {
    for (const node of this.#replicas) if (node !== this.peer.id) this.#link(node);
  }

  #link(node: string): void {
    if (this.links.has(node)) return;
    const link = new FollowerLink(node, this);
    this.links.set(node, link);
    // The voters have been asked for their histories in phase 1.
    if (!this.peer.voters.has(node)) link.heartbeat(this.reads.number);
  }

  /** Runs once per election timeout. Also drops the removed nodes that know it, or are silent. */
  #check(): void {
    const { id, voters, log, diskHangs } = this.peer;
    this.followerSet.dropRemoved(this.#replicas, log.configured?.index ?? 0);
    const responsive = this.followerSet.takeActive().add(id);
    this.#sinceCheckMs = 0;
    this.#catchUpIndex = Math.max(this.#catchUpIndex, log.lastIndex);
    this.#mustStepDown = diskHangs || !voters.isQuorum(responsive);
  }
}
