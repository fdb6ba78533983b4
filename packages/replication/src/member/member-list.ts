import { type Clock, pause } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Transport } from "@quorate/transport";
import type { NetworkAddress } from "@quorate/transport/tcp";
import { requireThat } from "../driver/node-options.ts";
import { ReplicationError } from "../replication-error.ts";
import { checkedTransport } from "./checked-transport.ts";
import { belongsTo, chooseCluster, findReplacement } from "./choose-cluster.ts";
import { Contacts, newestView } from "./contacts.ts";
import { canonicalAddress } from "../identity/member-address.ts";
import { allMembers, type ClusterView } from "./member-protocol.ts";
import type { MemberTransport } from "./member-transport.ts";
import { requestChange } from "./request-change.ts";
import { onView } from "./serve-view.ts";

/** Interval and timeout of a client's membership queries. */
const POLL_MS = 1_000;
const CONNECT_RETRY_MS = 200;

/**
 * A client's list of a cluster's members. It polls for changes and dials the members, so the client
 * outlives the nodes whose addresses it was given.
 */
export class MemberList {
  /** Sends requests only to nodes of the client's cluster. */
  readonly transport: Transport;
  readonly #contacts: Contacts;
  readonly #clock: Clock;
  readonly #seeds: readonly string[];
  readonly #stopping = new AbortController();
  /** The latest view of the client's cluster. A node of another cluster may reuse an address. */
  #cluster: ClusterView;
  #addresses: readonly string[] = [];
  /** The nodes that belonged to another cluster at the last poll. */
  #foreign: readonly string[] = [];

  /**
   * Resolves once the seeds that respond identify one cluster. The transport must be started.
   *
   * @throws {ReplicationError} `unavailable`, with the reason for each seed.
   */
  static async connect(
    transport: MemberTransport,
    seeds: readonly string[],
    { clock, timeoutMs }: { readonly clock: Clock; readonly timeoutMs: number },
  ): Promise<MemberList> {
    const contacts = new Contacts(transport, clock, POLL_MS);
    const deadlineMs = clock.now() + timeoutMs;
    for (;;) {
      const { views, problems, isRefused } = await contacts.discover(seeds);
      const view = chooseCluster(views);
      if (view) return outsideTraces(() => new MemberList(transport, contacts, clock, seeds, view));
      if (isRefused || clock.now() + CONNECT_RETRY_MS >= deadlineMs) {
        const reason = views.size > 0 ? describeDisagreement(views) : problems.join("; ");
        throw new ReplicationError("unavailable", `cannot connect: ${reason}`);
      }
      await pause(clock, CONNECT_RETRY_MS);
    }
  }

  private constructor(
    transport: MemberTransport,
    contacts: Contacts,
    clock: Clock,
    seeds: readonly string[],
    view: ClusterView,
  ) {
    this.#contacts = contacts;
    this.#clock = clock;
    this.#seeds = seeds;
    this.#cluster = view;
    this.transport = checkedTransport(transport, (node) => this.#accepts(node), POLL_MS);
    this.#add(view);
    onView(transport, (_from, last) => this.#receiveLastView(last));
    void this.#poll();
  }

  get addresses(): readonly string[] {
    return this.#addresses;
  }

  /** The cluster as the last poll saw it. */
  get view(): Pick<ClusterView, "voters" | "learners" | "leader"> {
    return this.#cluster;
  }

  /** Removes a member, as `Member.remove` does. */
  async remove(given: NetworkAddress, timeoutMs: number): Promise<void> {
    const address = canonicalAddress("address", given);
    const link = { transport: this.transport, clock: this.#clock, contacts: this.#contacts };
    const { wasMember } = await requestChange(link, {
      action: "remove",
      address,
      force: false,
      cluster: this.#cluster,
      deadlineMs: this.#clock.now() + timeoutMs,
      signal: this.#stopping.signal,
      knownLeader: () => this.#cluster.leader,
    });
    const members = allMembers(this.#cluster).join(", ");
    requireThat(wasMember, `cannot remove ${address}: it is not a member (members: ${members})`);
  }

  /** One sentence for each node that the client avoids. */
  explain(): string[] {
    return this.#foreign.map(
      (address) => `${address} belongs to another cluster, so this client does not use it`,
    );
  }

  /** Call this before stopping the transport. */
  stop(): void {
    this.#stopping.abort();
  }

  /** A client that connected before its cluster had an ID adopts the first one that it sees. */
  #accepts(node: ClusterView): boolean {
    if (!this.#cluster.isEmpty && !belongsTo(this.#cluster, node)) return false;
    if (this.#cluster.clusterId === undefined) this.#cluster = node;
    return true;
  }

  async #poll(): Promise<void> {
    const { signal } = this.#stopping;
    for (;;) {
      await pause(this.#clock, POLL_MS, [signal]);
      if (signal.aborted) return;
      const { views } = await this.#contacts.survey();
      if (this.#update(views) || signal.aborted) continue;
      // A seed may be a DNS name that now leads to a new member.
      const seeds = await this.#contacts.discover(this.#seeds);
      this.#update(new Map([...views, ...seeds.views]));
    }
  }

  /**
   * Updates the member list, and returns whether the leader of the client's cluster has responded.
   * Only a view that names a leader can remove addresses.
   */
  #update(views: ReadonlyMap<string, ClusterView>): boolean {
    if (this.#stopping.signal.aborted) return false;
    if (![...views.values()].some((view) => this.#accepts(view))) {
      this.#cluster = findReplacement(this.#cluster, views) ?? this.#cluster;
    }
    const own = [...views].filter(([, view]) => this.#accepts(view));
    this.#foreign = [...views]
      .filter(([, view]) => view.clusterId !== undefined && !this.#accepts(view))
      .map(([address]) => address);
    const newest = newestView(own);
    if (!newest) {
      for (const [, view] of own) this.#add(view);
      return false;
    }
    this.#cluster = newest;
    this.#contacts.follow(newest);
    this.#contacts.prune();
    this.#addresses = allMembers(newest).filter((address) => !this.#foreign.includes(address));
    return views.has(newest.leader!);
  }

  #add(view: ClusterView): void {
    this.#contacts.follow(view);
    const dialed = this.#contacts.addresses;
    const all = new Set([...this.#addresses, ...allMembers(view)]);
    this.#addresses = [...all].filter((address) => dialed.includes(address));
  }

  #receiveLastView(view: ClusterView): void {
    if (this.#stopping.signal.aborted) return;
    if (!this.#accepts(view)) return;
    // The voters decide whether another cluster may replace this one, so they must be current.
    if (view.leader !== undefined && view.term >= this.#cluster.term) this.#cluster = view;
    this.#add(view);
  }
}

function describeDisagreement(views: ReadonlyMap<string, ClusterView>): string {
  const nodes = [...views].map(([address, view]) => `${address}: ${view.clusterId ?? "no ID yet"}`);
  return (
    `the nodes belong to different clusters (${nodes.join(", ")}). ` +
    "Some may have been wiped; check explain() on each node"
  );
}
