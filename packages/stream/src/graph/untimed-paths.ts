import { hasEventTime } from "../core/time/watermarks.ts";
import { type Graph, upstreamSources } from "./graph.ts";
import { tableSources } from "./table-sources.ts";

/** The places where sources without event time feed operators that use it, as node IDs. */
export interface UntimedPaths {
  /** Sources without `watermarks`, whose records must get a timestamp from a process function. */
  readonly marked: ReadonlySet<string>;
  /** The windows and interval joins that those sources feed. */
  readonly checked: ReadonlySet<string>;
  /** The sources of each window that gets no watermark before the end of the input. */
  readonly closing: ReadonlySet<string>;
}

export function untimedPaths(graph: Graph): UntimedPaths {
  const [marked, checked, closing] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const tables = tableSources(graph);
  for (const [at, node] of graph.entries()) {
    // A version without a timestamp is valid from the start, which a program may intend.
    if (node.role !== "operator" || !node.usesEventTime || node.kind === "temporalJoin") continue;
    const sources = upstreamSources(graph, at);
    const isTimed = sources.some(({ watermarks }) => hasEventTime(watermarks));
    for (const source of sources) {
      if (!isTimed && node.kind === "window") closing.add(source.id);
      if (!source.isUntimed || tables.has(source)) continue;
      marked.add(source.id);
      checked.add(node.id);
    }
  }
  return { marked, checked, closing };
}
