/** A set of nodes as a bit mask. Bit i represents `nodes[i]` of a quorum system. */
export type NodeSet = number;

/** The empty set. */
export const NOBODY: NodeSet = 0;

/** A `NodeSet` has the 31 value bits of a signed 32-bit integer. */
export const MAX_NODES = 31;

/** Adds a node. Returns the same set if the node is already in it or is not in `nodes`. */
export function withNode(set: NodeSet, nodes: readonly string[], node: string): NodeSet {
  const at = nodes.indexOf(node);
  return at === -1 ? set : set | (1 << at);
}

export function hasNode(set: NodeSet, nodes: readonly string[], node: string): boolean {
  return (set & withNode(NOBODY, nodes, node)) !== NOBODY;
}

/** Returns the number of nodes in the set. */
export function sizeOf(set: NodeSet): number {
  let size = 0;
  for (let rest = set; rest !== NOBODY; rest &= rest - 1) size++;
  return size;
}
