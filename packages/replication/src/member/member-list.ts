import { type Clock, pause } from "@quorate/runtime";
import { ReplicationError } from "../replication-error.ts";
import { Contacts, newestView, type Survey } from "./contacts.ts";
import {
  allMembers,
  type ClusterKey,
  type ClusterView,
  decodeView,
  describeMismatch,
  VIEW_PROTOCOL,
} from "./member-protocol.ts";
import type { MemberTransport } from "./member-transport.ts";

/** Interval and timeout of a client's membership queries. */
const POLL_MS = 1_000;
const CONNECT_RETRY_MS = 200;

/**
 * A client's list of a cluster's members. It polls for changes and dials the members, so the client
 * outlives the nodes whose addresses it was given.
 *
 * @internal
 */
export class MemberList {
  readonly #contacts: Contacts;
  readonly #clock: Clock;
  readonly #seeds: readonly string[];
  /** The cluster that responded first. A node of another cluster may later reuse an address. */
  #cluster: ClusterKey;
  readonly #stopping = new AbortController();
  #addresses: readonly string[] = [];

  /**
   * Resolves once one of the seeds responds. The transport must be started.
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
      const { views, newest, problems, isRefused } = await contacts.discover(seeds);
      const [view] = newest ? [newest] : views.values();
      if (view) return new MemberList(transport, contacts, clock, seeds, view);
      if (isRefused || clock.now() + CONNECT_RETRY_MS >= deadlineMs) {
        throw new ReplicationError("unavailable", `cannot connect: ${problems.join("; ")}`);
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
    this.#add(view);
    transport.onMessage(VIEW_PROTOCOL, (from, bytes) => this.#receiveLastView(from, bytes));
    void this.#poll();
  }

  get addresses(): readonly string[] {
    return this.#addresses;
  }

  /** Call this before stopping the transport. */
  stop(): void {
    this.#stopping.abort();
  }

  async #poll(): Promise<void> {
    const { signal } = this.#stopping;
    for (;;) {
      await pause(this.#clock, POLL_MS, [signal]);
      if (signal.aborted) return;
      if (this.#update(await this.#contacts.survey()) || signal.aborted) continue;
      // A seed may be a DNS name that now leads to a new member.
      this.#update(await this.#contacts.discover(this.#seeds));
    }
  }

  /** Addresses are dropped only on the word of a node that has a leader. Returns whether one had. */
  #update({ views }: Survey): boolean {
    if (this.#stopping.signal.aborted) return false;
    const own = [...views].filter(([peer, view]) => !describeMismatch(this.#cluster, peer, view));
    const newest = newestView(own);
    if (!newest) {
      // A cluster that was recovered from one survivor has a new ID, but the same initial voters.
      const lineage = { ...this.#cluster, clusterId: undefined };
      for (const [peer, view] of views) if (!describeMismatch(lineage, peer, view)) this.#add(view);
      return false;
    }
    this.#contacts.follow(newest);
    this.#contacts.prune();
    if (this.#cluster.clusterId === undefined) this.#cluster = newest;
    const isForeign = (address: string): boolean =>
      views.has(address) && !own.some(([peer]) => peer === address);
    this.#addresses = allMembers(newest).filter((address) => !isForeign(address));
    return true;
  }

  #add(view: ClusterView): void {
    this.#contacts.follow(view);
    const dialed = this.#contacts.addresses;
    const all = new Set([...this.#addresses, ...allMembers(view)]);
    this.#addresses = [...all].filter((address) => dialed.includes(address));
  }

  #receiveLastView(from: string, bytes: Uint8Array): void {
    if (this.#stopping.signal.aborted) return;
    try {
      const view = decodeView(bytes);
      if (!describeMismatch(this.#cluster, from, view)) this.#add(view);
    } catch {
      // A message has no response in which to report that it is malformed.
    }
  }
}
