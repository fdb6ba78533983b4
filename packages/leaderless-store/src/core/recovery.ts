/**
 * A node that starts with an empty disk may have acknowledged writes that it no longer has. It is
 * *recovering*, and does not count toward a read quorum, until it has caught up.
 */

export function majorityOf(nodes: number): number {
  return Math.floor(nodes / 2) + 1;
}

/** Whether these responses satisfy a read from `copies` of `nodes` nodes. */
export function isReadQuorum(
  responses: readonly { readonly recovering: boolean }[],
  copies: number,
  nodes: number,
): boolean {
  if (responses.length < copies) return false;
  const recovering = responses.filter((response) => response.recovering).length;
  if (responses.length - recovering >= copies) return true;
  // No better result exists if all nodes responded, or if a majority is empty, as in a new store.
  return responses.length >= nodes || recovering >= majorityOf(nodes);
}

/** Decides when a recovering node has caught up. */
export class Recovery {
  /** The peers whose writes this node has fetched, and whether each was itself recovering. */
  readonly #synced = new Map<string, boolean>();
  /** The incarnations of the peers that were recovering at the same time as this node. */
  readonly #emptyPeers = new Map<string, string>();
  #isNewStore = false;

  /** Records the status that a peer reported while this node was recovering. */
  observe(peer: string, incarnation: string, recovering: boolean, peers: readonly string[]): void {
    if (recovering) this.#emptyPeers.set(peer, incarnation);
    else this.#emptyPeers.delete(peer);
    const empty = 1 + peers.filter((each) => this.#emptyPeers.has(each)).length;
    if (empty >= majorityOf(peers.length + 1)) this.#isNewStore = true;
  }

  /** Whether this run of a peer was part of the empty majority that created the store. */
  isInitialMember(peer: string, incarnation: string): boolean {
    return this.#isNewStore && this.#emptyPeers.get(peer) === incarnation;
  }

  /** Records that a peer counted this node in the empty majority that created the store. */
  confirmNewStore(): void {
    this.#isNewStore = true;
  }

  /** Records that this node has every write that `peer` had. */
  recordSync(peer: string, recovering: boolean): void {
    this.#synced.set(peer, recovering);
  }

  /**
   * True once the synced peers include another member of every majority that this node was in, and
   * so every write that it helped to acknowledge. A majority leaves out `nodes - majority` nodes,
   * so one intact peer more than that suffices. A new store, or having synced all peers, leaves
   * nothing more to fetch.
   */
  isComplete(peers: readonly string[]): boolean {
    if (this.#isNewStore || peers.every((peer) => this.#synced.has(peer))) return true;
    const nodes = peers.length + 1;
    const intact = peers.filter((peer) => this.#synced.get(peer) === false).length;
    return intact > nodes - majorityOf(nodes);
  }
}
