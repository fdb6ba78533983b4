import { is, required } from "@quorate/runtime/options/internal";
import { PaxosError, validate } from "../../paxos-error.ts";
import { type NodeSet, sizeOf } from "./node-set.ts";
import { type QuorumSystem, requireNodes } from "./quorum-system.ts";

/** The number of nodes in a quorum of each phase. */
export interface QuorumSizes {
  /** Nodes that must promise. With a stable proposer, this phase is rare. */
  readonly phase1: number;
  /** Nodes that must accept. A smaller phase 2 requires a larger phase 1. */
  readonly phase2: number;
}

/**
 * Creates quorums with a separate size for each phase (Flexible Paxos, §4, "simple quorums"). With
 * N nodes, all quorums intersect if and only if `phase1` + `phase2` > N.
 *
 * @throws {PaxosError} `invalid-option` if the quorums may not intersect, or a size is not 1 to N.
 */
export function flexibleQuorums(nodes: readonly string[], sizes: QuorumSizes): QuorumSystem {
  requireNodes(nodes);
  const size = required(is.integer({ min: 1, max: nodes.length }));
  const rules = { phase1: size, phase2: size };
  const { phase1, phase2 } = validate.options("flexibleQuorums", sizes, rules);
  if (!(phase1 + phase2 > nodes.length)) {
    throw new PaxosError(
      "invalid-option",
      `phase1 + phase2 must exceed the node count (${nodes.length}), not ${phase1} + ${phase2}`,
    );
  }
  return {
    nodes: [...nodes],
    isPhase1Quorum: (set: NodeSet) => sizeOf(set) >= phase1,
    isPhase2Quorum: (set: NodeSet) => sizeOf(set) >= phase2,
  };
}

/**
 * Creates quorums of more than half of the nodes in both phases: 2 of 3, or 3 of 4.
 *
 * @throws {PaxosError} `invalid-option`.
 */
export function majorityQuorums(nodes: readonly string[]): QuorumSystem {
  requireNodes(nodes);
  const majority = Math.floor(nodes.length / 2) + 1;
  return flexibleQuorums(nodes, { phase1: majority, phase2: majority });
}
