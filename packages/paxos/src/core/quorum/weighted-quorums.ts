import { is } from "@quorate/runtime/options/internal";
import { PaxosError, validate } from "../../paxos-error.ts";
import { type NodeSet, NOBODY } from "./node-set.ts";
import { type QuorumSystem, requireNodes } from "./quorum-system.ts";

/**
 * Creates quorums of more than half of the total weight in both phases. A node of weight 0 accepts
 * proposals but does not count toward a quorum.
 *
 * Source: Gifford, "Weighted Voting for Replicated Data", 1979.
 *
 * @param weights A non-negative integer for each node. At least one must be positive.
 * @throws {PaxosError} `invalid-option`.
 */
export function weightedQuorums(weights: Readonly<Record<string, number>>): QuorumSystem {
  validate.argument("weights", weights, {
    expected: "an object such as { a: 2, b: 1 }",
    accepts: is.options({}).accepts,
  });
  const nodes = Object.keys(weights);
  requireNodes(nodes, "weights");
  const byNode = nodes.map((node) => weights[node]!);
  const total = byNode.reduce((sum, weight) => sum + weight, 0);
  const areIntegers = byNode.every((weight) => Number.isSafeInteger(weight) && weight >= 0);
  if (!areIntegers || !Number.isSafeInteger(total) || total === 0) {
    throw new PaxosError(
      "invalid-option",
      `weights must be non-negative integers with a positive sum, not ${byNode.join(", ")}`,
    );
  }
  const isQuorum = (set: NodeSet): boolean => 2 * weightOf(set, byNode) > total;
  return { nodes, isPhase1Quorum: isQuorum, isPhase2Quorum: isQuorum };
}

function weightOf(set: NodeSet, weights: readonly number[]): number {
  let sum = 0;
  for (let at = 0; at < weights.length; at++) {
    if ((set & (1 << at)) !== NOBODY) sum += weights[at]!;
  }
  return sum;
}
