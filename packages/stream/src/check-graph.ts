import { warnOfFileLoops } from "./file-loops.ts";
import { type Graph, upstreamSources } from "./graph.ts";
import { StreamError } from "./stream-error.ts";
import { tableSources } from "./table-sources.ts";
import { warnNoEventTime, warnNoSink } from "./warnings.ts";

/** Operators whose functions can give records new timestamps. */
const SETS_TIMESTAMPS: ReadonlySet<string> = new Set(["process", "coProcess", "broadcastProcess"]);

/**
 * Checks a graph before it runs. Warns about output that reaches no sink, and about operators that
 * need event time from a source that has none.
 *
 * @throws {StreamError} `invalid-graph` if the graph is empty
 */
export function checkGraph(graph: Graph): void {
  void warnOfFileLoops(graph);
  if (graph.length === 0) {
    throw new StreamError("invalid-graph", "the pipeline has no source; add one with from()");
  }
  const tables = tableSources(graph);
  const read = new Set(graph.flatMap(({ inputs }) => inputs.map(({ from }) => from)));
  for (const [at, node] of graph.entries()) {
    if (node.role !== "sink" && !read.has(at)) warnNoSink(node.id);
    if (node.role !== "operator" || !node.usesEventTime) continue;
    const sources = upstreamSources(graph, at, ({ kind }) => !SETS_TIMESTAMPS.has(kind));
    // A table gets its event time from the join, so only an operator before the join lacks it.
    const isTimed = upstreamSources(graph, at).some(({ isUntimed }) => !isUntimed);
    for (const source of sources) {
      if (source.isUntimed && !(isTimed && tables.has(source))) warnNoEventTime(node.id, source.id);
    }
  }
}
