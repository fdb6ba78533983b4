import { type Graph, type GraphNode, upstreamSources } from "../graph/graph.ts";
import type { OperatorMetrics, PipelineMetrics } from "../run/metrics.ts";

type Metrics = Pick<PipelineMetrics, "operators">;

/** Formats a graph as a Mermaid flowchart. With metrics, labels show counts and causes of waits. */
export function toMermaid(graph: Graph, metrics?: Metrics): string {
  const lines = graph.flatMap(({ id, kind, inputs }, at) => {
    const details = metrics
      ? [...describeCounts(metrics.operators.get(id)), ...describeWait(graph, at, metrics)]
      : [];
    const title = escape(id.startsWith(kind) ? id : `${id}: ${kind}`);
    const label = details.length > 0 ? `${title}<br/>${escape(details.join(", "))}` : title;
    return [
      `  n${at}["${label}"]`,
      ...inputs.map(({ from, tag }) => `  n${from} -->${tag ? edgeLabel(tag) : ""} n${at}`),
    ];
  });
  return ["flowchart LR", ...lines].join("\n");
}

/** Replaces characters that are special in Mermaid or HTML with Mermaid's entity codes. */
function escape(text: string): string {
  return text.replaceAll(/["#%&<>|`\p{Cc}]/gu, (character) => `#${character.codePointAt(0)};`);
}

function edgeLabel(tag: string): string {
  return /^[\w ]+$/.test(tag) ? `|${tag}|` : `|"${escape(tag)}"|`;
}

function describeCounts(metrics: OperatorMetrics | undefined): string[] {
  if (!metrics) return [];
  const { recordsIn, recordsOut, lateRecords, failedRecords, stateRows, watermarkLagMs } = metrics;
  const parts = [`in ${recordsIn}`, `out ${recordsOut}`];
  if (lateRecords > 0) parts.push(`late ${lateRecords}`);
  if (failedRecords > 0) parts.push(`failed ${failedRecords}`);
  if (stateRows > 0) parts.push(`keys ${stateRows}`);
  if (!Number.isNaN(watermarkLagMs)) parts.push(`behind ${Math.round(watermarkLagMs)} ms`);
  return parts;
}

/** For an operator with pending timers, names the source and split that hold back its watermark. */
function describeWait(graph: Graph, at: number, { operators }: Metrics): string[] {
  const hasWatermark = (id: string): boolean => operators.get(id)?.watermarkMs !== -Infinity;
  const { id } = graph[at] as GraphNode;
  if (!operators.get(id)?.timers) return [];
  const sources = upstreamSources(graph, at).map(({ id: source }) => {
    const { slowestSplit: slowest } = operators.get(source) ?? {};
    return { source, slowest, name: slowest?.split ? `${source}, split ${slowest.split}` : source };
  });
  if (!hasWatermark(id)) {
    const silent = sources.filter(({ source }) => !hasWatermark(source)).map(({ name }) => name);
    return silent.length > 0 ? [`no watermark from ${silent.join(" and ")}`] : [];
  }
  const active = sources.flatMap(({ name, slowest }) => (slowest ? { name, ...slowest } : []));
  const [lowest] = active.toSorted((a, b) => a.watermarkMs - b.watermarkMs);
  if (!lowest || active.every((split) => split.highestWatermarkMs <= lowest.watermarkMs)) return [];
  const since = new Date(lowest.lastRecordAtMs).toISOString();
  return [`held back by ${lowest.name}, without a record since ${since}`];
}
