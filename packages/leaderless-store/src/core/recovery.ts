/**
 * A node that starts with an empty disk may have acknowledged writes that it no longer has. It is
 * *recovering*, and does not count toward a read quorum, until it has caught up.
 */

export function majorityOf(nodes: number): number {
  return Math.floor(nodes / 2) + 1;
}

/** Decides when a recovering node has caught up. */
export class Recovery {
  /** The peers whose writes this node has fetched, and whether each was itself recovering. */
  readonly #synced = new Map<string, boolean>();

  /** Records that this node has every write that `peer` had. */
  recordSync(peer: string, recovering: boolean): void {
    this.#synced.set(peer, recovering);
  }

  /**
   * True once the synced peers include another member of every majority that this node was in, and
   * so every write that it helped to acknowledge. A majority leaves out `nodes - majority` nodes,
   * so one intact peer more than that suffices. Having synced all peers leaves nothing more to
   * fetch, which is how a new store forms.
   */
  isComplete(peers: readonly string[]): boolean {
    if (peers.every((peer) => this.#synced.has(peer))) return true;
    const nodes = peers.length + 1;
    const intact = peers.filter((peer) => this.#synced.get(peer) === false).length;
    return intact > nodes - majorityOf(nodes);
  }
}
