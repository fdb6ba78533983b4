import type { TableLoadOptions } from "../core/sources/table-load.ts";
import { type Graph, type SourceNode, upstreamSources } from "./graph.ts";
import { warnTableNotLoaded } from "../base/warnings.ts";

/** Returns `undefined` unless the source is one of `tableSources`. */
export function tableLoadOptions(graph: Graph, source: SourceNode): TableLoadOptions | undefined {
  if (!tableSources(graph).has(source)) return undefined;
  const onUnreported = (): void => {
    const waiting = graph.find(
      (node, at) =>
        node.role === "operator" &&
        node.usesEventTime &&
        upstreamSources(graph, at).includes(source),
    );
    if (waiting) warnTableNotLoaded(waiting.id, source.id);
  };
  return { loadedAfterMs: source.loadedAfterMs ?? Infinity, onUnreported };
}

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
