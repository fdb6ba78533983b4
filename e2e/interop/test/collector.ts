import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { onTestFinished } from "vitest";

const byKey = (attributes = []) =>
  Object.fromEntries(attributes.map(({ key, value }) => [key, Object.values(value)[0]]));

/** Receives spans and histograms over OTLP, from the processes that are started with its `env`. */
export async function startCollector() {
  const spans = [];
  const points = [];
  const receive = async (request, response) => {
    const { resourceSpans = [], resourceMetrics = [] } = await json(request);
    for (const { resource, scopeMetrics } of resourceMetrics) {
      for (const { name, histogram } of scopeMetrics.flatMap((scope) => scope.metrics)) {
        for (const { attributes, count, sum } of histogram?.dataPoints ?? []) {
          points.push({
            name,
            count: Number(count),
            sum,
            ...byKey(resource.attributes),
            ...byKey(attributes),
          });
        }
      }
    }
    for (const { resource, scopeSpans } of resourceSpans) {
      for (const span of scopeSpans.flatMap((scope) => scope.spans)) {
        spans.push({
          ...span,
          service: byKey(resource.attributes)["service.name"],
          pid: Number(byKey(resource.attributes)["process.pid"]),
          attributes: byKey(span.attributes),
          links: span.links ?? [],
          startMs: Number(BigInt(span.startTimeUnixNano) / 1_000n) / 1_000,
          endMs: Number(BigInt(span.endTimeUnixNano) / 1_000n) / 1_000,
        });
      }
    }
    response.end("{}");
  };
  const server = createServer((...exchange) => void receive(...exchange)).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const env = {
    ...process.env,
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${server.address().port}`,
    OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
    OTEL_METRIC_EXPORT_INTERVAL: "3600000", // Only at shutdown, so that each series arrives once.
    OTEL_LOGS_EXPORTER: "none",
    OTEL_BSP_SCHEDULE_DELAY: "500",
  };
  return { spans, points, env };
}
