import type { NodeId } from "@quorate/transport";

/** Tracks the presumed leader. All calls of a client share it. */
export class LeaderTracker {
  readonly #nodes: () => readonly NodeId[];
  #target: NodeId;

  constructor(nodes: () => readonly NodeId[]) {
    this.#nodes = nodes;
    this.#target = nodes()[0] as NodeId;
  }

  get target(): NodeId {
    return this.#target;
  }

  /**
   * Records that `node` is not the leader. `leader` is that node's hint, if it gave one. Returns
   * whether there is another node to try immediately.
   */
  redirect(node: NodeId, leader: NodeId | undefined): boolean {
    // Another call has already switched nodes. Many calls fail together when a leader dies.
    if (node !== this.#target) return true;
    if (leader === undefined || leader === node) return this.rotate(node);
    this.#target = leader;
    return true;
  }

  /** Moves on from a failed node to the next in the list. Returns false: retry after a delay. */
  rotate(node: NodeId): false {
    if (node === this.#target) {
      // If the failed node is no longer in the list, this picks the first one.
      const nodes = this.#nodes();
      this.#target = nodes[(nodes.indexOf(node) + 1) % nodes.length] as NodeId;
    }
    return false;
  }
}
