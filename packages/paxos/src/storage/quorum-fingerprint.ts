import { createHash } from "node:crypto";
import { NOBODY, type NodeSet, withNode } from "../core/quorum/node-set.ts";
import type { QuorumSystem } from "../core/quorum/quorum-system.ts";

/** Part of the stored format. Above it, only some sets of acceptors are tested. */
const MAX_NODES_ENUMERATED = 15;

/** Identifies a quorum system, whatever the order of its nodes and the function that created it. */
export interface QuorumFingerprint {
  /** The acceptors, sorted. */
  readonly nodes: readonly string[];
  /** A hash of which sets are quorums of each phase. */
  readonly digest: string;
}

export function fingerprintOf(quorums: QuorumSystem): QuorumFingerprint {
  const nodes = quorums.nodes.toSorted();
  const singles = nodes.map((node) => withNode(NOBODY, quorums.nodes, node));
  const sets = nodes.length > MAX_NODES_ENUMERATED ? ranges(singles) : subsets(singles);
  const phases = Uint8Array.from(
    sets,
    (set) => Number(quorums.isPhase1Quorum(set)) + 2 * Number(quorums.isPhase2Quorum(set)),
  );
  const hash = createHash("sha256").update(JSON.stringify(nodes)).update(phases);
  return { nodes, digest: hash.digest("hex").slice(0, 32) };
}

function subsets(singles: readonly NodeSet[]): NodeSet[] {
  let sets = [NOBODY];
  for (const single of singles) sets = [...sets, ...sets.map((set) => set | single)];
  return sets;
}

/** The runs of consecutive nodes, of every length and from every start, wrapping around. */
function ranges(singles: readonly NodeSet[]): NodeSet[] {
  return singles.flatMap((_, start) => {
    let set = NOBODY;
    return [...singles.slice(start), ...singles.slice(0, start)].map((single) => (set |= single));
  });
}
