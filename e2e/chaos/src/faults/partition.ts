import { pick } from "@quorate/runtime";
import { type DirectedLink, generatePartition, PARTITION_SHAPES } from "@quorate/simulation";
import { drawVictim, type Fault, type FaultContext } from "./fault.ts";

/**
 * Blocks some links between nodes, in one or both directions. Clients can still reach every node,
 * including a deposed leader that the partition has isolated.
 */
export const partition: Fault = {
  unavailable: async () => undefined,
  inject: async (context) => {
    const { cluster } = context;
    const blocked = new Set((await drawLinks(context)).map(([from, to]) => `${from}>${to}`));
    const way = (from: string, to: string): "open" | "blocked" =>
      blocked.has(`${from}>${to}`) ? "blocked" : "open";
    for (const { id: from } of cluster.nodes) {
      for (const { id: to } of cluster.nodes) {
        if (from === to) continue;
        cluster.setLink(from, to, { forth: way(from, to), back: way(to, from), delayMs: 0 });
      }
    }
    return async () => cluster.healLinks();
  },
};

async function drawLinks(context: FaultContext): Promise<readonly DirectedLink[]> {
  const { cluster, random } = context;
  const ids = cluster.nodes.map(({ id }) => id);
  const direction = random.next() < 0.5 ? "both" : "one-way";
  const shape = pick(random, PARTITION_SHAPES);
  if (random.next() < 0.5) return generatePartition(random, ids, shape, direction);
  const { id: victim } = await drawVictim(context);
  const others = ids.filter((id) => id !== victim);
  const out = others.map((other): DirectedLink => [victim, other]);
  return direction === "both"
    ? [...out, ...others.map((other): DirectedLink => [other, victim])]
    : out;
}
