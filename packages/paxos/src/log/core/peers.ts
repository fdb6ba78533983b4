import { Entries } from "@quorate/replication/internal";
import { FollowerSet } from "@quorate/replication/internal";
import type { StorageIdentity } from "./configuration.ts";
import type { Member } from "./member.ts";
import { Peer } from "./peer.ts";
import type { Reached } from "./reached-by-quorum.ts";

/** Tracks a leader's followers and sends each the slots that it is missing. */
export class Peers {
  readonly followerSet: FollowerSet<Peer>;
  readonly #member: Member;
  readonly #peers: Map<string, Peer>;

  constructor(member: Member) {
    const { acceptor, outbox, diskReads } = member;
    this.#member = member;
    this.followerSet = new FollowerSet(
      member,
      {
        probesWithEntries: true,
        commitIndex: () => acceptor.decided,
        sendEntries: (to, previous, entries) => this.#sendAccept(to, previous + 1, entries),
        // An empty accept beyond the log makes the follower reply `missing`, with its match.
        sendInquiry: (to, id) => this.#sendAccept(to, id + 1, Entries.NONE),
        // Keeps an inquiry's ID beyond the log, which grows while the inquiry waits on a slow link.
        // Otherwise its reply could pass for the rejection of a real accept.
        inquiryOffset: 2 ** 24,
        beforeSnapshot: (to) => outbox.send(to, acceptor.knownConfigurations),
      },
      diskReads,
    );
    this.#peers = this.followerSet.all;
  }

  get all(): ReadonlyMap<string, Peer> {
    return this.#peers;
  }

  get(node: string): Peer | undefined {
    return this.#peers.get(node);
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
    return node === this.#member.id
      ? this.#member.storageIdentity
      : this.#peers.get(node)?.storageIdentity;
  }

  /** Returns a progress value for each node, with `own` for this node. */
  reached(own: number, valueOf: (peer: Peer) => number): Reached[] {
    const { id, storageIdentity } = this.#member;
    const reached: Reached[] = [{ node: id, storageIdentity, value: own }];
    for (const [node, peer] of this.#peers) {
      reached.push({ node, storageIdentity: peer.storageIdentity, value: valueOf(peer) });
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
      this.followerSet.sendUpTo(to, progress, proposedUpTo);
    }
  }

  /**
   * Sends an empty accept to each node whose acknowledgement is overdue. The response shows what
   * was lost.
   */
  retransmit(): void {
    const { match } = this.#member.acceptor;
    for (const [to, { progress }] of this.#peers) {
      const { state, matchIndex, nextIndex } = progress;
      // The node reported the last slots as decided, but has not acknowledged them.
      const isUnconfirmed =
        state === "probe" && matchIndex > 0 && matchIndex < match && nextIndex > match;
      if (!progress.seemsLost() && !isUnconfirmed) continue;
      this.followerSet.sendEmpty(to, progress);
    }
  }

  #sendHeartbeat(to: string, readRound: number): void {
    const { outbox, acceptor } = this.#member;
    const { promised: ballot, decided } = acceptor;
    const { progress } = this.#peers.get(to)!;
    progress.commitTold = Math.min(decided, progress.matchIndex);
    outbox.send(to, { type: "heartbeat", ballot, decided, readRound });
  }

  #sendAccept(to: string, first: number, entries: Entries): void {
    const { promised: ballot, decided } = this.#member.acceptor;
    this.#member.outbox.send(to, { type: "accept", ballot, first, entries, decided });
  }
}
