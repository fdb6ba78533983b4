import type { SimulatedNode, SwarmContext } from "@quorate/simulation";

/**
 * Returns the nodes that must catch up. A leader outside the core may keep its majority while core
 * nodes have faulty links to it. If all of them have, only the leader is returned.
 */
export function nodesInReach<T>(
  context: SwarmContext<T>,
  core: readonly SimulatedNode<T>[],
  leader: string | undefined,
): readonly SimulatedNode<T>[] {
  const inReach = core.filter((node) => !context.isBeyondReach(node, leader));
  return inReach.length > 0 ? inReach : context.nodes.filter(({ name }) => name === leader);
}
