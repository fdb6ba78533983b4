import { sizeOf, type NodeSet } from "../../core/quorum/node-set.ts";
import { type QuorumSystem, requireNodes } from "../../core/quorum/quorum-system.ts";
import { type Member, nodesOf, type RegisterConfig } from "./register-config.ts";

/**
 * Returns the quorums of a configuration. During a membership change ("grow the accept set";
 * CASPaxos, §2.3), promises come from the old members, and a value is chosen only when majorities
 * of the old *and* the new members accept it. The new members thus hold every chosen value before
 * any proposer relies on them alone.
 *
 * @throws {PaxosError} `invalid-option` for no nodes or more than 31.
 */
export function quorumsOf(config: RegisterConfig): QuorumSystem {
  const nodes = nodesOf(config);
  requireNodes(nodes);
  const isOld = majorityOf(config.members, nodes);
  const isNew = majorityOf(config.next ?? config.members, nodes);
  return { nodes, isPhase1Quorum: isOld, isPhase2Quorum: (set) => isOld(set) && isNew(set) };
}

/** Returns quorums that need every node in both phases, as garbage collection does. */
export function unanimousQuorumsOf(config: RegisterConfig): QuorumSystem {
  const nodes = nodesOf(config);
  const isAll = (set: NodeSet): boolean => sizeOf(set) === nodes.length;
  return { nodes, isPhase1Quorum: isAll, isPhase2Quorum: isAll };
}

function majorityOf(
  members: readonly Member[],
  nodes: readonly string[],
): (set: NodeSet) => boolean {
  const names = new Set(members.map(({ node }) => node));
  const mask = nodes.reduce((set, node, at) => (names.has(node) ? set | (1 << at) : set), 0);
  return (set) => 2 * sizeOf(set & mask) > names.size;
}
