import {
  type Attributes,
  type Context,
  context,
  createContextKey,
  type Histogram,
  isSpanContextValid,
  type MeterProvider,
  metrics,
  propagation,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  trace,
  TraceFlags,
} from "@opentelemetry/api";
import { messageOf } from "@quorate/runtime/options/internal";
import type { Operation } from "@quorate/runtime/tracing";
import type { Convention } from "./conventions.ts";
import type { FaultBarrier } from "./fault-barrier.ts";
import type { InstrumentOptions } from "./instrument.ts";

const SCOPE = "@quorate/opentelemetry";
/** The context entry from which `instrumentation-http` reads the route of its span and metric. */
const RPC_METADATA = createContextKey("OpenTelemetry SDK Context Key RPC_METADATA");

/** In seconds. The SDK's default buckets are meant for milliseconds. */
const BUCKETS = [
  0.0005, 0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 1_800,
];

interface Recording {
  readonly span: Span | undefined;
  /** Undefined if another instrumentation measures this operation. */
  readonly startedMs: number | undefined;
}

/** Records one kind of operation as spans and as a histogram of durations. */
export class Recorder<Details> {
  readonly #convention: Convention<Details>;
  readonly #settings: Required<InstrumentOptions>;
  readonly #barrier: FaultBarrier;
  /** The property in which an operation holds its `Recording`. Faster than a `WeakMap`. */
  readonly #key = Symbol("recording");
  #meterProvider: MeterProvider | undefined;
  #histogram!: Histogram;

  constructor(
    convention: Convention<Details>,
    settings: Required<InstrumentOptions>,
    barrier: FaultBarrier,
  ) {
    this.#barrier = barrier;
    this.#convention = { ...convention, ...(settings.lowCardinality && convention.lowCardinality) };
    this.#settings = settings;
  }

  start(operation: Operation<Details>): void {
    const { receivedHeaders } = operation;
    const { mayBeInstrumented, propagates } = this.#convention;
    const active = context.active();
    // Nested: another instrumentation has started the server span, and records the duration.
    const isNested = mayBeInstrumented === true && hasOpenLocalSpan(active);
    const cause =
      receivedHeaders && !isNested ? propagation.extract(ROOT_CONTEXT, receivedHeaders) : active;
    const span = this.#startSpan(operation.details, cause, isNested);
    const recording: Recording = { span, startedMs: isNested ? undefined : performance.now() };
    Object.assign(operation, { [this.#key]: recording });
    const own = span ? trace.setSpan(cause, span) : cause;
    if (own !== active) operation.scope = (work) => this.#barrier.runIn(own, work);
    if (span && propagates) {
      const headers: Record<string, string> = {};
      propagation.inject(own, headers);
      if (Object.keys(headers).length > 0) operation.headers = headers;
    }
    if (isNested && receivedHeaders) this.#shareRoute(active, operation.details);
  }

  end(operation: Operation<Details>): void {
    const recording = (operation as unknown as Record<symbol, Recording | undefined>)[this.#key];
    if (!recording) return; // It started before `instrument` was called.
    const { span, startedMs } = recording;
    const attributes = this.#convention.attributes(operation.details);
    const errorType = errorTypeOf(operation);
    if (errorType !== undefined) attributes["error.type"] = errorType;
    try {
      if (startedMs !== undefined) {
        this.#durations().record(
          (performance.now() - startedMs) / 1_000,
          withoutUndefined(attributes),
        );
      }
    } finally {
      if (span?.isRecording()) this.#complete(span, operation, attributes, errorType);
      span?.end();
    }
  }

  /**
   * Provides the route to the outer span of `instrumentation-http`. It uses a getter, because a
   * service reports its route after `start`, and the outer span ends before `end`.
   */
  #shareRoute(active: Context, details: Details): void {
    const metadata = active.getValue(RPC_METADATA) as { route?: unknown } | undefined;
    if (!metadata) return;
    let { route } = metadata;
    Object.defineProperty(metadata, "route", {
      configurable: true,
      enumerable: true,
      get: () => route ?? this.#convention.attributes(details)["http.route"],
      set(ofFramework: unknown) {
        route = ofFramework;
      },
    });
  }

  #startSpan(details: Details, cause: Context, isNested: boolean): Span | undefined {
    const { kind, name, startsTraces, linksToCause } = this.#convention;
    const parent = trace.getSpanContext(cause);
    const hasCause = parent !== undefined && isSpanContextValid(parent);
    if (!hasCause && !startsTraces && this.#settings.requireParentSpan) return undefined;
    const options = {
      kind: isNested ? SpanKind.INTERNAL : kind,
      attributes: withoutUndefined(this.#convention.attributes(details)),
      ...(linksToCause && hasCause && { root: true, links: [{ context: parent }] }),
    };
    return trace.getTracer(SCOPE).startSpan(name(details), options, cause);
  }

  #complete(
    span: Span,
    operation: Operation<Details>,
    attributes: Attributes,
    errorType: string | undefined,
  ): void {
    const { details, error } = operation;
    const { name, spanAttributes, keys } = this.#convention;
    const { recordKeys, recordErrorMessages } = this.#settings;
    span.updateName(name(details));
    span.setAttributes(attributes);
    if (spanAttributes) span.setAttributes(spanAttributes(details));
    if (keys && recordKeys) span.setAttributes(keys(details));
    if (errorType === undefined) return;
    const hasMessage = recordErrorMessages && "error" in operation;
    if (hasMessage) span.recordException(error instanceof Error ? error : messageOf(error));
    span.setStatus({
      code: SpanStatusCode.ERROR,
      ...(hasMessage && { message: messageOf(error) }),
    });
  }

  /** A meter stays bound to the provider that created it, and another may have been registered. */
  #durations(): Histogram {
    const provider = metrics.getMeterProvider();
    if (provider !== this.#meterProvider) {
      const [name, description] = this.#convention.metric;
      const advice = { explicitBucketBoundaries: BUCKETS };
      this.#histogram = provider
        .getMeter(SCOPE)
        .createHistogram(name, { description, unit: "s", advice });
      this.#meterProvider = provider;
    }
    return this.#histogram;
  }
}

/** An unsampled span does not tell whether it has ended, and so counts as open. */
function hasOpenLocalSpan(active: Context): boolean {
  const span = trace.getSpan(active);
  if (!span) return false;
  const { isRemote, traceFlags } = span.spanContext();
  return !isRemote && (span.isRecording() || (traceFlags & TraceFlags.SAMPLED) === 0);
}

function errorTypeOf(operation: Operation<unknown>): string | undefined {
  if ((operation.details as { isCancelled?: boolean }).isCancelled) return undefined;
  if (operation.failure !== undefined || !("error" in operation)) return operation.failure;
  const { code, name } = Object(operation.error) as { code?: unknown; name?: unknown };
  if (typeof code === "string") return code;
  return operation.error instanceof Error && typeof name === "string" ? name : "_OTHER";
}

/** Exporters of metrics would write an undefined value as a label. */
function withoutUndefined(attributes: Attributes): Attributes {
  const defined: Attributes = {};
  for (const name in attributes)
    if (attributes[name] !== undefined) defined[name] = attributes[name];
  return defined;
}
