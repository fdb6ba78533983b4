import { pick } from "@quorate/runtime";
import { type DirectedLink, generatePartition } from "@quorate/simulation";
import { PARTITION_SHAPES } from "@quorate/simulation/internal";
import { pickVictim, type Fault, type FaultContext } from "./fault.ts";

/**
 * Blocks some links between nodes, in one or both directions. Clients can still reach every node,
 * including a deposed leader that the partition has isolated.
 */
export const partition: Fault = {
  unavailable: async () => undefined,
  inject: async (context) => {
    const { cluster } = context;
    const blocked = new Set((await pickBlockedLinks(context)).map(([from, to]) => `${from}>${to}`));
    const linkState = (from: string, to: string): "open" | "blocked" =>
      blocked.has(`${from}>${to}`) ? "blocked" : "open";
    for (const { id: from } of cluster.nodes) {
      for (const { id: to } of cluster.nodes) {
        if (from === to) continue;
        cluster.setLink(from, to, {
          forward: linkState(from, to),
          backward: linkState(to, from),
          delayMs: 0,
        });
      }
    }
    return async () => cluster.healLinks();
  },
};

async function pickBlockedLinks(context: FaultContext): Promise<readonly DirectedLink[]> {
  const { cluster, random } = context;
  const ids = cluster.nodes.map(({ id }) => id);
  const direction = random.next() < 0.5 ? "both" : "one-way";
  const shape = pick(random, PARTITION_SHAPES);
  if (random.next() < 0.5) return generatePartition(random, ids, shape, direction);
  const { id: victim } = await pickVictim(context);
  const others = ids.filter((id) => id !== victim);
  const outgoing = others.map((other): DirectedLink => [victim, other]);
  return direction === "both"
    ? [...outgoing, ...others.map((other): DirectedLink => [other, victim])]
    : outgoing;
}
