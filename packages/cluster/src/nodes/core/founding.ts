/** Drawn when a node's folder is made, and lost with it. */
export type Birth = string;

/** How a cluster began: written once, and the same on all nodes for as long as it lives. */
export interface Founding {
  /** The nodes that it began with, and whose data they had then. */
  readonly births: Readonly<Record<string, Birth>>;
  /** What can never be changed, as the program says. */
  readonly settings: unknown;
}

/** What a node says of itself to the others. */
export interface Introduction {
  readonly birth: Birth;
  /** Absent as long as it knows of no cluster. */
  readonly founding?: Founding;
}

/**
 * What a node is that has not run yet:
 *
 * - `founder`: it may vote at once: it has never promised anything.
 * - `lost`: it was one of the founders, and has not the data that it had then.
 * - `newcomer`: the cluster began without it.
 * - `waiting`: nobody can tell before the nodes `for` have answered.
 */
export type Origin =
  | { readonly kind: "founder" | "lost" | "newcomer"; readonly founding: Founding }
  | { readonly kind: "waiting"; readonly for: readonly string[] };

/**
 * Decides what a node without data is, from what the others have said. A cluster is founded by the first node of the
 * list, once each has shown an empty folder. So a node that lost its data is never taken for a new one: to have
 * promised anything, it must have known the founding, and so did its founder.
 *
 * @param nodes that the cluster is to begin with, the same list on all of them
 * @param answers of those that have answered
 */
export function originOf(
  nodeId: string,
  birth: Birth,
  nodes: readonly string[],
  answers: ReadonlyMap<string, Introduction>,
  settings: unknown,
): Origin {
  for (const { founding } of answers.values()) {
    if (!founding) continue;
    const known = founding.births[nodeId];
    if (known === undefined) return { kind: "newcomer", founding };
    return { kind: known === birth ? "founder" : "lost", founding };
  }
  const [founder] = nodes;
  const missing = nodes.filter((node) => node !== nodeId && !answers.has(node));
  if (missing.length > 0) return { kind: "waiting", for: missing };
  if (founder !== nodeId) return { kind: "waiting", for: [founder!] };
  const births = nodes.map((node) => [node, node === nodeId ? birth : answers.get(node)!.birth]);
  return { kind: "founder", founding: { births: Object.fromEntries(births), settings } };
}
