import { context, metrics, propagation, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import {
  CompositePropagator,
  W3CBaggagePropagator,
  W3CTraceContextPropagator,
} from "@opentelemetry/core";
import { MeterProvider, MetricReader } from "@opentelemetry/sdk-metrics";
import {
  InMemorySpanExporter,
  SimpleSpanProcessor,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
import { onTestFinished } from "vitest";
import { instrument } from "../src/index.ts";

class PullReader extends MetricReader {
  async onForceFlush() {}
  async onShutdown() {}
}

/** Registers the real SDK for one test. `instrument` comes first, which must not matter. */
export function startSdk(options) {
  const undo = instrument(options);
  const exporter = new InMemorySpanExporter();
  const reader = new PullReader();
  const spanProcessors = [new SimpleSpanProcessor({ exporter })];
  const propagators = [new W3CTraceContextPropagator(), new W3CBaggagePropagator()];
  trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors }));
  context.setGlobalContextManager(new AsyncLocalStorageContextManager());
  propagation.setGlobalPropagator(new CompositePropagator({ propagators }));
  metrics.setGlobalMeterProvider(new MeterProvider({ readers: [reader] }));
  onTestFinished(() => {
    undo();
    for (const api of [trace, metrics, context, propagation]) api.disable();
  });
  const spans = () => exporter.getFinishedSpans();
  return {
    undo,
    spans,
    named: (name) => spans().filter((span) => span.name === name),
    /** Runs `work` in a new trace, and resolves with the ID of its root span. */
    request: (work) =>
      trace.getTracer("test").startActiveSpan("request", { root: true }, async (span) => {
        await work();
        span.end();
        return span.spanContext().spanId;
      }),
    /** The descendants of a span, as nested names. */
    tree: function tree(spanId) {
      const children = spans().filter((span) => span.parentSpanContext?.spanId === spanId);
      return children.map((span) => [span.name, ...tree(span.spanContext().spanId)]);
    },
    async points(name) {
      const { resourceMetrics } = await reader.collect();
      const all = resourceMetrics.scopeMetrics.flatMap((scope) => scope.metrics);
      return all.find(({ descriptor }) => descriptor.name === name)?.dataPoints ?? [];
    },
  };
}

export const ownSpan = (name) => trace.getTracer("test").startSpan(name).end();
