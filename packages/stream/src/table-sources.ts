import type { Graph, SourceNode } from "./graph.ts";

/**
 * Returns the sources without event time that meet a stream with event time in a `tableJoin`, and
 * nowhere else. Such a table holds the watermark only while it has unread records.
 */
export function tableSources(graph: Graph): ReadonlySet<SourceNode> {
  const tables = new Set<SourceNode>();
  const others = new Set<SourceNode>();
  /** The sources of each node's output, or `undefined` if it has event time. */
  const untimed: (readonly SourceNode[] | undefined)[] = [];
  for (const node of graph) {
    if (node.role === "source") {
      untimed.push(node.isUntimed ? [node] : undefined);
      continue;
    }
    // The second input of a repartition is the same stream, from other tasks.
    const inputs = node.kind === "repartition" ? node.inputs.slice(0, 1) : node.inputs;
    const sources = [...new Set(inputs.flatMap(({ from }) => untimed[from] ?? []))];
    const isTimed = inputs.some(({ from }) => !untimed[from]);
    untimed.push(isTimed ? undefined : sources);
    if (!isTimed || node.kind === "deadLetters") continue;
    for (const source of sources) (node.kind === "tableJoin" ? tables : others).add(source);
  }
  for (const source of others) tables.delete(source);
  return tables;
}
