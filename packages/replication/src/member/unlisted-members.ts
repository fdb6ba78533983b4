import { isAddress } from "../identity/member-address.ts";
import {
  allMembers,
  type ClusterKey,
  type ClusterView,
  describeMismatch,
} from "./member-protocol.ts";
import type { ClusterLink } from "./request-change.ts";
import type { Roles } from "./roles.ts";

/** One is enough to make a node wait. More only give it more ways to find the leader. */
const MAX_MEMBERS = 64;

/**
 * Finds the members with data that an empty node's `peers` do not list, because they joined later
 * or because it has no `peers`. The node does not know their addresses, but they keep dialing it
 * while they count it as a member.
 */
export class UnlistedMembers {
  readonly #link: ClusterLink;
  readonly #peers: readonly string[];
  readonly #connected = new Set<string>();
  readonly #found = new Map<string, ClusterKey>();

  /** Call it before the transport starts. */
  constructor(link: ClusterLink, peers: readonly string[], roles: Roles) {
    this.#link = link;
    this.#peers = peers;
    link.transport.onPeer(({ peer, state }) => {
      if (state !== "up") this.#connected.delete(peer);
      else if (isAddress(peer) && !peers.includes(peer) && roles.mayBeSurvivor(peer))
        this.#connected.add(peer);
    });
  }

  /**
   * Includes members that have become unreachable. One may have been stopped only to be recovered,
   * so this node must still wait for it.
   */
  get addresses(): string[] {
    return [...this.#found.keys()];
  }

  /** Updates `addresses`, and returns the views of those that responded. */
  async poll(): Promise<ReadonlyMap<string, ClusterView>> {
    const { contacts } = this.#link;
    const { views } = await contacts.survey([...new Set([...this.#connected, ...this.addresses])]);
    for (const [address, view] of views) {
      const { algorithm, initialVoters, term, isEmpty } = view;
      const known = this.#found.get(address);
      if (isEmpty || (known && describeMismatch(known, address, view))) {
        this.#found.delete(address);
      } else if (term > 0 && this.#isOwnCluster(view)) {
        // Without the cluster ID, which a recovery changes.
        if (this.#found.size < MAX_MEMBERS) this.#found.set(address, { algorithm, initialVoters });
      }
    }
    // A recovered member no longer dials this node.
    contacts.dial(this.addresses);
    return new Map([...views].filter(([address]) => this.#found.has(address)));
  }

  clear(): void {
    this.#found.clear();
  }

  /** An unrelated cluster may list this node's address too, if one of its nodes once had it. */
  #isOwnCluster(view: ClusterView): boolean {
    const members = allMembers(view);
    const isKnown = (peer: string): boolean =>
      members.includes(peer) || view.initialVoters.includes(peer);
    return members.includes(this.#link.transport.nodeId) && this.#peers.every(isKnown);
  }
}
