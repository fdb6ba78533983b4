import { type Entry, inRuns } from "@quorate/replication/driver";
import type { StorageIdentity } from "./configuration.ts";
import type { Member } from "./member.ts";
import { Peer } from "./peer.ts";
import type { Reached } from "./reached-by-quorum.ts";

/** Tracks a leader's followers and sends each the slots that it is missing. */
export class Peers {
  readonly #member: Member;
  readonly #peers = new Map<string, Peer>();
  #snapshotsToSend: string[] = [];

  constructor(member: Member) {
    this.#member = member;
  }

  get all(): ReadonlyMap<string, Peer> {
    return this.#peers;
  }

  get(node: string): Peer | undefined {
    return this.#peers.get(node);
  }

  /** Returns the nodes that need a snapshot, because the slots they are missing were compacted. */
  takeSnapshotsToSend(): string[] {
    return this.#snapshotsToSend.splice(0);
  }

  entriesRead(to: string, first: number, entries: readonly Entry[]): void {
    const progress = this.#peers.get(to)?.progress;
    let next = first;
    for (const run of inRuns(entries, this.#member.options.maxAppendBytes)) {
      // During the read, the node may have moved on or reached its in-flight limit.
      if (!progress?.canSend || progress.nextIndex !== next) return;
      next += run.length;
      this.#sendAccept(to, run);
    }
  }

  /**
   * Called when a snapshot up to `index` starts to be sent. The log must retain the later slots.
   */
  snapshotBegun(to: string, index: number): void {
    const progress = this.#peers.get(to)?.progress;
    if (progress?.state === "snapshot") progress.needSnapshot(index);
  }

  /** Called when a snapshot up to `index` has arrived at `to`, or its transfer has failed. */
  snapshotSent(to: string, index: number, arrived: boolean): void {
    const progress = this.#peers.get(to)?.progress;
    if (progress?.state === "snapshot") progress.snapshotEnded(index, arrived);
  }

  /**
   * Updates the set of peers: the voters and learners of all undecided slots, and `pendingMembers`.
   * A removed node stays until it has learned of its removal or stops responding.
   */
  update(pendingMembers: readonly string[]): void {
    const { acceptor, options, id } = this.#member;
    const { configurations, decided } = acceptor;
    const needed = new Set(pendingMembers);
    for (const { nodes, learners } of configurations.since(decided + 1)) {
      for (const node of [...nodes, ...learners]) needed.add(node);
    }
    for (const [node, { decided: known, progress }] of this.#peers) {
      const isDone = known >= configurations.latestFrom - 1 || !progress.active;
      if (!needed.has(node) && isDone) this.#peers.delete(node);
    }
    needed.delete(id);
    for (const node of needed) {
      if (!this.#peers.has(node)) this.#peers.set(node, new Peer(decided + 1, options));
    }
  }

  /**
   * Drops the progress of removed nodes among `nodes`. They may return with less data than before.
   */
  forgetRemoved(nodes: readonly string[]): void {
    const { configurations, decided } = this.#member.acceptor;
    for (const node of nodes) {
      if (!configurations.hasMemberSince(decided + 1, node)) this.#peers.delete(node);
    }
  }

  /** Returns undefined for a node that has not responded. */
  identityOf(node: string): StorageIdentity | undefined {
    return node === this.#member.id ? this.#member.life : this.#peers.get(node)?.life;
  }

  /** Returns a progress value for each node, with `own` for this node. */
  reached(own: number, valueOf: (peer: Peer) => number): Reached[] {
    const { id, life } = this.#member;
    const reached: Reached[] = [{ node: id, life, value: own }];
    for (const [node, peer] of this.#peers) {
      reached.push({ node, life: peer.life, value: valueOf(peer) });
    }
    return reached;
  }

  heartbeat(readRound: number): void {
    for (const to of this.#peers.keys()) this.#sendHeartbeat(to, readRound);
  }

  /**
   * Announces newly decided slots to up-to-date nodes, which would otherwise wait for the next
   * heartbeat.
   */
  announceDecided(readRound: number): void {
    const { decided } = this.#member.acceptor;
    for (const [to, { progress }] of this.#peers) {
      const isUnannounced = progress.commitTold < decided && progress.matchIndex >= decided;
      if (isUnannounced) this.#sendHeartbeat(to, readRound);
    }
  }

  /** Sends each node the proposed slots that it is missing, within its flow-control limits. */
  sendUpTo(proposedUpTo: number): void {
    for (const [to, { progress }] of this.#peers) {
      while (progress.canSend && progress.nextIndex <= proposedUpTo) {
        if (!this.#sendNext(to, proposedUpTo)) break;
      }
    }
  }

  /**
   * Sends an empty accept to each node whose acknowledgement is overdue. The response shows what
   * was lost.
   */
  retransmit(): void {
    const { log } = this.#member.acceptor;
    for (const [to, { progress }] of this.#peers) {
      if (!progress.seemsLost()) continue;
      if (progress.nextIndex > log.base.index) this.#sendAccept(to, []);
      else progress.probeFrom(progress.matchIndex + 1);
    }
  }

  #sendHeartbeat(to: string, readRound: number): void {
    const { outbox, acceptor } = this.#member;
    const { promised: ballot, decided } = acceptor;
    const { progress } = this.#peers.get(to)!;
    progress.commitTold = Math.min(decided, progress.matchIndex);
    outbox.send(to, { type: "heartbeat", ballot, decided, readRound });
  }

  #sendNext(to: string, proposedUpTo: number): boolean {
    const { acceptor, diskReads, options, outbox } = this.#member;
    const { log, snapshot } = acceptor;
    const { progress } = this.#peers.get(to)!;
    const { nextIndex } = progress;
    if (nextIndex >= log.firstInMemory) {
      const last = log.reach(nextIndex, proposedUpTo, options.maxAppendBytes);
      this.#sendAccept(to, log.slice(nextIndex, last));
      return true;
    }
    if (nextIndex > log.base.index) {
      diskReads.ask(to, nextIndex, log);
      return false;
    }
    // A transfer to an unresponsive node would only delay snapshots for others.
    if (!progress.active) return false;
    progress.needSnapshot(snapshot.index);
    outbox.send(to, acceptor.knownConfigurations);
    this.#snapshotsToSend.push(to);
    return true;
  }

  #sendAccept(to: string, entries: readonly Entry[]): void {
    const { outbox, acceptor } = this.#member;
    const { promised: ballot, decided } = acceptor;
    const { progress } = this.#peers.get(to)!;
    const first = progress.nextIndex;
    const last = first + entries.length - 1;
    outbox.send(to, { type: "accept", ballot, first, entries, decided });
    let bytes = 0;
    for (const { record } of entries) bytes += record.length;
    progress.sent(last, bytes);
    progress.commitTold = Math.min(decided, last);
  }
}
