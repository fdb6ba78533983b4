import type { Transport } from "@quorate/transport";
import { emitWarning, Listeners } from "@quorate/runtime/internal";
import { pause } from "@quorate/runtime";
import { eraOf, isOfLaterEra } from "../core/era.ts";
import type { ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import { KEEP_DIRECTORY } from "../replication-error.ts";
import { newestView } from "./contacts.ts";
import {
  allMembers,
  type ClusterKey,
  type ClusterView,
  describeMismatch,
} from "./member-protocol.ts";
import type { FinalState } from "../identity/member-record.ts";
import { type ClusterLink, requestChange, RETRY_MS } from "./request-change.ts";
import { onView } from "./serve-view.ts";

/**
 * For this long after it was created, a single-node cluster stops if it turns out to be a
 * duplicate. Later it may have data that matters, and outdated nodes that return must not take it
 * down.
 */
const PROBATION_MS = 60_000;

interface WatchOptions {
  /** Receives only the messages of members. */
  readonly memberTransport: Transport;
  readonly intervalMs: number;
  readonly signal: AbortSignal;
  /** Whether the node may create its cluster at this start. */
  readonly isNew: boolean;
  /** The other nodes that the options name. */
  readonly seeds: readonly string[];
  readonly sendView: (peers: Iterable<string>) => void;
}

/**
 * Dials the members in the log's configuration, and polls them for what the log cannot show: that
 * a peer belongs to another cluster, or that this node was removed while it was unreachable.
 * A recovered cluster also polls its seeds, one of which may have been recovered separately.
 */
export class ClusterWatch {
  /** Called with the views that other nodes send without being queried. */
  readonly announcements: Listeners<[from: string, view: ClusterView]> = new Listeners();
  readonly #link: ClusterLink;
  readonly #log: ReconfigurableNode;
  readonly #cluster: () => ClusterKey;
  readonly #intervalMs: number;
  readonly #signal: AbortSignal;
  readonly #sendView: WatchOptions["sendView"];
  /** Aborts when this node's cluster is found to be a duplicate. */
  readonly #duplicate = new AbortController();
  #conflicts: readonly string[] = [];
  readonly #seeds: readonly string[];
  #isDiscovering = false;
  #hasSeenLeader = false;
  /** A failed log reports no ID, and without one any cluster could confirm this node's removal. */
  #lastClusterId: string | undefined;

  constructor(
    link: ClusterLink,
    log: ReconfigurableNode,
    cluster: () => ClusterKey,
    options: WatchOptions,
  ) {
    this.#link = link;
    this.#log = log;
    this.#cluster = cluster;
    this.#intervalMs = options.intervalMs;
    this.#signal = options.signal;
    this.#sendView = options.sendView;
    this.#seeds = options.seeds;
    const probationEndMs = options.isNew ? link.clock.now() + PROBATION_MS : -Infinity;
    onView(options.memberTransport, (from, view) => {
      this.announcements.emit(from, view);
      if (link.clock.now() < probationEndMs && this.#isOriginal(view)) this.#duplicate.abort();
      // The next poll reports the conflict.
      if (this.#isFormerCluster(view) || this.#isRival(view)) link.contacts.dial([from]);
    });
    log.onLeader(() => this.dialMembers());
  }

  /** Identifies this node's cluster, as far as the log knows it yet. */
  get cluster(): ClusterKey {
    const { algorithm, initialVoters } = this.#cluster();
    const { role, clusterId } = this.#log.status();
    if (role !== "stopped") this.#lastClusterId = clusterId;
    return { algorithm, initialVoters, clusterId: this.#lastClusterId };
  }

  /** One sentence for each node that belonged to another cluster at the last poll. */
  get conflicts(): readonly string[] {
    return this.#conflicts;
  }

  /**
   * If the last poll found a leader, waits briefly for the other voters to admit this node. A voter
   * with an empty log learns only from them whether it is new or has been wiped.
   */
  async awaitAdmission(isRejected: () => boolean): Promise<void> {
    const { clock } = this.#link;
    const deadlineMs = clock.now() + this.#intervalMs;
    while (this.#hasSeenLeader && !isRejected() && clock.now() < deadlineMs) {
      if (this.#log.status().lastIndex > 0) return;
      await pause(clock, RETRY_MS);
    }
  }

  dialMembers(): void {
    if (this.#signal.aborted) return;
    const status = this.#log.status();
    if (status.role === "stopped") return;
    this.#lastClusterId = status.clusterId;
    this.#link.contacts.dial([...allMembers(status), ...Object.keys(status.followers ?? {})]);
  }

  /** Polls after one interval. Resolves to a state if this node must stop permanently. */
  async nextPoll(): Promise<FinalState | undefined> {
    await pause(this.#link.clock, this.#intervalMs, [this.#signal, this.#duplicate.signal]);
    if (this.#signal.aborted) return undefined;
    if (this.#duplicate.signal.aborted) return "duplicate";
    return (await this.poll()) ? "removed" : undefined;
  }

  /** Returns true if the leader has confirmed that this node is not a member. */
  async poll(): Promise<boolean> {
    const { contacts, transport } = this.#link;
    this.dialMembers();
    contacts.prune();
    const { views } = await contacts.survey();
    if (this.#signal.aborted) return false;
    const status = this.#log.status();
    const members = allMembers(status);
    if (eraOf(status.term) > 0) void this.#dialRunningSeeds(members);
    const strays = [...views].filter(
      ([peer, view]) =>
        this.#isRival(view) ||
        this.#isFormerCluster(view) ||
        (members.includes(peer) && !view.isEmpty && describeMismatch(this.cluster, peer, view)),
    );
    this.#setConflicts(strays.map(([peer, view]) => this.#describe(peer, view)));
    // A wiped first node knows no other node, so it learns of this cluster only from this message.
    if (strays.length > 0) this.#sendView(strays.map(([peer]) => peer));
    const newest = newestView(
      [...views].filter(
        ([peer, view]) =>
          !isOfLaterEra(status.term, view.term) && !describeMismatch(this.cluster, peer, view),
      ),
    );
    this.#hasSeenLeader = newest !== undefined;
    if (!newest) return false;
    contacts.follow(newest);
    if (allMembers(newest).includes(transport.nodeId)) return false;
    return !this.#mayBeSecondCluster(views, newest.leader!) && this.#confirmRemoval(newest.leader);
  }

  /** Adds the seeds that respond to the next poll. A seed that is down delays no poll. */
  async #dialRunningSeeds(members: readonly string[]): Promise<void> {
    if (this.#isDiscovering) return;
    const { contacts } = this.#link;
    this.#isDiscovering = true;
    const { views } = await contacts.discover(
      this.#seeds.filter((seed) => !members.includes(seed)),
    );
    this.#isDiscovering = false;
    if (!this.#signal.aborted) contacts.dial(views.keys());
  }

  /**
   * Whether this node's cluster was recovered, and the view shows another recovery with a leader.
   * Each recovery from a lost majority starts a random era, a range of terms. Era 0 means none.
   */
  #isRival(view: ClusterView): boolean {
    const own = eraOf(this.#log.status().term);
    const other = eraOf(view.term);
    if (own === 0 || other === 0 || own === other || view.leader === undefined) return false;
    return !describeMismatch({ ...this.cluster, clusterId: undefined }, view.leader, view);
  }

  #describe(peer: string, view: ClusterView): string {
    return this.#isRival(view)
      ? `${peer} and this node belong to two separate recoveries of one cluster`
      : describeMismatch(this.cluster, peer, view)!;
  }

  /**
   * Whether `leader` may lead a second cluster that wiped members have created, which would confirm
   * any removal. A cluster ID rules that out. So does a member that follows `leader`, omits this
   * node, and still has the storage ID that this node recorded for it. If there are no storage IDs
   * to compare, `leader` is trusted.
   */
  #mayBeSecondCluster(views: ReadonlyMap<string, ClusterView>, leader: string): boolean {
    if (this.#lastClusterId !== undefined) return false;
    const status = this.#log.status();
    const omitting = [...views].filter(([, view]) => !allMembers(view).includes(status.nodeId));
    // A storage that cannot record storage IDs reports none.
    if (omitting.every(([, view]) => view.storageId === undefined)) return false;
    // A member of the first cluster also omits this node while it is starting or is far behind.
    const following = omitting.filter(
      ([, view]) => view.leader === leader && view.clusterId === views.get(leader)?.clusterId,
    );
    const intact = allMembers(status).flatMap((peer) => {
      const known = this.#log.storageIdOf?.(peer);
      if (peer === status.nodeId || known === undefined) return [];
      return following.some(([name, view]) => name === peer && view.storageId === known);
    });
    return intact.length > 0 && !intact.includes(true);
  }

  /**
   * Whether this node is a sole voter, and the view shows another running cluster that lists it as
   * a member. This node was then wiped and has created a duplicate of that cluster.
   */
  #isOriginal(view: ClusterView): boolean {
    const { nodeId, voters } = this.#log.status();
    return (
      voters.length === 1 &&
      voters[0] === nodeId &&
      view.leader !== undefined &&
      allMembers(view).includes(nodeId) &&
      describeMismatch(this.cluster, view.leader, view) !== undefined
    );
  }

  /**
   * Whether the view shows another cluster that still lists this node, and that this node's cluster
   * was not recovered from. It may have the data that this node lost.
   */
  #isFormerCluster(view: ClusterView): boolean {
    const { nodeId, term } = this.#log.status();
    return (
      term > 0 &&
      view.term > 0 &&
      !isOfLaterEra(term, view.term) &&
      allMembers(view).includes(nodeId) &&
      describeMismatch(this.cluster, nodeId, view) !== undefined
    );
  }

  async #confirmRemoval(leader: string | undefined): Promise<boolean> {
    try {
      await requestChange(this.#link, {
        action: "confirm-removed",
        address: this.#link.transport.nodeId,
        cluster: this.cluster,
        deadlineMs: this.#link.clock.now() + this.#intervalMs,
        signal: this.#signal,
        knownLeader: () => leader,
      });
      return true;
    } catch {
      return false; // The view was stale, or the leader is unavailable. The next poll checks again.
    }
  }

  #setConflicts(mismatches: readonly string[]): void {
    const conflicts = mismatches.map(
      (mismatch) =>
        `${mismatch}, so they do not replicate to each other. Find out which side has the data that ` +
        "you need. Stop the other side's nodes, and start them with empty directories and join. " +
        KEEP_DIRECTORY,
    );
    for (const conflict of conflicts) {
      if (!this.#conflicts.includes(conflict)) warn(`${this.#link.transport.nodeId}: ${conflict}`);
    }
    this.#conflicts = conflicts;
  }
}

/** Reports a problem that no call is waiting for. */
export function warn(message: string): void {
  emitWarning("QUORATE_MEMBERSHIP", message);
}
