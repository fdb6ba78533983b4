/** A storage ID: a random value that is generated with a node's data directory and lost with it. */
export type StorageId = string;

/** The bootstrap record of a cluster. It is written once and is the same on all nodes. */
export interface Founding {
  /** The initial nodes, each with the storage ID that it had at the time. */
  readonly births: Readonly<Record<string, StorageId>>;
  /** The application's settings, which never change. */
  readonly settings: unknown;
}

/** A node's response to other nodes during bootstrap. */
export interface Introduction {
  /** The node's storage ID. */
  readonly birth: StorageId;
  /** Absent until the node knows that the cluster exists. */
  readonly founding?: Founding;
}

/**
 * The role of a node that has not participated yet:
 *
 * - `founder`: an initial node that has never voted, so it may vote immediately.
 * - `lost`: an initial node whose original data directory is gone.
 * - `newcomer`: the cluster was created without this node.
 * - `waiting`: undecided until the nodes in `for` respond.
 */
export type Origin =
  | { readonly kind: "founder" | "lost" | "newcomer"; readonly founding: Founding }
  | { readonly kind: "waiting"; readonly for: readonly string[] };

/**
 * Determines the role of a node without data from the other nodes' responses. The first node in the
 * list creates the cluster once all nodes have reported an empty directory. A node that lost its
 * data is therefore never mistaken for a new one: if its vote ever counted, another node has the
 * bootstrap record too, and responds with it. That record lists the node's previous storage ID.
 *
 * @param nodes the initial nodes, in the same order on all of them
 * @param responses the responses received so far
 */
export function originOf(
  nodeId: string,
  storageId: StorageId,
  nodes: readonly string[],
  responses: ReadonlyMap<string, Introduction>,
  settings: unknown,
): Origin {
  for (const { founding } of responses.values()) {
    if (!founding) continue;
    const known = founding.births[nodeId];
    if (known === undefined) return { kind: "newcomer", founding };
    return { kind: known === storageId ? "founder" : "lost", founding };
  }
  const [founder] = nodes;
  const missing = nodes.filter((node) => node !== nodeId && !responses.has(node));
  if (missing.length > 0) return { kind: "waiting", for: missing };
  if (founder !== nodeId) return { kind: "waiting", for: [founder!] };
  const storageIds = nodes.map((node) => [
    node,
    node === nodeId ? storageId : responses.get(node)!.birth,
  ]);
  return { kind: "founder", founding: { births: Object.fromEntries(storageIds), settings } };
}
