import { type Graph, isUserFunction, upstreamSources } from "./graph.ts";
import { StreamError } from "../base/stream-error.ts";
import { tableSources } from "./table-sources.ts";

/**
 * Checks a graph before it runs.
 *
 * @throws {StreamError} `invalid-graph` if the graph is empty, or an operator needs event time from
 * a source that has none
 */
export function checkGraph(graph: Graph): void {
  if (graph.length === 0) {
    throw new StreamError("invalid-graph", "the pipeline has no source; add one with from()");
  }
  const tables = tableSources(graph);
  for (const [at, node] of graph.entries()) {
    if (node.role !== "operator" || !node.usesEventTime) continue;
    const sources = upstreamSources(graph, at, (one) => !isUserFunction(one));
    // A table gets its event time from the join, so only an operator before the join lacks it.
    const isTimed = upstreamSources(graph, at).some(({ isUntimed }) => !isUntimed);
    for (const source of sources) {
      if (!source.isUntimed || (isTimed && tables.has(source))) continue;
      throw new StreamError(
        "invalid-graph",
        `${node.id} uses event time, but ${source.id} has none; pass { watermarks: boundedDisorder(timestampOf, boundMs) } ` +
          "to from(), or noEventTime() to give all its records the timestamp 0",
      );
    }
  }
}
