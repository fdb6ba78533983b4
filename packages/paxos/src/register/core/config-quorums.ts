import { sizeOf, type NodeSet } from "../../core/quorum/node-set.ts";
import { type QuorumSystem, requireNodes } from "../../core/quorum/quorum-system.ts";
import { type Member, nodesOf, type RegisterConfig } from "./register-config.ts";

/**
 * Returns the quorums of a configuration. During a membership change (CASPaxos, §2.3), both phases
 * need majorities of the old *and* the new members. Their acceptances give the new members every
 * chosen value. Their promises keep them from later choosing a value in a lower ballot, which an
 * unfinished proposal of this configuration would then replace.
 *
 * @throws {PaxosError} `invalid-option` for no nodes or more than 31.
 */
export function quorumsOf(config: RegisterConfig): QuorumSystem {
  const nodes = nodesOf(config);
  requireNodes(nodes);
  const isOld = majorityOf(config.members, nodes);
  const isNew = majorityOf(config.next ?? config.members, nodes);
  const isQuorum = (set: NodeSet): boolean => isOld(set) && isNew(set);
  return { nodes, isPhase1Quorum: isQuorum, isPhase2Quorum: isQuorum };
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
